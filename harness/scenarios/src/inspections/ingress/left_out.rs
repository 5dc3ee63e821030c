//! Gauntlet tests Ingresses through its own nginx, which implements only some settings of ingress-nginx. This module
//! finds the settings that are not implemented, and the checks that each can affect. Does no I/O.
//!
//! Rules: kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration, "Annotations" and "ConfigMap".

use super::kinds::{
    CERTIFICATE_SERVED, CORS_AS_SET, HTTPS_REDIRECT, RATE_LIMITED, ROUTES_ANSWER, SESSION_AFFINITY,
    SLOW_RESPONSE_ARRIVES, TIMEOUTS_AS_SET, TLS_VERSIONS, WEBSOCKET_STAYS,
};
use super::table::{ANNOTATIONS, Owner};
use super::tls_versions::CONFIG_MAP;
use crate::inspections::unimplemented::Setting;
use gauntlet_manifests::{Manifest, entries, list, pattern};
use gauntlet_recording::CheckKind;
use serde_json::Value;

/// The annotations that the other modules implement. `backend-protocol` is implemented for some values.
const IMPLEMENTED: &str = "affinity auth-secret auth-secret-type auth-type cors-allow-methods cors-allow-origin \
    enable-cors force-ssl-redirect limit-burst-multiplier limit-rps proxy-body-size proxy-connect-timeout \
    proxy-read-timeout proxy-send-timeout rewrite-target service-upstream session-cookie-name session-cookie-path \
    ssl-protocols ssl-redirect use-regex";

/// Patterns of settings and the checks that they can affect; the first match counts. Any other setting can affect all.
const AFFECTED: [(&str, &[CheckKind]); 7] = [
    (
        "*buffer* *-log *log-* *opentelemetry* *gzip* *brotli* allow-snippet-annotations annotations-risk-level \
         auth-realm cors-allow-credentials cors-allow-headers cors-expose-headers cors-max-age hsts* mirror-* \
         proxy-body-size proxy-cookie-* proxy-redirect-* server-alias server-tokens websocket-services \
         x-forwarded-prefix",
        &[],
    ),
    ("limit-* global-rate-limit*", &[RATE_LIMITED]),
    ("affinity-* session-cookie-* load-balance upstream-hash-by*", &[SESSION_AFFINITY]),
    ("ssl-ciphers ssl-prefer-server-ciphers", &[TLS_VERSIONS, CERTIFICATE_SERVED]),
    ("*ssl-redirect use-port-in-redirects preserve-trailing-slash http-redirect-code", &[HTTPS_REDIRECT]),
    ("*-timeout proxy-next-upstream*", &[TIMEOUTS_AS_SET, WEBSOCKET_STAYS, SLOW_RESPONSE_ARRIVES]),
    ("cors-* custom-headers add-headers", &[CORS_AS_SET]),
];

/// Settings that can make a failing request succeed. Other settings can only reject requests or lift a limit.
const REPAIRING: &str = "*snippet *-redirect *-timeout *-headers backend-protocol default-backend proxy-ssl-* \
    ssl-passthrough upstream-vhost";

/// Annotations that also apply to the other Ingresses of a host.
const HOST_WIDE: &str = "auth-tls-* canary server-snippet ssl-ciphers ssl-passthrough";

/// The annotations of other controllers.
const OTHER_CONTROLLERS: &str = "*ingress.kubernetes.io/* *haproxy*/* konghq.com/* nginx.org/* projectcontour.io/*";

/// The settings that Gauntlet's nginx does not implement and that can affect a check. They come from the Ingress, from
/// other Ingresses on its hosts, and from the controller.
pub fn affecting(objects: &[Value], (namespace, name): Owner<'_>, check: &str) -> Vec<Setting> {
    let manifests = Manifest::rendered(objects);
    let ingresses = || manifests.iter().filter(|manifest| manifest.kind() == "Ingress");
    let Some(ingress_under_test) =
        ingresses().find(|ingress| (ingress.namespace(), ingress.name()) == (namespace, name))
    else {
        return vec![];
    };
    let neighbours =
        ingresses().filter(|other| hosts(other).any(|host| hosts(ingress_under_test).any(|own_host| own_host == host)));
    let host_wide = neighbours.flat_map(annotations).filter(|name| matches_any(HOST_WIDE, name));
    let controller = manifests
        .iter()
        .filter(|manifest| manifest.kind() == "ConfigMap" && (manifest.namespace(), manifest.name()) == CONFIG_MAP);
    let global = controller.flat_map(|manifest| entries(&manifest.object["data"])).map(|(name, _)| name);
    let left_out =
        annotations(ingress_under_test).chain(host_wide).chain(global.filter(|name| *name != "ssl-protocols"));
    let setting = |name: &str| Setting { name: name.to_owned(), can_repair: matches_any(REPAIRING, name) };
    let settings = left_out.filter(|name| affects(name, check)).map(setting);
    // If the Ingress is for another controller, its class counts as a left-out setting: that controller ignores the
    // annotations of ingress-nginx. It serves the same routes, so the check that routes answer is unaffected.
    let class = other_class(ingress_under_test).filter(|_| check != ROUTES_ANSWER.name);
    settings.chain(class.map(|class| setting(&format!("ingressClassName: {class}")))).collect()
}

