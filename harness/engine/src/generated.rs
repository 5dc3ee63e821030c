//! Tracks values that Gauntlet generated because neither the manifests nor a contract supply them, such as the contents
//! of a missing Secret. A failure whose symptoms fit such a value is not blamed on the deployment.

use crate::evidence::has_defect;
use crate::system::System;
use gauntlet_checks::startup::symptoms::Symptoms;
use gauntlet_checks::startup::{NotStarted, StartupCause};
use gauntlet_cluster::images::PROGRAM;
use gauntlet_cluster::startup::{Problem, WorkloadRef};
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::Outcome;
use gauntlet_manifests::workload::{RequiredObject, Workload};
use gauntlet_manifests::{Manifest, list, sops};
use gauntlet_model::contract::prerequisites::Prerequisites;
use gauntlet_recording::CheckResult;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Exit codes of a command that could not be run at all.
const NOT_RUN: [i32; 3] = [126, 127, 128];

/// The last words of names of values that say what a program connects to, such as `DATABASE_URL`.
const ADDRESSES: [&str; 14] = [
    "addr",
    "address",
    "brokers",
    "connection",
    "dsn",
    "endpoint",
    "host",
    "hosts",
    "port",
    "server",
    "servers",
    "string",
    "uri",
    "url",
];

impl System {
    /// The generated values that may have caused a problem. Secrets that a contract lists are not included, because the
    /// contract's author chose their values.
    pub(crate) fn generated_values(&self, problem: &Problem, snapshot: &Snapshot, symptoms: &Symptoms) -> Vec<String> {
        let may_be_cause = may_depend_on_values(&problem.cause) && problem.workload.endless_command(snapshot).is_none();
        let Some(pod) = problem.pod_in(snapshot).filter(|_| may_be_cause) else { return vec![] };
        let mut generated = self.contract.prerequisites.clone();
        if !self.generates_prerequisites() {
            generated.secrets.clear();
            generated.certificates.retain(|certificate| !certificate.aliases.is_empty());
        }
        let mut values = used(&generated, json!(pod), problem.container.as_deref(), symptoms);
        // Ciphertext may stand in place of any setting.
        if symptoms.defect().is_none() {
            values.extend(self.encrypted_settings(&problem.workload, json!(pod)));
        }
        values
    }

    /// The names of the objects that configure this pod and contain SOPS-encrypted values. The candidates are the
    /// workload itself and the ConfigMaps that the pod uses.
    fn encrypted_settings(&self, workload: &WorkloadRef, pod: Value) -> Vec<String> {
        let pod = Manifest { object: pod, file: String::new() };
        let needs = Workload::from_pod(&pod).map(|pod| pod.needs()).unwrap_or_default();
        let mut used_objects = vec![(workload.kind.as_str(), workload.name.as_str())];
        used_objects.extend(needs.iter().filter(|need| need.kind == "ConfigMap").map(|need| (need.kind, need.name)));
        let encrypted: Vec<Value> =
            self.given.iter().flatten().filter(|object| sops::has_ciphertext(object)).cloned().collect();
        let encrypted = Manifest::rendered(&encrypted);
        let used = encrypted.iter().filter(|manifest| {
            manifest.namespace() == workload.namespace && used_objects.contains(&(manifest.kind(), manifest.name()))
        });
        used.map(|manifest| format!("{} {}", manifest.kind(), manifest.name())).collect()
    }
}

/// Adds these generated values to the result of a workload that does not start, and makes the result inconclusive.
pub fn unless_generated(result: CheckResult, generated: Vec<String>) -> CheckResult {
    match result.finding.read::<NotStarted>().filter(|_| !generated.is_empty()) {
        Some(not_started) => CheckResult {
            outcome: Outcome::Inconclusive,
            finding: NotStarted { generated, ..not_started }.into(),
            ..result
        },
        None => result,
    }
}

/// If generated values may keep one workload from starting, the other workloads may just be waiting for it, so their
/// results become inconclusive too. A failure remains one if it shows a defect of the workload itself, or if it is the
/// crash of an `isolated` workload, which connects to no other.
pub(crate) fn mark_dependents_inconclusive(results: &mut [CheckResult], isolated: &BTreeSet<String>) {
    let not_started = |result: &CheckResult| result.finding.read::<NotStarted>();
    let has_generated = |result: &&CheckResult| not_started(result).is_some_and(|seen| !seen.generated.is_empty());
    let excused: BTreeSet<String> =
        results.iter().filter(has_generated).map(|result| result.check.subject_name().to_owned()).collect();
    if excused.is_empty() {
        return;
    }
    for result in results {
        let Some(NotStarted { cause, .. }) = not_started(result) else { continue };
        let name = result.check.subject_name();
        let restarts = matches!(cause, StartupCause::CrashLoop { .. } | StartupCause::KilledByProbe { .. });
        let fails_by_itself = has_defect(result) || (restarts && isolated.contains(name) && !excused.contains(name));
        if may_depend_on_values(&cause) && !fails_by_itself {
            result.outcome = Outcome::Inconclusive;
        }
    }
}

