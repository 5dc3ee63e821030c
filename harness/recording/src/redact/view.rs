//! Decoded views of a text, with offsets that map back to the original.
//!
//! Encoders differ in what they escape and how. Searching the decoded text finds a secret regardless of the encoder.

use super::spans::Span;

/// A decoded text.
pub struct View {
    pub bytes: Vec<u8>,
    jumps: Vec<OffsetMapping>,
}

/// Maps an offset in the view to the original text. The view's bytes before `at` end at offset `before` in the
/// original, and the bytes from `at` on start at offset `after`. The two differ where decoding has removed bytes.
struct OffsetMapping {
    at: usize,
    before: usize,
    after: usize,
}

/// One decoding step: the decoded bytes and the number of input bytes consumed.
type Step = (Vec<u8>, usize);

/// The spans that `find` returns for the raw text and for its decoded views. JSON escapes are decoded twice, since JSON
/// is often nested in JSON.
pub fn in_every_view(text: &[u8], find: impl Fn(&[u8]) -> Vec<Span>) -> Vec<Span> {
    let mut spans = find(text);
    let in_text = |view: &View| find(&view.bytes).iter().map(|part| view.in_text(part)).collect::<Vec<Span>>();
    let views = [percent_decoded(text), without_entities(text), without_colours(text)];
    spans.extend(views.iter().flatten().flat_map(in_text));
    if let Some(once) = unescaped(text) {
        spans.extend(in_text(&once));
        let twice = unescaped(&once.bytes);
        spans.extend(twice.iter().flat_map(in_text).map(|part| once.in_text(&part)));
    }
    spans
}

impl View {
    /// Decodes the text with `step`. Returns `None` if there is nothing to decode. Every encoded sequence contains one
    /// of the bytes in `marks`, so a text without these bytes is skipped quickly.
    fn decode(text: &[u8], marks: &[u8], step: impl Fn(&[u8], usize) -> Option<Step>) -> Option<Self> {
        if !marks.iter().any(|mark| text.contains(mark)) {
            return None;
        }
        let mut view = Self { bytes: Vec::new(), jumps: Vec::new() };
        let mut copied = 0;
        let mut at = 0;
        while at < text.len() {
            let Some((decoded, consumed)) = step(text, at) else {
                at += 1;
                continue;
            };
            view.bytes.extend_from_slice(&text[copied..at]);
            view.jumps.push(OffsetMapping { at: view.bytes.len(), before: at, after: at });
            view.bytes.extend(decoded);
            at += consumed;
            let before =
                if view.jumps.last().is_some_and(|jump| jump.at == view.bytes.len()) { at - consumed } else { at };
            view.jumps.push(OffsetMapping { at: view.bytes.len(), before, after: at });
            copied = at;
        }
        view.bytes.extend_from_slice(&text[copied..]);
        (!view.jumps.is_empty()).then_some(view)
    }

    /// Maps a span of the view to the original text.
    pub fn in_text(&self, part: &Span) -> Span {
        let begun = self.jumps.partition_point(|jump| jump.at <= part.start);
        let start =
            begun.checked_sub(1).map_or(part.start, |last| self.jumps[last].after + part.start - self.jumps[last].at);
        let passed = self.jumps.partition_point(|jump| jump.at < part.end);
        let end = match self.jumps.get(passed) {
            Some(jump) if jump.at == part.end => jump.before,
            _ => passed.checked_sub(1).map_or(part.end, |last| self.jumps[last].after + part.end - self.jumps[last].at),
        };
        start..end
    }
}

/// The text joined into one line, without line breaks, indentation and log timestamps.
pub fn joined(text: &[u8]) -> Option<View> {
    View::decode(text, b"\n", |text, at| {
        let is_end = text[at] == b'\n' || (text[at] == b'\r' && text.get(at + 1) == Some(&b'\n'));
        if !is_end {
            return None;
        }
        let blank = |from: usize| text[from..].iter().take_while(|byte| byte.is_ascii_whitespace()).count();
        let mut end = at + blank(at);
        if let Some(time) = time(&text[end..]) {
            end += time;
            end += blank(end);
        }
        Some((vec![], end - at))
    })
}

