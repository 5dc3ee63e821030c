//! User-defined tests. Each test is a scenario with its own name, and `experiment.custom` selects all of them.
//!
//! - [`files`]: finds and reads the test files; [`names`]: how they may be called

pub mod files;
pub mod names;

use crate::experiments::experiment::file;
use crate::experiments::schedule::{Action, Impact, Schedule, SetUp};
use gauntlet_cluster::host::programs::Tool;
use gauntlet_engine::{Plan, Scenario, any_of};
use gauntlet_faults::Fault;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::{Finding, findings};
use gauntlet_model::Capability;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::reference::exists;
use gauntlet_recording::scenario::ClusterNeed;
use gauntlet_recording::{Info, Subject};
use gauntlet_stores::driver::survey::may_be_replicated;

findings! {
    NoTests = "no-experiments" => format!("no test in {}/ is for this overlay", names::DIRECTORY);
    NoSubject { experiment: String } = "no-subject"
        => format!("no store of this overlay fits the `forEach` of the experiment {experiment}");
}

pub const NAME: &str = "experiment.custom";

const SUMMARY: &str = "runs your own tests, and checks that their steps pass, no data is lost and pods recover";

/// A placeholder for the user's tests. It appears in the list of scenarios, and in the run of a deployment that has no
/// tests.
pub static NO_TESTS: Test = Test { name: NAME, summary: SUMMARY, entries: vec![] };

/// The experiments of one file. They run in order on one deployment.
pub struct Test {
    name: &'static str,
    summary: &'static str,
    pub entries: Vec<Schedule>,
}

impl Test {
    /// Creates a test and leaks it, because plans refer to their scenarios until the program ends.
    fn new(name: &str, file: &str, entries: Vec<Schedule>) -> &'static Self {
        let description = entries.first().and_then(|entry| entry.description.clone());
        let description = description.unwrap_or_else(|| format!("runs the steps in {file}"));
        let summary = description.split_whitespace().collect::<Vec<_>>().join(" ").leak();
        Box::leak(Box::new(Self { name: files::scenario_name(name).leak(), summary, entries }))
    }

    /// The file that defines the test.
    pub fn file(&self) -> &str {
        self.entries.first().map_or("", |entry| &entry.file)
    }

    fn entries_for<'a>(&'a self, deployment: OverlayContract<'a>) -> impl Iterator<Item = &'a Schedule> {
        self.entries.iter().filter(move |entry| exists(&entry.overlays, deployment.overlay_name))
    }

    /// The location, as `FILE:LINE`, of each command that the test runs on this machine for the deployment.
    pub fn host_commands(&self, deployment: OverlayContract<'_>) -> Vec<String> {
        let places = self.entries_for(deployment).flat_map(|entry| {
            let commands = entry.actions().filter(|action| matches!(action.value, Action::Run(_)));
            commands.map(|action| format!("{}:{}", entry.file, action.line))
        });
        places.collect()
    }

    /// The programs that the test needs on this machine for the deployment.
    pub fn programs(&self, deployment: OverlayContract<'_>) -> Vec<String> {
        self.entries_for(deployment).flat_map(|entry| entry.needs.programs.clone()).collect()
    }

    fn set_ups(&self) -> impl Iterator<Item = SetUp> {
        self.entries.iter().flat_map(Schedule::set_ups)
    }
}

impl Scenario for Test {
    fn info(&self) -> Info {
        Info {
            name: self.name,
            group: Some(NAME),
            summary: self.summary,
            deadline: HumanDuration::from_secs(3600),
            needs_contract: false,
            disturbs_nothing: !self.entries.is_empty()
                && self.entries.iter().all(|entry| entry.impact == Impact::ReadOnly),
            spends_deployment: self.entries.iter().any(Schedule::may_change)
                || self.set_ups().any(|set_up| set_up == SetUp::Disposable),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let mut entries: Vec<&Schedule> = self.entries_for(deployment).collect();
        entries.sort_by_key(|entry| {
            (!entry.set_ups().any(SetUp::is_used_up), entry.set_ups().any(|set_up| set_up == SetUp::Disposable))
        });
        any_of(entries.into_iter().flat_map(|entry| plans(deployment, entry)), NoTests)
    }

    fn awaits_answers(&self, deployment: OverlayContract<'_>) -> bool {
        self.entries_for(deployment).any(|entry| entry.for_each.is_some()) && may_be_replicated(deployment, None)
    }

    fn cluster(&self, deployment: OverlayContract<'_>, has_previous: bool) -> ClusterNeed {
        let set_up = self.entries_for(deployment).flat_map(Schedule::set_ups).next();
        set_up
            .filter(|set_up| has_previous || *set_up != SetUp::PreviousRelease)
            .map_or(ClusterNeed::Shared, SetUp::cluster)
    }

    fn tools(&self) -> &'static [Tool] {
        &[Tool::Kubectl]
    }

    fn may_upgrade(&self) -> bool {
        self.set_ups().any(|set_up| set_up == SetUp::PreviousRelease)
    }

    fn further_needs(&self, deployment: OverlayContract<'_>) -> Vec<Capability> {
        let stated = self.entries_for(deployment).flat_map(|entry| entry.needs.cluster.iter().copied());
        self.entries_for(deployment).flat_map(Schedule::faults).filter_map(Fault::needs).chain(stated).collect()
    }
}

/// The plans for one experiment. If the deployment has no store of the kind that the experiment is for, the experiment
/// is skipped. If the experiment names a specific store that is missing, it is reported as untestable.
fn plans<'a>(deployment: OverlayContract<'a>, entry: &'a Schedule) -> Vec<Plan<'a>> {
    let mut plans = file::plans(deployment, entry, &|_| true);
    if plans.is_empty() {
        let why = NoSubject { experiment: entry.name.value.clone() };
        let is_named = entry.for_each.as_ref().is_some_and(|subjects| subjects.store.name.is_some());
        plans.push(if is_named { Plan::untestable(why) } else { Plan::impossible(why) }.judges([&entry.promise]));
    }
    for plan in &mut plans {
        plan.subject.get_or_insert(Subject::entry(entry.name.as_str()));
    }
    plans
}
