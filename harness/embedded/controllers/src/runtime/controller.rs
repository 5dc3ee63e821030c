//! The trait that every controller implements.

use chrono::{DateTime, Utc};
use embedded_apimachinery::{GroupResource, ObjectKey};

use super::plan::{Outcome, Plan};
use super::view::{Change, View};

/// One reconcile loop. Everything it decides follows from the view and the time.
pub trait Controller: Send + 'static {
    /// As in `deployment-controller`: the source of its events and the manager of the fields it writes.
    fn component(&self) -> &'static str;

    /// The resources its [`View`] holds.
    fn watches(&self) -> Vec<GroupResource>;

    /// Additional resources to watch that are discovered from the view: custom resources.
    fn discovered(&self, _view: &View) -> Vec<GroupResource> {
        Vec::new()
    }

    /// The keys to reconcile after this change, which `view` already includes. At startup every object counts as
    /// changed.
    fn keys(&self, view: &View, change: &Change) -> Vec<ObjectKey>;

    /// Plans the actions for this key. Its object may already be deleted.
    fn plan(&mut self, view: &View, key: &ObjectKey, now: DateTime<Utc>) -> Plan;

    /// Plans the writes that follow the executed plan, usually the status; `view` includes the plan's effects.
    fn settle(&mut self, _view: &View, _key: &ObjectKey, _now: DateTime<Utc>, _outcome: &Outcome) -> Plan {
        Plan::default()
    }
}
