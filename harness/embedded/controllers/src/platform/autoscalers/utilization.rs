//! Computes the replica count that an autoscaler's metric proposes from pod usage.
//!
//! Rules: kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale, "Algorithm details". Pods that are not ready or
//! have no metrics count in the way that changes least.

use chrono::{DateTime, TimeDelta, Utc};
use embedded_apimachinery::object::{self, int_at, list_at, str_at};
use embedded_apimachinery::pod_resources::quantity;
use embedded_apimachinery::quantity::Quantity;
use embedded_apimachinery::{Object, timestamp};
use serde_json::{Value, json};

/// `--horizontal-pod-autoscaler-tolerance`, in thousandths.
const TOLERANCE: i128 = 100;

/// `--horizontal-pod-autoscaler-cpu-initialization-period`: how long the CPU time of a pod that starts may mislead.
const CPU_INITIALIZATION: TimeDelta = TimeDelta::minutes(5);

/// `--horizontal-pod-autoscaler-initial-readiness-delay`.
const INITIAL_READINESS: TimeDelta = TimeDelta::seconds(30);

/// The replica count that one metric proposes.
#[derive(Debug, PartialEq)]
pub struct Proposal {
    pub replicas: i64,
    /// The metric as events name it.
    pub name: String,
    /// Its entry in `status.currentMetrics`.
    pub current: Value,
}

/// Why a metric is unavailable: the reason and message of a condition.
pub type NoMetric = (&'static str, String);

/// A pod of the target, with its metrics.
pub struct Measured<'a> {
    pub pod: &'a Object,
    pub metrics: Option<&'a Object>,
}

/// Computes a metric's proposal. `replicas` is the target's current count; `is_served` is whether the cluster serves
/// the metrics API.
pub fn proposal(
    metric: &Value,
    pods: &[Measured<'_>],
    replicas: i64,
    is_served: bool,
    now: DateTime<Utc>,
) -> Result<Proposal, NoMetric> {
    let (kind, reason) = match str_at(metric, "/type") {
        "Resource" => ("resource", "FailedGetResourceMetric"),
        "ContainerResource" => ("containerResource", "FailedGetContainerResourceMetric"),
        "Object" => return Err(not_served("FailedGetObjectMetric", "custom")),
        "Pods" => return Err(not_served("FailedGetPodsMetric", "custom")),
        "External" => return Err(not_served("FailedGetExternalMetric", "external")),
        other => return Err(("InvalidMetricSourceType", format!("unknown metric source type {other:?}"))),
    };
    let source = &metric[kind];
    let resource = str_at(source, "/name");
    let container = source["container"].as_str();
    let target = Target::of(source);
    let what = match target {
        Target::Value(_) => "usage",
        Target::Utilization(_) => "utilization",
    };
    let failed = |why: String| (reason, format!("failed to get {resource} {what}: {why}"));
    if !is_served {
        return Err(failed(format!(
            "unable to get metrics for resource {resource}: unable to fetch metrics from resource metrics API: the server could \
             not find the requested resource (get pods.metrics.k8s.io)"
        )));
    }
    let usage = Usage { resource, container, target, now };
    let (wanted, average, percent) = usage.replicas(pods, replicas).map_err(failed)?;
    let average = Quantity::parse(&format!("{average}m")).map_or_else(String::new, |amount| amount.to_string());
    let mut value = json!({"averageValue": average});
    let mut name = format!("{resource} resource");
    if let Some(percent) = percent {
        value["averageUtilization"] = json!(i64::try_from(percent).unwrap_or(i64::MAX));
        name.push_str(" utilization (percentage of request)");
    }
    let mut current = json!({"type": metric["type"], kind: {"name": resource, "current": value}});
    if let Some(container) = container {
        current[kind]["container"] = container.into();
        name = format!("container {name}");
    }
    Ok(Proposal { replicas: wanted, name, current })
}

fn not_served(reason: &'static str, api: &str) -> NoMetric {
    let why = "no known available metric versions found";
    (reason, format!("unable to fetch metrics from {api} metrics API: {why}"))
}

#[derive(Clone, Copy)]
enum Target {
    /// Percent of the request.
    Utilization(i128),
    /// Thousandths of the resource's unit for each pod.
    Value(i128),
}

impl Target {
    fn of(source: &Value) -> Self {
        let value = source.pointer("/target/averageValue").and_then(quantity);
        let percent = || int_at(source, "/target/averageUtilization").unwrap_or_default().into();
        value.map_or_else(|| Self::Utilization(percent()), |value| Self::Value(value.milli()))
    }
}

struct Usage<'a> {
    resource: &'a str,
    container: Option<&'a str>,
    target: Target,
    now: DateTime<Utc>,
}

/// Total usage and requests of pods, in thousandths.
#[derive(Clone, Copy, Default)]
struct Sums {
    pods: i128,
    used: i128,
    requested: i128,
}

