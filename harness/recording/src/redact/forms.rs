//! Lists the strings to search for in order to find one secret value: the value itself, any secrets embedded in it, and
//! their encodings, such as base64 and hex. Encodings that [`view`] decodes are not listed.

use super::compiled;
use super::{shape, view};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use regex::Regex;
use std::fmt::Write as _;
use std::sync::LazyLock;

/// Minimum length for a line of a multi-line value to be searched for on its own.
const SHORTEST_LINE: usize = 8;

/// Minimum length for a value to be searched for in upper and lower case too. Shorter values are often ordinary words.
const SHORTEST_RECASED: usize = 12;

/// The maximum length of a value that is also searched for in hex and in double base64. A longer value is a file, and
/// programs do not print files in those encodings.
const LONGEST_ENCODED: usize = 4096;

/// The maximum length of a value that is also searched for as a list of bytes. The lines of a longer value are still
/// searched for in that form.
const LONGEST_LISTED: usize = 512;

/// Configuration lines that reveal nothing: brackets, headings, comments, and boolean or numeric settings.
static STRUCTURE: LazyLock<Regex> = LazyLock::new(|| {
    compiled(
        r"(?i)^(?:-----.*|#.*|.*[{\[:]|\[.*\]|[\w.-]+(?:\s*[:=]\s*|\s+)(?:\d+\w{0,3}|true|false|yes|no|on|off)[,;]?)$",
    )
});

/// A value and the secrets embedded in it.
pub fn parts(value: &[u8]) -> Vec<Vec<u8>> {
    let mut parts = vec![value.to_vec()];
    let Ok(text) = std::str::from_utf8(value) else { return parts };
    parts.push(text.trim().as_bytes().to_vec());
    for value in shape::values(text) {
        parts.extend(credentials(&value));
        // A private key in a JSON string has its line breaks escaped as `\n`.
        parts.extend(lines(&value.replace(r"\n", "\n")));
        parts.push(value.into_bytes());
    }
    parts.extend(lines(text));
    // Programs percent-decode parts of a URL before using them, and log the decoded form.
    let decoded: Vec<Vec<u8>> =
        parts.iter().filter_map(|part| view::percent_decoded(part)).map(|view| view.bytes).collect();
    parts.extend(decoded);
    parts
}

/// The lines of a multi-line text, except short and structural ones.
fn lines(text: &str) -> Vec<Vec<u8>> {
    if !text.trim().contains('\n') {
        return vec![];
    }
    let lines = text.lines().map(str::trim).filter(|line| line.chars().count() >= SHORTEST_LINE);
    lines.filter(|line| !STRUCTURE.is_match(line)).map(|line| line.as_bytes().to_vec()).collect()
}

/// The `user:password` pair decoded from an image registry's `auth` field, and the password alone.
fn credentials(value: &str) -> Vec<Vec<u8>> {
    let decoded = gauntlet_manifests::bytes::decode(value).ok().and_then(|bytes| String::from_utf8(bytes).ok());
    let Some(decoded) = decoded else { return vec![] };
    let password = decoded.split_once(':').map(|(_, password)| password.as_bytes().to_vec());
    password.into_iter().chain([decoded.into_bytes()]).collect()
}

/// Returns the spellings of a value to search for: verbatim, in upper and lower case, in base64, in hex, and as lists
/// of bytes.
pub fn forms(value: &[u8]) -> Vec<String> {
    let mut forms = aligned(value);
    let padded = STANDARD.encode(value);
    if let Ok(text) = std::str::from_utf8(value) {
        if text.contains(' ') {
            forms.push(text.replace(' ', "+"));
        }
        forms.push(text.to_owned());
        if text.len() >= SHORTEST_RECASED {
            forms.extend([text.to_uppercase(), text.to_lowercase()]);
        }
    }
    if value.len() <= LONGEST_ENCODED {
        forms.extend(aligned(padded.as_bytes()));
        forms.push(STANDARD.encode(&padded));
        let hex = hex(value);
        forms.push(hex.to_uppercase());
        forms.push(hex);
    }
    if value.len() <= LONGEST_LISTED {
        forms.extend(listed(value));
    }
    forms.extend([URL_SAFE_NO_PAD.encode(value), padded]);
    forms
}

/// The most usual of the [`forms`] that are not the value itself: base64 and hex.
pub fn encoded(value: &[u8]) -> Vec<String> {
    let mut forms = aligned(value);
    forms.dedup();
    forms.extend([STANDARD.encode(value), hex(value)]);
    forms
}

fn hex(value: &[u8]) -> String {
    value.iter().fold(String::new(), |mut hex, byte| {
        let _ = write!(hex, "{byte:02x}");
        hex
    })
}

/// The value as lists of hex or decimal bytes, as in dumps.
fn listed(value: &[u8]) -> Vec<String> {
    let list = |byte: fn(&u8) -> String, separator: &str| value.iter().map(byte).collect::<Vec<_>>().join(separator);
    let hex = [" ", ":"].into_iter().flat_map(|separator| {
        let lower_case = list(|byte| format!("{byte:02x}"), separator);
        [lower_case.to_uppercase(), lower_case]
    });
    let decimal = [", ", ",", " "].into_iter().map(|separator| list(u8::to_string, separator));
    hex.chain(decimal).collect()
}

/// Returns the strings that the value may become when it is part of a longer base64-encoded text, such as
/// `user:PASSWORD` in a Basic header. Base64 encodes groups of three bytes, so the result depends on the value's offset
/// modulo three. Characters at either end that also depend on neighbouring bytes are dropped.
fn aligned(value: &[u8]) -> Vec<String> {
    let mut forms = Vec::new();
    for offset in 0..3_usize {
        let whole = [vec![0; offset], value.to_vec()].concat();
        for encoded in [STANDARD_NO_PAD.encode(&whole), URL_SAFE_NO_PAD.encode(&whole)] {
            let end = encoded.len() - usize::from(whole.len() % 3 != 0);
            forms.push(encoded[(offset * 8).div_ceil(6)..end].to_owned());
        }
    }
    forms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_values_are_looked_for_in_either_case() {
        let has = |value: &str, form: &str| forms(value.as_bytes()).iter().any(|found| found == form);
        assert!(has("Zq7-horse-Battery", "ZQ7-HORSE-BATTERY") && has("Zq7-horse-Battery", "zq7-horse-battery"));
        assert!(!has("Warning", "WARNING"));
    }
}
