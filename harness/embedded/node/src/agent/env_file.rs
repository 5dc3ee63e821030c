//! Reads a variable from the file of a `fileKeyRef`. Each entry is `NAME='value'`, and a value may span lines.

/// The first value of `key`; `None` if the file lacks it. The error says what is wrong with the file.
pub fn value(text: &str, key: &str) -> Result<Option<String>, &'static str> {
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let (line, after_line) = rest.split_once('\n').unwrap_or((rest, ""));
        if line.starts_with('#') {
            rest = after_line.trim_start();
            continue;
        }
        let (name, written) = line.split_once('=').ok_or("missing '='")?;
        if name.is_empty() || name.ends_with([' ', '\t']) {
            return Err("a name is empty, or has whitespace before '='");
        }
        // As in a shell, whitespace after the sign leaves the value empty.
        let (value, after) = if written.starts_with([' ', '\t']) {
            ("", after_line)
        } else {
            let quoted = rest[name.len() + 1..].strip_prefix('\'').ok_or("value must be enclosed in single quotes")?;
            let (value, after) = quoted.split_once('\'').ok_or("unclosed single quote")?;
            let (remainder, after) = after.split_once('\n').unwrap_or((after, ""));
            if !remainder.trim().is_empty() && !remainder.trim().starts_with('#') {
                return Err("unexpected content after closing quote");
            }
            (value, after)
        };
        if name == key {
            return Ok(Some(value.to_owned()));
        }
        rest = after.trim_start();
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_in_single_quotes() {
        let text = "# settings\n  A='one' # first\nB='two\nlines'\nC= 'none'\nA='again'\n";
        for (key, expected) in [("A", Some("one")), ("B", Some("two\nlines")), ("C", Some("")), ("D", None)] {
            assert_eq!(value(text, key).unwrap().as_deref(), expected, "{key}");
        }
        for text in ["A=one", "A ='one'", "A='one", "A='one' two", "A"] {
            assert!(value(text, "A").is_err(), "{text}");
        }
    }
}
