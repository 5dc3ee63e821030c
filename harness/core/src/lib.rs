//! The domain of Gauntlet, without any I/O: what a deployment promises, what an experiment is, and how it is judged.
//!
//! - [`contract`]: `system.yaml`, what a deployment promises, strictly parsed and checked against itself
//! - [`yaml`], [`problem`], [`suggest`]: parsing with positions, and what a person reads when it fails
//! - [`scenario`]: what is known of a scenario before it runs, and which ones a command line selects
//! - [`capability`]: powers that a provider of clusters may have and a scenario may need
//! - [`manifests`]: objects with their files, workloads, Services and what belongs together
//! - [`conformance`]: whether manifests are as a contract says
//! - [`confinement`]: whether the processes of containers are confined as a contract says
//! - [`permissions`]: whether accounts may do what a contract says and nothing else
//! - [`proposal`]: a contract proposed from manifests, for a person to confirm
//! - [`check`], [`finding`]: one result of one check, as data; [`names`]: those of checks and metrics
//! - [`checks`]: from what a run recorded to results, also later
//! - [`proof`]: what shows that a fault took effect, and that it is healed
//! - [`verdict`]: proofs and results, and the verdict that follows from them
//! - [`expectation`]: what is expected of every deployment, whatever its contract says
//! - [`scaling`]: when an autoscaler adds and removes pods, and whether it did
//! - [`lint`]: mistakes in manifests that show without a cluster
//! - [`ingress`]: what an Ingress does other than it says
//! - [`matrix`]: who was expected to reach whom, and who did
//! - [`event`]: everything that happens in a run; reports are made from nothing else
//! - [`node_agent`]: what is said to the agent on a node, and what it answers
//! - [`database_migration`]: what is said to a stand-in that changes the schema of a database, and what it answers
//! - [`seed`]: random choices that a run can repeat
//! - [`run`]: names of runs, and exit codes
//! - [`history`], [`checkers`]: what clients did and saw, and what that says of the store behind them
//! - [`schema1`]: what the first version of the schema recorded, as this one has it
//! - [`timeline`]: what happened when, for reports
//! - [`baseline`]: metrics of earlier runs, and whether those of a new one are worse than noise explains
//! - [`dataset`]: known data before and after it was lost and restored
//! - [`digest`]: what was deployed, by digest
//! - [`error`]: what went wrong outside the system under test, and what to do next
//! - [`redact`]: what must not be told, taken out of what is
//! - [`pattern`]: patterns in which `*` stands for anything
//! - [`duration`]: lengths of time as people write them
//! - [`dns`]: names as Kubernetes takes them

pub mod baseline;
pub mod capability;
pub mod check;
pub mod checkers;
pub mod checks;
pub mod confinement;
pub mod conformance;
pub mod contract;
pub mod database_migration;
pub mod dataset;
pub mod digest;
pub mod dns;
pub mod duration;
pub mod error;
pub mod event;
pub mod expectation;
pub mod finding;
pub mod history;
pub mod ingress;
pub mod lint;
pub mod manifests;
pub mod matrix;
pub mod names;
pub mod node_agent;
pub mod pattern;
pub mod permissions;
pub mod problem;
pub mod proof;
pub mod proposal;
pub mod redact;
pub mod run;
pub mod scaling;
pub mod scenario;
pub mod schema1;
pub mod seed;
pub mod suggest;
pub mod timeline;
pub mod verdict;
pub mod yaml;

pub use capability::Capability;
pub use check::{Check, CheckResult, Metric, Outcome, Situation, Subject, Unit};
pub use contract::Contract;
pub use error::Error;
pub use event::{Event, Record};
pub use finding::Finding;
pub use proof::{Observed, Proof};
pub use redact::Redactor;
pub use run::{ExitCode, RunId};
pub use scenario::{Info, Selection};
pub use seed::Seed;
pub use verdict::{Control, FaultRecord, Observations, Verdict};
