//! Finds pods that a ResourceQuota or a LimitRange rejects, because they exceed it or because a container omits a
//! request or limit that the quota requires. In this file, `counted` is a key of a quota's `spec.hard`, such as
//! `limits.cpu`.

use super::{Lint, Problem};
use gauntlet_findings::built_in_check::{BuiltInCheck, RESTARTS, STARTS};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::autoscaler::scaling;
use gauntlet_manifests::quantity::amount;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, list};
use serde_json::Value;

findings! {
    UncountedContainer { counted: String, container: String } = "uncounted-container"
        => format!("it has a quota for {counted}, which container {container} does not set: its pods are rejected");
    ExceededQuota { counted: String, allowed: String, wanted: String, job: Option<String> } = "exceeded-quota" => {
        let during = job.as_ref().map(|job| format!(" while the job {job} runs")).unwrap_or_default();
        format!("it limits {counted} to {allowed}, but its pods need {wanted}{during}")
    };
    NoRoomForSurge { counted: String, allowed: String, wanted: String, deployment: String } = "no-room-for-surge"
        => format!("it limits {counted} to {allowed}, but a rolling update of {deployment} needs {wanted}");
    ExceededLimit { resource: String, allowed: String, container: String, limit: String } = "exceeded-limit"
        => format!("it limits {resource} to {allowed}, but container {container} has a limit of {limit}");
}

/// Limits are multiplied by this factor before a comparison, because sums of fractions are not exact.
const ROUNDING_TOLERANCE: f64 = 1.000_001;

const GIBIBYTE: f64 = 1024.0 * 1024.0 * 1024.0;

