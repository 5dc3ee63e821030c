//! CORS: how ingress-nginx interprets the annotations, and whether preflight responses match their author's intent.
//! Does no I/O.
//!
//! The author's intent and the controller's behaviour can differ: the controller treats a list of origins that it
//! cannot parse as `*`, and ignores an origin without a scheme.

use super::proxy::Response;
use super::table::{Annotations, boolean, means_no};
use gauntlet_findings::{Finding, findings};
use std::collections::BTreeSet;

findings! {
    CorsNotEnabled { annotation: String } = "cors-not-enabled"
        => format!("{annotation} has no effect without enable-cors: \"true\", and no CORS header is sent");
    OriginRefused { origin: String, allowed: Option<String> } = "origin-refused"
        => format!(
            "{origin} is not allowed: Access-Control-Allow-Origin is {}",
            allowed.as_deref().unwrap_or("absent")
        );
    OriginAllowed { origin: String, allowed: String } = "origin-allowed"
        => format!("{origin} is allowed although no annotation lists it: Access-Control-Allow-Origin is {allowed}");
    OtherMethods { origin: String, allowed: String, meant: String } = "other-methods"
        => format!("{origin} may use the methods {allowed:?}, expected {meant}");
}

/// The default allowed methods.
const DEFAULT_METHODS: &str = "GET, PUT, POST, DELETE, PATCH, OPTIONS";

/// An origin that no annotation names.
const FOREIGN_ORIGIN: &str = "https://foreign.invalid";

/// The nginx directives that answer CORS preflight requests, for a `location` block. Other responses get no CORS
/// headers, because the preflight decides access.
pub fn directives(annotations: &Annotations) -> String {
    if boolean(annotations, "enable-cors") != Some(true) {
        return String::new();
    }
    let (origins, answer) = match origins(annotations) {
        None => ("^OPTIONS ".to_owned(), "*"),
        Some(origins) if origins.is_empty() => return String::new(),
        Some(origins) => (format!("^OPTIONS ({})$", origins.join("|")), "$http_origin"),
    };
    let is_list = |text: &&str| text.chars().all(|c| c.is_ascii_alphabetic() || c == ',' || c == ' ');
    let methods = annotations.get("cors-allow-methods").map(String::as_str).filter(is_list).unwrap_or(DEFAULT_METHODS);
    format!(
        "      set $preflight \"$request_method $http_origin\";
      if ($preflight ~* \"{origins}\") {{
        add_header Access-Control-Allow-Origin {answer};
        add_header Access-Control-Allow-Methods \"{methods}\";
        return 204;
      }}
"
    )
}

/// Patterns of the origins that the controller allows; `None` where it allows all.
fn origins(annotations: &Annotations) -> Option<Vec<String>> {
    let text: String = annotations.get("cors-allow-origin")?.split_whitespace().collect();
    let origins = || text.split(',').filter(|origin| !origin.is_empty());
    if text.is_empty() || !origins().all(is_understood) {
        return None;
    }
    let pattern = |origin: &str| origin.replace('.', "\\.").replacen("*\\.", "[a-z0-9-]+\\.", 1);
    Some(origins().filter(|origin| origin.contains("://") || *origin == "null").map(pattern).collect())
}

/// Whether the controller can parse this origin: `scheme://name:port`, where the scheme and the port are optional, and
/// the name may begin with `*.`.
fn is_understood(origin: &str) -> bool {
    let (scheme, rest) = origin.split_once("://").unwrap_or(("", origin));
    let (name, port) = rest.split_once(':').unwrap_or((rest, "0"));
    let name = name.strip_prefix("*.").unwrap_or(name);
    scheme.chars().all(|c| c.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '.')
        && !port.is_empty()
        && port.chars().all(|c| c.is_ascii_digit())
}

/// An origin to send a preflight for.
#[derive(Debug, PartialEq, Eq)]
pub struct Preflight {
    pub origin: String,
    pub should_be_allowed: bool,
}

/// The preflights to send. Empty if CORS is not enabled.
pub fn preflights(wanted: &Annotations) -> Vec<Preflight> {
    if wanted.get("enable-cors").is_none_or(|value| means_no(value)) {
        return vec![];
    }
    let text = wanted.get("cors-allow-origin").map_or("*", String::as_str);
    let named: Vec<&str> = text.split(',').map(str::trim).filter(|origin| !origin.is_empty()).collect();
    if named.is_empty() || named.contains(&"*") {
        return vec![Preflight { origin: FOREIGN_ORIGIN.to_owned(), should_be_allowed: true }];
    }
    let named = named.into_iter().map(|origin| Preflight { origin: example(origin), should_be_allowed: true });
    named.chain([Preflight { origin: FOREIGN_ORIGIN.to_owned(), should_be_allowed: false }]).collect()
}

/// The finding for an Ingress that has CORS annotations but does not set `enable-cors` at all.
pub fn without_effect(wanted: &Annotations) -> Option<Finding> {
    let name = wanted.keys().find(|name| name.starts_with("cors-"))?;
    let is_unset = !wanted.contains_key("enable-cors");
    is_unset.then(|| Finding::from(CorsNotEnabled { annotation: name.clone() }))
}

/// The `Origin` that a browser sends for a configured origin: with a scheme, and without a trailing slash.
fn example(origin: &str) -> String {
    let plain = origin.trim_end_matches('/').replacen("*.", "any.", 1);
    if plain == "null" || plain.contains("://") { plain } else { format!("https://{plain}") }
}

