//! Ends the UDP flows that conntrack would keep sending to an endpoint that is gone, as kube-proxy does.
//!
//! NAT rules see only the first packet of a flow. A TCP client notices a lost endpoint and connects again, but a UDP
//! client that keeps sending from one port would stay with it for ever.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddrV4};

use netlink_packet_netfilter::conntrack::{ConntrackAttribute, ConntrackMessage, IPTuple, ProtoTuple, Protocol, Tuple};
use netlink_packet_netfilter::{NetfilterHeader, NetfilterMessage, NetfilterMessageInner, NetfilterProtoFamily};
use rtnetlink::packet_core::NLM_F_DUMP;
use rtnetlink::sys::protocols::NETLINK_NETFILTER;

use crate::error::{Doing, Result};
use crate::netlink_socket::NetlinkSocket;
use crate::netns::NetNs;

/// For each UDP address that NAT rules translate, the endpoints at which its flows may stay.
pub(crate) type Targets = BTreeMap<SocketAddrV4, BTreeSet<SocketAddrV4>>;

/// The targets for which stale flows were last ended.
#[derive(Default)]
pub(crate) struct UdpFlows(Targets);

impl UdpFlows {
    /// Ends the flows that lead elsewhere than to `targets`. Call it once the rules lead there.
    pub async fn keep_to(&mut self, namespace: &NetNs, targets: Targets) -> Result<()> {
        if targets != self.0 {
            let allowed = targets.clone();
            namespace.run(move || end_stale(&allowed)).await?;
            self.0 = targets;
        }
        Ok(())
    }
}

fn end_stale(targets: &Targets) -> Result<()> {
    let mut socket = NetlinkSocket::open(NETLINK_NETFILTER)?;
    let message = |inner| NetfilterMessage::new(NetfilterHeader::new(NetfilterProtoFamily::IPv4, 0, 0), inner);
    let flows = socket.request(message(ConntrackMessage::Get(vec![])), NLM_F_DUMP).doing(|| "list tracked flows")?;
    for flow in flows {
        let NetfilterMessageInner::Conntrack(ConntrackMessage::New(attributes)) = flow.inner else { continue };
        let Some(original) = stale(&attributes, targets) else { continue };
        let delete = ConntrackMessage::Delete(vec![ConntrackAttribute::CtaTupleOrig(original.to_vec())]);
        match socket.request(message(delete), 0) {
            // The flow has expired in the meantime.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            deleted => deleted.map(drop).doing(|| "end a UDP flow to an endpoint that is gone")?,
        }
    }
    Ok(())
}

/// The tuple that identifies the flow, if the flow is stale.
fn stale<'a>(flow: &'a [ConntrackAttribute], targets: &Targets) -> Option<&'a [Tuple]> {
    let mut original = None;
    let mut reply = None;
    for attribute in flow {
        match attribute {
            ConntrackAttribute::CtaTupleOrig(tuple) => original = Some(tuple.as_slice()),
            ConntrackAttribute::CtaTupleReply(tuple) => reply = Some(tuple.as_slice()),
            _ => {}
        }
    }
    let (_, asked) = udp_ends(original?)?;
    let (reached, _) = udp_ends(reply?)?;
    if targets.get(&asked)?.contains(&reached) { None } else { original }
}

/// The source and the destination of a tuple. `None` unless it is of UDP.
fn udp_ends(tuple: &[Tuple]) -> Option<(SocketAddrV4, SocketAddrV4)> {
    let mut addresses = [None; 2];
    let mut ports = [None; 2];
    for part in tuple {
        match part {
            Tuple::Ip(fields) => {
                for field in fields {
                    match field {
                        IPTuple::SourceAddress(IpAddr::V4(address)) => addresses[0] = Some(*address),
                        IPTuple::DestinationAddress(IpAddr::V4(address)) => addresses[1] = Some(*address),
                        _ => {}
                    }
                }
            }
            Tuple::Proto(fields) if fields.contains(&ProtoTuple::Protocol(Protocol::Udp)) => {
                for field in fields {
                    match field {
                        ProtoTuple::SourcePort(port) => ports[0] = Some(*port),
                        ProtoTuple::DestinationPort(port) => ports[1] = Some(*port),
                        _ => {}
                    }
                }
            }
            _ => {}
        }
    }
    let end = |side: usize| Some(SocketAddrV4::new(addresses[side]?, ports[side]?));
    Some((end(0)?, end(1)?))
}
