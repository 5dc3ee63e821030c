//! Writes contract entries as compact, readable YAML.

use serde_json::Value;
use std::fmt::Write as _;

/// The line width, which matches the comments of a proposal.
const WIDTH: usize = 120;

/// The contract text being written, and the parts of the manifests that it omits.
#[derive(Debug, Default)]
pub struct Draft {
    pub text: String,
    pub left_out: Vec<LeftOut>,
}

/// A part of the manifests that a proposed contract omits, with the reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeftOut {
    /// The contract line that notes the omission; counted from 1.
    pub line: usize,
    /// The affected object, with its file.
    pub object: String,
    pub reason: String,
}

impl Draft {
    pub fn push_str(&mut self, text: &str) {
        self.text.push_str(text);
    }

    /// Records an omission, which the next line of text describes.
    pub fn leave_out(&mut self, object: impl Into<String>, reason: impl Into<String>) {
        let line = self.text.lines().count() + 1;
        self.left_out.push(LeftOut { line, object: object.into(), reason: reason.into() });
    }
}

impl std::fmt::Write for Draft {
    fn write_str(&mut self, text: &str) -> std::fmt::Result {
        self.text.write_str(text)
    }
}

/// One entry of a list.
#[derive(Debug, Clone)]
pub struct Row {
    /// The Kubernetes object from which the entry was derived.
    from: String,
    fields: Vec<(&'static str, Value)>,
    /// A comment for the reviewer of the entry.
    question: Option<&'static str>,
    /// Why the entry is commented out; `None` if it is active.
    off: Option<String>,
}

impl Row {
    pub fn new(from: impl Into<String>) -> Self {
        Self { from: from.into(), fields: vec![], question: None, off: None }
    }

    /// Adds a key, unless the value is null.
    pub fn with(mut self, key: &'static str, value: impl Into<Value>) -> Self {
        let value = value.into();
        if !value.is_null() {
            self.fields.push((key, value));
        }
        self
    }

    /// Adds a comment for the reviewer.
    pub fn with_question(self, question: Option<&'static str>) -> Self {
        Self { question, ..self }
    }

    /// Comments the entry out: it cannot be right as it is, and a person has to decide.
    pub fn off(self, why: impl Into<String>) -> Self {
        Self { off: Some(why.into()), ..self }
    }

    /// Comments the entry out if there is a reason.
    pub fn off_if(self, why: Option<String>) -> Self {
        Self { off: why.or(self.off), ..self }
    }

    /// The entry's fields, without comments.
    pub fn into_value(self) -> Value {
        self.fields.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
    }

    /// The entry in YAML flow style. `unconfirmed` stays on a line with another key, so that removing it leaves valid
    /// YAML.
    fn in_few_lines(&self, indent: &str) -> String {
        let mut text = String::new();
        let mut line = format!("{indent}- {{");
        for (index, (key, value)) in self.fields.iter().enumerate() {
            let is_last = index + 1 == self.fields.len();
            let field = format!("{key}: {}{}", flow(value), if is_last { "}" } else { "," });
            if index > 0 && *key != "unconfirmed" && line.len() + 1 + field.len() > WIDTH {
                let _ = writeln!(text, "{line}");
                line = format!("{indent}  ");
            }
            let gap = if index == 0 { "" } else { " " };
            let _ = write!(line, "{gap}{field}");
        }
        text + &line
    }

    /// Whether the entry is active, that is, not commented out.
    pub fn is_on(&self) -> bool {
        self.off.is_none()
    }

    /// The entry's source object, or else its own name.
    fn subject(&self) -> String {
        match self.fields.first() {
            Some((_, name)) if self.from.is_empty() => flow(name),
            _ => one_line(&self.from),
        }
    }

