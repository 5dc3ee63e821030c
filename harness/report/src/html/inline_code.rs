//! Shows the parts of a message that are between backticks as code.

use askama::filters::{Escaper as _, Html, HtmlSafe};
use std::fmt::{self, Display};

/// A message as escaped HTML. If the message has an odd number of backticks, they are all shown as plain characters.
pub struct InlineCode(String);

pub fn inline_code(message: impl Display) -> InlineCode {
    InlineCode(message.to_string())
}

impl HtmlSafe for InlineCode {}

impl Display for InlineCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.matches('`').count() % 2 == 1 {
            return Html.write_escaped_str(f, &self.0);
        }
        for (part, (open, close)) in self.0.split('`').zip([("", ""), ("<code>", "</code>")].into_iter().cycle()) {
            f.write_str(open)?;
            Html.write_escaped_str(&mut *f, part)?;
            f.write_str(close)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paired_backticks_become_code_and_all_text_is_escaped() {
        for (message, expected) in [
            ("`a` or `b`", "<code>a</code> or <code>b</code>"),
            ("<i> in `<b>`", "&#60;i&#62; in <code>&#60;b&#62;</code>"),
            ("near `<'", "near `&#60;&#39;"),
        ] {
            assert_eq!(inline_code(message).to_string(), expected);
        }
    }
}
