//! Update strategies that interrupt a Service.

use super::{Lint, Problem};
use gauntlet_findings::built_in_check::{BuiltInCheck, SERVES};
use gauntlet_findings::findings;
use gauntlet_manifests::workload::Workload;

findings! {
    UpdateStopsAll = "update-stops-all"
        => "an update stops all of its pods at once, which leaves its Service without endpoints";
}

impl<'a> Lint<'a, '_> {
    /// A Deployment behind a Service that may stop all of its pods at once when it is updated.
    pub(super) fn strategy(&self, workload: &Workload<'a>) -> Option<(BuiltInCheck, Problem)> {
        let stops_all = workload.rollout_limits(workload.replicas())?.unavailable == workload.replicas();
        let is_served = || self.manifests.services(workload).next().is_some();
        (workload.replicas() > 1 && stops_all && is_served()).then(|| (SERVES, Problem::new("", UpdateStopsAll)))
    }
}
