//! The HTML ids that links within the HTML report lead to.

/// Sanitizes a name for use in an HTML id.
pub fn id(name: &str) -> String {
    name.replace(|c: char| !c.is_ascii_alphanumeric() && c != '.' && c != '-', "-")
}

/// The HTML id of a scenario.
pub fn anchor(scenario: &str) -> String {
    format!("scenario-{}", id(scenario))
}