/// Whether the program ran and then failed, so that a generated value may be the cause.
pub(crate) fn may_depend_on_values(cause: &StartupCause) -> bool {
    match cause {
        StartupCause::CrashLoop { exit_code, .. } => !exit_code.is_some_and(|code| NOT_RUN.contains(&code)),
        StartupCause::KilledByProbe { .. } | StartupCause::JobFailed { .. } | StartupCause::NotReady { .. } => true,
        _ => false,
    }
}

/// The generated Secrets that a pod uses and that can explain the `symptoms`, as `secret/key` or `secret`. All
/// containers are considered, since any of them may pass a value to the container that failed. Empty if the `failed`
/// container is a stub, because stubs read no Secrets.
fn used(prerequisites: &Prerequisites, pod: Value, failed: Option<&str>, symptoms: &Symptoms) -> Vec<String> {
    let manifest = Manifest { object: pod, file: String::new() };
    let Some(pod) = Workload::from_pod(&manifest) else { return vec![] };
    if pod.all_containers().any(|container| container["name"].as_str() == failed && container["command"][0] == PROGRAM)
    {
        return vec![];
    }
    let secrets = prerequisites.secrets.iter().map(|secret| (secret.namespace.as_str(), secret.name.as_str()));
    let certificates = prerequisites
        .certificates
        .iter()
        .map(|certificate| (certificate.namespace.as_str(), certificate.secret.as_str()));
    let generated: Vec<(&str, &str)> = secrets.chain(certificates).collect();
    let name = |required: RequiredObject<'_>| {
        required.key.map_or_else(|| required.name.to_owned(), |key| format!("{}/{key}", required.name))
    };
    let has_generated_part = |needed: &RequiredObject<'_>| {
        let sourced = prerequisites
            .sourced
            .iter()
            .filter(|source| source.namespace == pod.namespace && source.name == needed.name);
        let values =
            sourced.flat_map(|source| &source.values).filter(|(key, _)| needed.key.is_none_or(|wanted| wanted == *key));
        values.flat_map(|(_, pieces)| pieces).any(|piece| piece.generated().is_some())
    };
    let used =
        pod.secrets().filter(|needed| generated.contains(&(pod.namespace, needed.name)) || has_generated_part(needed));
    let suspects = used.filter(|needed| can_explain(&pod, needed, symptoms));
    suspects.map(name).collect::<BTreeSet<String>>().into_iter().collect()
}