    fn write(&self, text: &mut Draft, indent: &str) {
        if let Some(question) = self.question {
            let _ = writeln!(text, "{indent}# {question}");
        }
        if let Some(why) = &self.off {
            text.leave_out(self.subject(), one_line(why));
            let _ = writeln!(text, "{indent}# left out: {}", one_line(why));
        }
        let off = if self.is_on() { "" } else { "# " };
        let _ = writeln!(text, "{}", self.in_few_lines(&format!("{indent}{off}")));
    }
}

/// Writes rows under their key, or nothing if there are none. If every row is commented out, so is the key.
pub fn section(text: &mut Draft, indent: &str, key: &str, comment: &str, rows: &[Row]) {
    if rows.is_empty() {
        return;
    }
    for line in comment.lines() {
        let _ = writeln!(text, "{indent}# {line}");
    }
    let off = if rows.iter().any(Row::is_on) { "" } else { "# " };
    let _ = writeln!(text, "{indent}{off}{key}:");
    for row in rows {
        row.write(text, &format!("{indent}  "));
    }
}

/// Replaces control characters, so that names cannot break out of a comment line.
pub fn one_line(text: &str) -> String {
    text.replace(|c: char| c.is_control(), " ")
}

/// A value in YAML's flow style, quoted only where it must be.
pub fn flow(value: &Value) -> String {
    match value {
        Value::String(string) => plain(string),
        Value::Array(values) => format!("[{}]", values.iter().map(flow).collect::<Vec<_>>().join(", ")),
        Value::Object(fields) => {
            let fields: Vec<String> =
                fields.iter().map(|(key, value)| format!("{}: {}", plain(key), flow(value))).collect();
            format!("{{{}}}", fields.join(", "))
        }
        other => other.to_string(),
    }
}

/// Formats a string for YAML. Quotes are omitted if YAML would read the unquoted text as the same string.
fn plain(string: &str) -> String {
    let is_plain_char = |c: char| c.is_ascii_alphanumeric() || "-_./ ".contains(c);
    let starts_plainly = string.starts_with(|c: char| c.is_ascii_alphabetic() || c == '/');
    let is_word =
        ["true", "false", "yes", "no", "on", "off", "null", "y", "n"].contains(&string.to_lowercase().as_str());
    let is_plain = starts_plainly && !is_word && !string.ends_with(' ') && string.chars().all(is_plain_char);
    if is_plain { string.to_owned() } else { Value::from(string).to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn flow_values_are_read_back_the_same() {
        for value in [
            json!({"a b": ["c", "d, e", "f: g", "#h", "", "no", "Yes", "1", "1.5", "~", "x y ", " z", "../p", ".5"]}),
            json!({"app.kubernetes.io/name": "n", "port": 80, "deep": {"list": [{"x": true}]}, "quote\"s": "a\\b\n"}),
        ] {
            let text = flow(&value);
            let read: Value =
                gauntlet_manifests::yaml::parse("f", &text).unwrap_or_else(|problem| panic!("{text}: {problem}"));
            assert_eq!(read, value, "{text}");
        }
    }

    #[test]
    fn a_row_is_read_back_the_same() {
        let labels = json!({"app.kubernetes.io/name": "a-rather-long-name", "app.kubernetes.io/part-of": "a-shop"});
        let row =
            Row::new("").with("name", "a").with("labels", labels).with("ports", json!([{"name": "web", "port": 80}]));
        let mut draft = Draft::default();
        section(&mut draft, "", "rows", "", &[row.clone(), Row::new("").with("name", "b")]);
        let text = draft.text;
        assert_eq!(text.lines().count(), 4, "{text}");
        assert!(text.lines().all(|line| line.len() <= WIDTH), "{text}");
        let read: Value = gauntlet_manifests::yaml::parse("f", &text).unwrap();
        assert_eq!(read, json!({"rows": [row.into_value(), {"name": "b"}]}));
    }

    #[test]
    fn a_row_that_cannot_be_right_is_a_comment_that_says_why() {
        let row = |name: &str| Row::new("Service s\nin f").with("name", name).with("none", Value::Null);
        let mut draft = Draft::default();
        section(&mut draft, "", "rows", "first\nsecond", &[row("a").with("port", 80), row("b").off("it is not so")]);
        section(&mut draft, "  ", "others", "", &[row("c").off("why")]);
        let left_out = |line, reason: &str| LeftOut { line, object: "Service s in f".into(), reason: reason.into() };
        assert_eq!(draft.left_out, [left_out(5, "it is not so"), left_out(8, "why")]);
        assert_eq!(
            draft.text,
            "# first\n# second\nrows:\n  - {name: a, port: 80}\n  # left out: it is not so\n  # - {name: b}\n  \
             # others:\n    # left out: why\n    # - {name: c}\n"
        );
    }
}
