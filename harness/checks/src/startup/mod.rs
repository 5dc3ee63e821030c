//! Describes why a workload does not start, and builds the messages and hints that report it.
//!
//! - [`symptoms`]: what the log and the probes of a failed container show about the cause

pub mod symptoms;

use crate::kinds::JOB_ENDS;
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_findings::words::{list, plural, seconds};
use gauntlet_recording::check::Check;
use serde::{Deserialize, Serialize};

findings! {
    #[derive(Deserialize)]
    pub NotStarted {
        pod: Option<String>,
        container: Option<String>,
        cause: StartupCause,
        /// The last lines of the container's log.
        log: Vec<String>,
        /// The container exited so soon after its start that NetworkPolicies may not yet have allowed its traffic.
        may_be_too_early: bool,
        /// The simulated delays, such as a slow image pull, that affected the pod and may have caused the failure.
        delays: Vec<Delay>,
        /// The Secret values that Gauntlet generated for the pod and that may have caused the failure. Each is written
        /// as `SECRET/KEY`, or as `SECRET` for a whole Secret.
        generated: Vec<String>,
    } = "not-started"
        => [detail(pod, container, cause, log), generated_hint(generated), delay_hints(*may_be_too_early, delays)]
            .concat();
}

impl NotStarted {
    /// Creates a failure whose cause is not specific to any pod of the workload.
    pub fn new(cause: StartupCause) -> Self {
        Self {
            pod: None,
            container: None,
            cause,
            log: vec![],
            may_be_too_early: false,
            delays: vec![],
            generated: vec![],
        }
    }

    /// One sentence about the subject of the check, with the cause and the program's last log line.
    pub fn summary(&self, check: &Check) -> String {
        let summary = if check.is(JOB_ENDS) { summary_of_job } else { summary };
        summary(check.subject_name(), &self.cause, &self.log)
    }
}

impl From<StartupCause> for Finding {
    fn from(cause: StartupCause) -> Self {
        NotStarted::new(cause).into()
    }
}

/// Why pods of a workload do not start or do not become ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum StartupCause {
    /// The container exits repeatedly.
    CrashLoop {
        restarts: i32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        exit_code: Option<i32>,
    },
    /// The kubelet restarts the container, because its `liveness` or `startup` probe fails.
    KilledByProbe {
        restarts: i32,
        probe: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        answer: Option<String>,
    },
    /// An object that the pod refers to does not exist.
    MissingObject {
        object: String,
    },
    /// The node cannot pull the image.
    Image {
        image: String,
        /// The container's waiting reason, such as `ImagePullBackOff`.
        reason: String,
        message: String,
    },
    /// The node cannot create the container.
    ContainerNotCreated {
        message: String,
    },
    /// No eligible node has capacity for the pod.
    NotScheduled {
        message: String,
    },
    /// The pod's volume is held on another node by a ready pod of the same workload, which does not release it.
    VolumeInUse {
        pvc: String,
        /// The pod that holds the volume.
        pod: String,
        /// Whether the waiting pod was created by a rolling update, to replace the pod that holds the volume.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_update: bool,
    },
    /// The API server refuses to create the workload's pods, for example because of a ResourceQuota.
    PodsRefused {
        message: String,
    },
    JobFailed {
        message: String,
    },
    /// The deadline passed; the message says what was still missing.
    NotReady {
        after_us: u64,
        message: String,
    },
}

impl StartupCause {
    /// Whether a ResourceQuota refuses the pods. Only the API's message tells that from other refusals.
    pub fn is_quota(&self) -> bool {
        matches!(self, Self::PodsRefused { message } if message.contains("exceeded quota"))
    }

    /// Whether the image name is invalid, so that neither waiting nor another cluster helps.
    pub fn has_invalid_image_name(&self) -> bool {
        matches!(self, Self::Image { reason, .. } if reason == "InvalidImageName")
    }
}

/// A delay that affected a pod because the cluster simulates the delays of real clusters.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delay {
    pub kind: DelayKind,
    /// The affected image, DNS name or pod.
    pub of: String,
    pub us: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DelayKind {
    /// A container waited for its image.
    ImagePull,
    /// DNS returned a stale cached answer of this age.
    DnsCache,
    /// NetworkPolicies began to allow traffic from the pod only this long after the pod started.
    PolicyAdmission,
    /// The pod in `of` started after the pod that failed, because its node delayed the start by this long.
    PodStart,
}