impl<'a> Lint<'a, '_> {
    /// Reports containers that omit a request or limit that the quota requires. Also reports if the long-running pods
    /// exceed the quota, either on their own, together with a Job's pod, or during a rolling update.
    pub(super) fn quota(&self, quota: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let namespace = quota.namespace();
        let spec = &quota.object["spec"];
        let has_defaults = self.manifests.by_kind("LimitRange").any(|limits| limits.namespace() == namespace);
        if has_scopes(spec) {
            return vec![];
        }
        let containers = || {
            let pods = self.pods.iter().filter(|pods| pods.namespace == namespace);
            pods.flat_map(|pods| list(pods.spec, "containers").chain(list(pods.spec, "initContainers")))
        };
        let omitted_resource = |counted: &String| {
            let (requests_or_limits, resource) = counted.split_once('.').unwrap_or(("requests", counted));
            let states_amount = |container: &Value| stated(container, requests_or_limits, resource).is_some();
            let is_counted = !has_defaults
                && ["cpu", "memory"].contains(&resource)
                && ["requests", "limits"].contains(&requests_or_limits);
            let container = containers().find(|container| is_counted && !states_amount(container))?["name"].as_str()?;
            let about = format!("{container} {counted}");
            let counted = counted.clone();
            let container = container.to_owned();
            Some((STARTS, Problem::new(about, UncountedContainer { counted, container })))
        };
        let hard = || spec["hard"].as_object().into_iter().flatten();
        let exceeded = hard().filter_map(|(counted, hard_limit)| {
            let wanted = self.wanted(namespace, counted)?;
            let hard_limit = amount(hard_limit)?;
            let job = self.largest_job(namespace, counted).filter(|_| wanted <= hard_limit * ROUNDING_TOLERANCE);
            let wanted = wanted + job.map_or(0.0, |(_, job_amount)| job_amount);
            let finding = || {
                Finding::from(ExceededQuota {
                    counted: counted.clone(),
                    allowed: plain(&spec["hard"][counted]),
                    wanted: rounded(wanted),
                    job: job.map(|(name, _)| name.to_owned()),
                })
            };
            let exceeded =
                (wanted > hard_limit * ROUNDING_TOLERANCE).then(|| (STARTS, Problem::new(counted, finding())));
            exceeded.or_else(|| self.blocked_rollout(namespace, counted, &spec["hard"][counted]))
        });
        hard().map(|(counted, _)| counted).filter_map(omitted_resource).chain(exceeded).collect()
    }

    /// Reports a rolling update that needs a surge pod for which the quota has no room. Only the Deployment with the
    /// largest pod is checked: if that pod fits, concurrent updates can take turns.
    fn blocked_rollout(&self, namespace: &str, counted: &str, hard_limit: &Value) -> Option<(BuiltInCheck, Problem)> {
        let surging =
            self.manifests.workloads.iter().filter(|workload| workload.namespace == namespace && needs_surge(workload));
        let amounts = surging.filter_map(|workload| Some((workload.name, self.demand_of_pod(workload, counted)?)));
        let (deployment, surge) = amounts.max_by(|one, other| one.1.total_cmp(&other.1))?;
        let wanted = self.wanted(namespace, counted)? + surge;
        let finding = Finding::from(NoRoomForSurge {
            counted: counted.to_owned(),
            allowed: plain(hard_limit),
            wanted: rounded(wanted),
            deployment: deployment.to_owned(),
        });
        (wanted > amount(hard_limit)? * ROUNDING_TOLERANCE).then(|| (RESTARTS, Problem::new(counted, finding)))
    }

    /// The total of a counted resource that the long-running pods of a namespace need.
    fn wanted(&self, namespace: &str, counted: &str) -> Option<f64> {
        self.demand_with_replicas(namespace, counted, Workload::initial_replicas)
    }

    /// Like [`Self::wanted`], but `replicas` gives the number of pods of each workload.
    fn demand_with_replicas(
        &self,
        namespace: &str,
        counted: &str,
        replicas: impl Fn(&Workload<'a>) -> u64,
    ) -> Option<f64> {
        let workloads =
            self.manifests.workloads.iter().filter(|workload| workload.namespace == namespace && workload.is_serving());
        // A DaemonSet's pod count depends on the number of nodes.
        let workloads = workloads.filter(|workload| workload.kind != "DaemonSet");
        workloads.map(|workload| Some(self.demand_of_pod(workload, counted)? * replicas(workload) as f64)).sum()
    }

    /// The Job or CronJob whose pod needs the most of a counted resource, with that amount. Room for one pod is enough,
    /// since pods that a quota rejects are created once others have finished.
    fn largest_job(&self, namespace: &str, counted: &str) -> Option<(&'a str, f64)> {
        let workloads = self.manifests.all.iter().copied().filter_map(Workload::from_manifest);
        let jobs = workloads.filter(|workload| {
            workload.namespace == namespace && !workload.is_serving() && runs_beside_services(workload)
        });
        let amounts = jobs.filter_map(|job| Some((job.name, self.demand_of_pod(&job, counted)?)));
        amounts.max_by(|one, other| one.1.total_cmp(&other.1))
    }

    /// Returns the amount of `counted` that one pod of the workload needs, after the defaults of LimitRanges are
    /// applied.
    fn demand_of_pod(&self, workload: &Workload<'a>, counted: &str) -> Option<f64> {
        let (requests_or_limits, resource) = counted.split_once('.').unwrap_or(("requests", counted));
        let default = || {
            let ranges = self.manifests.by_kind("LimitRange").filter(|range| range.namespace() == workload.namespace);
            let items = ranges.flat_map(|range| list(&range.object["spec"], "limits"));
            // Kubernetes does not define which of several defaults applies, so assume the smallest.
            items.filter_map(|item| amount(default_of(item, requests_or_limits, resource)?)).min_by(f64::total_cmp)
        };
        match (requests_or_limits, resource) {
            (_, "pods" | "count/pods") => Some(1.0),
            ("requests" | "limits", "cpu" | "memory") => {
                let default: Option<f64> = default();
                workload
                    .containers_and_sidecars()
                    .map(|container| stated(container, requests_or_limits, resource).or(default))
                    .sum()
            }
            _ => None,
        }
    }

    /// Containers whose limits exceed the maximum of a LimitRange.
    pub(super) fn limits(&self, limits: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let maximum = |resource: &str| {
            let mut ranges = list(&limits.object["spec"], "limits").filter(|range| range["type"] == "Container");
            ranges.find_map(|range| Some(&range["max"][resource]).filter(|maximum| !maximum.is_null()))
        };
        let container_problems = |container: &'a Value| {
            ["cpu", "memory"].into_iter().filter_map(move |resource| {
                let maximum = maximum(resource)?;
                let wanted = stated(container, "limits", resource)?;
                let name = container["name"].as_str()?;
                let limit = &container["resources"]["limits"][resource];
                let finding = Finding::from(ExceededLimit {
                    resource: resource.to_owned(),
                    allowed: plain(maximum),
                    container: name.to_owned(),
                    limit: plain(limit),
                });
                let problem = Problem::new(format!("{name} {resource}"), finding);
                (wanted > amount(maximum)? * ROUNDING_TOLERANCE).then_some((STARTS, problem))
            })
        };
        let pods = self.pods.iter().filter(|pods| pods.namespace == limits.namespace());
        pods.flat_map(|pods| list(pods.spec, "containers")).flat_map(container_problems).collect()
    }
}

