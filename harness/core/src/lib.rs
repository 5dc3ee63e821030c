//! The domain of Gauntlet, without any I/O: what a deployment promises, what an experiment is, and how it is judged.
//!
//! - [`contract`]: parses and validates `system.yaml`, which says what a deployment promises
//! - [`yaml`], [`problem`], [`suggest`]: parsing with positions, and its error messages
//! - [`scenario`]: scenario metadata, and selection of scenarios on the command line
//! - [`capability`]: capabilities that a provider may have and a scenario may need
//! - [`manifests`]: objects with their files, workloads, Services and their relations
//! - [`admission`]: whether an API server admits manifests
//! - [`confinement`]: whether the processes of containers are confined as a contract says
//! - [`check`], [`finding`]: one result of one check, as data; [`names`]: ids of metrics
//! - [`property`], [`startup`]: findings about compared properties, and about workloads that do not start
//! - [`words`]: numbers, times and lists in sentences
//! - [`checks`]: computes results from what a run recorded, both during the run and for `gauntlet check`
//! - [`status`]: the members of a store, with role, position and health; [`certificate_names`]: their certificates
//! - [`inventory`]: lists of the application's data in a store, to check that faults and backups lose none of it
//! - [`interval`]: when a fault was in place, and what it hit
//! - [`proof`]: observations that show that a fault took effect and was healed
//! - [`verdict`]: proofs and results, and the verdict that follows from them
//! - [`coverage`]: what was tested of each workload
//! - [`expected_failure`]: known failures that do not affect the verdict
//! - [`built_in_check`]: built-in checks that apply to every deployment, regardless of its contract
//! - [`scaling`]: when an autoscaler adds and removes pods, and whether it did
//! - [`address`], [`connections`]: addresses in settings, and the call graph of the workloads
//! - [`matrix`]: expected and observed network connectivity
//! - [`event`]: the events of a run, the only input of reports
//! - [`migration`]: converts runs that earlier versions have saved
//! - [`credentials`]: how a client logs in to a store
//! - [`node_agent`]: requests and responses of the node agent
//! - [`ingress_probe`]: the results of the agent's requests to an ingress proxy
//! - [`database_migration`]: the variables and the exit code of the stub that migrates a database schema
//! - [`search`]: the progress, the findings and the coverage of a search
//! - [`seed`]: random choices that a run can repeat
//! - [`run`]: names of runs, and exit codes
//! - [`quantile`]: percentiles of measured times
//! - [`timeline`]: what happened when, for reports
//! - [`dataset`]: test data compared before a loss and after the restore
//! - [`s3_signature`]: how a request to S3 is signed
//! - [`digest`]: digests of what was deployed
//! - [`error`]: errors outside the system under test, with hints
//! - [`redact`]: removal of secrets from output
//! - [`terminal`]: escaping of control characters in output
//! - [`pattern`]: patterns in which `*` stands for anything
//! - [`bytes`]: base64 as Kubernetes reads it
//! - [`cause`]: what led to a failure; [`contents`]: what was deployed; [`shard`]: a part of a run
//! - [`duration`]: human-readable durations
//! - [`dns`]: Kubernetes name validation

pub mod address;
pub mod admission;
pub mod built_in_check;
pub mod bytes;
pub mod capability;
pub mod cause;
pub mod certificate_names;
pub mod check;
pub mod checks;
pub mod confinement;
pub mod connections;
pub mod contents;
pub mod contract;
pub mod coverage;
pub mod credentials;
pub mod database_migration;
pub mod dataset;
pub mod digest;
pub mod dns;
pub mod error;
pub mod event;
pub mod exchange;
pub mod expected_failure;
pub mod ingress_probe;
pub mod interval;
pub mod inventory;
pub mod manifests;
pub mod matrix;
pub mod migration;
pub mod names;
pub mod node_agent;
pub mod placement;
pub mod problem;
pub mod proof;
pub mod property;
pub mod quantile;
pub mod redact;
pub mod resolved_image;
pub mod run;
pub mod s3_signature;
pub mod scaling;
pub mod scenario;
pub mod search;
pub mod seed;
pub mod shard;
pub mod startup;
pub mod status;
pub mod suggest;
pub mod terminal;
pub mod timeline;
pub mod verdict;
pub mod yaml;

pub use capability::Capability;
pub use check::{Check, CheckKind, CheckResult, Metric, Outcome, Situation, Subject, Unit};
pub use contract::Contract;
pub use error::Error;
pub use event::{Event, Record};
pub use gauntlet_api_formats::pattern;
pub use gauntlet_findings::{Finding, duration, finding, findings, words};
pub use proof::Proof;
pub use redact::Redactor;
pub use run::{ExitCode, RunId};
pub use scenario::{Info, Selection};
pub use seed::Seed;
pub use verdict::{Control, FaultRecord, Observations, Verdict};

/// The placeholder for a redacted value.
pub const REDACTED: &str = "REDACTED";
