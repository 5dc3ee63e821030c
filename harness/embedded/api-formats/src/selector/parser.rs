//! Parses the string form of label selectors. Errors are worded as in k8s.io/apimachinery/pkg/labels.

use std::collections::VecDeque;

use super::requirement::Requirement;

const SYMBOLS: [&str; 9] = ["==", "!=", "=", "!", ",", "(", ")", ">", "<"];

/// The token that the parser returns at the end of the input.
const END: &str = "";

fn is_word(token: &str) -> bool {
    token != END && !SYMBOLS.contains(&token)
}

/// A parser, which holds the tokens that it has not consumed yet.
pub(super) struct Parser<'a>(VecDeque<&'a str>);

impl<'a> Parser<'a> {
    pub fn new(text: &'a str) -> Self {
        let mut tokens = VecDeque::new();
        let mut rest = text.trim_start();
        while !rest.is_empty() {
            let symbol = SYMBOLS.into_iter().find(|symbol| rest.starts_with(symbol));
            let word_end = rest.find(|letter: char| letter.is_whitespace() || "=!,()<>".contains(letter));
            let (token, after) = rest.split_at(symbol.map(str::len).or(word_end).unwrap_or(rest.len()));
            tokens.push_back(token);
            rest = after.trim_start();
        }
        Self(tokens)
    }

    fn next(&mut self) -> &'a str {
        self.0.pop_front().unwrap_or(END)
    }

    fn ends_requirement(&self) -> bool {
        self.0.front().is_none_or(|token| *token == ",")
    }

    pub fn selector(mut self) -> Result<Vec<Requirement>, String> {
        let mut requirements = Vec::new();
        while !self.0.is_empty() {
            requirements.push(self.requirement()?);
            match self.next() {
                "," if self.0.is_empty() => return Err("found '', expected: identifier after ','".into()),
                "," | END => {}
                other => return Err(format!("found '{other}', expected: ',' or 'end of string'")),
            }
        }
        Ok(requirements)
    }

    fn requirement(&mut self) -> Result<Requirement, String> {
        match self.next() {
            "!" => match self.next() {
                key if is_word(key) => checked_key(key).map(Requirement::DoesNotExist),
                other => Err(format!("found '{other}', expected: identifier")),
            },
            key if is_word(key) => self.operation(checked_key(key)?),
            other => Err(format!("found '{other}', expected: !, identifier, or 'end of string'")),
        }
    }

    fn operation(&mut self, key: String) -> Result<Requirement, String> {
        if self.ends_requirement() {
            return Ok(Requirement::Exists(key));
        }
        let bound = |value: String| value.parse().map_err(|_| "for 'Gt', 'Lt' operators, the value must be an integer");
        match self.next() {
            "=" | "==" => Ok(Requirement::In(key, vec![self.value()?])),
            "!=" => Ok(Requirement::NotIn(key, vec![self.value()?])),
            ">" => Ok(Requirement::GreaterThan(key, bound(self.value()?)?)),
            "<" => Ok(Requirement::LessThan(key, bound(self.value()?)?)),
            "in" => Ok(Requirement::In(key, self.values()?)),
            "notin" => Ok(Requirement::NotIn(key, self.values()?)),
            other => Err(format!("found '{other}', expected: in, notin, =, ==, !=, gt, lt, or ',' or 'end of string'")),
        }
    }

    /// Parses the value after an operator such as `=`. The value may be empty, as in `app=`.
    fn value(&mut self) -> Result<String, String> {
        if self.ends_requirement() {
            return Ok(String::new());
        }
        match self.next() {
            value if is_word(value) => checked_value(value),
            other => Err(format!("found '{other}', expected: identifier")),
        }
    }

    fn values(&mut self) -> Result<Vec<String>, String> {
        let opening = self.next();
        if opening != "(" {
            return Err(format!("found '{opening}' expected: '('"));
        }
        let mut values = Vec::new();
        loop {
            let (value, after) = match self.next() {
                value if is_word(value) => (checked_value(value)?, self.next()),
                after @ ("," | ")") => (String::new(), after),
                other => return Err(format!("found '{other}', expected: ',', ')' or identifier")),
            };
            values.push(value);
            match after {
                ")" => return Ok(values),
                "," => {}
                other => return Err(format!("found '{other}', expected: ',' or ')'")),
            }
        }
    }
}

fn checked_key(key: &str) -> Result<String, String> {
    let name = key.rsplit('/').next().unwrap_or(key);
    (is_label_text(name) && !name.is_empty()).then(|| key.to_owned()).ok_or_else(|| {
        format!(
            "unable to parse requirement: key: Invalid value: \"{key}\": name part must consist of alphanumeric \
             characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyName',  or \
             'my.name',  or '123-abc', regex used for validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"
        )
    })
}

fn checked_value(value: &str) -> Result<String, String> {
    is_label_text(value).then(|| value.to_owned()).ok_or_else(|| {
        format!(
            "unable to parse requirement: values[0][value]: Invalid value: \"{value}\": \
             a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', \
             and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', \
             regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"
        )
    })
}

fn is_label_text(text: &str) -> bool {
    let is_valid_end = |c: Option<char>| c.is_none_or(|c| c.is_ascii_alphanumeric());
    let has_valid_characters = text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    has_valid_characters && text.len() <= 63 && is_valid_end(text.chars().next()) && is_valid_end(text.chars().last())
}
