//! Addresses that lead to no Service or port, and calls that NetworkPolicies block. They are warnings: a program may
//! never use a setting, and other manifests may supply a Service or a policy.

use super::creators::Wanted;
use super::{Lint, Mistake, Problem};
use gauntlet_core::connections::Peer;
use gauntlet_core::connections::declared::{self, CallBlocked, NoService};
use gauntlet_core::expectation::{ANSWERS, REFERS};
use gauntlet_core::finding::Finding;

impl<'a> Lint<'a, '_> {
    pub(super) fn calls(&self) -> Vec<Mistake<'a>> {
        let mistake = |(caller, obstacle): (&Peer, &Finding)| {
            let is_supplied =
                |it: NoService| self.creator(Wanted::named("Service", &it.namespace, &it.service)).is_some();
            let is_blocked = obstacle.is::<CallBlocked>();
            if obstacle.read().is_some_and(is_supplied) || (is_blocked && self.has_other_policies()) {
                return None;
            }
            let manifest = self.manifests.all.iter().copied().find(|it| Peer::from_manifest(it) == *caller)?;
            let problem = Problem::warning(obstacle.values.get("call")?.as_str()?, obstacle.clone());
            Some(Mistake { breaks: if is_blocked { ANSWERS } else { REFERS }, manifest, problem })
        };
        declared::graph(self.manifests).obstacles().filter_map(mistake).collect()
    }

    /// Whether there are policies of a network plugin, which may allow more.
    pub(super) fn has_other_policies(&self) -> bool {
        self.manifests.all.iter().any(|it| it.kind().ends_with("NetworkPolicy") && it.group() != "networking.k8s.io")
    }
}

#[cfg(test)]
mod tests {
    use crate::check;
    use gauntlet_core::manifests::Manifest;
    use gauntlet_core::yaml;

    fn object(version: &str, kind: &str, name: &str, rest: &str) -> String {
        format!("---\n{{apiVersion: {version}, kind: {kind}, metadata: {{name: {name}, namespace: shop}}, {rest}}}\n")
    }

    fn workload(name: &str, container: &str) -> String {
        let volumes = "volumes: [{name: files, configMap: {name: files, optional: true}}]";
        let pod = format!(
            "metadata: {{labels: {{app: {name}}}}}, spec: {{{volumes}, containers: [{{name: c, {container}}}]}}"
        );
        object("apps/v1", "StatefulSet", name, &format!("spec: {{serviceName: peers, template: {{{pod}}}}}"))
    }

    fn policy(app: &str, rules: &str) -> String {
        let spec = format!("spec: {{podSelector: {{matchLabels: {{app: {app}}}}}, {rules}}}");
        object("networking.k8s.io/v1", "NetworkPolicy", app, &spec)
    }

    /// The codes of the warnings about `web` and the Service `db`, which forwards port 80 to 8080.
    fn warnings(web: &str, more: &str) -> String {
        let spec = "selector: {app: db}, ports: [{port: 80, targetPort: 8080}, {port: 9000}]";
        let db = object("v1", "Service", "db", &format!("spec: {{{spec}}}"));
        let peers = object("v1", "Service", "peers", &format!("spec: {{clusterIP: None, {spec}}}"));
        let text = [workload("web", web), workload("db", ""), db, peers].concat() + more;
        let manifests = Manifest::rendered(&yaml::parse_all("shop.yaml", &text).unwrap());
        let found = check(&manifests, &[], |_| None).mistakes.into_iter().filter(|it| it.problem.is_warning);
        let own = found.filter(|it| matches!((it.manifest.kind(), it.manifest.name()), (_, "web") | ("Service", "db")));
        own.map(|it| it.problem.kind.code).collect::<Vec<String>>().join(" ")
    }

