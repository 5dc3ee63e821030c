//! Generates the values and ids of records, and finds a record in a response. Does no I/O.

use gauntlet_model::contract::request::{Part, Request, Response, Values};
use uuid::Uuid;

use crate::client::api;

/// A record's value consists of this prefix and [`DIGITS`] hexadecimal digits, so it needs no escaping in any format.
const PREFIX: &str = "gauntlet-";
const DIGITS: usize = 12;

/// A numeric id that is too large for the application to assign during a test, but fits a signed 32-bit integer.
const UNUSED_NUMBER: u32 = 2_100_000_000;

/// How many trailing characters of an existing id are changed to make an unused one.
const CHANGED_CHARACTERS: usize = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    pub id: String,
    pub value: String,
}

impl Record {
    /// Returns a record with a random id and a random value.
    pub fn new() -> Self {
        Self {
            id: Uuid::new_v4().to_string(),
            value: format!("{PREFIX}{}", &Uuid::new_v4().simple().to_string()[..DIGITS]),
        }
    }

    /// Returns the *versions* of the record's value: first the initial value, then the values for updates to write.
    /// They differ only in the last digit.
    pub fn versions(&self) -> impl Iterator<Item = String> {
        let mut stem = self.value.clone();
        let last = stem.pop();
        let others = "0123456789".chars().filter(move |digit| Some(*digit) != last);
        last.into_iter().chain(others).map(move |digit| format!("{stem}{digit}"))
    }

    /// The versions of this record that occur in a response.
    pub fn versions_in(&self, read: &Request, response: &Response) -> Vec<String> {
        let text = read.value.as_ref().unwrap_or(&Part::Body).extract(response).unwrap_or_default();
        self.versions().filter(|value| !read.is_missing(response.status) && text.contains(value)).collect()
    }

    pub fn values(&self) -> Values {
        api::values(&self.id, &self.value)
    }

    /// A record that was never written. Its id has the same format as this record's, so that the API looks it up
    /// instead of rejecting it as malformed. For example, `/notes/41` becomes `/notes/2100000000`.
    pub fn never_written(&self) -> Self {
        let start = self.id.trim_end_matches(|letter: char| letter.is_ascii_alphanumeric());
        let end = &self.id[start.len()..];
        let id = if end.parse::<u32>().is_ok_and(|number| number < UNUSED_NUMBER) && end.len() < DIGITS {
            format!("{start}{UNUSED_NUMBER}")
        } else {
            let kept = self.id.chars().count().saturating_sub(CHANGED_CHARACTERS);
            self.id.chars().enumerate().map(|(at, letter)| if at < kept { letter } else { next(letter) }).collect()
        };
        Self { id, ..Self::new() }
    }

    /// Returns the record's value if the response contains it. Otherwise returns what the response has in its place,
    /// such as the value of another record, or `None` if the record is missing.
    pub fn found_in(&self, read: &Request, response: &Response) -> Option<String> {
        let text = match &read.value {
            _ if read.is_missing(response.status) => return None,
            Some(part) => part.extract(response)?,
            None => response.body.clone(),
        };
        match read.value {
            _ if text.contains(&self.value) => Some(self.value.clone()),
            Some(_) => Some(text),
            None => values_in(&text).next().map(str::to_owned),
        }
    }
}

/// One of the items, at random.
pub fn any_of<T>(items: &[T]) -> Option<&T> {
    items.get((Uuid::new_v4().as_fields().0 as usize).checked_rem(items.len())?)
}

/// Returns the next character of the same class, wrapping around. The classes are digits, hexadecimal letters and other
/// letters, so a UUID stays a valid UUID.
fn next(letter: char) -> char {
    match letter {
        '9' => '0',
        'f' => 'a',
        'F' => 'A',
        'z' => 'g',
        'Z' => 'G',
        _ if letter.is_ascii_alphanumeric() => char::from(letter as u8 + 1),
        _ => letter,
    }
}

/// Every occurrence of a record value in `text`, whichever client wrote it.
pub fn values_in(text: &str) -> impl Iterator<Item = &str> {
    let candidates = text.match_indices(PREFIX).filter_map(|(at, _)| text.get(at..at + PREFIX.len() + DIGITS));
    candidates.filter(|value| value[PREFIX.len()..].bytes().all(|digit| digit.is_ascii_hexdigit()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_id_that_was_never_written_has_the_form_of_the_real_ones() {
        for (id, expected) in [
            ("7", "2100000000"),
            ("/notes/41", "/notes/2100000000"),
            ("1790000000000000019", "1790000000011111120"),
            ("9b1c0000-0000-4000-8000-00000000af9e", "9b1c0000-0000-4000-8000-00001111ba0f"),
            ("9b1c0000-0000-4000-8000-000000000012", "9b1c0000-0000-4000-8000-000011111123"),
            ("zZ-é", "gG-é"),
        ] {
            assert_eq!(Record { id: id.to_owned(), ..Record::new() }.never_written().id, expected);
        }
    }

    #[test]
    fn a_response_has_the_value_another_one_or_none() {
        let record = Record::new();
        let other = Record::new().value;
        let own = record.value.as_str();
        for (part, status, body, expected) in [
            (Some("/text"), 200, json!({"text": format!("<p>{own}</p>")}), Some(own)),
            (Some("/text"), 200, json!({"text": "gauntlet-", "echo": own}), Some("gauntlet-")),
            (Some("/0/text"), 200, json!([]), None),
            (None, 200, json!([other, own]), Some(own)),
            (None, 200, json!([other]), Some(other.as_str())),
            (None, 200, json!("nothing was found"), None),
            (None, 404, json!(own), None),
        ] {
            let read: Request = serde_json::from_value(json!({"value": part})).unwrap();
            let response = Response { status, headers: vec![], body: body.to_string() };
            assert_eq!(record.found_in(&read, &response).as_deref(), expected, "{body}");
        }
    }
}