/// The hint for a program that may have given up before NetworkPolicies began to allow its pod's traffic. It is shown
/// only if no [`DelayKind::PolicyAdmission`] was recorded for the pod.
const TOO_EARLY: &str = "\nhint: NetworkPolicies can take up to 1.2 s to allow a new pod's traffic, as on real \
                         clusters; run it with --ideal to see whether that was the cause";

/// The hints for a pod that may have failed because of the cluster's delays.
fn delay_hints(may_be_too_early: bool, delays: &[Delay]) -> String {
    let is_recorded = delays.iter().any(|delay| delay.kind == DelayKind::PolicyAdmission);
    let general = if may_be_too_early && !is_recorded { TOO_EARLY } else { "" };
    if delays.is_empty() { general.to_owned() } else { format!("{general}\nhint: {}", delayed(delays)) }
}

/// The hint for a pod that may have failed because of values that Gauntlet generated.
fn generated_hint(values: &[String]) -> String {
    if values.is_empty() {
        return String::new();
    }
    format!(
        "\nhint: the cause may be what Gauntlet generated for Secrets that the manifests lack: {}; name plain test \
         Secrets as a further input, or give their values in a contract (gauntlet init)",
        list(values)
    )
}

/// Names each delay with its duration, and the option that disables them.
pub fn delayed(delays: &[Delay]) -> String {
    let causes = delays.iter().map(|Delay { kind, of, us }| match kind {
        DelayKind::ImagePull => format!("it waited {} for the image {of}", seconds(*us)),
        DelayKind::DnsCache => {
            format!("DNS gave it a stale answer for {of} that was {} old", seconds(*us))
        }
        DelayKind::PolicyAdmission => {
            format!("NetworkPolicies took {} to allow the traffic of the new pod {of}", seconds(*us))
        }
        DelayKind::PodStart => format!("the pod {of} started after it, on a slower node that took {}", seconds(*us)),
    });
    let causes: Vec<String> = causes.collect();
    format!("{}, as on real clusters; run it with --ideal to see whether that was the cause", list(&causes))
}

/// One sentence with the cause and the program's last log line.
fn summary(workload: &str, cause: &StartupCause, log: &[String]) -> String {
    let why = match cause {
        StartupCause::NotReady { after_us, message } => {
            return with_log(format!("{workload} was not ready after {}: {message}", seconds(*after_us)), log);
        }
        StartupCause::JobFailed { message } => return with_log(format!("the job {workload} failed: {message}"), log),
        cause => self::cause(cause),
    };
    with_log(format!("{workload} does not start: {why}"), log)
}

/// Like [`summary`], for a job, which must complete rather than become ready.
fn summary_of_job(job: &str, cause: &StartupCause, log: &[String]) -> String {
    match cause {
        StartupCause::NotReady { after_us, message } => {
            with_log(format!("{job} had not ended after {}: {message}", seconds(*after_us)), log)
        }
        cause => summary(job, cause, log),
    }
}

/// The cause with its pod, its container and all recorded log lines.
fn detail(pod: &Option<String>, container: &Option<String>, cause: &StartupCause, log: &[String]) -> String {
    let location: Vec<&str> = [pod, container].into_iter().flatten().map(String::as_str).collect();
    let location = if location.is_empty() { String::new() } else { format!("{}: ", location.join("/")) };
    let log: String = log.iter().map(|line| format!("\n{line}")).collect();
    format!("{location}{}{log}", self::cause(cause))
}

fn with_log(text: String, log: &[String]) -> String {
    match log.iter().rfind(|line| !line.trim().is_empty()) {
        Some(line) => format!("{text}; its last log line: {}", line.trim()),
        None => text,
    }
}

