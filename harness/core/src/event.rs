//! Everything that happens in a run. `events.jsonl` holds one [`Record`] a line; every report is made from these alone.
//!
//! The enum is closed on purpose: a consumer matches it exhaustively, so a new event is a compile error in each of them.

use crate::baseline::Comparison;
use crate::check::{CheckResult, Metric};
use crate::contract::accepted::Accepted;
use crate::digest::Digest;
use crate::expectation;
use crate::finding::Finding;
use crate::matrix::Matrix;
use crate::proof::Proof;
use crate::run::{ExitCode, RunId};
use crate::scenario::ClusterNeed;
use crate::schema1;
use crate::seed::Seed;
use crate::timeline::{Action, DiagnosticsFile, KubernetesEvent, PodSeen, Series};
use crate::verdict::{FaultId, Observations, Verdict};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The version of the lines in `events.jsonl`. Raised when a reader of older lines would misunderstand newer ones.
pub const SCHEMA: u32 = 2;

/// One line of `events.jsonl`.
#[derive(Debug, Clone, PartialEq, JsonSchema, Serialize, Deserialize)]
pub struct Record {
    #[schemars(extend("const" = SCHEMA))]
    pub schema: u32,
    /// Milliseconds since 1970, by the clock of the machine that ran this.
    pub at_ms: u64,
    #[serde(flatten)]
    pub event: Event,
}

impl Record {
    pub fn new(at_ms: u64, event: Event) -> Self {
        Self { schema: SCHEMA, at_ms, event }
    }

    /// The line, without its line break.
    ///
    /// # Errors
    /// When a value has no form in JSON, such as a number that is not a number.
    pub fn to_line(&self) -> Result<String, serde_json::Error> {
        serde_json::to_string(self)
    }

    /// Reads a line of this version back.
    ///
    /// # Errors
    /// It is no such line.
    pub fn from_line(line: &str) -> Result<Self, String> {
        serde_json::from_str(line).map_err(|error| format!("not an event of schema {SCHEMA}: {error}"))
    }
}

/// Reads the lines of an `events.jsonl` that this version or an older one has written. The last line is left out where it
/// was cut off by a crash.
///
/// # Errors
/// The number of a line and why it is no event.
pub fn parse(text: &str) -> Result<Vec<Record>, String> {
    #[derive(Deserialize)]
    struct Version {
        schema: u32,
    }
    let whole = text.rfind('\n').map_or("", |end| &text[..end]);
    let mut old = schema1::Events::of(whole);
    let mut records = Vec::new();
    for (n, line) in whole.lines().enumerate() {
        let at = |error| format!("line {}: {error}", n + 1);
        let version: Version = serde_json::from_str(line).map_err(|error| at(format!("not an event: {error}")))?;
        match version.schema {
            SCHEMA => records.push(Record::from_line(line).map_err(at)?),
            1 => records.extend(old.convert(line).map_err(at)?),
            other => {
                return Err(at(format!("schema version {other} is newer than {SCHEMA}, which this program reads")));
            }
        }
    }
    Ok(records)
}

/// The JSON schema of one line of `events.jsonl`, for readers in other languages. It allows fields that it does not name,
/// as readers should: new ones come without a new version.
pub fn json_schema() -> serde_json::Value {
    schemars::schema_for!(Record).to_value()
}

/// What a run is about, said once at its start.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct RunHeader {
    pub run: RunId,
    pub seed: Seed,
    pub system: String,
    pub overlay: String,
    /// What was deployed in place of the overlay: the overlay broken in one way on purpose.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mutant: Option<String>,
    pub provider: String,
    /// Names and versions of programs that matter to the result.
    pub versions: BTreeMap<String, String>,
    /// The scenarios that will run, in order; with `--repeat` a name has a `#2` suffix and so on.
    pub scenarios: Vec<String>,
    /// The command that runs all this again with the same seed.
    pub rerun: String,
    /// Where the document that makes the promises can be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub document: Option<String>,
    /// What the system's contract promises.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub promises: Vec<Promised>,
    /// Images whose real programs do not run, and what does in their place.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub stand_ins: BTreeMap<String, String>,
    /// Programs of the deployment itself ran, or stores of which its contract promises something.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_real_programs: bool,
    /// Failures that are known and decide nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accepted: Vec<Accepted>,
    /// What a reader has to know of how it was deployed, a sentence each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remarks: Vec<String>,
}

