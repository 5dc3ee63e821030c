//! External traffic: `ingress.routes` sends a request to every route of every Ingress.
//!
//! - `routes`: the scenario
//! - `table`: the routes, from the manifests
//! - `nginx`: their nginx configuration, with the annotations of ingress-nginx
//! - `left_out`: the settings that this configuration lacks, and the checks that are skipped because of them
//! - `proxy`: runs that nginx with the namespace and labels of the cluster's controller
//! - `traefik`: the same for IngressRoutes, through a Traefik
//! - `credentials`: the credentials that clients need for a route
//! - `termination`: the certificates that nginx serves, and what clients get in a handshake
//! - `settings`: Ingress settings other than routing: `certificates`, `cors` and `rate`
//! - `promises`: what annotations promise to clients: `redirect`, `timeouts`, `affinity` and `tls_versions`
//! - `kinds`: the kinds of checks
//! - `answers`: whether a pod answers on each route
//! - `results`: the checks of an Ingress, and the recording of their results

mod affinity;
mod answers;
mod certificates;
mod cors;
mod credentials;
mod kinds;
mod left_out;
mod nginx;
mod promises;
pub mod proxy;
mod rate;
mod redirect;
mod results;
pub(crate) mod routes;
pub(crate) mod settings;
pub mod table;
mod termination;
mod timeouts;
mod tls_versions;
mod traefik;

pub use routes::IngressRoutes;
