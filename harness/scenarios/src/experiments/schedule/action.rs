//! What a test does and checks, as a step of its own or while faults are in effect. The names and meanings of `apply`,
//! `patch`, `delete`, `assert`, `error`, `resource`, `file` and `timeout` are those of Chainsaw and kuttl.

use gauntlet_faults::target::{Target, Targets};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_model::contract::reference::Ref;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// The default of `timeout`.
const TIMEOUT: Duration = Duration::from_secs(30);

/// One thing that a test does or checks. The test ends at the first action that fails.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", rename_all_fields = "camelCase")]
#[schemars(rename = "ExperimentAction")]
pub enum Action {
    /// Creates objects, and patches those that exist.
    Apply(Change),
    /// Patches objects, which must exist.
    Patch(Change),
    /// Sets the replicas of a workload. It does not wait for the pods.
    Scale {
        /// The workload.
        workload: Ref,
        /// The new number of pods.
        replicas: u16,
    },
    /// Deletes objects, which must exist, and waits until they are gone.
    Delete(Change),
    /// Waits until an object matches.
    Assert(Assertion),
    /// Waits until no object matches.
    Error(Assertion),
    /// Runs a command in a container.
    Exec(Exec),
    /// Sends an HTTP request from a pod in the cluster.
    Http(Http),
    /// Runs a command on this machine, with access to the cluster and its Services. It needs `--allow-run`.
    Run(Run),
    /// Lets this time pass.
    Wait(HumanDuration),
    /// Checks that all pods of a workload, of its current template, are ready in time.
    AwaitReady {
        /// The workload.
        workload: Ref,
        /// The time limit.
        within: HumanDuration,
    },
    /// Checks that the steady state returns, and that every client is served. During a fault, clients are judged only
    /// if it is the last entry of `meanwhile`.
    AwaitSteady,
    /// Waits until the deployment has settled after the faults that have begun.
    AwaitSettled,
    /// Checks that every workload and Job of the release comes up, and says why one does not.
    ReleaseStarts,
    /// Evicts the pods of the lost nodes, as Kubernetes would after five minutes, and waits for their replacements.
    EvictLostPods,
    /// Force-deletes the pods of the lost nodes whose volumes the contract binds to their node.
    ForceDeleteLostPods,
    /// Runs the commands of an entry of the contract's `renewals`: the first in the step's first attempt, and so on.
    RunRenewal,
    /// Once the clients have ended, `helm uninstall` succeeds for each chart. It is the last step.
    HelmUninstalls,
}

/// A change of objects. Each has a `kind`, and a `metadata.name` or else `metadata.labels` that select several.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ObjectChange")]
pub struct Change {
    /// An object or a list of them. `apiVersion` and `metadata.namespace` are optional.
    #[serde(default)]
    pub resource: Value,
    /// A file of objects in place of `resource`, relative to the test.
    pub file: Option<String>,
    /// How an existing object is patched. Defaults to `merge`.
    #[serde(rename = "type")]
    pub patch_type: Option<PatchType>,
    /// The API must refuse the change, with a message that matches this value.
    #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
    pub refused: Option<Value>,
    /// How long a deletion may take. Defaults to 30s.
    pub timeout: Option<HumanDuration>,
}

/// As in `kubectl patch --type`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PatchType {
    /// A JSON merge patch: a list replaces the whole list.
    Merge,
    /// A strategic merge patch: lists such as `containers` are merged by name. Custom resources do not support it.
    Strategic,
}

/// Partial objects. Each has a `kind`; without a `metadata.name`, all objects of that kind in the namespace count.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ObjectAssertion")]
pub struct Assertion {
    /// A partial object or a list of them. `apiVersion` and `metadata.namespace` are optional.
    #[serde(default)]
    pub resource: Value,
    /// A file of partial objects in place of `resource`, relative to the test.
    pub file: Option<String>,
    /// How long the assertion waits. Defaults to 30s.
    pub timeout: Option<HumanDuration>,
    /// The assertion must pass at once, and again after every change during this time.
    pub throughout: Option<HumanDuration>,
}

/// A command in a container.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ExecStep")]
pub struct Exec {
    /// The pods, written like the target of a fault. The command must pass in each of them.
    #[serde(rename = "in")]
    pub pods: Targets,
    /// Defaults to the main container.
    pub container: Option<String>,
    /// The program and its arguments, without a shell.
    pub command: Vec<String>,
    /// The expected result. By default the command must exit with 0.
    pub expect: Option<ExpectedOutput>,
    /// The time limit. With `retry`, it covers all attempts together. Defaults to 30s.
    pub timeout: Option<HumanDuration>,
    /// Repeats the command until it passes.
    pub retry: Option<bool>,
    /// Repeats the command every second for this time. It must pass each time.
    pub throughout: Option<HumanDuration>,
}

/// A command on this machine.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "RunStep")]
pub struct Run {
    /// The program and its arguments, without a shell. The program starts in the directory of the test.
    pub command: Vec<String>,
    /// The expected result. By default the command must exit with 0.
    pub expect: Option<ExpectedOutput>,
    /// The time limit. With `retry`, it covers all attempts together. Defaults to 30s.
    pub timeout: Option<HumanDuration>,
    /// Repeats the command until it passes.
    pub retry: Option<bool>,
    /// Repeats the command every second for this time. It must pass each time.
    pub throughout: Option<HumanDuration>,
}

