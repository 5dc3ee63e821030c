//! Forwards loopback ports to Services. Each connection goes to one of the Service's pods that is ready at that moment.
//!
//! A command finds the ports through environment variables, which have the same names as in a pod. See "Environment
//! variables" in kubernetes.io/docs/concepts/services-networking/service.

use crate::access::Access;
use crate::forward::{self, Port};
use futures::future::select_all;
use futures::stream::{FuturesUnordered, StreamExt};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::api::ListParams;
use kube::{Api, ResourceExt};
use rand::seq::IndexedRandom;
use std::collections::{BTreeMap, BTreeSet};
use tokio::net::{TcpListener, TcpStream};

const HOST: &str = "127.0.0.1";

pub(super) struct ServicePorts<'a> {
    access: &'a Access,
    /// The forwarded ports. If two Services have the same name, the earlier one gets the environment variables.
    ports: Vec<ServicePort>,
}

struct ServicePort {
    namespace: String,
    service: String,
    /// The name of the port in the Service. It may be empty if the Service has only one port.
    name: String,
    listener: TcpListener,
    local: u16,
}

impl<'a> ServicePorts<'a> {
    /// Opens a loopback port for each TCP port of the Services in these namespaces. The Services of `default_namespace`
    /// come first.
    pub async fn bind(
        access: &'a Access,
        namespaces: &BTreeSet<String>,
        default_namespace: &str,
    ) -> Result<Self, Error> {
        let mut ordered = Vec::from_iter(namespaces);
        ordered.sort_by_key(|namespace| *namespace != default_namespace);
        let mut ports = Vec::new();
        for namespace in ordered {
            let services = Api::<Service>::namespaced(access.client.clone(), namespace);
            let services = services.list(&ListParams::default()).await;
            for service in services.with_context(|| format!("cannot list the Services of {namespace}"))? {
                let declared = service.spec.iter().flat_map(|spec| spec.ports.iter().flatten());
                for port in declared.filter(|port| port.protocol.as_deref() == Some("TCP")) {
                    let doing = || "cannot listen on loopback";
                    let listener = TcpListener::bind((HOST, 0)).await.with_context(doing)?;
                    ports.push(ServicePort {
                        namespace: namespace.clone(),
                        service: service.name_any(),
                        name: port.name.clone().unwrap_or_default(),
                        local: listener.local_addr().with_context(doing)?.port(),
                        listener,
                    });
                }
            }
        }
        Ok(Self { access, ports })
    }

    /// The environment variables for the ports: for example `WEB_SERVICE_HOST`, `WEB_SERVICE_PORT` for the first port
    /// of the Service `web`, and `WEB_SERVICE_PORT_METRICS`.
    pub fn variables(&self) -> BTreeMap<String, String> {
        let mut variables = BTreeMap::new();
        // A program that finds `KUBERNETES_SERVICE_HOST` would assume that it runs in a pod, and ignore the kubeconfig.
        for port in self.ports.iter().filter(|port| port.service != "kubernetes").rev() {
            let mut set = |suffix: &str, value: String| {
                variables.insert(format!("{}_service_{suffix}", port.service).to_uppercase().replace('-', "_"), value);
            };
            set("host", HOST.to_owned());
            set("port", port.local.to_string());
            if !port.name.is_empty() {
                set(&format!("port_{}", port.name), port.local.to_string());
            }
        }
        variables
    }

    /// Forwards connections until `work` finishes.
    pub async fn serving<T>(&self, work: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        let mut connections = FuturesUnordered::new();
        let mut work = std::pin::pin!(work);
        loop {
            let accept = async { select_all(self.ports.iter().map(|port| Box::pin(port.listener.accept()))).await };
            tokio::select! {
                done = &mut work => return done,
                (accepted, index, _) = accept, if !self.ports.is_empty() => {
                    let (stream, _) = accepted.with_context(|| "cannot accept a connection to a Service")?;
                    connections.push(self.forward(&self.ports[index], stream));
                }
                Some(_) = connections.next() => {}
            }
        }
    }

    /// Forwards one connection. Returns `None` if no pod can be reached; the command then sees its connection close.
    async fn forward(&self, port: &ServicePort, mut local: TcpStream) -> Option<()> {
        let slices = Api::<EndpointSlice>::namespaced(self.access.client.clone(), &port.namespace);
        let of_service = ListParams::default().labels(&format!("kubernetes.io/service-name={}", port.service));
        let slices = slices.list(&of_service).await.ok()?.items;
        let ready: Vec<(&str, u16)> = slices.iter().flat_map(|slice| ready_pods(slice, &port.name)).collect();
        let &(pod, number) = ready.choose(&mut rand::rng())?;
        let target = Port { namespace: &port.namespace, pod, number };
        let (mut remote, _node_error) = forward::connect(self.access, target).await.ok()?;
        tokio::io::copy_bidirectional(&mut local, &mut remote).await.ok().map(drop)
    }
}

/// Returns the name of each ready pod, with the target port number of the Service port named `port`.
fn ready_pods<'s>(slice: &'s EndpointSlice, port: &str) -> Vec<(&'s str, u16)> {
    let named = slice.ports.iter().flatten().find(|other| other.name.as_deref().unwrap_or_default() == port);
    let number = named.and_then(|named| u16::try_from(named.port?).ok());
    let endpoints = slice.endpoints.iter().flatten();
    let ready = endpoints.filter(|endpoint| endpoint.conditions.as_ref().and_then(|state| state.ready) != Some(false));
    ready.filter_map(|endpoint| endpoint.target_ref.as_ref()?.name.as_deref().zip(number)).collect()
}