impl Sums {
    fn add(&mut self, used: i128, requested: i128) {
        (self.pods, self.used, self.requested) = (self.pods + 1, self.used + used, self.requested + requested);
    }
}

impl Usage<'_> {
    /// The desired replicas, the average usage in thousandths, and that usage as a percentage of the request.
    fn replicas(&self, pods: &[Measured<'_>], replicas: i64) -> Result<(i64, i128, Option<i128>), String> {
        if pods.is_empty() {
            return Err("no pods returned by selector while calculating replica count".to_owned());
        }
        let (mut ready, mut unready, mut missing) = (Sums::default(), Sums::default(), Sums::default());
        for Measured { pod, metrics } in pods {
            if object::is_deleting(pod) || str_at(pod, "/status/phase") == "Failed" {
                continue;
            }
            let requested = match self.target {
                Target::Utilization(_) => self.requested(pod)?,
                Target::Value(_) => 0,
            };
            let used = metrics.and_then(|metrics| self.used(metrics));
            match used {
                _ if str_at(pod, "/status/phase") == "Pending" => unready.add(0, requested),
                None => missing.add(0, requested),
                Some(_) if self.is_starting(pod) => unready.add(0, requested),
                Some(used) => ready.add(used, requested),
            }
        }
        if ready.pods == 0 {
            return Err("did not receive metrics for targeted pods (pods might be unready)".to_owned());
        }
        let average = ready.used / ready.pods;
        let percent = match self.target {
            Target::Utilization(_) => Some(ready.used * 100 / ready.requested.max(1)),
            Target::Value(_) => None,
        };
        Ok((self.wanted(&ready, &unready, &missing, i128::from(replicas)), average, percent))
    }

    fn wanted(&self, ready: &Sums, unready: &Sums, missing: &Sums, replicas: i128) -> i64 {
        let ratio = self.ratio(ready);
        let counts_unready = unready.pods > 0 && ratio > 1000;
        let mut all = *ready;
        if counts_unready {
            all = Sums { pods: all.pods + unready.pods, requested: all.requested + unready.requested, ..all };
        }
        if missing.pods > 0 {
            // Pods without metrics count as idle for a scale-up, and as fully used for a scale-down.
            let full = match self.target {
                Target::Utilization(percent) => missing.requested * percent.max(100) / 100,
                Target::Value(value) => missing.pods * value,
            };
            let used = if ratio < 1000 { full } else { 0 };
            all = Sums {
                pods: all.pods + missing.pods,
                used: all.used + used,
                requested: all.requested + missing.requested,
            };
        }
        let corrected = self.ratio(&all);
        let turned = (ratio < 1000) != (corrected < 1000) && corrected != 1000;
        let wanted = (corrected * all.pods + 999) / 1000;
        let overshoots = (corrected < 1000 && wanted > replicas) || (corrected > 1000 && wanted < replicas);
        let stays = (corrected - 1000).abs() <= TOLERANCE || turned || overshoots;
        i64::try_from(if stays { replicas } else { wanted }).unwrap_or(i64::MAX)
    }

    /// The ratio of usage to target, in thousandths.
    fn ratio(&self, sums: &Sums) -> i128 {
        match self.target {
            Target::Utilization(percent) => sums.used * 100 / sums.requested.max(1) * 1000 / percent.max(1),
            Target::Value(value) => sums.used * 1000 / (value * sums.pods).max(1),
        }
    }

    /// The sum of the requests of the pod's containers.
    fn requested(&self, pod: &Value) -> Result<i128, String> {
        let sidecars =
            list_at(pod, "/spec/initContainers").iter().filter(|it| str_at(it, "/restartPolicy") == "Always");
        let containers = list_at(pod, "/spec/containers").iter().chain(sidecars);
        let counted = containers.filter(|it| self.container.is_none_or(|name| str_at(it, "/name") == name));
        let of_container = |container: &Value| {
            let request = container.pointer("/resources/requests").and_then(|all| quantity(all.get(self.resource)?));
            let (name, pod) = (str_at(container, "/name"), object::name(pod));
            let missing = || format!("missing request for {} in container {name} of Pod {pod}", self.resource);
            request.map(|amount| amount.milli()).ok_or_else(missing)
        };
        counted.map(of_container).sum()
    }

    /// The total usage of the pod's containers; `None` unless it is known for each.
    fn used(&self, metrics: &Value) -> Option<i128> {
        let containers = list_at(metrics, "/containers").iter();
        let counted = containers.filter(|it| self.container.is_none_or(|name| str_at(it, "/name") == name));
        let mut amounts = counted.map(|it| quantity(it["usage"].get(self.resource)?).map(|it| it.milli())).peekable();
        amounts.peek()?;
        amounts.sum()
    }

    /// Whether the pod may still be starting, so that its CPU usage does not reflect its load.
    fn is_starting(&self, pod: &Value) -> bool {
        if self.resource != "cpu" {
            return false;
        }
        let ready = object::condition(pod, "Ready");
        let changed = ready.and_then(|ready| timestamp::parse(str_at(ready, "/lastTransitionTime")));
        let started = timestamp::parse(str_at(pod, "/status/startTime"));
        let (Some(changed), Some(started)) = (changed, started) else { return true };
        let is_ready = object::pod_is_ready(pod);
        if started + CPU_INITIALIZATION > self.now {
            !is_ready
        } else {
            !is_ready && started + INITIAL_READINESS > changed
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: &str = "2030-01-01T01:00:00Z";

    fn pod(name: &str, phase: &str, ready: bool) -> Object {
        let since = "2030-01-01T00:00:10Z";
        let ready = if ready { "True" } else { "False" };
        Object::new(json!({"metadata": {"name": name},
            "spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": "100m"}}}]},
            "status": {"phase": phase, "startTime": "2030-01-01T00:00:00Z",
                "conditions": [{"type": "Ready", "status": ready, "lastTransitionTime": since}]}}))
    }

    fn metrics(cpu: &str) -> Object {
        Object::new(json!({"containers": [{"name": "c", "usage": {"cpu": cpu, "memory": "10Mi"}}]}))
    }

    fn wanted(target: Value, pods: &[(Object, Option<Object>)], replicas: i64) -> Result<i64, String> {
        let metric = json!({"type": "Resource", "resource": {"name": "cpu", "target": target}});
        let measured: Vec<Measured<'_>> =
            pods.iter().map(|(pod, metrics)| Measured { pod, metrics: metrics.as_ref() }).collect();
        let found = proposal(&metric, &measured, replicas, true, timestamp::parse(NOW).unwrap());
        found.map(|proposal| proposal.replicas).map_err(|(_, message)| message)
    }

    fn running(uses: &[&str]) -> Vec<(Object, Option<Object>)> {
        uses.iter().map(|cpu| (pod("p", "Running", true), Some(metrics(cpu)))).collect()
    }

    #[test]
    fn replicas_follow_the_ratio_of_use_and_target() {
        let half = || json!({"type": "Utilization", "averageUtilization": 50});
        for (uses, expected) in [
            (&["50m", "50m"][..], 2),
            (&["54m", "54m"], 2),
            (&["100m", "100m"], 4),
            (&["60m", "60m"], 3),
            (&["20m", "20m"], 1),
            (&["123456789n"], 3),
        ] {
            assert_eq!(wanted(half(), &running(uses), uses.len() as i64), Ok(expected), "{uses:?}");
        }
        let value = json!({"type": "AverageValue", "averageValue": "20m"});
        assert_eq!(wanted(value, &running(&["60m", "60m"]), 2), Ok(6));
    }

    #[test]
    fn pods_without_metrics_count_so_that_less_changes() {
        let target = || json!({"type": "Utilization", "averageUtilization": 50});
        let with = |uses: &[&str], other: (Object, Option<Object>)| {
            let mut pods = running(uses);
            pods.push(other);
            wanted(target(), &pods, uses.len() as i64 + 1)
        };
        // 100 % and 0 % are 50 % of each.
        assert_eq!(with(&["100m"], (pod("new", "Running", true), None)), Ok(2));
        assert_eq!(with(&["100m"], (pod("new", "Pending", false), None)), Ok(2));
        assert_eq!(with(&["10m"], (pod("new", "Running", true), None)), Ok(2));
        assert_eq!(with(&["10m"], (pod("gone", "Failed", false), None)), Ok(1));
    }

    #[test]
    fn errors_use_kubernetes_messages() {
        let target = || json!({"type": "Utilization", "averageUtilization": 50});
        let mut without = Value::clone(&pod("web-1", "Running", true));
        without["spec"]["containers"][0]["resources"] = json!({});
        let pods = [(Object::new(without), Some(metrics("1m")))];
        let expected = "failed to get cpu utilization: missing request for cpu in container c of Pod web-1";
        assert_eq!(wanted(target(), &pods, 1), Err(expected.to_owned()));
        let starting = [(pod("web-1", "Running", true), None)];
        assert!(wanted(target(), &starting, 1).unwrap_err().ends_with("(pods might be unready)"));
        assert!(wanted(target(), &[], 1).unwrap_err().contains("no pods returned by selector"));
    }

    #[test]
    fn the_status_shows_what_was_measured() {
        let metric = json!({"type": "Resource", "resource": {"name": "cpu", "target": {"averageUtilization": 50}}});
        let (pod, metrics) = (pod("p", "Running", true), metrics("25m"));
        let measured = [Measured { pod: &pod, metrics: Some(&metrics) }];
        let found = proposal(&metric, &measured, 1, true, timestamp::parse(NOW).unwrap()).unwrap();
        let current = json!({"averageValue": "25m", "averageUtilization": 25});
        assert_eq!(found.current, json!({"type": "Resource", "resource": {"name": "cpu", "current": current}}));
        assert_eq!(found.name, "cpu resource utilization (percentage of request)");
    }
}
