//! Network faults as the admin socket accepts them, and their application to the cluster's network.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use embedded_apimachinery::delays::Delay;
use embedded_apimachinery::resource::PODS;
use embedded_apimachinery::{Store, object};
use embedded_network::{ClusterNetwork, attempts};
use embedded_traffic::activity::Activity;
use embedded_traffic::diversion::Diversion;
use embedded_traffic::{Counters, TrafficFault};
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use crate::audit_log::AuditLog;

/// A connection to be tried from inside a pod's network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Dial {
    pub namespace: String,
    pub pod: String,
    pub to: SocketAddr,
    pub within_ms: u64,
}

/// The outcome of a connection attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DialResult {
    Open,
    Refused,
    Timeout,
}

/// Faults and queries of the cluster's network.
#[async_trait]
pub trait NetworkFaults: Send + Sync {
    /// Injects a fault; one with the same id is replaced.
    async fn disturb(&self, id: &str, fault: TrafficFault) -> Result<(), String>;

    /// Heals a fault. An unknown id is ignored.
    async fn restore(&self, id: &str) -> Result<(), String>;

    async fn counters(&self, id: &str) -> Result<Counters, String>;

    /// Tries a connection from inside a pod's network.
    async fn dial(&self, dial: &Dial) -> Result<DialResult, String>;

    /// The current forwarding rules, in human-readable form.
    async fn rules(&self) -> Result<String, String>;

    /// The simulated delays that affected a pod, such as an image pull.
    fn met_delays(&self, namespace: &str, pod: &str) -> Vec<Delay>;

    /// The hosts outside of the cluster that a pod has failed to reach.
    fn missed_hosts(&self, namespace: &str, pod: &str) -> Vec<String>;

    /// What pods have tried to reach since the last call of `forget_activity`.
    async fn activity(&self) -> Result<Activity, String>;

    async fn forget_activity(&self) -> Result<(), String>;

    /// Returns the periods in which an update of the Services' forwarding rules was overdue.
    fn late_service_rules(&self) -> Vec<Range<SystemTime>>;

    /// Makes DNS forget its cached answers.
    fn flush_dns_cache(&self);

    /// Redirects connections for hosts outside of the cluster to a pod. `None` ends the diversion.
    async fn divert(&self, diversion: Option<Diversion>) -> Result<(), String>;
}

/// Implements [`NetworkFaults`] for one cluster. Pods are looked up by name in `store`, the cache of the API's objects.
pub(crate) struct PodNetwork {
    pub store: Arc<Store>,
    pub network: ClusterNetwork,
    pub audit_log: AuditLog,
}

#[async_trait]
impl NetworkFaults for PodNetwork {
    async fn disturb(&self, id: &str, fault: TrafficFault) -> Result<(), String> {
        self.network.disturb(id, fault).await.map_err(|error| error.to_string())
    }

    async fn restore(&self, id: &str) -> Result<(), String> {
        self.network.restore(id).await.map_err(|error| error.to_string())
    }

    async fn counters(&self, id: &str) -> Result<Counters, String> {
        self.network.counters(id).await.map_err(|error| error.to_string())
    }

    async fn rules(&self) -> Result<String, String> {
        self.network.rules().await.map_err(|error| error.to_string())
    }

    fn met_delays(&self, namespace: &str, pod: &str) -> Vec<Delay> {
        self.network.met_delays().for_pod(namespace, pod)
    }

    fn missed_hosts(&self, namespace: &str, pod: &str) -> Vec<String> {
        self.network.egress().missed(namespace, pod)
    }

    fn late_service_rules(&self) -> Vec<Range<SystemTime>> {
        self.network.late_updates().all()
    }

    async fn activity(&self) -> Result<Activity, String> {
        let attempts = attempts::read(self.network.namespace()).await.map_err(|error| error.to_string())?;
        let denied = self.audit_log.denied().await.map_err(|error| format!("cannot read the audit log: {error}"))?;
        Ok(Activity { attempts, unresolved: self.network.dns_misses().unresolved(&self.store), denied })
    }

    async fn forget_activity(&self) -> Result<(), String> {
        self.network.dns_misses().forget();
        self.audit_log.forget().map_err(|error| format!("cannot read the audit log: {error}"))?;
        attempts::forget(self.network.namespace()).await.map_err(|error| error.to_string())
    }

    async fn divert(&self, diversion: Option<Diversion>) -> Result<(), String> {
        self.network.divert(diversion).await.map_err(|error| error.to_string())
    }

    fn flush_dns_cache(&self) {
        self.network.flush_dns_cache();
    }

    async fn dial(&self, dial: &Dial) -> Result<DialResult, String> {
        let Dial { namespace, pod, to, within_ms } = dial;
        let object =
            self.store.get(&PODS, namespace, pod).ok_or_else(|| format!("there is no pod {namespace}/{pod}"))?;
        let connection = self.network.connect_from(object::uid(&object), *to);
        match timeout(Duration::from_millis(*within_ms), connection).await {
            Err(_) => Ok(DialResult::Timeout),
            Ok(Ok(_)) => Ok(DialResult::Open),
            Ok(Err(error)) => match error.source.kind() {
                ErrorKind::ConnectionRefused => Ok(DialResult::Refused),
                ErrorKind::TimedOut => Ok(DialResult::Timeout),
                _ => Err(error.to_string()),
            },
        }
    }
}