fn affects(setting: &str, check: &str) -> bool {
    let known = AFFECTED.iter().find(|(patterns, _)| !setting.contains('/') && matches_any(patterns, setting));
    known.is_none_or(|(_, checks)| checks.iter().any(|kind| kind.name == check))
}

/// The Ingress's controller annotations that Gauntlet's nginx does not implement. Annotations of ingress-nginx are
/// returned without their prefix.
fn annotations(ingress: &Manifest) -> impl Iterator<Item = &str> {
    entries(&ingress.object["metadata"]["annotations"]).filter_map(|(name, value)| {
        match name.strip_prefix(ANNOTATIONS) {
            Some("backend-protocol") if ["HTTP", "HTTPS"].contains(&value.to_uppercase().as_str()) => None,
            Some(name) => (!matches_any(IMPLEMENTED, name)).then_some(name),
            None => matches_any(OTHER_CONTROLLERS, name).then_some(name),
        }
    })
}

/// The class of an Ingress, if it names a controller other than ingress-nginx.
fn other_class(ingress: &Manifest) -> Option<&str> {
    const OTHERS: &str = "*traefik* *haproxy* *kong* *contour* *istio* *cilium* *apisix* *azure* alb* gce*";
    let annotated = ingress.object["metadata"]["annotations"]["kubernetes.io/ingress.class"].as_str();
    ingress.object["spec"]["ingressClassName"].as_str().or(annotated).filter(|class| matches_any(OTHERS, class))
}

fn hosts(ingress: &Manifest) -> impl Iterator<Item = &Value> {
    list(&ingress.object["spec"], "rules").map(|rule| &rule["host"])
}

fn matches_any(patterns: &str, name: &str) -> bool {
    patterns.split_whitespace().any(|pattern| pattern::matches(pattern, name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn ingress(name: &str, annotation: &str, value: &str) -> Value {
        let key = if annotation.contains('/') { annotation.to_owned() } else { format!("{ANNOTATIONS}{annotation}") };
        json!({"kind": "Ingress", "metadata": {"name": name, "namespace": "shop", "annotations": {key: value}},
            "spec": {"rules": [{"host": "shop.example"}]}})
    }

    #[test]
    fn a_setting_that_is_left_out_affects_the_checks_that_it_can_change() {
        let (namespace, name) = CONFIG_MAP;
        let controller = json!({"kind": "ConfigMap", "metadata": {"namespace": namespace, "name": name},
            "data": {"limit-req-status-code": "200", "ssl-protocols": "TLSv1.3"}});
        let plain = || ingress("web", "limit-rps", "5");
        for (objects, routes, rate) in [
            (vec![plain()], false, false),
            (vec![ingress("web", "proxy-buffering", "off")], false, false),
            (vec![ingress("web", "cert-manager.io/issuer", "a")], false, false),
            (vec![ingress("web", "backend-protocol", "https")], false, false),
            (vec![ingress("web", "limit-whitelist", "0.0.0.0/0")], false, true),
            (vec![ingress("web", "kubernetes.io/ingress.class", "traefik")], false, true),
            (vec![plain(), controller], false, true),
            (vec![ingress("web", "backend-protocol", "GRPC")], true, true),
            (vec![ingress("web", "denylist-source-range", "0.0.0.0/0")], true, true),
            (vec![ingress("web", "from-a-later-release", "on")], true, true),
            (vec![ingress("web", "traefik.ingress.kubernetes.io/router.middlewares", "a")], true, true),
            (vec![plain(), ingress("other", "server-snippet", "deny all;")], true, true),
            (vec![plain(), ingress("other", "auth-url", "http://login")], false, false),
        ] {
            let is_affected = |check| !affecting(&objects, ("shop", "web"), check).is_empty();
            assert_eq!([ROUTES_ANSWER.name, RATE_LIMITED.name].map(is_affected), [routes, rate], "{objects:?}");
        }
    }
}
