//! The list of all scenarios, and the only source of them for the command line and the tests.

use crate::api::ApiServerOutage;
use crate::autoscaler::{AutoscalerLoad, AutoscalerScaleDown};
use crate::backup::{BackupEtcd, BackupFaulty, BackupNats, BackupPostgres, BackupRedis};
use crate::control_plane::{ControlPlaneMemberLoss, ControlPlaneRestore};
use crate::deployment::{Conformance, Manifests, Ready};
use crate::drain::{DrainNodes, DrainQuorum};
use crate::etcd::MemberLoss;
use crate::ingress::IngressRoutes;
use crate::monitoring::MonitoringScrape;
use crate::nats::{Partition, PeerLoss, QuorumLoss};
use crate::network::NetworkMatrix;
use crate::node::{self, StorePowerLoss, ZoneLoss};
use crate::postgres::{self, Connections, Restart};
use crate::procedures::ProceduresPrinted;
use crate::redis::Failover;
use crate::replacement::{
    PodKill, ReleaseCanary, ReleaseMigrate, ReleaseMigration, ReleaseRestart, ReleaseRollback, ReleaseUpgrade,
};
use crate::security::{SecurityAccess, SecurityPods, SecurityTls, SecurityTokens};
use crate::sse::SseStreams;
use crate::troubleshooting::TroubleshootingSymptoms;
use crate::volumes::VolumesPromises;
use crate::worker::WorkerLoss;
use gauntlet_engine::Scenario;

