//! The events of a run. `events.jsonl` holds one [`Record`] per line; every report is built from these alone.
//!
//! The enum is closed on purpose: a consumer matches it exhaustively, so a new event is a compile error
//! in each of them.

use crate::check::{CheckResult, Metric};
use crate::contents::{Commit, Contents};
use crate::matrix::Matrix;
use crate::migration::{self, Format, OLDEST_SCHEMA};
use crate::proof::Proof;
use crate::property::Compared;
use crate::run::RunId;
use crate::scenario::ClusterNeed;
use crate::search::Status;
use crate::seed::Seed;
use crate::shard::Whole;
use crate::timeline::{Action, DiagnosticsFile, KubernetesEvent, PodObservation, Series};
use crate::verdict::{FaultId, Observations, Verdict};
use gauntlet_findings::Error;
use gauntlet_findings::ExitCode;
use gauntlet_findings::built_in_check::{self, BuiltInCheck};
use gauntlet_findings::finding::Finding;
use gauntlet_manifests::digest::Digest;
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The version of a saved run: of the lines in `events.jsonl`, and of the files of its scenarios. Raised when anything
/// is renamed, removed or newly required. [`migration`] then converts the runs of the version before.
pub const SCHEMA: u32 = 5;

/// One line of `events.jsonl`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Record {
    #[cfg_attr(test, schemars(extend("const" = SCHEMA)))]
    pub schema: u32,
    /// Milliseconds since the Unix epoch, by the clock of the machine that ran Gauntlet.
    pub at_ms: u64,
    #[serde(flatten)]
    pub event: Event,
}

impl Record {
    pub fn new(at_ms: u64, event: Event) -> Self {
        Self { schema: SCHEMA, at_ms, event }
    }

    /// Serializes the record as a line of `events.jsonl`, without the line break.
    ///
    /// # Errors
    /// When a value cannot be represented in JSON, such as NaN.
    pub fn to_line(&self) -> Result<String, serde_json::Error> {
        serde_json::to_string(self)
    }

    /// Parses a line of the current schema version.
    ///
    /// # Errors
    /// The line is not a valid record.
    pub fn from_line(line: &str) -> Result<Self, Error> {
        serde_json::from_str(line).map_err(|error| Error::input(format!("not an event of schema {SCHEMA}: {error}")))
    }
}

/// Parses an `events.jsonl` of this or an earlier version. A last line truncated by a crash is ignored.
///
/// # Errors
/// The line number and the reason why the line is not an event.
pub fn parse(text: &str) -> Result<Vec<Record>, Error> {
    parse_with_format(text).map(|(records, _)| records)
}

/// Like [`parse`], and also returns the format in which the run was saved.
pub fn parse_with_format(text: &str) -> Result<(Vec<Record>, Format), Error> {
    #[derive(Deserialize)]
    struct Version {
        schema: u32,
    }
    let whole = text.rfind('\n').map_or("", |end| &text[..end]);
    let schemas = each_line(whole.lines(), |line| match serde_json::from_str::<Version>(line) {
        Ok(Version { schema: schema @ OLDEST_SCHEMA..=SCHEMA }) => Ok(schema),
        Ok(Version { schema }) => Err(Error::input(format!(
            "it has schema version {schema}, and this program reads {OLDEST_SCHEMA} to {SCHEMA}"
        ))),
        Err(error) => Err(Error::input(format!("not an event: {error}"))),
    })?;
    if schemas.iter().all(|schema| *schema == SCHEMA) {
        return Ok((each_line(whole.lines(), Record::from_line)?, Format::Current));
    }
    let invalid = |error: serde_json::Error| Error::input(format!("not an event of schema {}: {error}", schemas[0]));
    let mut events = each_line(whole.lines(), |line| serde_json::from_str::<Value>(line).map_err(invalid))?;
    let format = migration::from_earlier(&mut events);
    let record = |event| Ok(Record { schema: SCHEMA, ..serde_json::from_value(event).map_err(invalid)? });
    Ok((each_line(events.into_iter(), record)?, format))
}

/// Converts each line, and adds its number to the first error.
fn each_line<L, T>(lines: impl Iterator<Item = L>, convert: impl Fn(L) -> Result<T, Error>) -> Result<Vec<T>, Error> {
    (1..)
        .zip(lines)
        .map(|(number, line)| convert(line).map_err(|error| error.doing(format!("line {number}"))))
        .collect()
}

