//! The versions in what programs report.

/// Major and minor of the first version in a text.
pub(crate) fn numbers(text: &str) -> Option<(u32, u32)> {
    let mut numbers = version(text)?.split('.').map(|number| number.parse().ok());
    Some((numbers.next()??, numbers.next()??))
}

/// The first version in a text.
pub(crate) fn version(text: &str) -> Option<&str> {
    let is_number = |number: &str| number.parse::<u32>().is_ok();
    let words = text.split(|c: char| !c.is_ascii_digit() && c != '.').map(|word| word.trim_end_matches('.'));
    words.into_iter().find(|word| word.contains('.') && word.split('.').take(2).all(is_number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_number_with_a_dot_is_the_version() {
        for (text, expected) in [
            ("Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0", Some("7.0.15")),
            ("nats-server: v2.12.8", Some("2.12.8")),
            ("psql (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)", Some("15.18")),
            ("version 7.", None),
        ] {
            assert_eq!(version(text), expected, "{text}");
        }
        assert_eq!(numbers("v2.12.8"), Some((2, 12)));
    }
}
