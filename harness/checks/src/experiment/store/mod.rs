//! The checks of stores. A check is about the store of `forEach`, or else about the stores that the faults hit, or else
//! about all stores.
//!
//! - `hit`: what a fault takes from a store; `layout`: on which nodes the members run
//! - `waits`: conditions on the samples of a store's status
//! - [`members`]: the checks of that status; [`clients`]: the checks of the clients' histories

pub mod clients;
mod hit;
mod layout;
pub mod members;
mod waits;

pub use hit::{Hit, Loss};
pub use layout::Layout;
pub use waits::IN_SYNC_WITHIN;

use super::facts::StoreFacts;
use super::reader::Reader;
use gauntlet_recording::{Check, CheckKind, Subject};

/// One store in one interval.
pub struct Watched<'a> {
    pub reader: &'a Reader<'a>,
    pub store: &'a StoreFacts,
    /// The first fault of the interval that takes something from the store.
    pub hit: Option<Hit<'a>>,
}

impl<'a> Watched<'a> {
    pub fn new(reader: &'a Reader<'a>, store: &'a StoreFacts) -> Self {
        Self { reader, store, hit: reader.faults().find_map(|fault| Hit::new(reader.recording, store, fault)) }
    }

    /// The stores that a check is about, among those for which it can hold.
    pub fn all(reader: &'a Reader<'a>, applies: impl Fn(&StoreFacts) -> bool) -> Vec<Self> {
        let is_subject = |store: &StoreFacts| reader.facts.subject.as_ref().is_none_or(|name| *name == store.name);
        let stores = reader.facts.stores.iter().filter(|store| is_subject(store) && applies(store));
        let (hit, others): (Vec<_>, Vec<_>) =
            stores.map(|store| Self::new(reader, store)).partition(|watched| watched.hit.is_some());
        if hit.is_empty() { others } else { hit }
    }

    pub fn loss(&self) -> Option<Loss> {
        self.hit.as_ref().map(|hit| hit.loss)
    }

    /// Whether the store, or the part of it that the fault cuts off, cannot serve until the healing.
    pub fn lacks_quorum(&self) -> bool {
        matches!(self.loss(), Some(Loss::Quorum | Loss::FromPeers))
    }

    fn check(&self, kind: CheckKind) -> Check {
        self.reader.situated(kind, &self.store.promise).about(Subject::store(&self.store.name))
    }
}