/// Describes a run; recorded once at its start.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct RunHeader {
    pub run: RunId,
    pub seed: Seed,
    pub system: String,
    pub overlay: String,
    /// The mutant deployed instead of the overlay: the overlay with one deliberate defect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mutant: Option<String>,
    pub provider: String,
    /// Names and versions of programs that matter to the result.
    pub versions: BTreeMap<String, String>,
    /// The scenarios that will run, in order; with `--repeat` a name has a `#2` suffix and so on.
    pub scenarios: Vec<String>,
    /// How long each scenario that applies to the deployment usually takes, in milliseconds.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub expected_ms: BTreeMap<String, u64>,
    /// Set if the run is one shard of a larger one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part_of: Option<Whole>,
    /// Absent for a bundled system, and outside of a git repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<Commit>,
    /// The command that repeats the run with the same seed.
    pub rerun: String,
    /// The options of the `rerun` command that can affect a verdict, without the seed and the selection of scenarios.
    #[serde(default)]
    pub options: String,
    /// Location of the document that makes the promises.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub document: Option<String>,
    /// The promises of the system's contract.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub promises: Vec<Promised>,
    /// Images whose real programs do not run, each with its stub.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub stubs: BTreeMap<String, String>,
    /// Whether the run tested more than the manifests. This is true if the deployment's own programs or purpose-built
    /// stubs ran, or if the contract lists stores.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_real_programs: bool,
    /// Known failures that do not affect the verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub expected_failures: Vec<ExpectedFailure>,
    /// Notes for the reader on how the system was deployed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remarks: Vec<Finding>,
}

impl RunHeader {
    /// Whether stubs replaced all of the deployment's own programs, so that only its manifests were tested.
    pub fn is_of_manifests_only(&self) -> bool {
        !self.stubs.is_empty() && !self.has_real_programs
    }

    /// The contract's promises, excluding the built-in checks that apply to every deployment.
    pub fn contract_promises(&self) -> impl Iterator<Item = &Promised> {
        self.promises.iter().filter(|promised| !built_in_check::ALL.iter().any(|expected| expected.id == promised.id))
    }

    /// Returns the program that enforces this result's promise, if that program did not run. The result then shows only
    /// that the program is configured correctly.
    pub fn absent_program(&self, result: &CheckResult) -> Option<&str> {
        let promised = self.promises.iter().find(|promised| promised.id == result.check.promise)?;
        let program = promised.absent_program.as_deref()?;
        // If no stub replaces the program, the cluster itself may run it. A result about observed behaviour has then
        // tested the real program, so the program counts as absent only for results that compare settings.
        let is_setting = result.finding.is::<Compared>();
        (is_setting || self.stubs.contains_key(program)).then_some(program)
    }

    /// Ids of the promises that no person has confirmed.
    pub fn unconfirmed(&self) -> Vec<&str> {
        self.promises.iter().filter(|promised| promised.unconfirmed).map(|promised| promised.id.as_str()).collect()
    }
}

/// A promise that a document makes about the deployment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Promised {
    pub id: String,
    pub says: String,
    /// Where the document makes the promise.
    pub reference: String,
    /// The part of the document's URL that links to the passage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// Not confirmed by a person, so it does not affect the verdict.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unconfirmed: bool,
    /// The scenarios that check the promise; empty if no contract entry refers to it.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub checked_by: BTreeSet<String>,
    /// The bundled system whose contract checks the promise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checked_by_system: Option<String>,
    /// The program responsible for the promise, if it did not run: only its settings are then checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub absent_program: Option<String>,
}

impl From<BuiltInCheck> for Promised {
    fn from(built_in_check: BuiltInCheck) -> Self {
        Self {
            id: built_in_check.id.to_owned(),
            says: built_in_check.says.to_owned(),
            reference: built_in_check.reference.to_owned(),
            at: Some(built_in_check.url()),
            ..Self::default()
        }
    }
}

/// A step of a run that belongs to no scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    Start,
    Render,
    Cluster,
    SelfTest,
    Prerequisites,
    Apply,
    SteadyState,
    Diagnostics,
    Cleanup,
}

impl Stage {
    /// The title shown in progress output.
    pub fn title(self) -> &'static str {
        match self {
            Self::Start => "start the run",
            Self::Render => "render the overlay",
            Self::Cluster => "bring up the cluster",
            Self::SelfTest => "test the cluster",
            Self::Prerequisites => "create the prerequisites",
            Self::Apply => "apply the overlay",
            Self::SteadyState => "wait for the steady state",
            Self::Diagnostics => "collect diagnostics",
            Self::Cleanup => "clean up",
        }
    }
}

/// The phases of a scenario, in execution order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::IntoStaticStr)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub enum Phase {
    #[strum(to_string = "steady state")]
    SteadyState,
    #[strum(to_string = "baseline")]
    Control,
    Inject,
    Observe,
    Heal,
    #[strum(to_string = "recover")]
    Recovery,
    #[strum(to_string = "check")]
    Judge,
}

impl Phase {
    pub fn title(self) -> &'static str {
        self.into()
    }
}

