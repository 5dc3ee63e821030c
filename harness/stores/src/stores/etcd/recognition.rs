//! Recognises etcd in manifests.

use crate::driver::recognition::{ServerSignature, voting};
use gauntlet_manifests::container::Container;
use gauntlet_model::contract::candidate::Candidate;

pub(super) const SIGNS: ServerSignature =
    ServerSignature { programs: &["etcd"], names: &["etcd"], probes: &["etcdctl"], port: 2379 };

pub fn recognise(server: &Container<'_>) -> Option<Candidate> {
    // The same program can forward requests to an etcd elsewhere.
    let mut words = server.arguments().flat_map(str::split_whitespace);
    let is_proxy = words.any(|word| ["grpc-proxy", "gateway"].contains(&word));
    let mut candidate = voting(server, SIGNS.candidate(server).filter(|_| !is_proxy)?);
    candidate.kind = "etcd".into();
    if server.option("cert-file").or_else(|| server.variable(&["ETCD_CERT_FILE", "ETCD_ROOT_PASSWORD"])).is_some() {
        candidate.doubt = Some("it requires TLS or credentials: add `clientTls` or `password`".to_owned());
    }
    Some(candidate)
}
