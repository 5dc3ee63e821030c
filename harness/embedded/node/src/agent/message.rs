//! The events that a pod worker handles.

use crate::probe::Report;
use embedded_apimachinery::object::Object;
use std::time::Duration;
use tokio::sync::oneshot;

/// An event for a pod worker.
pub enum Message {
    /// The Pod object changed.
    Pod(Object),
    /// The Pod object was deleted: terminate immediately.
    Removed,
    /// A ConfigMap, a Secret or a PVC that the pod uses has changed, or a volume that it waits for may be free.
    Sources,
    /// A container exited. `id` is the runtime's container id.
    Exited { container: String, id: String },
    /// A probe of the container has a result.
    Probed { container: String, id: String, report: Report },
    /// The pod exceeds a storage limit; the message says which.
    Evict(String),
    /// Kill a container, and do not restart it until `Release` arrives.
    Crash { container: String, done: oneshot::Sender<Result<(), String>> },
    /// Allow a container to restart after a `Crash`.
    Release { container: String },
    /// A process of the container was paused.
    Paused { container: String },
    /// Kill all containers if the pod has this uid, and start none for `down_for`. The reply is the number of
    /// containers that were running.
    Kill { uid: String, down_for: Duration, done: oneshot::Sender<Result<usize, String>> },
}

impl Message {
    pub(super) fn is_from_api(&self) -> bool {
        matches!(self, Self::Pod(_) | Self::Removed | Self::Sources)
    }
}
