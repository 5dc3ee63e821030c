//! Hand-written JSON schemas for the contract's types that cannot derive `JsonSchema`.

use super::objective::Percent;
use super::series::Series;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use std::borrow::Cow;

/// The schema of a type that is parsed from a string.
macro_rules! written_as {
    ($type:ty, $title:literal, $pattern:literal) => {
        impl JsonSchema for $type {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                $title.into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!({"title": $title, "type": "string", "pattern": $pattern})
            }
        }
    };
}

written_as!(Percent, "percentage", r"^(100(\.0*)?|[0-9]{1,2}(\.[0-9]*)?|\.[0-9]+) *%$");
written_as!(
    Series,
    "series",
    r"^([^{}]*[^{} ]|.+\{.*\}) +(_|[-+]?[0-9.]+([eE][-+]?[0-9]+)?([-+][0-9.]+([eE][-+]?[0-9]+)?)?)$"
);

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::duration::HumanDuration;
    use gauntlet_manifests::yaml;
    use serde_json::json;

    #[test]
    fn patterns_agree_with_the_parser() {
        fn assert_agrees<T: JsonSchema + serde::de::DeserializeOwned>(right: &[&str], wrong: &[&str]) {
            let schema = T::json_schema(&mut SchemaGenerator::default()).to_value();
            let pattern = regex::Regex::new(schema["pattern"].as_str().unwrap()).unwrap();
            for text in right.iter().chain(wrong) {
                let is_parsed = yaml::parse::<T>("text", &json!(text).to_string()).is_ok();
                assert_eq!([pattern.is_match(text), is_parsed], [right.contains(text); 2], "{text}");
            }
        }
        assert_agrees::<HumanDuration>(&["500ms", "0s", "1m30s", "1.5h"], &["", "15", "1,5s", "1m30", "1d", "-1s"]);
        assert_agrees::<Percent>(&["0%", "0.1%", ".5%", "50 %", "100%"], &["0.1", "101%", "100.5%", "-1%", "many%"]);
        assert_agrees::<Series>(
            &["up 0", "up _", "up{job=\"a b\"} -1.5", "free 1e3", "errors 0+10", "free -5-2"],
            &["", "up", "0", "up{job=\"a b\"}", "up{job=\"a\" 0", "up nan", "up 0+10x60", "up 0+"],
        );
    }
}