/// The length of a leading container log timestamp.
fn time(text: &[u8]) -> Option<usize> {
    const FORM: &[u8] = b"0000-00-00T00:00:00";
    let fits = |(byte, form): (&u8, &u8)| if *form == b'0' { byte.is_ascii_digit() } else { byte == form };
    if text.len() < FORM.len() || !text.iter().zip(FORM).all(fits) {
        return None;
    }
    let zone = |byte: &&u8| byte.is_ascii_digit() || b".:+-Z".contains(byte);
    Some(FORM.len() + text[FORM.len()..].iter().take_while(zone).count())
}

/// The text without ANSI colour codes.
pub fn without_colours(text: &[u8]) -> Option<View> {
    View::decode(text, b"\x1b\\", |text, at| {
        let escapes: [&[u8]; 3] = [b"\x1b[", br"\u001b[", br"\x1b["];
        let escape = escapes.iter().find(|escape| text[at..].starts_with(escape))?;
        let set = &text[at + escape.len()..];
        let length = set.iter().take_while(|byte| byte.is_ascii_digit() || **byte == b';').count();
        (set.get(length) == Some(&b'm')).then(|| (vec![], escape.len() + length + 1))
    })
}

/// The text with its percent-encoding decoded.
pub fn percent_decoded(text: &[u8]) -> Option<View> {
    View::decode(text, b"%", |text, at| {
        let encoded = (text[at] == b'%').then(|| number(text.get(at + 1..at + 3)?, 16))??;
        Some((vec![u8::try_from(encoded).ok()?], 3))
    })
}

/// The text with its JSON escapes decoded.
pub fn unescaped(text: &[u8]) -> Option<View> {
    View::decode(text, b"\\", |text, at| {
        if text[at] != b'\\' {
            return None;
        }
        let plain = match text.get(at + 1)? {
            b'n' => b'\n',
            b'r' => b'\r',
            b't' => b'\t',
            byte @ (b'"' | b'\\' | b'/') => *byte,
            b'u' => return unicode(text, at),
            _ => return None,
        };
        Some((vec![plain], 2))
    })
}

/// Decodes `\u00e4`, or a surrogate pair.
fn unicode(text: &[u8], at: usize) -> Option<Step> {
    let unit = |at: usize| {
        let is_one = text.get(at..at + 2)? == br"\u";
        is_one.then(|| number(text.get(at + 2..at + 6)?, 16)).flatten().and_then(|unit| u16::try_from(unit).ok())
    };
    let units: Vec<u16> = [unit(at), unit(at + 6)].into_iter().map_while(|unit| unit).collect();
    let letter = char::decode_utf16(units).next()?.ok()?;
    Some((letter.to_string().into_bytes(), 6 * letter.len_utf16()))
}

/// The text with its HTML and XML entities decoded.
pub fn without_entities(text: &[u8]) -> Option<View> {
    const NAMED: [(&[u8], u8); 5] = [(b"amp", b'&'), (b"lt", b'<'), (b"gt", b'>'), (b"quot", b'"'), (b"apos", b'\'')];
    View::decode(text, b"&", |text, at| {
        if text[at] != b'&' {
            return None;
        }
        let length = text[at + 1..].iter().take(9).position(|byte| *byte == b';')?;
        let name = &text[at + 1..=at + length];
        if let Some((_, plain)) = NAMED.iter().find(|(known, _)| *known == name) {
            return Some((vec![*plain], length + 2));
        }
        let digits = name.strip_prefix(b"#")?;
        let hex = digits.strip_prefix(b"x").or_else(|| digits.strip_prefix(b"X"));
        let code = hex.map_or_else(|| number(digits, 10), |hex| number(hex, 16))?;
        Some((char::from_u32(code)?.to_string().into_bytes(), length + 2))
    })
}

fn number(digits: &[u8], radix: u32) -> Option<u32> {
    u32::from_str_radix(std::str::from_utf8(digits).ok()?, radix).ok()
}
