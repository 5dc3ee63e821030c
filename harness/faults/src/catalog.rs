//! Lists all types of disturbances. The list generates the code that writes each type to the fault journal and reads it
//! back.

use crate::disturbance::{Disturbance, Listed};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::sync::Arc;

macro_rules! disturbances {
    ($($disturbance:ty,)+) => {
        $(impl Listed for $disturbance {
            fn kind(&self) -> &'static str {
                Self::name()
            }

            fn to_json(&self) -> serde_json::Result<Value> {
                serde_json::to_value(Tagged { disturbance: Self::name(), fields: self })
            }
        })+

        fn readers() -> Vec<(&'static str, Reader)> {
            vec![$((<$disturbance>::name(), read::<$disturbance>)),+]
        }
    };
}

disturbances! {
    crate::api_outage::ApiServerStopped,
    crate::cron_job::CronJobStarted,
    crate::truncate::FileDamaged,
    crate::database_migration::MigrationBroken,
    crate::deny::PolicyCreated,
    crate::drain::NodeDrained,
    crate::full_volume::VolumesFull,
    crate::crash::ContainerCrashed,
    crate::load::PodsLoaded,
    crate::member_files::MemberFilesDamaged,
    crate::outage::NodesDown,
    crate::pause::ProcessPaused,
    crate::release::ReleasesBroken,
    crate::renewal::CertificateRenewed,
    crate::replace::PodsKilled,
    crate::replace::PodsStopped,
    crate::replace::WorkloadsRestarted,
    crate::skew::ClockSkewed,
    crate::stress::ContainerStressed,
    crate::test_changes::TestChanges,
    crate::traffic::TrafficDisturbed,
    crate::upgrade::WorkloadsUpgraded,
    crate::volumes::VolumesDeleted,
    crate::wipe::StoreWiped,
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

/// The inverse of [`Listed::to_json`]; `None` for an unknown kind, or fields that do not fit it.
pub(crate) fn from_json(json: &Value) -> Option<Arc<dyn Disturbance>> {
    let (_, read) = readers().into_iter().find(|(name, _)| json["disturbance"] == *name)?;
    read(json)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::outage::Outage;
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