/// Whether a made-up value of this Secret can end in these symptoms.
fn can_explain(pod: &Workload<'_>, secret: &RequiredObject<'_>, symptoms: &Symptoms) -> bool {
    let is_source = |source: &Value| source["name"] == secret.name || source["secretName"] == secret.name;
    let variables = pod.all_containers().flat_map(|container| list(container, "env")).filter(|variable| {
        let source = &variable["valueFrom"]["secretKeyRef"];
        is_source(source) && source["key"].as_str() == secret.key
    });
    let mut names: Vec<&str> = variables.filter_map(|variable| variable["name"].as_str()).collect();
    let is_address = names.iter().copied().chain(secret.key).any(|name| {
        let name = name.to_lowercase();
        ADDRESSES.iter().any(|ending| name.ends_with(ending))
    });
    let is_mounted = |mount: &&Value| {
        let mut volumes = list(pod.spec(), "volumes").filter(|volume| volume["name"] == mount["name"]);
        volumes.any(|volume| {
            is_source(&volume["secret"]) || list(&volume["projected"], "sources").any(|part| is_source(&part["secret"]))
        })
    };
    let mounts = pod.all_containers().flat_map(|container| list(container, "volumeMounts")).filter(is_mounted);
    names.extend(mounts.filter_map(|mount| mount["mountPath"].as_str()));
    // A made-up address leads to another server, or to none. A Secret whose keys are unknown may lack any setting.
    let may_change_anything = is_address || secret.key.is_none();
    symptoms.may_be_wrong_value(&names) || (may_change_anything && symptoms.defect().is_none())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::evidence::marked;
    use gauntlet_checks::startup::symptoms::End;
    use gauntlet_manifests::yaml;
    use gauntlet_recording::Check;

    fn exited(line: &str) -> Symptoms {
        Symptoms::new(&[line.to_owned()], End::Exited(Some(1)))
    }

    fn crash(name: &str) -> CheckResult {
        let check = Check::new("a.b", "workload-starts", "p").about(gauntlet_recording::Subject::workload(name));
        check.failed(StartupCause::CrashLoop { restarts: 2, exit_code: Some(1) })
    }

    #[test]
    fn a_generated_value_is_named_only_if_it_can_end_in_that_error() {
        let text = "{namespaces: [default], secrets: [{name: db, namespace: default, values: {a: {literal: a}}}]}";
        let prerequisites: Prerequisites = yaml::parse("p", text).unwrap();
        let variable =
            |name| json!({"env": [{"name": name, "valueFrom": {"secretKeyRef": {"name": "db", "key": "a"}}}]});
        let whole = || json!({"envFrom": [{"secretRef": {"name": "db"}}]});
        for (container, line, is_named) in [
            (variable("DB_PASSWORD"), "FATAL: password authentication failed", true),
            (variable("DB_PASSWORD"), "ImportError: cannot import name 'cart'", false),
            (variable("DB_PASSWORD"), "error: lookup dbb: no such host", false),
            (variable("DB_URL"), "error: lookup dbb: no such host", true),
            (variable("DB_URL"), "ImportError: cannot import name 'cart'", false),
            (variable("DB_PASSWORD"), "KeyError: 'REGION'", false),
            (whole(), "KeyError: 'REGION'", true),
            (whole(), "exec /app: exec format error", false),
        ] {
            let pod = json!({"kind": "Pod", "metadata": {"name": "web"}, "spec": {"containers": [container]}});
            assert_eq!(!used(&prerequisites, pod, Some("main"), &exited(line)).is_empty(), is_named, "{line}");
        }
    }

    #[test]
    fn a_broken_program_does_not_wait_for_a_workload_with_generated_values() {
        let crash = |name: &str, line: &str| marked(crash(name), &exited(line));
        let mut results = [
            unless_generated(crash("db", ""), vec!["db/user".to_owned()]),
            crash("web", "error: connection refused"),
            crash("worker", "Error: Cannot find module 'queue'"),
        ];
        mark_dependents_inconclusive(&mut results, &BTreeSet::new());
        assert_eq!(results.map(|result| result.is_failed()), [false, false, true]);
    }

    #[test]
    fn the_generated_values_of_others_do_not_explain_a_crash_without_calls() {
        let mut results = [unless_generated(crash("db"), vec!["db/user".to_owned()]), crash("web"), crash("mailer")];
        mark_dependents_inconclusive(&mut results, &["db".to_owned(), "mailer".to_owned()].into());
        assert_eq!(results.map(|result| result.is_failed()), [false, false, true]);
    }

    #[test]
    fn only_generated_values_that_a_real_program_gets_are_named() {
        let text = "{namespaces: [shop], secrets: [{name: db, namespace: shop, values: {user: {literal: a}}}],
            certificates: [{secret: tls, namespace: shop, authority: a, commonName: a, usage: [server]}]}";
        let prerequisites: Prerequisites = yaml::parse("p", text).unwrap();
        for (namespace, command, expected) in
            [("shop", "postgres", &["db/user", "tls"][..]), ("shop", PROGRAM, &[]), ("other", "postgres", &[])]
        {
            let env = ["db", "given"].map(|name| json!({"valueFrom": {"secretKeyRef": {"name": name, "key": "user"}}}));
            let pod = json!({"kind": "Pod", "metadata": {"name": "db-0", "namespace": namespace}, "spec": {
                "containers": [{"name": "main", "command": [command], "env": env}],
                "volumes": [{"secret": {"secretName": "tls"}}]}});
            assert_eq!(
                used(&prerequisites, pod, Some("main"), &Symptoms::default()),
                expected,
                "{namespace} {command}"
            );
        }
    }

    #[test]
    fn a_generated_value_explains_programs_that_failed_and_nothing_else() {
        let failed = |cause| Check::new("a.b", "workload-starts", "p").failed(cause);
        let crash = |code| failed(StartupCause::CrashLoop { restarts: 2, exit_code: Some(code) });
        for (values, is_inconclusive) in [(vec!["db/user".to_owned()], true), (vec![], false)] {
            let missing = failed(StartupCause::MissingObject { object: "ConfigMap a".into() });
            let mut results = [unless_generated(crash(1), values), crash(1), crash(127), missing];
            mark_dependents_inconclusive(&mut results, &BTreeSet::new());
            assert_eq!(
                results.map(|result| result.outcome == Outcome::Inconclusive),
                [is_inconclusive, is_inconclusive, false, false]
            );
        }
    }
}