/// Whether a quota has enough of one resource for the long-running pods when every autoscaler is at its maximum.
#[derive(Debug, PartialEq, Eq)]
pub enum RoomAtMaximum {
    /// `wanted` and `allowed` are formatted as Kubernetes quantities, such as `4Gi`.
    Known { fits: bool, wanted: String, allowed: String },
    /// The manifests do not determine the total. The quota has scopes, a container has neither its own amount nor a
    /// default, or the total depends on the number of nodes because there is a DaemonSet.
    Unknown,
}

/// Checks whether the quota still suffices when every autoscaler is at its maximum. Returns one entry for each key of
/// the quota that limits the number of pods, CPU or memory.
pub fn room_at_maximum<'a>(manifests: &Manifests<'_>, quota: &'a Manifest) -> Vec<(&'a str, RoomAtMaximum)> {
    let namespace = quota.namespace();
    let spec = &quota.object["spec"];
    let lint = Lint::new(manifests);
    let replicas = |workload: &Workload<'_>| {
        let scaler = manifests.all.iter().find(|scaler| workload.is_scaled_by(scaler));
        let max_replicas = scaler.and_then(|scaler| scaling(scaler)?["maxReplicas"].as_u64());
        max_replicas.unwrap_or_else(|| workload.initial_replicas())
    };
    let has_daemon_set =
        manifests.workloads.iter().any(|workload| workload.namespace == namespace && workload.kind == "DaemonSet");
    let room = |counted: &str, allowed: &Value| {
        let wanted = lint.demand_with_replicas(namespace, counted, replicas).filter(|_| !has_scopes(spec))?;
        let fits = wanted <= amount(allowed)? * ROUNDING_TOLERANCE;
        let wanted = if counted.ends_with("memory") { rounded(wanted / GIBIBYTE) + "Gi" } else { rounded(wanted) };
        (!(fits && has_daemon_set)).then(|| RoomAtMaximum::Known { fits, wanted, allowed: plain(allowed) })
    };
    let is_of_pods = |counted: &str| {
        let resource = ["requests.", "limits.", "count/"].iter().find_map(|prefix| counted.strip_prefix(prefix));
        ["pods", "cpu", "memory"].contains(&resource.unwrap_or(counted))
    };
    let hard = spec["hard"].as_object().into_iter().flatten().filter(|(counted, _)| is_of_pods(counted));
    hard.map(|(counted, allowed)| (counted.as_str(), room(counted, allowed).unwrap_or(RoomAtMaximum::Unknown)))
        .collect()
}

/// Whether a quota counts only some of the pods of its namespace.
fn has_scopes(spec: &Value) -> bool {
    !spec["scopes"].is_null() || !spec["scopeSelector"].is_null()
}

/// Whether a rolling update must create a pod before it may stop one.
fn needs_surge(workload: &Workload<'_>) -> bool {
    let replicas = workload.initial_replicas();
    replicas > 0 && workload.rollout_limits(replicas).is_some_and(|limits| limits.unavailable == 0)
}

/// Whether a Job or CronJob may run at the same time as the long-running pods. A suspended Job or a `pre-install` hook,
/// for example, does not.
fn runs_beside_services(job: &Workload<'_>) -> bool {
    let object = &job.manifest.object;
    let hooks = object["metadata"]["annotations"]["helm.sh/hook"].as_str().unwrap_or_default();
    let runs_alone = hooks.split(',').all(|hook| ["pre-install", "post-delete"].contains(&hook.trim()));
    let follows_deletion = object["metadata"]["annotations"]["argocd.argoproj.io/hook"] == "PostDelete";
    let is_stopped = object["spec"]["suspend"] == true || object["spec"]["parallelism"] == 0;
    !(runs_alone || follows_deletion || is_stopped)
}