/// The expected result of a command. Trailing white space in its output is ignored.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ExpectedOutput {
    /// Defaults to 0.
    #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
    pub exit_code: Option<Value>,
    /// The expected output: a text, operators, or a partial value if the output is JSON.
    #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
    pub stdout: Option<Value>,
    /// As `stdout`.
    #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
    pub stderr: Option<Value>,
}

/// An HTTP request. Redirects are not followed, and certificates are not verified.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "HttpStep")]
pub struct Http {
    /// The URL as a pod of the deployment would write it, such as `http://web:8080/cart`.
    pub url: String,
    /// Defaults to `GET`.
    pub method: Option<String>,
    /// The headers of the request.
    pub headers: Option<BTreeMap<String, String>>,
    /// A token (JWT) that is sent in the `Authorization` header.
    pub token: Option<HttpToken>,
    /// A text, or a value that is sent as JSON.
    pub body: Option<Value>,
    /// By default the status has to be from 200 to 299.
    pub expect: Option<ExpectedResponse>,
    /// The time limit. With `retry`, it covers all attempts together. Defaults to 30s.
    pub timeout: Option<HumanDuration>,
    /// Repeats the request until it passes.
    pub retry: Option<bool>,
    /// Repeats the request every second for this time. It must pass each time.
    pub throughout: Option<HumanDuration>,
}

/// A token of the contract's `tokens`. It is valid unless `claims` or `forged` change that.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HttpToken {
    /// The name of the entry.
    pub name: String,
    /// Claims that are added or replaced, such as `sub`, `aud` or `exp`.
    pub claims: Option<BTreeMap<String, Value>>,
    /// Signs the token with a key that the deployment does not trust.
    pub forged: Option<bool>,
}

/// What a response has to match.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExpectedResponse {
    /// Defaults to a status from 200 to 299.
    #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
    pub status: Option<Value>,
    /// The expected headers, by name. Names are not case-sensitive.
    pub headers: Option<BTreeMap<String, Value>>,
    /// The expected body: a text, operators, or a partial value if the body is JSON.
    #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
    pub body: Option<Value>,
    /// The request must get no response, for a reason that matches this value. Cannot be combined with the other keys.
    #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
    pub error: Option<Value>,
}

/// Rejects `null`, which would be read as no expectation at all, and so could never fail.
fn not_null<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Value>, D::Error> {
    match Value::deserialize(deserializer)? {
        Value::Null => Err(serde::de::Error::custom("an expectation needs a value; write '' for an empty text")),
        value => Ok(Some(value)),
    }
}

/// For how long and how often something is tried.
#[derive(Debug, Clone, Copy)]
pub struct RetryLimits {
    pub timeout: Duration,
    pub retries: bool,
    pub throughout: Option<Duration>,
}

impl Action {
    pub(super) fn workload(&self) -> Option<&Ref> {
        match self {
            Self::AwaitReady { workload, .. } | Self::Scale { workload, .. } => Some(workload),
            _ => None,
        }
    }

    /// The pods in which the action runs a command.
    pub fn targets(&self) -> &[Target] {
        if let Self::Exec(exec) = self { &exec.pods.0 } else { &[] }
    }

    /// Whether the deployment or its data may be different afterwards.
    pub fn may_change(&self) -> bool {
        match self {
            Self::Exec(_) | Self::Run(_) => true,
            Self::Http(http) => !["GET", "HEAD", "OPTIONS"].contains(&http.method().as_str()),
            _ => self.changes_objects(),
        }
    }

    /// Whether the action asks the API to change objects.
    pub(super) fn changes_objects(&self) -> bool {
        matches!(self, Self::Apply(_) | Self::Patch(_) | Self::Scale { .. } | Self::Delete(_))
    }

    /// The action's `resource` and `file`, if it works on objects.
    pub fn source_mut(&mut self) -> Option<(&mut Value, &mut Option<String>)> {
        match self {
            Self::Apply(change) | Self::Patch(change) | Self::Delete(change) => {
                Some((&mut change.resource, &mut change.file))
            }
            Self::Assert(assertion) | Self::Error(assertion) => Some((&mut assertion.resource, &mut assertion.file)),
            _ => None,
        }
    }

    /// The objects in the action's `resource`.
    pub fn objects(&self) -> &[Value] {
        match self {
            Self::Apply(Change { resource, .. })
            | Self::Patch(Change { resource, .. })
            | Self::Delete(Change { resource, .. })
            | Self::Assert(Assertion { resource, .. })
            | Self::Error(Assertion { resource, .. }) => match resource {
                Value::Array(objects) => objects,
                Value::Null => &[],
                object => std::slice::from_ref(object),
            },
            _ => &[],
        }
    }

    pub fn retry_limits(&self) -> RetryLimits {
        let (timeout, retry, throughout) = match self {
            Self::Apply(change) | Self::Patch(change) | Self::Delete(change) => (change.timeout, None, None),
            Self::Assert(assertion) | Self::Error(assertion) => (assertion.timeout, None, assertion.throughout),
            Self::Exec(exec) => (exec.timeout, exec.retry, exec.throughout),
            Self::Http(http) => (http.timeout, http.retry, http.throughout),
            Self::Run(run) => (run.timeout, run.retry, run.throughout),
            Self::Wait(time) | Self::AwaitReady { within: time, .. } => (Some(*time), None, None),
            _ => (None, None, None),
        };
        RetryLimits {
            timeout: timeout.map_or(TIMEOUT, |time| time.0),
            retries: retry.unwrap_or_default(),
            throughout: throughout.map(|time| time.0),
        }
    }
}

impl Http {
    pub fn method(&self) -> String {
        self.method.as_deref().unwrap_or("GET").to_uppercase()
    }
}