impl RunHeader {
    /// Whether stand-ins ran in place of every program that is the deployment's own: then only its manifests were tried.
    pub fn is_of_manifests_only(&self) -> bool {
        !self.stand_ins.is_empty() && !self.has_real_programs
    }

    /// What the contract promises, without what is expected of every deployment.
    pub fn of_contract(&self) -> impl Iterator<Item = &Promised> {
        self.promises.iter().filter(|promised| !expectation::ALL.iter().any(|expected| expected.id == promised.id))
    }

    /// The program that has to keep the promise of this result and did not run: what held is a setting.
    pub fn absent_program(&self, result: &CheckResult) -> Option<&str> {
        let promised = self.promises.iter().find(|promised| promised.id == result.check.promise)?;
        let program = promised.absent_program.as_deref()?;
        // Where nothing stands in for it, the cluster may have it: what the running system did counts then.
        let is_setting = matches!(result.finding, Finding::Conformance { .. });
        (is_setting || self.stand_ins.contains_key(program)).then_some(program)
    }

    /// Ids of the promises that no person has confirmed.
    pub fn unconfirmed(&self) -> Vec<&str> {
        self.promises.iter().filter(|promised| promised.unconfirmed).map(|promised| promised.id.as_str()).collect()
    }
}

/// A sentence that a document holds the deployment to.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct Promised {
    pub id: String,
    pub says: String,
    /// Where the document says so.
    pub reference: String,
    /// The part of the document's address that leads to this place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// The passage, word for word.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quote: Option<String>,
    /// No person has confirmed it, so it decides nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unconfirmed: bool,
    /// The scenarios that judge it; none where no entry of the contract refers to it. Absent where that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub judged_by: Option<BTreeSet<String>>,
    /// The bundled system whose contract judges it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub judged_in: Option<String>,
    /// The program that has to keep it and did not run: what holds is configured, and not proven.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub absent_program: Option<String>,
}

/// A step of a run that belongs to no scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    Start,
    Packages,
    Render,
    Cluster,
    Prerequisites,
    Apply,
    SteadyState,
    Diagnostics,
    Cleanup,
}

impl Stage {
    /// What is being done, as progress shows it.
    pub fn title(self) -> &'static str {
        match self {
            Self::Start => "start the run",
            Self::Packages => "install host packages",
            Self::Render => "render the overlay",
            Self::Cluster => "bring up the cluster",
            Self::Prerequisites => "create what must exist first",
            Self::Apply => "apply the overlay",
            Self::SteadyState => "wait for the steady state",
            Self::Diagnostics => "collect diagnostics",
            Self::Cleanup => "clean up",
        }
    }
}

/// A part of a scenario, in the order in which they come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    SteadyState,
    Control,
    Inject,
    Observe,
    Heal,
    Recovery,
    Judge,
}

impl Phase {
    pub fn title(self) -> &'static str {
        match self {
            Self::SteadyState => "steady state",
            Self::Control => "workload without the fault",
            Self::Inject => "inject",
            Self::Observe => "observe",
            Self::Heal => "heal",
            Self::Recovery => "steady state again",
            Self::Judge => "judge",
        }
    }
}