/// An event of a run. `scenario` is a name from [`RunHeader::scenarios`], or that of a trial of a search.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case", tag = "event")]
pub enum Event {
    RunStarted(RunHeader),
    /// What is deployed; recorded once it is rendered.
    Contents(Contents),
    /// Digests of the deployment; recorded once it is rendered.
    DeploymentDigest {
        #[serde(flatten)]
        digest: Digest,
        /// Mismatches with `--expect-digest`, one sentence each.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        differs: Vec<String>,
    },
    /// Says what runs for each image that has no stub. Recorded only if Gauntlet supplies the cluster's images.
    Images {
        images: gauntlet_manifests::resolved_image::ResolvedImages,
    },
    /// A note on the deployment, like those in the run header, that was only discovered later.
    Remark {
        remark: Finding,
    },
    StageStarted {
        stage: Stage,
        detail: String,
    },
    StageFinished {
        stage: Stage,
        took_ms: u64,
    },
    /// Recorded when a wait begins and whenever the last observed state changes.
    Waiting {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        scenario: Option<String>,
        what: String,
        last_seen: String,
        waited_ms: u64,
        deadline_ms: u64,
    },
    /// An informational message that does not affect results.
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
        /// Results of inspecting an existing cluster, keyed by the feature that was checked.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        found: BTreeMap<String, String>,
    },
    /// Which workloads call which on one cluster, as far as it is known; recorded whenever that changes.
    Connections {
        graph: gauntlet_model::connections::Graph,
    },
    /// The nodes of each workload's pods when a scenario begins. The scheduler chooses them, and no seed fixes them.
    Placement {
        scenario: String,
        workloads: BTreeMap<String, Vec<String>>,
    },
    ScenarioStarted {
        scenario: String,
        summary: String,
        cluster: ClusterNeed,
        /// The value of `--seed` that repeats the scenario.
        seed: Seed,
        deadline_ms: u64,
    },
    /// The scenario was inconclusive while the run's own clusters overloaded the machine. It restarts once it can run
    /// alone, and its earlier events do not count.
    ScenarioPostponed {
        scenario: String,
    },
    /// A search is about to begin a trial. The trial emits the same events as a scenario, under the trial's own name.
    SearchAdvanced {
        scenario: String,
        status: Status,
    },
    /// A trial of a search has ended. Its verdict counts only if a `scenario-finished` event follows, and that event
    /// may have a different verdict.
    TrialFinished {
        scenario: String,
        verdict: Verdict,
        took_ms: u64,
    },
    /// A trial will not be reported, and its files are removed.
    TrialDiscarded {
        scenario: String,
    },
    PhaseStarted {
        scenario: String,
        phase: Phase,
    },
    FaultInjecting {
        scenario: String,
        fault: FaultId,
        /// What the fault does and to what, in the imperative.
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
    /// A time series of client results; recorded once the histories are collected.
    ClientSeries {
        scenario: String,
        series: Series,
    },
    /// A pod's state changed. Also recorded for every pod at the start of a scenario.
    PodChanged {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        scenario: Option<String>,
        #[serde(flatten)]
        seen: PodObservation,
    },
    /// The cluster recorded an event object.
    KubernetesEvent {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        scenario: Option<String>,
        #[serde(flatten)]
        seen: KubernetesEvent,
    },
    /// Gauntlet performed an action on the system that is not a fault.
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
    /// Expected and observed connectivity; recorded once the whole matrix is judged.
    NetworkMatrix {
        scenario: String,
        matrix: Matrix,
    },
    ScenarioFinished {
        scenario: String,
        verdict: Verdict,
        observations: Observations,
        took_ms: u64,
        /// The command that repeats this scenario with the same seed.
        rerun: String,
        /// Directory of the diagnostics, relative to the run's directory.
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

/// Processes events as they happen, for terminal progress or a report file. Events are its only input.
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
    fn an_event_is_parsed_back_from_its_line() {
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

    /// `GAUNTLET_BLESS=1 cargo test --workspace --lib published_schema` regenerates the schema. The schema allows
    /// unknown fields, because readers should ignore them. The integration tests in `saved_runs` tell whether a
    /// change needs a new `SCHEMA`.
    ///
    /// This crate derives `JsonSchema` only for tests, which shortens the program's build.
    #[test]
    fn the_published_schema_is_that_of_the_events() {
        let published = format!("{}/../../reports/schema/events-{SCHEMA}.schema.json", env!("CARGO_MANIFEST_DIR"));
        let text = format!("{}\n", serde_json::to_string_pretty(&schemars::schema_for!(Record).to_value()).unwrap());
        if std::env::var_os("GAUNTLET_BLESS").is_some() {
            std::fs::write(&published, &text).unwrap();
        }
        assert_eq!(std::fs::read_to_string(&published).unwrap(), text, "run with GAUNTLET_BLESS=1 to publish it");
    }

    #[test]
    fn a_line_names_its_event_and_schema() {
        let line = Record::new(5, Event::Interrupted).to_line().unwrap();
        assert_eq!(line, format!(r#"{{"schema":{SCHEMA},"at_ms":5,"event":"interrupted"}}"#));
    }

    #[test]
    fn schemas_that_are_too_old_or_too_new_are_refused() {
        let now = Record::new(5, Event::Interrupted).to_line().unwrap();
        assert_eq!(parse(&format!("{now}\n{{\"schema\":3,\"at_")).unwrap(), [Record::new(5, Event::Interrupted)]);
        for schema in [2, SCHEMA + 1] {
            let error = parse(&format!("{{\"schema\":{schema},\"at_ms\":5,\"event\":\"whatever\"}}\n")).unwrap_err();
            assert_eq!(
                error.message,
                format!("line 1: it has schema version {schema}, and this program reads 3 to {SCHEMA}")
            );
        }
        assert!(parse(&format!("{now}\n{{}}\n")).unwrap_err().message.starts_with("line 2: not an event"));
    }
}
