//! Hand-written JSON schemas for the contract's types that cannot derive `JsonSchema`.

use super::objective::Percent;
use super::series::Series;
use crate::yaml::Located;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};
use std::borrow::Cow;

/// A located value has the schema of the value itself, since its position is not written in the file.
impl<T: JsonSchema> JsonSchema for Located<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        T::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        generator.subschema_for::<T>()
    }
}

/// Needed because the JSON schema only includes defaults that can be serialized.
impl<T: Serialize> Serialize for Located<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value.serialize(serializer)
    }
}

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
    use crate::duration::HumanDuration;
    use crate::yaml;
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
            &["up", "0", "up{job=\"a b\"}", "up{job=\"a\" 0", "up nan", "up 0+10x60", "up 0+"],
        );
    }
}
