//! Generates `docs/reference/contract.md` and `experiment-keys.md` from the [schemas](super::schema), and tests that
//! they are current.
//!
//! Examples are taken from `example.yaml`, `example-test.yaml` and the bundled contracts.

use super::schema::{bundled, schema, test_schema};
use crate::support::{assert_published, root, text_of};
use gauntlet_manifests::yaml;
use gauntlet_model::proposal::flow;
use gauntlet_scenarios::experiments::schedule;
use gauntlet_scenarios::registry;
use serde_json::{Value, json};
use std::fmt::Write as _;

/// The beginning of the page. Its YAML block is the smallest contract.
const INTRODUCTION: &str = "harness/tests/integration/contract/introduction.md";

/// An example contract that covers the keys that the bundled contracts do not use.
const EXAMPLE: &str = "harness/tests/integration/contract/example.yaml";

const TEST_INTRODUCTION: &str = "harness/tests/integration/contract/experiment-introduction.md";
const EXAMPLE_TEST: &str = "harness/tests/integration/contract/example-test.yaml";

/// The maximum length of a value that is written on one line.
const WIDTH: usize = 90;

/// A key's schema, and a value that a contract gives it.
type Use<'a> = (&'a Value, &'a Value);

/// A type that gets its own section on the reference page.
struct Section<'a> {
    /// The first path of keys at which the type occurs, such as `workloads.ports`.
    path: String,
    schema: &'a Value,
    /// The schema of the last key in `path`.
    key: &'a Value,
}

struct Reference<'a> {
    root: &'a Value,
    uses: Vec<Use<'a>>,
    sections: Vec<Section<'a>>,
}

impl<'a> Reference<'a> {
    fn new(root: &'a Value, contracts: &'a [Value]) -> Self {
        let mut reference = Self { root, uses: vec![], sections: vec![] };
        contracts.iter().for_each(|contract| reference.add_uses(root, contract));
        reference.add_sections("", root);
        reference
    }

