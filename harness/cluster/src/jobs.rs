//! Creates Jobs from a CronJob's template, like `kubectl create job --from`, and reruns Jobs.

use crate::access::{Access, RUN_LABEL, WithApiContext, unless_missing};
use crate::not_yet;
use crate::poll::NotYet;
use crate::view::Snapshot;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::batch::v1::{CronJob, Job};
use kube::api::{Api, DeleteParams, PostParams};
use kube::{Resource, ResourceExt};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// # Errors
/// An API request failed. A missing CronJob is `Ok(None)`.
pub async fn cron_job(access: &Access, namespace: &str, name: &str) -> Result<Option<CronJob>, Error> {
    let api: Api<CronJob> = Api::namespaced(access.client.clone(), namespace);
    api.get_opt(name).await.with_api_context(|| format!("cannot get CronJob {name}"))
}

/// Builds a Job from a CronJob's template, and adds the variables in `env` to its containers.
///
/// The Job is kept after it finishes, so that its result and log can be read. It therefore has no
/// `ttlSecondsAfterFinished`. If the CronJob has a history limit of zero, the CronJob becomes the Job's owner but not
/// its controller, so that it does not delete the Job.
pub fn from_template(cron_job: &CronJob, name: &str, run: &str, env: &BTreeMap<String, String>) -> Value {
    let template = json!(cron_job.spec.job_template);
    let mut labels = template["metadata"]["labels"].clone();
    labels[RUN_LABEL] = json!(run);
    let limits = [cron_job.spec.successful_jobs_history_limit, cron_job.spec.failed_jobs_history_limit];
    let owner = if limits.contains(&Some(0)) { cron_job.owner_ref(&()) } else { cron_job.controller_owner_ref(&()) };
    let mut spec = template["spec"].clone();
    if let Some(spec) = spec.as_object_mut() {
        spec.remove("ttlSecondsAfterFinished");
    }
    let mut job = json!({
        "apiVersion": "batch/v1", "kind": "Job",
        "metadata": {
            "name": name,
            "namespace": cron_job.namespace(),
            "labels": labels,
            "annotations": {"cronjob.kubernetes.io/instantiate": "manual"},
            "ownerReferences": owner.map(|owner| vec![owner]),
        },
        "spec": spec,
    });
    for container in job["spec"]["template"]["spec"]["containers"].as_array_mut().into_iter().flatten() {
        let existing_variables = container["env"].as_array().cloned().unwrap_or_default();
        let kept = existing_variables.into_iter().filter(|v| !env.contains_key(v["name"].as_str().unwrap_or_default()));
        let added = env.iter().map(|(name, value)| json!({"name": name, "value": value}));
        container["env"] = kept.chain(added).collect();
    }
    job
}

/// Creates a Job.
pub async fn create(access: &Access, namespace: &str, job: Value) -> Result<(), Error> {
    let job: Job = serde_json::from_value(job).with_context(|| "cannot build the Job")?;
    let api: Api<Job> = Api::namespaced(access.client.clone(), namespace);
    let created = api.create(&PostParams::default(), &job).await;
    created.map(drop).with_api_context(|| format!("cannot create the job {}", job.name_any()))
}

/// Fetches a Job and removes the fields that the cluster added, so that the Job can be created again. Returns `None` if
/// it does not exist.
pub async fn rerunnable(access: &Access, namespace: &str, name: &str) -> Result<Option<Value>, Error> {
    let api: Api<Job> = Api::namespaced(access.client.clone(), namespace);
    let job = api.get_opt(name).await.with_api_context(|| format!("cannot get job {name}"))?;
    Ok(job.map(|job| without_generated_fields(&json!(job))))
}

fn without_generated_fields(job: &Value) -> Value {
    const GENERATED_LABELS: [&str; 4] =
        ["controller-uid", "job-name", "batch.kubernetes.io/controller-uid", "batch.kubernetes.io/job-name"];
    let mut spec = job["spec"].clone();
    if let Some(spec) = spec.as_object_mut() {
        spec.remove("selector");
    }
    if let Some(labels) = spec["template"]["metadata"]["labels"].as_object_mut() {
        labels.retain(|name, _| !GENERATED_LABELS.contains(&name.as_str()));
    }
    let old = &job["metadata"];
    let metadata = json!({"name": old["name"], "namespace": old["namespace"], "labels": old["labels"]});
    json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec})
}

/// Deletes a Job with its pods.
///
/// # Errors
/// An API request failed. A missing Job is not an error.
pub async fn delete(access: &Access, namespace: &str, name: &str) -> Result<(), Error> {
    let api: Api<Job> = Api::namespaced(access.client.clone(), namespace);
    unless_missing(api.delete(name, &DeleteParams::background()).await)
        .with_api_context(|| format!("cannot delete the job {name}"))
}

/// The result of a finished Job.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ended {
    pub succeeded: bool,
    pub why: String,
    /// The start and finish times, as Kubernetes timestamps.
    pub started: String,
    pub ended: String,
}

/// The result of a Job, once it has finished.
///
/// # Errors
/// The Job has not finished; the error describes its current state.
pub fn ended(snapshot: &Snapshot, namespace: &str, name: &str) -> Result<Ended, NotYet> {
    let job = crate::ready::find(&snapshot.jobs, (namespace, name)).ok_or_else(|| not_yet!("it is not there"))?;
    let status = json!(job.status);
    let conditions = status["conditions"].as_array().cloned().unwrap_or_default();
    let end =
        conditions.iter().find(|c| matches!(c["type"].as_str(), Some("Complete" | "Failed")) && c["status"] == "True");
    let Some(end) = end else {
        let count = |what: &str| status[what].as_i64().unwrap_or(0);
        return Err(not_yet!("{} active, {} failed", count("active"), count("failed")));
    };
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let reason = [text(&end["reason"]), text(&end["message"])].join(" ");
    Ok(Ended {
        succeeded: end["type"] == "Complete",
        why: reason.trim().to_owned(),
        started: text(&status["startTime"]),
        ended: text(&end["lastTransitionTime"]),
    })
}

