//! The intended behaviour of Traefik middlewares: from the contract, or else from their own spec. Pure.

use crate::inspections::ingress::rate::Limit;
use crate::inspections::ingress::table::Annotations;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::list;
use serde_json::Value;

/// The intended rate limit: the contract's if it has one, and otherwise the deployed one. Their fields are never mixed,
/// since a different `period` changes what the same numbers mean.
pub fn limit(promised: &Value, deployed: &Value) -> Option<Limit> {
    let limit = [promised, deployed].into_iter().map(|spec| &spec["rateLimit"]).find(|limit| limit.is_object())?;
    let average = limit["average"].as_u64().filter(|average| *average > 0)?;
    let rate = average * 1000 / milliseconds(&limit["period"])?;
    let burst = limit["burst"].as_u64().unwrap_or(1);
    Some(Limit::new(u32::try_from(rate).ok()?, u32::try_from(burst).ok()?))
}

/// Parses a Traefik duration: a bare number is seconds, and the default is one second.
fn milliseconds(period: &Value) -> Option<u64> {
    let text = match period {
        Value::Null => return Some(1000),
        Value::Number(seconds) => return seconds.as_u64().filter(|seconds| *seconds > 0).map(|seconds| seconds * 1000),
        period => period.as_str()?,
    };
    let time = text.parse().map(HumanDuration::from_secs).ok().or_else(|| HumanDuration::parse(text))?;
    u64::try_from(time.0.as_millis()).ok().filter(|millis| *millis > 0)
}

/// CORS origins and methods, as the equivalent ingress-nginx annotations. Empty if there is nothing to test.
pub fn cors(promised: &Value, deployed: &Value) -> Annotations {
    let headers = |spec: &Value, name: &str| -> Option<String> {
        let all: Vec<&str> = list(&spec["headers"], name).filter_map(Value::as_str).collect();
        (!all.is_empty()).then(|| all.join(", "))
    };
    let meant = |name: &str| headers(promised, name).or_else(|| headers(deployed, name));
    // Only listed origins are tested, since no example origin can be derived from a regex.
    let Some(origins) = meant("accessControlAllowOriginList") else { return Annotations::new() };
    // If no methods are configured, Traefik sends no header for them. `*` turns the comparison of methods off.
    let methods = meant("accessControlAllowMethods").unwrap_or_else(|| "*".to_owned());
    [("enable-cors", "true".to_owned()), ("cors-allow-origin", origins), ("cors-allow-methods", methods)]
        .map(|(name, value)| (name.to_owned(), value))
        .into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_limit_is_that_of_the_contract_whatever_unit_the_middleware_has() {
        let promised = json!({"rateLimit": {"average": 100, "burst": 200}});
        for (deployed, of_contract, expected) in [
            (
                json!({"rateLimit": {"average": 100, "burst": 200, "period": "1m"}}),
                &promised,
                Some(Limit::new(100, 200)),
            ),
            (json!({"rateLimit": {"average": 600, "period": "1m"}}), &Value::Null, Some(Limit::new(10, 1))),
            (json!({"rateLimit": {"average": 20, "period": 2, "burst": 5}}), &Value::Null, Some(Limit::new(10, 5))),
            (json!({"rateLimit": {"average": 0}}), &Value::Null, None),
            (json!({"compress": {}}), &Value::Null, None),
            (Value::Null, &promised, Some(Limit::new(100, 200))),
        ] {
            assert_eq!(limit(of_contract, &deployed), expected, "{deployed}");
        }
    }

    #[test]
    fn origins_are_those_of_the_contract_and_methods_those_of_the_middleware() {
        let deployed =
            json!({"headers": {"accessControlAllowMethods": ["GET", "PUT"], "accessControlAllowOriginList": ["*"]}});
        let promised = json!({"headers": {"accessControlAllowOriginList": ["https://a.example"]}});
        let meant = cors(&promised, &deployed);
        assert_eq!(
            (meant["cors-allow-origin"].as_str(), meant["cors-allow-methods"].as_str()),
            ("https://a.example", "GET, PUT")
        );
        assert!(cors(&Value::Null, &json!({"headers": {"frameDeny": true}})).is_empty());
    }
}
