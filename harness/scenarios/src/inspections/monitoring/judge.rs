//! What the checks of targets, metrics and alerts have in common.

use super::inconclusive::LeftOutRelabelings;
use gauntlet_engine::ResultContext;
use gauntlet_model::Situation;
use gauntlet_model::contract::policy::Monitoring;
use gauntlet_recording::{Check, CheckKind, Subject};
use std::time::Duration;

/// Targets are scraped and rules evaluated every 5 s; network policies apply to a new pod with a delay.
pub(super) const SEEN_WITHIN: Duration = Duration::from_secs(45);

pub(super) struct Judge<'a> {
    pub ctx: &'a ResultContext,
    pub monitoring: &'a Monitoring,
    pub left_out_relabelings: LeftOutRelabelings,
}

impl Judge<'_> {
    pub fn check(&self, name: CheckKind, subject: &str) -> Check {
        let promise = self.monitoring.promise.as_ref().map_or("", |promise| promise.as_str());
        self.ctx.check(name, promise).when(Situation::NoFault).about(Subject::entry(subject))
    }
}
