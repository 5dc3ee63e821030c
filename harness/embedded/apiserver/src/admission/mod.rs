//! Admission control: mutation and validation beyond the schema, which may depend on other objects.
//!
//! [`mutate`] runs after defaulting, [`validate`] last before the write; both under the write lock. Charges to quotas
//! are written by [`commit`] once the write is done.

mod account_token;
mod limit_range;
mod namespace;
mod pod;
mod pod_security;
mod quota;
mod service_account;
mod storage;

use embedded_apimachinery::Result;
use embedded_apimachinery::resource::{INGRESSES, PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS, SECRETS};
use serde_json::Value;

use crate::catalog::Resource;
use crate::registry::{ApiServer, Warnings};

pub use namespace::namespace_lifecycle;
pub use pod::pod_template;
pub use quota::{Charges, commit};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation<'a> {
    Create,
    Update { subresource: &'a str },
}

/// An admission request for one write.
pub struct Request<'a> {
    pub server: &'a ApiServer,
    pub resource: &'a Resource,
    pub namespace: &'a str,
    pub operation: Operation<'a>,
    /// The stored object, for updates.
    pub current: Option<&'a Value>,
    pub warnings: &'a Warnings,
}

pub fn mutate(request: &Request<'_>, object: &mut Value) -> Result<()> {
    if request.operation != Operation::Create {
        return Ok(());
    }
    let id = &request.resource.id;
    if *id == PODS {
        service_account::admit(request, object)?;
        pod::add_default_tolerations(object);
        limit_range::set_defaults(request, object);
        pod::set_priority(request, object)?;
        pod::demand_runtime_class(request, object)?;
    } else if *id == PERSISTENT_VOLUME_CLAIMS {
        storage::protect(object, "kubernetes.io/pvc-protection");
        storage::set_default_class(request, object);
    } else if *id == PERSISTENT_VOLUMES {
        storage::protect(object, "kubernetes.io/pv-protection");
    } else if *id == SECRETS {
        account_token::fill(request, object);
    } else if *id == INGRESSES {
        storage::set_default_ingress_class(request, object);
    }
    Ok(())
}

/// Runs validating admission. Returns the write's quota charges if it is allowed.
pub fn validate(request: &Request<'_>, object: &Value) -> Result<Charges> {
    limit_range::check(request, object)?;
    pod_security::check(request, object)?;
    storage::check_resize(request, object)?;
    quota::check(request, object)
}