    /// Follows `$ref`, `allOf` and `anyOf` (used for optional values) to the schema of the underlying type.
    fn resolved(&self, schema: &'a Value) -> &'a Value {
        let referred = schema["$ref"].as_str().and_then(|name| self.root.pointer(name.strip_prefix('#')?));
        let inner = referred.or(schema["allOf"].get(0)).or(schema["anyOf"].get(0));
        inner.map_or(schema, |inner| self.resolved(inner))
    }

    /// The type of a value, or of the elements of a list or a map.
    fn element(&self, schema: &'a Value) -> &'a Value {
        let schema = self.resolved(schema);
        let inner = [&schema["items"], &schema["additionalProperties"]].into_iter().find(|inner| inner.is_object());
        inner.map_or(schema, |inner| self.element(inner))
    }

    fn add_uses(&mut self, schema: &'a Value, value: &'a Value) {
        let schema = self.resolved(schema);
        value.as_array().into_iter().flatten().for_each(|item| self.add_uses(&schema["items"], item));
        for (name, value) in value.as_object().into_iter().flatten() {
            let key = keys(schema).find(|(known, _)| known == &name).map(|(_, key)| key);
            self.uses.extend(key.map(|key| (key, value)));
            self.add_uses(key.unwrap_or(&schema["additionalProperties"]), value);
        }
    }

    fn add_sections(&mut self, path: &str, schema: &'a Value) {
        for (name, key) in keys(schema) {
            let path = format!("{path}{name}");
            let schema = self.element(key);
            let has_section = schema.get("properties").or(schema.get("oneOf")).is_some();
            if has_section && self.section(schema).is_none() {
                // A type that is defined inline, such as an enum variant, gets no section. Its keys are listed below
                // it.
                if !std::ptr::eq(schema, key) {
                    self.sections.push(Section { path: path.clone(), schema, key });
                }
                self.add_sections(&format!("{path}."), schema);
            }
        }
    }

    fn section(&self, schema: &Value) -> Option<&Section<'a>> {
        self.sections.iter().find(|section| std::ptr::eq(section.schema, schema))
    }

    /// Chooses an example among the values that contracts give to `key`. Prefers a value that is neither empty nor the
    /// default. Among those, takes the first that fits on a line, or else the shortest.
    fn example(&self, key: &'a Value) -> Option<Value> {
        let values = self.uses.iter().filter(|(used, _)| std::ptr::eq(*used, key));
        let rank = |value: &Value| {
            let is_dull = [&key["default"], &json!([]), &json!({})].contains(&value);
            (is_dull, flow(value).len().max(WIDTH))
        };
        values.map(|(_, value)| self.shortened(key, value)).min_by_key(rank)
    }

    /// Shortens an example: each list of objects that is too long for a line is cut to its first entry.
    fn shortened(&self, schema: &'a Value, value: &Value) -> Value {
        let schema = self.resolved(schema);
        match value {
            _ if flow(value).len() <= WIDTH => value.clone(),
            Value::Array(items) if self.section(self.element(schema)).is_some() => {
                items.iter().take(1).map(|item| self.shortened(&schema["items"], item)).collect()
            }
            Value::Object(fields) => {
                let shortened = |(name, value): (&String, &Value)| {
                    (name.clone(), self.shortened(&schema["properties"][name], value))
                };
                Value::Object(fields.iter().map(shortened).collect())
            }
            _ => value.clone(),
        }
    }

    fn type_name(&self, schema: &'a Value) -> String {
        let schema = self.resolved(schema);
        if let Some(Section { path, .. }) = self.section(schema) {
            return format!("[`{path}`](#{})", path.replace('.', "").to_lowercase());
        }
        if let Some(values) = schema["enum"].as_array() {
            let values: Vec<String> =
                values.iter().filter_map(Value::as_str).map(|value| format!("`{value}`")).collect();
            return values.join(" or ");
        }
        let values = &schema["additionalProperties"];
        match schema["title"].as_str().or(schema["type"].as_str()).or(schema["type"][0].as_str()) {
            Some("array") => format!("list of {}", self.type_name(&schema["items"])),
            Some("object") if *values == false => "keys".to_owned(),
            Some("object") => format!("map of {}", self.type_name(values)),
            Some("string") => "text".to_owned(),
            Some(name) => name.to_owned(),
            None => "any YAML".to_owned(),
        }
    }

    /// Writes the keys or the alternatives of a type as a list. Adds to `gaps` any documentation that they lack.
    fn write_keys(&self, page: &mut String, path: &str, indent: &str, schema: &'a Value, gaps: &mut Vec<String>) {
        for part in alternatives(schema) {
            if let Some(word) = part["const"].as_str() {
                let _ = writeln!(page, "{indent}- `{word}`: {}", part["description"].as_str().unwrap_or_default());
            }
            if part.get("enum").is_some() {
                gaps.push(format!("{path} has alternatives without a description"));
            }
            for (name, key) in keys(part) {
                let is_alternative = !std::ptr::eq(part, schema);
                let path = format!("{path}.{name}");
                let described = if is_alternative { part } else { key };
                let description = described["description"].as_str().unwrap_or_default();
                if description.is_empty() || description.contains("[`") || description.contains("::") {
                    gaps.push(format!("{path} has no description for users"));
                }
                let is_required = part["required"].as_array().is_some_and(|names| names.contains(&json!(name)));
                let presence = match key.get("default") {
                    _ if is_alternative => String::new(),
                    _ if is_required => ", required".to_owned(),
                    Some(default) => format!(", default `{}`", flow(default)),
                    None => ", optional".to_owned(),
                };
                let _ = writeln!(page, "{indent}- `{name}` ({}{presence}): {description}", self.type_name(key));
                let inner = format!("{indent}  ");
                let is_shown_below = self.sections.iter().any(|section| std::ptr::eq(section.key, key));
                match self.example(key) {
                    None => gaps.push(format!("{path} has no example")),
                    Some(_) if is_shown_below => {}
                    Some(value) if flow(&value).len() <= WIDTH => {
                        let _ = writeln!(page, "{inner}Example: `{}`", flow(&value));
                    }
                    Some(value) => page.push_str(&excerpt(name, value, &inner)),
                }
                self.write_keys(page, &path, &inner, key, gaps);
            }
        }
    }

    /// Returns the page without its introduction, and a list of the documentation that its keys lack.
    fn page(&self) -> (String, Vec<String>) {
        let mut page = "\n## Top level\n".to_owned();
        let mut gaps = Vec::new();
        self.write_keys(&mut page, "", "", self.root, &mut gaps);
        for Section { path, schema, key } in &self.sections {
            let (level, name) = path.rsplit_once('.').map_or(("##", path.as_str()), |(_, name)| ("###", name));
            let _ = writeln!(page, "\n{level} `{path}`");
            let description = schema["description"].as_str().or(key["description"].as_str()).unwrap_or_default();
            let _ = writeln!(page, "{description}");
            page.extend(self.example(key).map(|value| excerpt(name, value, "")));
            if schema.get("oneOf").is_some() {
                page.push_str("One of:\n");
            }
            self.write_keys(&mut page, path, "", schema, &mut gaps);
        }
        (page, gaps)
    }
}

/// The alternatives of a type, or the type itself.
fn alternatives(schema: &Value) -> &[Value] {
    schema["oneOf"].as_array().map_or(std::slice::from_ref(schema), Vec::as_slice)
}

/// The keys of a type and of its alternatives, each with its schema.
fn keys(schema: &Value) -> impl Iterator<Item = (&String, &Value)> {
    alternatives(schema).iter().filter_map(|part| part["properties"].as_object()).flatten()
}

/// A key with its value as a block of Markdown.
fn excerpt(name: &str, value: Value, indent: &str) -> String {
    let value = json!({name: value});
    let text = block(&value);
    assert_eq!(yaml::parse::<Value>("excerpt", &text).as_ref(), Ok(&value), "{text}");
    format!("```yaml\n{text}\n```").lines().map(|line| format!("{indent}{line}\n")).collect()
}

/// YAML in block style, with values that fit on a line in flow style.
fn block(value: &Value) -> String {
    let fits = |value: &Value| value.is_string() || flow(value).len() <= WIDTH;
    let below = |value: &Value| block(value).replace('\n', "\n  ");
    let item = |item: &Value| format!("- {}", if fits(item) { flow(item) } else { below(item) });
    let field = |(name, value): (&String, &Value)| match fits(value) {
        true => format!("{}: {}", flow(&json!(name)), flow(value)),
        false => format!("{}:\n  {}", flow(&json!(name)), below(value)),
    };
    let items = value.as_array().into_iter().flatten().map(item);
    items.chain(value.as_object().into_iter().flatten().map(field)).collect::<Vec<String>>().join("\n")
}

/// Asserts that `text` is a valid contract, and returns it as untyped JSON.
fn checked(text: &str) -> Value {
    registry::parse("system.yaml", text).unwrap_or_else(|problems| panic!("{problems}"));
    yaml::parse("system.yaml", text).unwrap()
}

fn the_published_reference_describes_every_key_with_an_example() {
    let contracts: Vec<Value> = [text_of(EXAMPLE)].into_iter().chain(bundled()).map(|text| checked(&text)).collect();
    let (page, gaps) = Reference::new(&schema(), &contracts).page();
    assert!(gaps.is_empty(), "examples belong in {EXAMPLE}:\n{}", gaps.join("\n"));
    assert_published(&root().join("docs/reference/contract.md"), &(text_of(INTRODUCTION) + &page));
}

fn the_published_reference_of_experiments_describes_every_key_with_an_example() {
    let text = text_of(EXAMPLE_TEST);
    let contract = registry::parse("system.yaml", &text_of(EXAMPLE)).unwrap();
    for entry in schedule::parse(EXAMPLE_TEST, &text).unwrap() {
        contract.clone().with_entries(EXAMPLE_TEST, vec![entry]).unwrap_or_else(|problems| panic!("{problems}"));
    }
    let (page, gaps) = Reference::new(&test_schema(), &yaml::parse_all(EXAMPLE_TEST, &text).unwrap()).page();
    assert!(gaps.is_empty(), "examples belong in {EXAMPLE_TEST}:\n{}", gaps.join("\n"));
    assert_published(&root().join("docs/reference/experiment-keys.md"), &(text_of(TEST_INTRODUCTION) + &page));
}

fn the_introduction_shows_a_contract_with_only_the_required_keys() {
    let text = text_of(INTRODUCTION);
    let contract = checked(text.split("```").nth(1).unwrap().strip_prefix("yaml").unwrap());
    let keys: Vec<&String> = contract.as_object().unwrap().keys().collect();
    assert_eq!(json!(keys), schema()["required"]);
}

fn a_key_without_a_description_or_an_example_is_found() {
    let described = json!({"description": "A key."});
    let schema = json!({"properties": {"whole": described, "silent": {}, "unused": described}});
    let (_, gaps) = Reference::new(&schema, &[json!({"whole": 1, "silent": 2})]).page();
    assert_eq!(gaps, [".silent has no description for users", ".unused has no example"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        the_published_reference_describes_every_key_with_an_example,
        the_published_reference_of_experiments_describes_every_key_with_an_example,
        the_introduction_shows_a_contract_with_only_the_required_keys,
        a_key_without_a_description_or_an_example_is_found,
    ]
}