    #[test]
    fn an_address_in_a_variable_must_lead_to_a_port_of_a_service() {
        for (variables, expected) in [
            ("A=db:80 B=http://db.shop/x C=db-0.peers:8080 D_HOST=db", ""),
            ("A=db:8080", "no-service-port"),
            ("A=https://db", "no-service-port"),
            ("DB_HOST=db DB_PORT=81", "no-service-port"),
            ("A=http://$(B):81 B=db", "no-service-port"),
            ("A=peers:80", "port-not-translated"),
            ("A=db-0.db:8080", "no-pod-name"),
            ("A_ADDR=baskets:80", "no-service"),
            ("A_HOST=shop-db", "no-service"),
            ("UPSTREAM=baskets:80", "no-service"),
            ("A=Host=db;Port=80;User=shop B=shop:word@tcp(db:9000)/shop C=host=localhost;port=81", ""),
            ("A=Host=db;Port=81", "no-service-port"),
            ("A=Host=shop-db;Port=80", "no-service"),
            ("A=host=localhost;port=81;url=http://baskets", "no-service"),
            ("LISTEN=host=web;port=8080 CACHE_BACKEND=lru:1000", ""),
            ("A=shop:word@tcp(orders:3306)/shop", "no-service"),
            ("A=db.default.svc", "no-service"),
            ("A=http://db-0.other", "no-service"),
            ("A=http://traces.monitoring.svc B=https://example.com C=http://localhost:1 D=s3://bucket", ""),
            ("A=db:7 USER=app:1000 CORS=http://front A_HOST=auto MAIL_ADDRESS=me@my-host", ""),
            ("TRACING_URL=http://traces TRACING_ENABLED=false MQ_URL=amqp://mq MQ=FALSE", ""),
        ] {
            let pairs = variables.split(' ').filter_map(|it| it.split_once('='));
            let env: Vec<String> = pairs.map(|(name, value)| format!("{{name: {name}, value: '{value}'}}")).collect();
            assert_eq!(warnings(&format!("env: [{}]", env.join(", ")), ""), expected, "{variables}");
        }
    }

    #[test]
    fn arguments_and_mounted_files_have_addresses_too() {
        assert_eq!(warnings("args: [--cart-addr, 'cart:80', '--listen=web:80']", ""), "no-service");
        for (line, expected) in [
            ("proxy_pass http://db:81;", "no-service-port"),
            ("url: http://cart:8080", "no-service"),
            ("proxy_pass http://upstream;", ""),
            ("# http://db:81", ""),
        ] {
            assert_eq!(
                warnings("", &object("v1", "ConfigMap", "files", &format!("data: {{a: '{line}'}}"))),
                expected,
                "{line}"
            );
        }
    }

    #[test]
    fn policies_must_allow_a_call_its_lookup_and_every_port_of_a_service() {
        for (app, rules, expected) in [
            ("db", "ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]", ""),
            ("db", "ingress: [{from: [{podSelector: {matchLabels: {app: db}}}]}]", "call-blocked"),
            ("db", "ingress: [{from: [{namespaceSelector: {matchLabels: {team: a}}}]}]", ""),
            ("db", "ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8}}]}]", ""),
            ("db", "ingress: [{ports: [{port: 8080}]}]", "port-not-admitted"),
            ("web", "egress: [{ports: [{port: 8080}, {port: 53, protocol: UDP}]}]", ""),
            ("web", "egress: [{ports: [{port: 80}, {port: 53, protocol: UDP}]}]", "call-blocked"),
            ("web", "egress: [{ports: [{port: 8080}, {port: 53}]}]", "call-blocked"),
        ] {
            assert_eq!(warnings("args: ['db:80']", &policy(app, rules)), expected, "{rules}");
        }
    }

    #[test]
    fn an_address_in_a_shared_file_may_be_meant_for_another_workload() {
        let shared = object("v1", "ConfigMap", "files", "data: {a: 'db:80'}")
            + &policy("db", "ingress: [{from: [{podSelector: {matchLabels: {app: api}}}]}]");
        assert_eq!(warnings("", &shared), "call-blocked");
        assert_eq!(warnings("", &(shared + &workload("api", ""))), "");
    }
}
