//! Builds the model of a deployment, which is what a run tests. The model combines the contract with what is inferred
//! from the manifests of one overlay; the contract takes precedence. A deployment without a contract is handled in the
//! same way, with an [empty](Contract::empty) contract.
//!
//! - `observed`: workloads, Ingresses and the endpoints of stores
//! - `stores`: the data stores that are recognised in the manifests, with default objectives
//! - `supplied`: objects that the manifests need but lack, supplied unless the contract lists its prerequisites
//! - `secrets`: generates the missing Secrets
//! - `hidden`: values that are encrypted or in a vault
//! - `operators`: what depends on an absent operator
//! - `replaced`: external hosts that are replaced by Services in the cluster
//! - `names`: checks that the objects that the contract refers to are in the manifests

mod hidden;
mod names;
mod observed;
pub(crate) mod operators;
mod replaced;
mod secrets;
mod stores;
pub(crate) mod supplied;
#[cfg(test)]
mod tests;

pub use names::check_names;
#[cfg(test)]
pub(crate) use observed::NoReplicas;

use crate::contract::section::Section;
use crate::contract::{Contract, OverlayContract};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::problem::Problems;
use gauntlet_manifests::{Manifest, Manifests, controllers, custom};
use operators::AbsentOperators;
use serde_json::Value;

/// What a run deploys and tests.
#[derive(Debug, Clone)]
pub struct Model {
    /// The entries of the contract file, followed by those inferred from the manifests. Valid for one overlay only.
    pub contract: Contract,
    /// The objects to apply.
    pub objects: Vec<Value>,
    /// The objects that are not applied: custom resources without a CRD, and sources of Secrets, such as SealedSecrets.
    pub left_out: Vec<Value>,
    pub absent_operators: AbsentOperators,
    /// Notes on what was generated or omitted.
    pub remarks: Vec<Finding>,
}

impl Model {
    /// Builds the model of an overlay. If the cluster `is_simulated`, the model may add the classes that the manifests
    /// name, such as StorageClasses.
    ///
    /// # Errors
    /// The manifests contain a name that is invalid in a contract.
    pub fn new(
        user_contract: OverlayContract<'_>,
        manifests: &[Manifest],
        is_simulated: bool,
        sections: &[Section],
    ) -> Result<Self, Problems> {
        let indexed_manifests = Manifests::new(manifests);
        let objects = manifests.iter().map(|manifest| manifest.object.clone()).collect();
        // A contract may rely on the operators that a real cluster has.
        let absent_operators = match is_simulated || !user_contract.contract.origin.lists_prerequisites {
            true => AbsentOperators::new(user_contract, &indexed_manifests),
            false => AbsentOperators::default(),
        };
        let mut model = Self {
            contract: user_contract.contract.clone(),
            objects,
            left_out: vec![],
            absent_operators,
            remarks: vec![],
        };
        if !user_contract.contract.origin.lists_prerequisites {
            supplied::add(&mut model, user_contract, &indexed_manifests, is_simulated)?;
        }
        hidden::add(&mut model, user_contract, &indexed_manifests, is_simulated)?;
        model.remarks.extend(model.absent_operators.remark());
        observed::add(&mut model, user_contract, &indexed_manifests, sections)?;
        stores::add(&mut model, user_contract, &indexed_manifests, sections)?;
        replaced::add(&mut model, &indexed_manifests);
        let origin = &mut model.contract.origin;
        let applied = Manifest::rendered(&model.objects);
        origin.has_operators = !custom::active(&applied, origin.lists_prerequisites).is_empty()
            || (!origin.lists_prerequisites && !controllers::find(&indexed_manifests).is_empty());
        Ok(model)
    }
}

/// Parses and validates entries that were inferred from the manifests of an overlay, as if they came from a contract
/// file.
fn parse(user_contract: OverlayContract<'_>, mut entries: Value) -> Result<Contract, Problems> {
    let path = user_contract.overlay.path.as_str();
    entries["overlays"][user_contract.overlay_name]["path"] = path.into();
    Contract::parse(path, &entries.to_string())
}