/// Everything that can happen. `scenario` is always a name from [`RunHeader::scenarios`].
#[derive(Debug, Clone, PartialEq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
pub enum Event {
    RunStarted(RunHeader),
    /// What is deployed, by digest; said once it is rendered.
    DeploymentDigest {
        #[serde(flatten)]
        digest: Digest,
        /// What is not what the command expected of it, a sentence each.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        differs: Vec<String>,
    },
    /// Images that name one release while a program of another runs in their place, and what that one says of itself;
    /// said where there are any.
    OtherReleases {
        images: BTreeMap<String, String>,
    },
    /// What a reader of the results has to know of the deployment, as the run's header has it, and what only showed later.
    Remark {
        text: String,
    },
    StageStarted {
        stage: Stage,
        detail: String,
    },
    StageFinished {
        stage: Stage,
        took_ms: u64,
    },
    /// Something is awaited: said when waiting begins and whenever what was last seen changes.
    Waiting {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        scenario: Option<String>,
        what: String,
        last_seen: String,
        waited_ms: u64,
        deadline_ms: u64,
    },
    /// Something worth telling that changes nothing.
    Note {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        scenario: Option<String>,
        text: String,
    },
    ClusterReady {
        cluster: String,
        provider: String,
        kubernetes: String,
        nodes: Vec<String>,
        /// What a cluster that exists already was found to have and to lack, by what was looked for.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        found: BTreeMap<String, String>,
    },
    ScenarioStarted {
        scenario: String,
        summary: String,
        cluster: ClusterNeed,
        seed: Seed,
        deadline_ms: u64,
    },
    PhaseStarted {
        scenario: String,
        phase: Phase,
    },
    FaultInjecting {
        scenario: String,
        fault: FaultId,
        /// What is done to what, as the fault says it.
        description: String,
    },
    FaultProven {
        scenario: String,
        fault: FaultId,
        proof: Proof,
    },
    FaultHealed {
        scenario: String,
        fault: FaultId,
        proof: Proof,
    },
    /// A metric that belongs to no check.
    Measured {
        scenario: String,
        metric: Metric,
    },
    Checked {
        scenario: String,
        result: CheckResult,
    },
    /// How clients fared; recorded when their histories are in.
    ClientSeries {
        scenario: String,
        series: Series,
    },
    /// A pod came to be something else. At the start of a scenario every pod is told.
    PodChanged {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        scenario: Option<String>,
        #[serde(flatten)]
        seen: PodSeen,
    },
    /// The cluster recorded an event object.
    KubernetesEvent {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        scenario: Option<String>,
        #[serde(flatten)]
        seen: KubernetesEvent,
    },
    /// Gauntlet did something to the system that is no fault.
    Action {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        scenario: Option<String>,
        action: Action,
    },
    /// A file of diagnostics was collected.
    DiagnosticsCollected {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        scenario: Option<String>,
        file: DiagnosticsFile,
    },
    /// Who was expected to reach whom, and who did; said when all of it is judged.
    NetworkMatrix {
        scenario: String,
        matrix: Matrix,
    },
    /// The run's metrics against those of earlier runs. The last one counts: a run can be compared again.
    BaselineCompared(Comparison),
    ScenarioFinished {
        scenario: String,
        verdict: Verdict,
        observations: Observations,
        took_ms: u64,
        /// The command that runs this one again with the same seed.
        rerun: String,
        /// Folder of the diagnostics, relative to the run's folder.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        diagnostics: Option<String>,
    },
    /// An error outside any scenario; set-up or clean-up did not succeed.
    Error {
        stage: Stage,
        message: String,
        hints: Vec<String>,
    },
    Interrupted,
    RunFinished {
        exit: ExitCode,
        took_ms: u64,
    },
}

/// Makes something of events as they happen: progress on a terminal, a report file. Sees nothing else.
pub trait Consumer: Send {
    fn consume(&mut self, record: &Record);

    /// Called once after the last event.
    ///
    /// # Errors
    /// What could not be written, and where.
    fn finish(&mut self) -> Result<(), String> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_survives_its_line() {
        let event = Event::ScenarioFinished {
            scenario: "redis.failover".into(),
            verdict: Verdict::error("lost the cluster"),
            observations: Observations::default(),
            took_ms: 12,
            rerun: "gauntlet run".into(),
            diagnostics: None,
        };
        let record = Record::new(5, event);
        assert_eq!(Record::from_line(&record.to_line().unwrap()).unwrap(), record);
    }

    #[test]
    fn a_line_names_its_event_and_schema() {
        let line = Record::new(5, Event::Interrupted).to_line().unwrap();
        assert_eq!(line, r#"{"schema":2,"at_ms":5,"event":"interrupted"}"#);
    }

    #[test]
    fn lines_of_this_version_and_the_last_are_read_and_others_refused() {
        let (now, before) =
            (r#"{"schema":2,"at_ms":5,"event":"interrupted"}"#, r#"{"schema":1,"at_ms":4,"event":"interrupted"}"#);
        let records = parse(&format!("{before}\n{now}\n{{\"schema\":2,\"at_")).unwrap();
        assert_eq!(records, [4, 5].map(|at_ms| Record::new(at_ms, Event::Interrupted)));
        let error = parse("{\"schema\":9,\"at_ms\":5,\"event\":\"whatever\"}\n").unwrap_err();
        assert_eq!(error, "line 1: schema version 9 is newer than 2, which this program reads");
        assert!(parse(&format!("{now}\n{{}}\n")).unwrap_err().starts_with("line 2: not an event"));
    }
}
