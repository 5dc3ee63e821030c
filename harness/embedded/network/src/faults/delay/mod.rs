//! Delay faults: matching packets take a detour through this process, which holds them for a while.
//!
//! - [`held`]: the delay queue (pure)
//! - `device`: the TUN device that hands packets to this process, and takes them back after the delay
//!
//! The fault's nftables rules mark packets as they enter the cluster's network namespace, after DNAT for Services. The
//! mark routes them to the fault's device. Policies and other faults therefore filter a packet before its delay, and
//! see its usual addresses. A packet that comes back from the device is not tracked, filtered or delayed a second time.
//!
//! Only pod-to-pod traffic can take a detour. Traffic that the namespace itself sends or receives (nodes, API server,
//! DNS, external hosts) cannot.

pub(super) mod device;
pub mod held;

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use tokio::io::unix::{AsyncFd, AsyncFdRegisterError};
use tokio_util::sync::CancellationToken;

use crate::error::{Doing, Result};
use crate::netns::NetNs;
use device::Device;
use held::Held;

/// The prefix of all device names.
pub(crate) const PREFIX: &str = "delay";

/// A buffer size larger than any packet from an interface with an ordinary MTU.
const PACKET: usize = 1 << 16;

/// The number of packets to read before checking again for due ones.
const BATCH: usize = 64;

/// The device and the task that delay the packets of one fault. Both end after this value is closed or dropped.
pub(crate) struct Detour {
    /// Determines the name of the device, and the mark that routes packets to it.
    pub number: u16,
    namespace: NetNs,
    counts: Arc<Counts>,
    closing: CancellationToken,
}

#[derive(Default)]
struct Counts {
    delayed: AtomicU64,
    dropped: AtomicU64,
}

impl Detour {
    /// `number` must not belong to another detour of the namespace, including a recently closed one.
    pub async fn open(namespace: &NetNs, number: u16, delay: Duration) -> Result<Self> {
        let device = namespace.run(move || Device::create(number)).await?;
        let device = watched(device).map_err(io::Error::from).doing(|| "watch the interface of a delay")?;
        let counts = Arc::<Counts>::default();
        let closing = CancellationToken::new();
        tokio::spawn(relay(device, Held::new(delay), counts.clone(), closing.clone()));
        Ok(Self { number, namespace: namespace.clone(), counts, closing })
    }

    /// The numbers of delayed and of dropped packets.
    pub fn counts(&self) -> (u64, u64) {
        (self.counts.delayed.load(Ordering::Relaxed), self.counts.dropped.load(Ordering::Relaxed))
    }

    /// Stops routing packets into the detour. Held packets are still delivered when they are due.
    pub async fn close(self) -> Result<()> {
        self.closing.cancel();
        let number = self.number;
        self.namespace.run(move || device::unroute(number)).await
    }
}

impl Drop for Detour {
    fn drop(&mut self) {
        self.closing.cancel();
    }
}

#[allow(unsafe_code)]
fn watched(device: Device) -> Result<AsyncFd<Device>, AsyncFdRegisterError<Device>> {
    // SAFETY: a device owns its descriptor, and neither closes nor replaces it as long as it lives.
    unsafe { AsyncFd::register(device) }
}

/// Reads packets from the device, and writes each back when it is due. Returns once `closing` is cancelled and the
/// queue is empty.
async fn relay(device: AsyncFd<Device>, mut held: Held, counts: Arc<Counts>, closing: CancellationToken) {
    let mut buffer = vec![0; PACKET];
    loop {
        while let Some(packet) = held.due(Instant::now()) {
            // A packet that the kernel does not accept counts as dropped.
            let count = if device.get_ref().write(&packet).is_ok() { &counts.delayed } else { &counts.dropped };
            count.fetch_add(1, Ordering::Relaxed);
        }
        let next = held.next_due();
        if next.is_none() && closing.is_cancelled() {
            return;
        }
        let due = async {
            match next {
                Some(due) => tokio::time::sleep_until(due.into()).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = due => {}
            () = closing.cancelled(), if !closing.is_cancelled() => {}
            ready = device.readable() => {
                let Ok(mut ready) = ready else { return };
                for _ in 0..BATCH {
                    match ready.try_io(|device| device.get_ref().read(&mut buffer)) {
                        Ok(Ok(length)) => {
                            if !held.hold(&buffer[..length], Instant::now()) {
                                counts.dropped.fetch_add(1, Ordering::Relaxed);
                            }
                        }
                        Ok(Err(error)) if error.kind() == io::ErrorKind::Interrupted => {}
                        // The namespace is gone.
                        Ok(Err(_)) => return,
                        Err(_would_block) => break,
                    }
                }
            }
        }
    }
}
