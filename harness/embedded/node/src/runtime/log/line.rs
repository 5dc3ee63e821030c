//! Lines of a log file.

use std::ops::Range;

use chrono::{DateTime, SecondsFormat, Utc};

/// Longer lines are split into parts, so that an endless line cannot exhaust memory.
pub const PART_LIMIT: usize = 16 << 10;

/// Appends `text` (without its newline) as a line of a log file. `whole` says that the line ends here.
pub fn encode(out: &mut Vec<u8>, at: DateTime<Utc>, stream: &str, whole: bool, text: &[u8]) {
    let tag = if whole { "F" } else { "P" };
    out.extend_from_slice(format!("{} {stream} {tag} ", at.to_rfc3339_opts(SecondsFormat::Nanos, true)).as_bytes());
    out.extend_from_slice(text);
    out.push(b'\n');
}

/// A line of a log file.
pub struct Line<'a> {
    pub time: &'a str,
    /// The container's output, including the newline if there was one.
    pub text: &'a [u8],
}

/// Reads a line that [`encode`] wrote, given with its newline.
pub fn decode(line: &[u8]) -> Option<Line<'_>> {
    let mut spaces = line.iter().enumerate().filter(|(_, byte)| **byte == b' ').map(|(at, _)| at);
    let time = spaces.next()?;
    let stream = spaces.next()?;
    let tag = spaces.next()?;
    let whole = line.get(stream + 1..tag)? == b"F";
    let end = line.len() - usize::from(!whole && line.ends_with(b"\n"));
    Some(Line { time: std::str::from_utf8(&line[..time]).ok()?, text: line.get(tag + 1..end)? })
}

/// A line, or a part of one, in a buffer.
#[derive(Debug, PartialEq, Eq)]
pub struct LinePart {
    pub range: Range<usize>,
    pub ends_line: bool,
}

/// Splits the buffer into lines and parts of long lines. Also returns the number of bytes consumed: the rest is an
/// incomplete line.
pub fn split(buffer: &[u8]) -> (Vec<LinePart>, usize) {
    let mut parts = Vec::new();
    let mut start = 0;
    while let Some(rest) = buffer.get(start..).filter(|rest| !rest.is_empty()) {
        let window = &rest[..rest.len().min(PART_LIMIT)];
        match window.iter().position(|byte| *byte == b'\n') {
            Some(at) => {
                parts.push(LinePart { range: start..start + at, ends_line: true });
                start += at + 1;
            }
            None if window.len() == PART_LIMIT => {
                parts.push(LinePart { range: start..start + PART_LIMIT, ends_line: false });
                start += PART_LIMIT;
            }
            None => break,
        }
    }
    (parts, start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encoded_lines_decode_to_the_same_text() {
        for (whole, text, read) in [(true, "a b  c", "a b  c\n"), (false, "part", "part"), (true, "", "\n")] {
            let mut line = Vec::new();
            encode(&mut line, DateTime::UNIX_EPOCH, "stdout", whole, text.as_bytes());
            let decoded = decode(&line).unwrap();
            assert_eq!(decoded.time, "1970-01-01T00:00:00.000000000Z");
            assert_eq!(decoded.text, read.as_bytes());
        }
    }

    #[test]
    fn lines_are_cut_at_newlines_and_at_the_limit() {
        assert_eq!(
            split(b"one\ntwo\nthr"),
            (vec![LinePart { range: 0..3, ends_line: true }, LinePart { range: 4..7, ends_line: true }], 8)
        );
        let long = vec![b'x'; PART_LIMIT + 2];
        assert_eq!(split(&long), (vec![LinePart { range: 0..PART_LIMIT, ends_line: false }], PART_LIMIT));
    }

    #[test]
    fn malformed_lines_are_rejected() {
        assert!(decode(b"nonsense\n").is_none());
    }
}
