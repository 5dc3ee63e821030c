//! `system.yaml`: what a deployment promises, as data, with the document that each promise comes from.
//!
//! - [`model`]: the file as a whole, promises and overlays
//! - [`reference`](mod@reference): names by which its parts refer to each other
//! - [`prerequisites`]: what must exist before the overlay is applied
//! - [`workload`]: workloads, their ports and security; images
//! - [`tokens`]: the tokens that clients send
//! - [`store`]: data stores, and the steps of a restore; [`candidate`]: a workload that looks like a store
//! - [`object`]: promises about the fields of individual objects, some of which scenarios also test on a cluster
//! - [`policy`]: quorums, nodes, ingress, monitoring
//! - [`series`]: example time series for testing alerts
//! - [`network`]: allowed connections, and the expectation for each cell of the network matrix
//! - [`command`]: the `kubectl` commands that a contract may contain
//! - [`objective`]: the steady state, job pipelines, endpoints, and limits on downtime and data loss
//! - [`records`]: what clients write through an HTTP API; [`request`]: the templates of their requests
//! - [`own_client`]: programs that write and read records in any protocol
//! - [`check`]: validation: dangling references and contradictions
//! - `defaults`: what a contract may leave out because it follows from the rest
//! - [`overlay_contract`]: the entries of the contract that apply to one overlay
//! - [`expected_failure`]: known failures that do not affect the verdict
//! - [`section`]: top-level keys that scenarios define outside of this crate
//! - `schema`: the JSON schema of values that are parsed from text. The schema and the reference page are generated
//!   from the doc comments of the types, which are therefore written for users

pub mod candidate;
pub mod check;
pub mod command;
mod defaults;
pub mod expected_failure;
pub mod model;
pub mod network;
pub mod object;
pub mod objective;
pub mod overlay_contract;
pub mod own_client;
pub mod policy;
pub mod prerequisites;
pub mod records;
pub mod reference;
pub mod request;
mod schema;
pub mod section;
pub mod series;
pub mod store;
pub mod store_settings;
pub mod tokens;
pub mod workload;

pub use model::Contract;
pub use overlay_contract::OverlayContract;

use gauntlet_findings::problem::{Problem, Problems};
use gauntlet_findings::suggest;
use gauntlet_manifests::yaml::{self, Document};
use model::Origin;
use own_client::OwnClient;
use section::Section;
use store::Store;

impl Contract {
    /// Parses and validates the keys of a contract that this crate defines. The keys that scenarios define, and the
    /// `kind` of each store, are not read. `file` is the file name to use in messages.
    ///
    /// ```
    /// use gauntlet_model::Contract;
    ///
    /// let text = "
    /// name: shop
    /// overlays: {production: {path: deploy}}
    /// promises: [{id: inventory, says: the front runs}]
    /// workloads:
    ///   - {name: front, kind: Deployment, namespace: shop, labels: {app: front}, replicas: 2, promise: inventory}
    /// ";
    /// let contract = Contract::parse("system.yaml", text).unwrap();
    /// assert_eq!(contract.workloads[0].replicas, Some(2));
    ///
    /// let dangling = text.replace("promise: inventory", "promise: stock");
    /// let problems = Contract::parse("system.yaml", &dangling).unwrap_err();
    /// assert!(problems.to_string().contains("system.yaml:6:"));
    /// ```
    ///
    /// # Errors
    /// The first syntax or schema error, or else every dangling reference and contradiction.
    pub fn parse(file: &str, text: &str) -> Result<Self, Problems> {
        let document = Document::parse(file, text).map_err(only)?;
        Self::read_core_keys(file, &document)?.validated(file, &[])
    }

    /// Parses and validates a whole contract, including the top-level keys that `sections` define.
    pub fn parse_with(file: &str, text: &str, sections: &[Section]) -> Result<Self, Problems> {
        let document = Document::parse(file, text).map_err(only)?;
        let mut allowed = yaml::field_names::<Self>().to_vec();
        allowed.extend(
            sections.iter().map(|section| section.key).filter(|key| !allowed.contains(key)).collect::<Vec<_>>(),
        );
        if let Some(key) = document.keys().find(|key| !allowed.contains(&key.value)) {
            let problem = key.problem(file, format!("unknown key `{}`", key.value));
            return Err(Problems(vec![Problem { suggestion: Some(suggest::allowed(key.value, &allowed)), ..problem }]));
        }
        let mut contract = Self::read_core_keys(file, &document)?;
        for section in sections.iter().filter(|section| document.keys().any(|key| key.value == section.key)) {
            (section.read)(&document, &mut contract).map_err(only)?;
        }
        contract.validated(file, sections)
    }

    /// The implicit contract for manifests that come without one. It has a single overlay and no promises.
    ///
    /// # Errors
    /// A name is empty.
    pub fn empty(name: &str, overlay: &str, path: &str) -> Result<Self, Problems> {
        let text = serde_json::json!({"name": name, "document": path, "overlays": {overlay: {"path": path}}});
        Ok(Self { origin: Origin::default(), ..Self::parse(path, &text.to_string())? })
    }

    /// Whether the contract was read from a file, and not [empty](Self::empty).
    pub fn is_written(&self) -> bool {
        self.origin.file.is_some()
    }

    /// Renames the store if another client already has its name, since a store's client is named after the store.
    pub fn with_free_name(&self, mut store: Store) -> Store {
        let is_taken = |name: &str| {
            self.stores.iter().any(|store| store.name.value == name)
                || self.records.iter().any(|records| records.name.value == name)
                || self.entries::<OwnClient>().iter().any(|client| client.name.value == name)
                || self.pipelines.iter().any(|pipeline| pipeline.name.value == name)
        };
        while is_taken(&store.name) {
            store.name.value.push_str("-store");
        }
        store
    }

    fn read_core_keys(file: &str, document: &Document<'_>) -> Result<Self, Problems> {
        let origin = Origin {
            file: Some(file.to_owned()),
            lists_prerequisites: document.has(&["prerequisites"]),
            limits_startup: document.has(&["steadyState", "within"]),
            has_operators: false,
            twins: vec![],
            expected_findings: vec![],
        };
        Ok(Self { origin, ..document.read().map_err(only)? })
    }

    fn validated(mut self, file: &str, sections: &[Section]) -> Result<Self, Problems> {
        self.fill_defaults();
        let problems = check::problems(file, &self, sections.iter().map(|section| section.validate));
        if problems.is_empty() { Ok(self) } else { Err(Problems(problems)) }
    }
}

#[expect(clippy::boxed_local, reason = "the parser's errors are boxed")]
fn only(problem: Box<Problem>) -> Problems {
    Problems(vec![*problem])
}

#[cfg(test)]
mod endpoint_tests;
