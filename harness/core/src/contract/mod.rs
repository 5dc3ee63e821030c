//! `system.yaml`: what a deployment promises, as data, with the document that each promise comes from.
//!
//! - [`model`]: the file as a whole, promises and overlays
//! - [`prerequisites`]: what must exist before the overlay is applied
//! - [`workload`]: workloads, their ports, probes, resources and security; images
//! - [`access`]: what accounts may do with the Kubernetes API; [`volumes`]: what volumes do
//! - [`tokens`]: requests that need a valid token
//! - [`store`]: data stores, backups
//! - [`migration`]: migrations from one overlay to another; [`canary`]: canary releases
//! - [`object`]: fields of single objects
//! - [`policy`]: budgets, quorums, quota, autoscaling, ingress, monitoring
//! - [`series`]: example time series for testing alerts
//! - [`network`]: allowed connections, and the expectation for each cell of the network matrix
//! - [`troubleshooting`]: symptoms and their causes; [`procedure`]: commands as they are printed
//! - [`objective`]: steady state, pipeline, budgets of time and loss
//! - [`check`]: validation: dangling references and contradictions
//! - `defaults`: what a contract may leave out because it follows from the rest
//! - [`deployment`]: the contract as one overlay deploys it
//! - [`accepted`]: known failures that do not affect the verdict
//! - [`judged_by`]: which scenarios judge a promise
//! - `schema`, `reference`: tests that generate the JSON schema and the reference page from the doc comments of the
//!   types, which are therefore written for users

pub mod accepted;
pub mod access;
pub mod canary;
pub mod check;
pub mod command;
mod defaults;
pub mod deployment;
pub mod judged_by;
pub mod migration;
pub mod model;
pub mod network;
pub mod object;
pub mod objective;
pub mod policy;
pub mod prerequisites;
pub mod procedure;
#[cfg(test)]
mod reference;
#[cfg(test)]
mod schema;
pub mod series;
pub mod store;
pub mod tokens;
pub mod troubleshooting;
pub mod volumes;
pub mod workload;

pub use deployment::Deployment;
pub use model::Contract;

use crate::problem::Problems;
use crate::yaml;

impl Contract {
    /// Parses and checks a contract. `file` is its name in messages.
    ///
    /// ```
    /// use gauntlet_core::Contract;
    ///
    /// let text = "
    /// name: shop
    /// overlays: {production: {path: deploy}}
    /// promises: [{id: inventory, says: the front runs}]
    /// workloads:
    ///   - {name: front, kind: Deployment, namespace: shop, labels: {app: front}, replicas: 2, promise: inventory}
    /// ";
    /// let contract = Contract::parse("system.yaml", text).unwrap();
    /// assert_eq!(contract.workloads[0].replicas.value, 2);
    ///
    /// let dangling = text.replace("promise: inventory", "promise: stock");
    /// let problems = Contract::parse("system.yaml", &dangling).unwrap_err();
    /// assert!(problems.to_string().contains("system.yaml:6:"));
    /// ```
    ///
    /// # Errors
    /// The first syntax or schema error, or else every dangling reference and contradiction.
    pub fn parse(file: &str, text: &str) -> Result<Self, Problems> {
        let mut contract: Self = yaml::parse(file, text).map_err(|problem| Problems(vec![*problem]))?;
        contract.fill_defaults();
        let problems = check::problems(file, &contract);
        if problems.is_empty() { Ok(contract) } else { Err(Problems(problems)) }
    }
}
