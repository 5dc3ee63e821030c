//! Determines which namespaces belong to a run, so that the report leaves out activity in the other namespaces of a
//! shared cluster.

use crate::access::Access;
use crate::ownership;
use std::collections::BTreeMap;

/// Caches the ownership of each namespace, which does not change while the namespace exists.
pub struct RunNamespaces {
    access: Access,
    run: String,
    known: BTreeMap<String, bool>,
}

impl RunNamespaces {
    pub fn new(access: Access, run: String) -> Self {
        Self { access, run, known: BTreeMap::new() }
    }

    /// Whether a namespace belongs to the run. On a dedicated cluster, all do. A failed lookup returns false and is not
    /// cached.
    pub async fn has(&mut self, namespace: &str) -> bool {
        if !self.access.is_shared {
            return true;
        }
        if let Some(known) = self.known.get(namespace) {
            return *known;
        }
        match ownership::is_owned_by_run(&self.access, &self.run, namespace).await {
            Ok(is_owned) => {
                self.known.insert(namespace.to_owned(), is_owned);
                is_owned
            }
            Err(error) => {
                tracing::debug!(%error, namespace, "cannot determine the namespace's owner");
                false
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::RUN_LABEL;
    use serde_json::json;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    /// A fake API in which each namespace is named after the run that owns it.
    fn access(is_shared: bool, asked: Arc<AtomicUsize>) -> Access {
        Access::fake(is_shared, move |path| {
            asked.fetch_add(1, Ordering::Relaxed);
            let name = path.rsplit('/').next().unwrap_or_default();
            let labels = if name == "foreign" { json!({}) } else { json!({RUN_LABEL: name}) };
            let namespace =
                json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}});
            (200, namespace.to_string())
        })
    }

    #[tokio::test]
    async fn only_the_runs_namespaces_are_owned_and_lookups_are_cached() {
        let asked = Arc::new(AtomicUsize::new(0));
        let mut owned = RunNamespaces::new(access(true, asked.clone()), "r1".to_owned());
        for _ in 0..2 {
            for (namespace, expected) in [("r1", true), ("r2", false), ("foreign", false)] {
                assert_eq!(owned.has(namespace).await, expected, "{namespace}");
            }
        }
        assert_eq!(asked.load(Ordering::Relaxed), 3);
    }

    #[tokio::test]
    async fn a_dedicated_cluster_needs_no_lookups() {
        let asked = Arc::new(AtomicUsize::new(0));
        assert!(RunNamespaces::new(access(false, asked.clone()), "r1".to_owned()).has("kube-system").await);
        assert_eq!(asked.load(Ordering::Relaxed), 0);
    }
}
