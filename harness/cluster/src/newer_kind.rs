//! A built-in kind that a cluster lacks because its Kubernetes is too old.

use crate::Kubernetes;
use gauntlet_findings::Error;
use gauntlet_manifests::built_in_kinds;
use serde_json::Value;
use std::fmt;

/// The kind of an object that only newer versions of Kubernetes serve. It displays as a clause that names the first.
pub(crate) struct NewerKind {
    first_minor: u32,
}

impl NewerKind {
    pub fn of(object: &Value) -> Option<Self> {
        let first_minor = built_in_kinds::added_in(object["apiVersion"].as_str()?, object["kind"].as_str()?)?;
        Some(Self { first_minor })
    }

    /// Whether the kind is missing because the newest Kubernetes could not be had, which is not the deployment's fault.
    pub fn is_lost_by_fallback(&self) -> bool {
        Kubernetes::has_fallen_back() && self.first_minor > Kubernetes::PACKAGED.minor()
    }
}

/// # Errors
/// One of the objects needs a newer Kubernetes than the one to which the default has fallen back.
pub fn check_deployable(objects: &[Value]) -> Result<(), Error> {
    for object in objects {
        if let Some(newer) = NewerKind::of(object).filter(NewerKind::is_lost_by_fallback) {
            let kind = object["kind"].as_str().unwrap_or_default();
            let error = Error::harness(format!("Kubernetes {} cannot deploy a {kind}: {newer}", Kubernetes::PACKAGED));
            return Err(error.hint(format!("`--kubernetes {}` says how to get that version", Kubernetes::NEWEST)));
        }
    }
    Ok(())
}

impl fmt::Display for NewerKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Kubernetes has this kind from 1.{} on", self.first_minor)
    }
}