fn cause(cause: &StartupCause) -> String {
    match cause {
        StartupCause::CrashLoop { restarts, exit_code } => {
            let code = exit_code.map_or(String::new(), |code| format!(", exit code {code}"));
            format!("its container crashes ({}{code})", plural(usize::try_from(*restarts).unwrap_or(0), "restart"))
        }
        StartupCause::KilledByProbe { restarts, probe, answer } => {
            let restarts = plural(usize::try_from(*restarts).unwrap_or(0), "restart");
            let answer = answer.as_ref().map_or(String::new(), |answer| format!(": {answer}"));
            format!("its {probe} probe kills its container ({restarts}){answer}")
        }
        StartupCause::MissingObject { object } => format!("{object} does not exist"),
        StartupCause::Image { image, message, .. } => format!("the image {image} is not available: {message}"),
        StartupCause::ContainerNotCreated { message } => format!("its container cannot be created: {message}"),
        StartupCause::NotScheduled { message } => format!("its pod cannot be scheduled: {message}"),
        StartupCause::VolumeInUse { pvc, pod, is_update } => {
            let fix =
                if *is_update { "; with `strategy: Recreate` an update terminates the old pod first" } else { "" };
            format!("its volume {pvc} is ReadWriteOnce and in use on another node by {pod}{fix}")
        }
        StartupCause::PodsRefused { message } => format!("its pods are refused: {message}"),
        StartupCause::JobFailed { message } => format!("the job failed: {message}"),
        StartupCause::NotReady { after_us, message } => format!("not ready after {}: {message}", seconds(*after_us)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jobs_must_complete_and_other_workloads_must_become_ready() {
        let cause = StartupCause::NotReady { after_us: 9_000_000, message: "it runs `while true`".into() };
        let job = summary_of_job("loop", &cause, &[]);
        let other = summary("web", &cause, &[]);
        assert!(job.starts_with("loop had not ended after 9") && job.ends_with(": it runs `while true`"), "{job}");
        assert!(other.starts_with("web was not ready after 9"), "{other}");
    }

    #[test]
    fn delays_are_reported_with_the_option_that_disables_them() {
        let delay = |kind, of: &str| Delay { kind, of: of.to_owned(), us: 12_000_000 };
        let hint =
            delay_hints(false, &[delay(DelayKind::DnsCache, "db.shop.svc"), delay(DelayKind::ImagePull, "web:1")]);
        for part in ["\nhint: DNS gave it a stale answer for db.shop.svc", "for the image web:1", "--ideal"] {
            assert!(hint.contains(part), "{hint}");
        }
        assert_eq!(delay_hints(false, &[]), "");
        let hint = delay_hints(true, &[delay(DelayKind::PolicyAdmission, "web-1"), delay(DelayKind::PodStart, "db-0")]);
        assert!(
            hint.starts_with("\nhint: NetworkPolicies took 12 s to allow the traffic of the new pod web-1 and "),
            "{hint}"
        );
        assert!(hint.contains("the pod db-0 started after it, on a slower node that took 12 s"), "{hint}");
    }

    #[test]
    fn a_sentence_ends_with_the_last_line_of_the_log() {
        let log = ["starting".to_owned(), "no such host: db ".to_owned(), String::new()];
        let crash = StartupCause::CrashLoop { restarts: 2, exit_code: Some(1) };
        assert_eq!(
            summary("worker", &crash, &log),
            "worker does not start: its container crashes (2 restarts, exit code 1); its last log line: \
             no such host: db"
        );
        let missing = StartupCause::MissingObject { object: "ConfigMap settings".into() };
        assert_eq!(summary("web", &missing, &[]), "web does not start: ConfigMap settings does not exist");
        let in_use = |is_update| StartupCause::VolumeInUse { pvc: "data".into(), pod: "web-a".into(), is_update };
        let text = "web does not start: its volume data is ReadWriteOnce and in use on another node by web-a";
        assert_eq!(summary("web", &in_use(false), &[]), text);
        assert!(summary("web", &in_use(true), &[]).contains("`strategy: Recreate`"));
        let pod = Some("web-0".to_owned());
        let container = Some("main".to_owned());
        assert_eq!(
            detail(&pod, &container, &missing, &log[..1]),
            "web-0/main: ConfigMap settings does not exist\nstarting"
        );
    }

    #[test]
    fn generated_values_are_named() {
        assert_eq!(generated_hint(&[]), "");
        assert!(generated_hint(&["db/user".into(), "tls".into()]).contains("the manifests lack: db/user and tls;"));
    }
}
