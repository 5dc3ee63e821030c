//! Lists all disturbances by their names in the fault journal and in the ids of faults. These names never change.

use crate::journal::Listed;
use crate::{Disturbance, kinds, procedures};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::sync::Arc;

macro_rules! disturbances {
    ($($name:literal => $disturbance:ty,)+) => {
        $(impl Listed for $disturbance {
            fn kind(&self) -> &'static str {
                $name
            }

            fn to_json(&self) -> serde_json::Result<Value> {
                serde_json::to_value(Tagged { disturbance: $name, fields: self })
            }
        })+

        fn readers() -> Vec<(&'static str, Reader)> {
            vec![$(($name, read::<$disturbance>)),+]
        }
    };
}

disturbances! {
    "api-outage" => kinds::api_outage::StopApi,
    "crash-container" => kinds::crash::CrashContainer,
    "damage-files" => kinds::damage_files::FlipBits,
    "drain" => kinds::drain::Cordon,
    "failing-migration" => kinds::fail_migrations::FailingMigration,
    "failing-release" => kinds::bad_release::FailingRelease,
    "full-volumes" => kinds::fill_volumes::FillVolumes,
    "kill-pods" => kinds::kill::KillPods,
    "load-pods" => kinds::load::LoadPods,
    "lose-volumes" => procedures::volumes::LoseVolumes,
    "node-outage" => kinds::node_outage::NodeOutage,
    "pause-process" => kinds::pause::PauseProcess,
    "policy" => procedures::deny::DenyIngress,
    "renew-certificate" => kinds::renew_certificate::WriteCertificate,
    "rolling-restart" => kinds::restart::RollingRestart,
    "skew-clock" => kinds::skew_clock::ShiftClock,
    "start-cron-job" => kinds::start_cron_job::CreateJob,
    "stop-pods" => kinds::stop::StopPods,
    "stress-container" => kinds::stress::StressContainer,
    "test-changes" => procedures::test_changes::TestChanges,
    "traffic" => crate::traffic::DisturbTraffic,
    "truncate-file" => procedures::truncate::TruncateFile,
    "upgrade" => kinds::release::ApplyRelease,
    "wipe" => procedures::wipe::Wipe,
}

#[derive(Serialize)]
struct Tagged<'a, D> {
    disturbance: &'static str,
    #[serde(flatten)]
    fields: &'a D,
}

type Reader = fn(&Value) -> Option<Arc<dyn Disturbance>>;

fn read<D: Disturbance + DeserializeOwned + 'static>(json: &Value) -> Option<Arc<dyn Disturbance>> {
    Some(Arc::new(D::deserialize(json).ok()?))
}

/// The inverse of `Listed::to_json`; `None` for an unknown kind, or fields that do not fit it.
pub(crate) fn from_json(json: &Value) -> Option<Arc<dyn Disturbance>> {
    let (_, read) = readers().into_iter().find(|(name, _)| json["disturbance"] == *name)?;
    read(json)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::node_outage::Outage;
    use k8s_openapi::api::core::v1::Pod;
    use serde_json::json;
    use std::collections::BTreeSet;

    #[test]
    fn no_two_disturbances_have_the_same_name() {
        let mut names = BTreeSet::new();
        for (name, _) in readers() {
            assert!(names.insert(name), "{name}");
        }
    }

    #[test]
    fn a_disturbance_is_written_as_it_was_read() {
        for json in [
            json!({"disturbance": "api-outage", "pods": []}),
            json!({"disturbance": "lose-volumes", "namespace": "shop", "stateful_set": "db", "replicas": 3}),
        ] {
            assert_eq!(from_json(&json).unwrap().to_json().unwrap().to_string(), json.to_string());
        }
    }

    #[test]
    fn an_unknown_kind_or_a_missing_field_is_not_read() {
        for json in [json!({"disturbance": "flood"}), json!({"disturbance": "drain"}), json!({"node": "a"})] {
            assert!(from_json(&json).is_none(), "{json}");
        }
    }

    #[test]
    fn a_disturbance_may_end_any_pod_unless_it_has_a_specific_target() {
        let pod =
            json!({"metadata": {"namespace": "shop", "name": "web-0"}, "spec": {"nodeName": "n1", "containers": []}});
        let pod: Pod = serde_json::from_value(pod).unwrap();
        let crash = |namespace, pod| {
            json!({
                "disturbance": "crash-container",
                "namespace": namespace,
                "pod": pod,
                "container": "web",
            })
        };
        let stop = |node| json!({"disturbance": "node-outage", "nodes": [node], "outage": Outage::Stop});
        for (json, expected) in [
            (crash("shop", "web-0"), true),
            (crash("shop", "web-1"), false),
            (crash("bank", "web-0"), false),
            (stop("n1"), true),
            (stop("n2"), false),
            (json!({"disturbance": "kill-pods", "pods": ["web-0"]}), true),
            (json!({"disturbance": "kill-pods", "pods": ["db-0"]}), false),
            (json!({"disturbance": "api-outage", "pods": ["db-0"]}), false),
            (json!({"disturbance": "rolling-restart", "workloads": ["web"]}), false),
            (json!({"disturbance": "wipe", "store": "db"}), true),
        ] {
            assert_eq!(from_json(&json).unwrap().may_end(&pod), expected, "{json}");
        }
    }
}