/// All scenarios, in the order in which they run.
pub fn all() -> Vec<&'static dyn Scenario> {
    vec![
        &Conformance,
        &Manifests,
        &Ready,
        &SecurityPods,
        &SecurityAccess,
        &SecurityTls,
        &SecurityTokens,
        &VolumesPromises,
        &SseStreams,
        &IngressRoutes,
        &MonitoringScrape,
        &NetworkMatrix,
        &Failover,
        &DrainQuorum,
        &PeerLoss,
        &QuorumLoss,
        &Partition,
        &MemberLoss,
        &Restart,
        &postgres::failover::FAILOVER,
        &Connections,
        &WorkerLoss,
        &BackupRedis,
        &BackupNats,
        &BackupPostgres,
        &BackupEtcd,
        &BackupFaulty,
        &ReleaseRestart,
        &ReleaseRollback,
        &ReleaseMigration,
        &ReleaseCanary,
        &PodKill,
        &ProceduresPrinted,
        &TroubleshootingSymptoms,
        &AutoscalerLoad,
        &AutoscalerScaleDown,
        &DrainNodes,
        &postgres::failover::NODE_FAILOVER,
        &node::LOSS,
        &node::FREEZE,
        &node::ISOLATION,
        &ZoneLoss,
        &StorePowerLoss,
        &ApiServerOutage,
        &ControlPlaneMemberLoss,
        &ControlPlaneRestore,
        &ReleaseUpgrade,
        &ReleaseMigrate,
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems;
    use gauntlet_core::verdict::{MissingCapability, SkipReason};
    use gauntlet_core::{Capability, Selection};
    use gauntlet_engine::plan;
    use std::collections::BTreeSet;

    #[test]
    fn a_run_needs_the_capabilities_of_its_applicable_scenarios() {
        use Capability::{
            DrainNodes, EnterPods, HoldContainer, LoadPods, RestoreData, ReviewAccess, StopApi, StopNode,
        };
        for (system, filter, needs) in [
            ("cordum", "backup", &[HoldContainer, RestoreData][..]),
            ("cordum", "drain", &[DrainNodes]),
            ("nexus", "", &[StopNode, StopApi, DrainNodes, EnterPods, LoadPods, ReviewAccess]),
        ] {
            let contract = systems::load(system).unwrap().contract;
            let selection = Selection { filters: vec![filter.to_owned()], ..Selection::default() };
            let planned = plan::plan(&all(), &selection, 1).unwrap();
            let found = plan::needs(&planned, contract.deployment(None).unwrap());
            assert_eq!(found, needs.iter().copied().collect(), "{system} {filter}");
        }
    }

    /// Reports rely on this to explain why a promise was not judged.
    #[test]
    fn promises_of_bundled_systems_are_judged_by_scenarios_that_exist() {
        let names: BTreeSet<&str> = all().into_iter().map(|scenario| scenario.info().name).collect();
        for system in systems::names().unwrap() {
            let contract = systems::load(&system).unwrap().contract;
            for deployment in contract.overlays.keys().filter_map(|overlay| contract.deployment(Some(overlay))) {
                let judges = deployment.judges();
                let unknown = judges.values().flatten().find(|scenario| !names.contains(scenario.as_str()));
                assert_eq!(unknown, None, "{system}");
                for promise in deployment.promises() {
                    let elsewhere = promise.judged_in.as_deref().is_some_and(systems::is_known);
                    let is_judged = elsewhere || judges.contains_key(promise.id.as_str());
                    assert!(is_judged, "nothing judges {} of {system} {}", promise.id.value, deployment.overlay_name);
                }
            }
        }
    }

    #[test]
    fn durability_needs_a_power_loss_and_scaling_a_scale_down() {
        let contract = systems::load("cordum").unwrap().contract;
        let judges = contract.deployment(None).unwrap().judges();
        for (promise, scenario) in [
            ("nats.durability", "store.power-loss"),
            ("redis.cluster", "store.power-loss"),
            ("scaling", "autoscaler.scale-down"),
        ] {
            assert!(judges[promise].contains(scenario), "{promise}: {:?}", judges[promise]);
        }
    }

    #[test]
    fn the_pace_of_an_autoscaler_is_not_judged_by_its_manifest_alone() {
        let contract = systems::load("kosmos").unwrap().contract;
        let judges = contract.deployment(None).unwrap().judges();
        let expected = ["autoscaler.load", "autoscaler.scale-down", "deployment.conformance"];
        assert_eq!(judges["scaling.pace"], expected.map(str::to_owned).into());
    }

    #[test]
    fn on_one_node_scenarios_that_move_pods_are_skipped_and_every_promise_keeps_a_judge() {
        let contract = systems::load("kosmos").unwrap().contract;
        let deployment = contract.deployment(Some("staging")).unwrap();
        assert_eq!(deployment.overlay.nodes.map(std::num::NonZeroU8::get), Some(1));
        let skipped = |workers: usize| -> BTreeSet<&str> {
            let skipped = all().into_iter().filter(|it| plan::too_few_nodes(*it, deployment, workers).is_some());
            skipped.map(|scenario| scenario.info().name).collect()
        };
        let on_one = skipped(1);
        let moving =
            ["drain.nodes", "drain.quorum", "node.freeze", "node.isolation", "node.loss", "postgres.node-failover"];
        assert_eq!(on_one, BTreeSet::from(moving));
        assert!(skipped(2).is_empty());
        for (promise, judges) in deployment.judges() {
            assert!(judges.iter().any(|judge| !on_one.contains(judge.as_str())), "nothing judges {promise}");
        }
    }

    #[test]
    fn a_scenario_is_skipped_with_everything_that_is_missing() {
        let contract = systems::load("cordum").unwrap().contract;
        let deployment = contract.deployment(None).unwrap();
        let lack = |of| (of == Capability::RestoreData).then(|| "not allowed".to_owned());
        let reason = |has: BTreeSet<Capability>| plan::skip_reason(&BackupFaulty, deployment, &has, lack, "there");
        let missing = |capability, message| MissingCapability { capability, message };
        let capabilities = vec![
            missing(Capability::HoldContainer, None),
            missing(Capability::RestoreData, Some("not allowed".to_owned())),
        ];
        let expected = SkipReason::MissingCapabilities { provider: "there".to_owned(), capabilities };
        assert_eq!(reason([].into()), Some(expected));
        assert_eq!(reason(BackupFaulty.info().needs.iter().copied().collect()), None);
    }
}
