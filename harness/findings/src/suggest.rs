//! "Did you mean" suggestions for unknown names.

/// The candidate that resembles `wrong` enough to be worth proposing.
pub fn closest<'a>(wrong: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let lowered = wrong.to_lowercase();
    candidates
        .into_iter()
        .map(|candidate| (strsim::jaro_winkler(&lowered, &candidate.to_lowercase()), candidate))
        .filter(|(likeness, _)| *likeness >= 0.8)
        .max_by(|a, b| a.0.total_cmp(&b.0))
        .map(|(_, candidate)| candidate)
}

/// The candidate that differs by one edit or transposition; `None` if `wrong` is itself a candidate.
pub fn misspelt<'a>(wrong: &str, candidates: &[&'a str]) -> Option<&'a str> {
    let is_known = candidates.contains(&wrong);
    candidates.iter().copied().find(|candidate| !is_known && strsim::osa_distance(wrong, candidate) == 1)
}

/// The maximum number of names listed in a hint.
const LISTED: usize = 12;

/// A hint for the user: the closest name, or else the known names.
pub fn sentence<'a>(wrong: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let names: Vec<&str> = candidates.into_iter().collect();
    let listed = names.iter().take(LISTED).copied().collect::<Vec<&str>>().join(", ");
    match (closest(wrong, names.iter().copied()), names.len()) {
        (Some(name), _) => Some(format!("did you mean `{name}`?")),
        (None, 0) => None,
        (None, ..=LISTED) => Some(format!("known here: {listed}")),
        (None, count) => Some(format!("known here: {listed} and {} more", count - LISTED)),
    }
}

/// A hint for an unknown key or value of a file: the closest name if there is one, and all names that are allowed.
pub fn allowed(wrong: &str, names: &[&str]) -> String {
    let meant = closest(wrong, names.iter().copied()).map(|name| format!("did you mean `{name}`? "));
    format!("{}allowed here: {}", meant.unwrap_or_default(), names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_is_recognised() {
        assert_eq!(closest("replcas", ["replicas", "name"]), Some("replicas"));
    }

    #[test]
    fn an_unrelated_name_gets_the_list_instead() {
        assert_eq!(sentence("zebra", ["cordum", "gorax"]).as_deref(), Some("known here: cordum, gorax"));
    }

    #[test]
    fn a_long_list_of_names_is_truncated() {
        let names: Vec<String> = (0..20).map(|n| format!("n{n}")).collect();
        let sentence = sentence("zebra", names.iter().map(String::as_str)).unwrap();
        assert!(sentence.ends_with("n11 and 8 more"), "{sentence}");
    }

    #[test]
    fn nothing_is_suggested_when_there_is_nothing() {
        assert_eq!(sentence("zebra", []), None);
    }
}