/// What is wrong with the answer to a preflight from that origin.
pub fn mistake(wanted: &Annotations, preflight: &Preflight, answer: &Response) -> Option<Finding> {
    let origin = preflight.origin.as_str();
    let should_allow = preflight.should_be_allowed;
    let allows_origin = |allowed: &&String| *allowed == "*" || allowed.eq_ignore_ascii_case(origin);
    match answer.allow_origin.as_ref().filter(allows_origin) {
        None if should_allow => {
            let allowed = answer.allow_origin.clone();
            return Some(Finding::from(OriginRefused { origin: origin.to_owned(), allowed }));
        }
        Some(allowed) if !should_allow => {
            return Some(Finding::from(OriginAllowed { origin: origin.to_owned(), allowed: allowed.clone() }));
        }
        _ => {}
    }
    let methods = |text: &str| -> BTreeSet<String> {
        let words = text.split(|c: char| !c.is_ascii_alphabetic()).filter(|word| !word.is_empty());
        words.map(str::to_uppercase).collect()
    };
    let meant = wanted.get("cors-allow-methods").map_or(DEFAULT_METHODS, String::as_str);
    let found = answer.allow_methods.as_deref().unwrap_or_default();
    // For `*`, the controller answers with its default methods, so the methods are not compared.
    let has_other_methods = should_allow && !meant.contains('*') && methods(meant) != methods(found);
    has_other_methods.then(|| {
        Finding::from(OtherMethods { origin: origin.to_owned(), allowed: found.to_owned(), meant: meant.to_owned() })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::ingress::table::tests::annotations;
    use serde_json::json;

    #[test]
    fn the_controller_allows_all_where_it_does_not_understand_the_origins() {
        for (value, expected) in [
            ("https://shop.example", Some("^OPTIONS (https://shop\\.example)$")),
            ("https://*.shop.example:8443, null", Some("^OPTIONS (https://[a-z0-9-]+\\.shop\\.example:8443|null)$")),
            ("*", Some("^OPTIONS \"")),
            ("https://shop.example/", Some("^OPTIONS \"")),
            ("shop.example", None),
        ] {
            let text = directives(&annotations(&[("enable-cors", "true"), ("cors-allow-origin", value)]));
            assert!(expected.map_or(text.is_empty(), |part| text.contains(part)), "{value}: {text}");
        }
        assert!(directives(&annotations(&[("enable-cors", "yes")])).is_empty());
    }

    #[test]
    fn preflights_follow_the_intended_origins() {
        let preflights_for =
            |origins: &str| preflights(&annotations(&[("enable-cors", "true"), ("cors-allow-origin", origins)]));
        assert_eq!(preflights_for("*"), [Preflight { origin: FOREIGN_ORIGIN.to_owned(), should_be_allowed: true }]);
        let expected = [("https://any.shop.example", true), ("https://b.example", true), (FOREIGN_ORIGIN, false)];
        assert_eq!(
            preflights_for("https://*.shop.example/, b.example"),
            expected.map(|(origin, should_be_allowed)| Preflight { origin: origin.to_owned(), should_be_allowed })
        );
        assert!(preflights(&annotations(&[("enable-cors", "false")])).is_empty());
        assert!(preflights(&annotations(&[])).is_empty());
    }

    #[test]
    fn annotations_for_cors_do_nothing_until_it_is_enabled() {
        let origin = ("cors-allow-origin", "https://shop.example");
        let not_enabled = Finding::from(CorsNotEnabled { annotation: "cors-allow-origin".to_owned() });
        for (pairs, expected) in [
            (vec![], None),
            (vec![origin], Some(not_enabled)),
            (vec![origin, ("enable-cors", "true")], None),
            (vec![origin, ("enable-cors", "false")], None),
        ] {
            assert_eq!(without_effect(&annotations(&pairs)), expected, "{pairs:?}");
        }
    }

    #[test]
    fn an_answer_fits_where_the_right_origins_may_use_the_right_methods() {
        let shop = "https://shop.example";
        let refused = |allowed: Option<&str>| {
            Some(Finding::from(OriginRefused { origin: shop.to_owned(), allowed: allowed.map(str::to_owned) }))
        };
        let methods = |allowed: &str| {
            Finding::from(OtherMethods {
                origin: shop.to_owned(),
                allowed: allowed.to_owned(),
                meant: "GET, POST".to_owned(),
            })
        };
        let foreign = Finding::from(OriginAllowed { origin: FOREIGN_ORIGIN.to_owned(), allowed: "*".to_owned() });
        for (origin, should_allow, allow_origin, methods, expected) in [
            (shop, true, Some(shop), "POST, GET", None),
            (shop, true, Some("*"), "GET,POST", None),
            (shop, true, None, "GET, POST", refused(None)),
            (shop, true, Some("https://b.example"), "GET, POST", refused(Some("https://b.example"))),
            (shop, true, Some(shop), DEFAULT_METHODS, Some(methods(DEFAULT_METHODS))),
            (FOREIGN_ORIGIN, false, None, "", None),
            (FOREIGN_ORIGIN, false, Some(shop), "", None),
            (FOREIGN_ORIGIN, false, Some("*"), "GET, POST", Some(foreign)),
        ] {
            let answer = json!({"status": 204, "allow_origin": allow_origin, "allow_methods": methods});
            let answer: Response = serde_json::from_value(answer).unwrap();
            let wanted = annotations(&[("cors-allow-methods", "GET, POST")]);
            let found =
                mistake(&wanted, &Preflight { origin: origin.to_owned(), should_be_allowed: should_allow }, &answer);
            assert_eq!(found, expected, "{origin} {allow_origin:?} {methods}");
        }
    }
}
