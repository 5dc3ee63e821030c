//! The actions of controllers, as data.

use std::path::PathBuf;
use std::time::Duration;

use embedded_apimachinery::resource::PERSISTENT_VOLUMES;
use embedded_apimachinery::{DeleteOptions, GroupResource, Object, Status};
use serde_json::Value;

/// Actions in order, and when to requeue the key if nothing changes until then.
#[derive(Debug, Default)]
pub struct Plan {
    pub actions: Vec<Action>,
    pub recheck: Option<Duration>,
}

impl Plan {
    pub fn of(actions: Vec<Action>) -> Self {
        Self { actions, recheck: None }
    }

    pub fn push(&mut self, action: Action) {
        self.actions.push(action);
    }

    /// Requeues the key after `delay` at the latest. The shortest of several delays applies.
    pub fn recheck_after(&mut self, delay: Duration) {
        self.recheck = Some(self.recheck.map_or(delay, |earlier| earlier.min(delay)));
    }
}

/// One write.
#[derive(Clone, Debug)]
pub enum Action {
    /// The namespace is the object's own.
    Create { resource: GroupResource, object: Value, report: Option<Report> },
    /// Writes all but the status. Fails with a conflict if the object is no longer the version that `object` names.
    Update { resource: GroupResource, object: Value, report: Option<Report> },
    /// As `Update`, through a subresource: `status` writes the status only, `finalize` the finalizers of a namespace.
    Write { resource: GroupResource, object: Value, subresource: &'static str },
    /// Replaces the status of an object that is still the one seen (by uid). For statuses that the controller owns.
    SetStatus { resource: GroupResource, object: Object, status: Value },
    /// Deletes an object that is still the one seen (by uid). Succeeds if it is already deleted.
    Delete { resource: GroupResource, object: Object, options: DeleteOptions, report: Option<Report> },
    /// Creates a world-writable host directory, and its parents. Succeeds if it exists.
    MakeDirectory { path: PathBuf },
    /// Removes a host directory recursively. Succeeds if it does not exist.
    RemoveDirectory { path: PathBuf },
    /// `kind` is `Normal` or `Warning`.
    Event { about: Object, kind: &'static str, reason: &'static str, message: String },
}

impl Action {
    pub fn create(resource: GroupResource, object: Value) -> Self {
        Self::Create { resource, object, report: None }
    }

    pub fn update(resource: GroupResource, object: Value) -> Self {
        Self::Update { resource, object, report: None }
    }

    /// Writes the status of `object`, unless the object has changed since it was seen.
    pub fn write_status(resource: GroupResource, object: Value) -> Self {
        Self::Write { resource, object, subresource: "status" }
    }

    pub fn set_status(resource: GroupResource, object: &Object, status: Value) -> Self {
        Self::SetStatus { resource, object: object.clone(), status }
    }

    /// Deletes with the object's own grace period and background propagation.
    pub fn delete(resource: GroupResource, object: &Object) -> Self {
        Self::Delete { resource, object: object.clone(), options: DeleteOptions::of(object), report: None }
    }

    pub fn normal(about: &Object, reason: &'static str, message: impl Into<String>) -> Self {
        Self::Event { about: about.clone(), kind: "Normal", reason, message: message.into() }
    }

    pub fn warning(about: &Object, reason: &'static str, message: impl Into<String>) -> Self {
        Self::Event { about: about.clone(), kind: "Warning", reason, message: message.into() }
    }

    /// The verb and resource of this action. `None` for Events.
    pub fn target(&self) -> Option<(Verb, GroupResource)> {
        match self {
            Self::Create { resource, .. } => Some((Verb::Create, resource.clone())),
            Self::Update { resource, .. } => Some((Verb::Update, resource.clone())),
            Self::SetStatus { resource, .. } => Some((Verb::SetStatus, resource.clone())),
            Self::Delete { resource, .. } => Some((Verb::Delete, resource.clone())),
            Self::Write { resource, .. } => Some((Verb::Update, resource.clone())),
            Self::MakeDirectory { .. } => Some((Verb::Create, PERSISTENT_VOLUMES)),
            Self::RemoveDirectory { .. } => Some((Verb::Delete, PERSISTENT_VOLUMES)),
            Self::Event { .. } => None,
        }
    }

    /// Records the outcome of this write in Events. Has no effect on Events and status writes.
    pub fn reported(mut self, new: Report) -> Self {
        match &mut self {
            Self::Create { report, .. } | Self::Update { report, .. } | Self::Delete { report, .. } => {
                *report = Some(new);
            }
            Self::Write { .. }
            | Self::SetStatus { .. }
            | Self::MakeDirectory { .. }
            | Self::RemoveDirectory { .. }
            | Self::Event { .. } => {}
        }
        self
    }
}

/// The Events to record for a write. In messages `{name}` stands for the name of the object written, `{error}` for the
/// error message; an empty reason records no Event.
#[derive(Clone, Debug)]
pub struct Report {
    pub about: Object,
    pub done: (&'static str, String),
    pub failed: (&'static str, String),
}

/// The result of executing a plan. Execution stops at the first failure.
#[derive(Debug, Default)]
pub struct Outcome {
    pub failure: Option<Failure>,
    /// Objects as they were created, in order.
    pub created: Vec<Object>,
}

#[derive(Debug)]
pub struct Failure {
    pub verb: Verb,
    pub resource: GroupResource,
    pub status: Status,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    Create,
    Update,
    SetStatus,
    Delete,
}
