//! The interface of cluster providers, and the Kubernetes operations that the harness needs.
//!
//! - [`provider`]: the traits of providers and of their clusters; [`remote`]: a cluster reached through a kubeconfig
//! - [`access`]: the API client, its retries and connection details
//! - [`progress`]: progress reporting for waits; [`poll`]: polling for state that cannot be watched
//! - [`overlay`], [`render`], [`chart`], [`apply_order`], [`apply`]:
//!   from an overlay or a chart to objects in the cluster
//! - [`images`]: replacing a system's images with stubs; [`agent_pod`]: Gauntlet's own pods (*harness pods*)
//! - [`ownership`]: which objects belong to the run on a shared cluster
//! - [`retained_volumes`]: PersistentVolumes that outlive the run's PVCs
//! - [`prerequisites`], [`tls`]: objects that must exist before the overlay is applied
//! - [`view`], [`ready`]: the live state of the cluster, and which pods are ready; [`running`]: which containers run
//! - [`startup`]: whether a deployment is in its steady state, and why it does not come up
//! - [`self_test`]: a pod that tests a new cluster; [`runtime_error`]: containers that a node could not create
//! - [`validation`]: which objects an API server refuses
//! - [`notice`]: messages for the user outside of a run's events
//! - [`timeline`]: run events derived from pods and Event objects
//! - [`namespaces`]: creating missing namespaces
//! - [`kubectl`]: running documented `kubectl` commands; `api_proxy`: the API proxy for `kubectl` and Helm
//! - [`exec`]: commands in pods, and their logs; [`forward`]: HTTP requests through port forwarding
//! - [`presented`]: the certificates that a port presents
//! - [`s3`]: reading the objects of an S3 server in a pod
//! - [`tokens`]: tokens that a deployment should accept or reject
//! - [`connections`]: the connections that pods open
//! - [`probe`]: connections tried from inside pods
//! - [`node_agent`]: an agent on every node, for capabilities that the Kubernetes API lacks
//! - [`nodes`]: cordon, evict, drain; [`node_loss`]: loss of nodes and zones
//! - [`topology`]: the labels by which the scheduler spreads pods over nodes and zones
//! - [`traffic`]: network faults between pods, workloads, nodes or addresses
//! - [`jobs`]: manually started Jobs; [`volumes`]: PVCs and replicas of StatefulSets; [`pvcs`]: files on a PVC
//! - [`own_pods`], [`limit_range`]: creating harness pods within quotas; fitting their containers to LimitRanges
//! - [`host`]: programs that this machine must have
//! - [`diagnostics`]: collecting redacted logs and objects, which help to find the cause of a failure
//! - [`live`]: a running deployment, as stores and faults see it; [`clock`]: the time in recordings

pub mod access;
pub mod agent_pod;
mod api_proxy;
pub mod apply;
pub mod apply_order;
pub mod clock;
pub mod connections;
pub mod diagnostics;
pub mod exec;
pub mod forward;
pub mod host;
pub mod host_command;
pub mod images;
pub mod jobs;
pub mod kubectl;
pub mod limit_range;
pub mod live;
pub mod namespace_ownership;
pub mod namespaces;
pub mod newer_kind;
pub mod node_agent;
pub mod node_loss;
pub mod nodes;
pub mod overlay;
pub mod own_pods;
pub mod ownership;
pub mod poll;
pub mod prerequisites;
pub mod presented;
pub mod probe;
pub mod progress;
pub mod provider;
pub mod pvcs;
pub mod ready;
pub mod remote;
pub mod render;
pub mod retained_volumes;
pub mod running;
pub mod runtime_error;
pub mod s3;
pub mod self_test;
pub mod startup;
pub mod timeline;
pub mod tls;
pub mod tokens;
pub mod topology;
pub mod traffic;
pub mod validation;
pub mod view;
pub mod volumes;
mod warnings;

pub use access::Access;
pub use gauntlet_machine::programs::{Kubernetes, notice};
pub use progress::Progress;
pub use provider::beyond_api::Stress;
pub use provider::{Cluster, Provider};
pub use render::chart;