/// Returns the default request or limit that an entry of a LimitRange applies to containers that set none.
pub fn default_of<'a>(item: &'a Value, requests_or_limits: &str, resource: &str) -> Option<&'a Value> {
    let fields: &[&str] = if requests_or_limits == "requests" {
        &["defaultRequest", "default", "max", "min"]
    } else {
        &["default", "max"]
    };
    fields.iter().find_map(|field| item[*field].get(resource)).filter(|_| item["type"] == "Container")
}

fn rounded(amount: f64) -> String {
    format!("{amount:.2}").replace(".00", "")
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// A container's request or limit for a resource. A missing request defaults to the limit.
fn stated(container: &Value, requests_or_limits: &str, resource: &str) -> Option<f64> {
    let amounts = &container["resources"];
    amount(&amounts[requests_or_limits][resource])
        .or_else(|| amount(&amounts["limits"][resource]).filter(|_| requests_or_limits == "requests"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{object, workload};
    use serde_json::json;

    /// Lints a quota of 4 CPUs, a default limit of 1 CPU, a Deployment without limits, and a Job and a CronJob with the
    /// CPU limit `of_job`. Returns, for each finding, the CPUs needed and the name of the job that it counts.
    fn exceeded(replicas: u32, of_job: &str, suspend: bool, hook: &str) -> Vec<(String, Option<String>)> {
        let object = |kind: &str, name: &str, spec: Value| {
            let metadata = json!({"name": name, "annotations": {"helm.sh/hook": hook}});
            json!({"kind": kind, "metadata": metadata, "spec": spec})
        };
        let web = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web"}]}});
        let job = json!({"spec": {"containers": [{"name": "job", "resources": {"limits": {"cpu": of_job}}}]}});
        let all = Manifest::rendered(&[
            object("ResourceQuota", "quota", json!({"hard": {"limits.cpu": "4"}})),
            object("LimitRange", "limits", json!({"limits": [{"type": "Container", "default": {"cpu": "1"}}]})),
            object("Deployment", "web", json!({"replicas": replicas, "template": web})),
            object("Job", "seed", json!({"suspend": suspend, "template": job})),
            object("CronJob", "backup", json!({"suspend": suspend, "jobTemplate": {"spec": {"template": job}}})),
        ]);
        let manifests = Manifests::new(&all);
        let problems = Lint::new(&manifests).quota(&all[0]);
        let found = problems.into_iter().map(|(_, problem)| {
            assert!(problem.kind.is::<ExceededQuota>(), "{problem:?}");
            let value = |name: &str| Some(problem.kind.values.get(name)?.as_str()?.to_owned());
            (value("wanted").unwrap(), value("job"))
        });
        found.collect()
    }

    /// The ids of the checks that a quota with these `hard` limits fails, beside a Deployment.
    fn broken(hard: Value, replicas: u32, strategy: &Value) -> Vec<&'static str> {
        let mut web = workload("Deployment", "web", json!({"containers": [{"name": "web"}]}));
        web["spec"]["replicas"] = replicas.into();
        web["spec"]["strategy"] = strategy.clone();
        let all = Manifest::rendered(&[object("ResourceQuota", "quota", json!({"hard": hard})), web]);
        Lint::new(&Manifests::new(&all)).quota(&all[0]).iter().map(|(check, _)| check.id).collect()
    }

    #[test]
    fn a_quota_needs_room_for_a_surge_pod_if_no_pod_may_be_unavailable() {
        for (replicas, pods, strategy, is_blocked) in [
            (3, 3, json!({}), true),
            (3, 4, json!({}), false),
            (4, 4, json!({}), false),
            (4, 4, json!({"rollingUpdate": {"maxUnavailable": 0}}), true),
            (4, 4, json!({"rollingUpdate": {"maxUnavailable": "10%"}}), true),
            (3, 3, json!({"rollingUpdate": {"maxUnavailable": 1}}), false),
            (3, 3, json!({"rollingUpdate": {"maxSurge": 0}}), false),
            (3, 3, json!({"type": "Recreate"}), false),
            (0, 0, json!({}), false),
        ] {
            let broken = broken(json!({"pods": pods}), replicas, &strategy);
            assert_eq!(broken, Vec::from_iter(is_blocked.then_some(RESTARTS.id)), "{replicas} {pods} {strategy}");
        }
    }

    #[test]
    fn pods_are_counted_under_both_of_their_names() {
        for (counted, most, is_exceeded) in [("pods", 3, true), ("count/pods", 3, true), ("count/pods", 4, false)] {
            let broken = broken(json!({counted: most}), 4, &Value::Null);
            assert_eq!(broken, Vec::from_iter(is_exceeded.then_some(STARTS.id)), "{counted} {most}");
        }
    }

    #[test]
    fn the_maximum_counts_sidecars_and_keda_and_is_unknown_where_the_manifests_do_not_determine_it() {
        let object = |kind: &str, spec: Value| json!({"kind": kind, "metadata": {"name": "web"}, "spec": spec});
        let container = json!({"name": "web", "resources": {"limits": {"cpu": "1"}}});
        let mut sidecar = container.clone();
        let pod = json!({"containers": [container]});
        sidecar["restartPolicy"] = "Always".into();
        let target = json!({"kind": "Deployment", "name": "web"});
        let scaler =
            |most: u64| object("HorizontalPodAutoscaler", json!({"scaleTargetRef": target, "maxReplicas": most}));
        let mut keda = object("ScaledObject", json!({"scaleTargetRef": target, "maxReplicaCount": 5}));
        keda["apiVersion"] = "keda.sh/v1alpha1".into();
        let daemon_set = workload("DaemonSet", "agent", pod.clone());
        let with_init = |init: &Value| json!({"containers": [container], "initContainers": [init]});
        let known = |fits, wanted: &str| RoomAtMaximum::Known { fits, wanted: wanted.into(), allowed: "4".into() };
        for (case, pod, others, scopes, expected) in [
            ("full", pod.clone(), vec![scaler(4)], None, known(true, "4")),
            ("init container", with_init(&container), vec![scaler(4)], None, known(true, "4")),
            ("sidecar", with_init(&sidecar), vec![scaler(4)], None, known(false, "8")),
            ("KEDA", pod.clone(), vec![keda], None, known(false, "5")),
            ("DaemonSet", pod.clone(), vec![scaler(4), daemon_set.clone()], None, RoomAtMaximum::Unknown),
            ("too many without the DaemonSet", pod.clone(), vec![scaler(5), daemon_set], None, known(false, "5")),
            ("scopes", pod.clone(), vec![scaler(5)], Some(["Terminating"]), RoomAtMaximum::Unknown),
            ("no limit", json!({"containers": [{"name": "web"}]}), vec![scaler(4)], None, RoomAtMaximum::Unknown),
        ] {
            let quota = json!({"hard": {"limits.cpu": "4", "services": 1}, "scopes": scopes});
            let first = vec![object("ResourceQuota", quota), workload("Deployment", "web", pod)];
            let all = Manifest::rendered(&[first, others].concat());
            assert_eq!(room_at_maximum(&Manifests::new(&all), &all[0]), [("limits.cpu", expected)], "{case}");
        }
    }

    #[test]
    fn jobs_that_are_stopped_or_follow_the_deletion_need_no_room() {
        for (hook, parallelism, expected) in [("PostSync", 1, true), ("PostDelete", 1, false), ("PostSync", 0, false)] {
            let metadata = json!({"name": "job", "annotations": {"argocd.argoproj.io/hook": hook}});
            let spec = json!({"parallelism": parallelism, "template": {"spec": {"containers": []}}});
            let all = Manifest::rendered(&[json!({"kind": "Job", "metadata": metadata, "spec": spec})]);
            assert_eq!(
                runs_beside_services(&Workload::from_manifest(&all[0]).unwrap()),
                expected,
                "{hook} {parallelism}"
            );
        }
    }

    #[test]
    fn a_quota_needs_room_for_one_pod_of_a_job_beside_the_services() {
        let with_job = vec![("4.50".to_owned(), Some("backup".to_owned()))];
        for (replicas, of_job, suspend, hook, expected) in [
            (3, "1", false, "", vec![]),
            (3, "1500m", false, "", with_job.clone()),
            (3, "1500m", false, "pre-install,pre-upgrade", with_job),
            (3, "1500m", false, "pre-install", vec![]),
            (3, "1500m", true, "", vec![]),
            (5, "1", false, "", vec![("5".to_owned(), None)]),
        ] {
            assert_eq!(exceeded(replicas, of_job, suspend, hook), expected, "{replicas} {of_job} {suspend} {hook}");
        }
    }
}