/// The annotation that marks a CronJob as suspended by Gauntlet.
const SUSPENDED: &str = "gauntlet.test/suspended";

/// Suspends the CronJobs whose names are in `names`, and returns all objects.
pub fn suspended(mut objects: Vec<Value>, names: &BTreeSet<String>) -> Vec<Value> {
    let is_named_cron_job = |object: &&mut Value| {
        object["kind"] == "CronJob" && names.iter().any(|name| object["metadata"]["name"] == *name)
    };
    for object in objects.iter_mut().filter(is_named_cron_job).filter(|object| object["spec"]["suspend"] != true) {
        let mut annotations = object["metadata"]["annotations"].as_object().cloned().unwrap_or_default();
        annotations.insert(SUSPENDED.to_owned(), "true".into());
        object["metadata"]["annotations"] = annotations.into();
        object["spec"]["suspend"] = true.into();
    }
    objects
}

/// Whether a CronJob is suspended in its manifest, and not by [`suspended`].
pub fn is_suspended_by_author(cron_job: &Value) -> bool {
    cron_job["spec"]["suspend"] == true && cron_job["metadata"]["annotations"][SUSPENDED].is_null()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    fn nightly() -> CronJob {
        serde_json::from_value(json!({
            "metadata": {"name": "nightly", "namespace": "ns", "uid": "u"},
            "spec": {
                "schedule": "0 * * * *",
                "jobTemplate": {
                    "metadata": {"labels": {"a": "b"}},
                    "spec": {
                        "template": {
                            "spec": {
                                "containers": [{
                                    "name": "c",
                                    "env": [{"name": "WHICH", "value": "old"}, {"name": "X", "value": "x"}],
                                }],
                            },
                        },
                    },
                },
            },
        }))
        .unwrap()
    }

    #[test]
    fn a_job_by_hand_has_the_template_an_owner_and_the_further_variables() {
        let env = BTreeMap::from([("WHICH".to_owned(), "new".to_owned())]);
        let job = from_template(&nightly(), "by-hand", "r", &env);
        assert_eq!(job["metadata"]["annotations"]["cronjob.kubernetes.io/instantiate"], "manual");
        assert_eq!(job["metadata"]["ownerReferences"][0]["name"], "nightly");
        assert_eq!(job["metadata"]["labels"]["a"], "b");
        let env = &job["spec"]["template"]["spec"]["containers"][0]["env"];
        assert_eq!(*env, json!([{"name": "X", "value": "x"}, {"name": "WHICH", "value": "new"}]));
    }

    #[test]
    fn a_rerunnable_job_has_no_generated_fields() {
        let old = json!({
            "metadata": {"name": "j", "namespace": "ns", "uid": "u", "labels": {"a": "b"}},
            "spec": {
                "selector": {"matchLabels": {"controller-uid": "u"}},
                "template": {
                    "metadata": {"labels": {"app": "j", "controller-uid": "u", "batch.kubernetes.io/job-name": "j"}},
                },
            },
            "status": {"succeeded": 1},
        });
        let job = without_generated_fields(&old);
        assert_eq!(job["spec"], json!({"template": {"metadata": {"labels": {"app": "j"}}}}));
        assert_eq!(job["metadata"], json!({"name": "j", "namespace": "ns", "labels": {"a": "b"}}));
        assert!(job.get("status").is_none());
    }

    #[test]
    fn a_job_has_ended_when_a_condition_says_so() {
        let job = |conditions: Value| {
            let job = json!({
                "metadata": {"name": "j", "namespace": "ns"},
                "status": {"failed": 1, "conditions": conditions},
            });
            Snapshot { jobs: vec![Arc::new(serde_json::from_value(job).unwrap())], ..Snapshot::default() }
        };
        let condition = |kind: &str| json!([{"type": kind, "status": "True", "reason": "R", "message": "m"}]);
        assert_eq!(ended(&job(json!([])), "ns", "j"), Err(not_yet!("0 active, 1 failed")));
        assert!(ended(&job(condition("Complete")), "ns", "j").unwrap().succeeded);
        let failed = ended(&job(condition("Failed")), "ns", "j").unwrap();
        assert_eq!((failed.succeeded, failed.why.as_str()), (false, "R m"));
        assert!(ended(&Snapshot::default(), "ns", "j").is_err());
    }

    #[test]
    fn a_job_by_hand_is_not_deleted_when_it_ends() {
        for (successful, failed, controller) in [(3, 1, json!(true)), (0, 1, Value::Null), (3, 0, Value::Null)] {
            let job = json!({"ttlSecondsAfterFinished": 0, "template": {"spec": {"containers": [{"name": "a"}]}}});
            let spec = json!({"schedule": "@daily", "jobTemplate": {"spec": job},
                "successfulJobsHistoryLimit": successful, "failedJobsHistoryLimit": failed});
            let cron_job = json!({"metadata": {"name": "nightly", "uid": "u"}, "spec": spec});
            let job = from_template(&serde_json::from_value(cron_job).unwrap(), "now", "run", &BTreeMap::new());
            let owner = &job["metadata"]["ownerReferences"][0];
            assert_eq!((&owner["uid"], &owner["controller"]), (&json!("u"), &controller), "{successful} {failed}");
            assert_eq!(job["spec"].get("ttlSecondsAfterFinished"), None);
        }
    }
}
