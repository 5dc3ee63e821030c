//! Byte ranges of a text, and their replacement by the redaction placeholder.

use super::REDACTED;
use std::borrow::Cow;
use std::ops::Range;

/// A part of a text, in bytes.
pub type Span = Range<usize>;

/// The text with these spans replaced by `REDACTED`. Overlapping or adjacent spans are merged.
pub fn covered(text: &str, mut spans: Vec<Span>) -> Cow<'_, str> {
    if spans.is_empty() {
        return Cow::Borrowed(text);
    }
    spans.sort_by_key(|span| span.start);
    let mut output = String::with_capacity(text.len());
    let mut end = None;
    for span in spans {
        let start = (0..=span.start).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0);
        let until = (span.end..text.len()).find(|at| text.is_char_boundary(*at)).unwrap_or(text.len());
        if end.is_none_or(|end| start > end) {
            output.push_str(&text[end.unwrap_or(0)..start]);
            output.push_str(REDACTED);
        }
        end = end.max(Some(until));
    }
    output.push_str(&text[end.unwrap_or(0)..]);
    Cow::Owned(output)
}

/// The span offset by `by` bytes, to map it from a substring to the enclosing text.
pub fn shifted(span: &Span, by: usize) -> Span {
    span.start + by..span.end + by
}
