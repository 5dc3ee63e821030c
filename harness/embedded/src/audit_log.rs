//! The API server's audit log, from which the denied requests of pods are read.

use std::collections::BTreeSet;
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use embedded_network::address::CONTROL_PLANE;
use serde_json::Value;

pub(crate) const FILE: &str = "audit.jsonl";
pub(crate) const POLICY_FILE: &str = "audit-policy.yaml";

/// The audit policy, which logs the requests of service accounts without their bodies.
pub(crate) const POLICY: &str = "apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules: [{level: Metadata, userGroups: ['system:serviceaccounts']}]
";

pub(crate) struct AuditLog {
    path: PathBuf,
    /// How many bytes at the start of the log are skipped.
    skipped: AtomicU64,
}

impl AuditLog {
    /// The log in the directory of the control plane.
    pub fn new(directory: &Path) -> Self {
        Self { path: directory.join(FILE), skipped: AtomicU64::new(0) }
    }

    /// The requests that were denied since the last [`Self::forget`], each with the address of its client.
    pub async fn denied(&self) -> io::Result<BTreeSet<(IpAddr, String)>> {
        let log = tokio::fs::read(&self.path).await?;
        // If the log is shorter than the skipped part, it was rotated.
        let new = usize::try_from(self.skipped.load(Ordering::Relaxed)).ok().and_then(|at| log.get(at..));
        Ok(denied(&String::from_utf8_lossy(new.unwrap_or(&log))))
    }

    /// Makes [`Self::denied`] ignore everything that is logged so far.
    pub fn forget(&self) -> io::Result<()> {
        self.skipped.store(self.path.metadata()?.len(), Ordering::Relaxed);
        Ok(())
    }
}

/// Returns the requests whose latest attempt was denied. A denial that is followed by a success does not count, because
/// a pod may start before its RoleBinding exists.
fn denied(log: &str) -> BTreeSet<(IpAddr, String)> {
    let mut denied = BTreeSet::new();
    let control_plane_source = format!("[\"{CONTROL_PLANE}\"]");
    let lines = log.lines().filter(|line| !line.contains(&control_plane_source));
    // The first and the last line may be incomplete.
    for event in lines.filter_map(|line| serde_json::from_str::<Value>(line).ok()) {
        let Some(request) = request(&event) else { continue };
        match event["responseStatus"]["code"] == 403 {
            true => denied.insert(request),
            false => denied.remove(&request),
        };
    }
    denied
}

fn request(event: &Value) -> Option<(IpAddr, String)> {
    let part = |prefix: &str, key: &str| event["objectRef"][key].as_str().map(|value| format!("{prefix}{value}"));
    let target = match part("", "resource") {
        Some(resource) => {
            let scope = part(" in namespace ", "namespace").unwrap_or_else(|| " at the cluster scope".to_owned());
            [Some(resource), part(".", "apiGroup"), part("/", "subresource"), Some(scope)]
                .into_iter()
                .flatten()
                .collect()
        }
        None => event["requestURI"].as_str()?.split('?').next()?.to_owned(),
    };
    let source = event["sourceIPs"].as_array()?.last()?.as_str()?.parse().ok()?;
    Some((source, format!("{} {target}", event["verb"].as_str()?)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_request_that_is_allowed_later_is_not_denied() {
        let log = [("get", 403), ("create", 403), ("get", 200)].map(|(verb, code)| {
            let object = json!({"resource": "jobs", "apiGroup": "batch", "namespace": "shop"});
            let status = json!({"code": code});
            json!({"verb": verb, "objectRef": object, "sourceIPs": ["10.244.1.2"], "responseStatus": status})
                .to_string()
        });
        let expected = ("10.244.1.2".parse().unwrap(), "create jobs.batch in namespace shop".to_owned());
        assert_eq!(denied(&log.join("\n")), BTreeSet::from([expected]));
    }
}
