//! The values in the query of a URL, which are settings like those of `--set`.

use super::REDACTED;

/// The names and values of a URL's query.
pub(super) fn parameters(url: &str) -> impl Iterator<Item = (&str, &str)> {
    let query = url.split_once('?').map_or("", |(_, query)| query);
    query.split('&').filter_map(|parameter| parameter.split_once('='))
}

/// The URL with only those values for whose name and value `is_shown` is true.
pub(super) fn withheld(url: &str, is_shown: impl Fn(&str, &str) -> bool) -> String {
    let Some((address, query)) = url.split_once('?') else { return url.to_owned() };
    let shown = |parameter: &str| match parameter.split_once('=') {
        Some((name, value)) if !is_shown(name, value) => format!("{name}={REDACTED}"),
        _ => parameter.to_owned(),
    };
    format!("{address}?{}", query.split('&').map(shown).collect::<Vec<String>>().join("&"))
}

/// The names of the parameters whose values were withheld from the URL.
pub fn withheld_names(url: &str) -> Vec<&str> {
    parameters(url).filter(|(_, value)| *value == REDACTED).map(|(name, _)| name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Redactor;

    #[test]
    fn a_url_keeps_its_address_and_its_harmless_values() {
        let url = Redactor::default().url("http://web/cart?k=gooseberry&page=2&all");
        assert_eq!(url, "http://web/cart?k=REDACTED&page=2&all");
        assert_eq!(withheld_names(&url), ["k"]);
        assert_eq!(Redactor::default().url("http://web/a=b"), "http://web/a=b");
    }
}
