//! What a run records, as data. Reports and checks read nothing else. Does no I/O.
//!
//! The run:
//! - [`event`]: its events; [`migration`]: converts those of earlier versions; [`redact`]: removes secrets from them
//! - [`run`], [`seed`], [`shard`], [`scenario`], [`contents`]: its id, its random choices, and what it tests
//! - [`timeline`], [`quantile`]: what happened when; [`interval`], [`proof`]: when a fault was in place
//!
//! Its results:
//! - [`check`]: one result of one check; [`names`]: ids of metrics; [`property`]: compared properties
//! - [`verdict`]: proofs and results, and the verdict that follows from them; [`cause`]: what led to a failure
//! - [`coverage`]: what was tested of each workload; [`search`]: what a search has found
//!
//! What was observed:
//! - [`status`], [`certificate_names`]: the members of a store; [`inventory`], [`dataset`]: its data
//! - [`matrix`]: network connectivity; [`confinement`]: how the processes of containers are confined
//!
//! The agent's messages: [`node_agent`], [`exchange`], [`ingress_probe`], [`database_migration`], [`s3_signature`].

pub mod cause;
pub mod certificate_names;
pub mod check;
pub mod confinement;
pub mod contents;
pub mod coverage;
pub mod database_migration;
pub mod dataset;
pub mod event;
pub mod exchange;
pub mod ingress_probe;
pub mod interval;
pub mod inventory;
pub mod matrix;
pub mod migration;
pub mod names;
pub mod node_agent;
pub mod proof;
pub mod property;
pub mod quantile;
pub mod redact;
pub mod run;
pub mod s3_signature;
pub mod scenario;
pub mod search;
pub mod seed;
pub mod shard;
pub mod status;
pub mod timeline;
pub mod verdict;

pub use check::{Check, CheckKind, CheckResult, Metric, Subject, Unit};
pub use event::{Event, Record};
pub use proof::Proof;
pub use redact::Redactor;
pub use run::RunId;
pub use scenario::{Info, Selection};
pub use seed::Seed;
pub use verdict::{Control, FaultRecord, Observations, Verdict};
