//! Text for monitors that the Prometheus Operator rejects because of a relabeling.

use gauntlet_core::finding::{InvalidRegex, InvalidRelabeling};

/// Names the invalid rule of a monitor, with the reason.
pub fn monitor_rejected(endpoint: usize, field: &str, rule: usize, cause: &InvalidRelabeling) -> String {
    format!("the Prometheus Operator rejects the monitor: endpoint {endpoint}, {field}[{rule}]: {}", invalid(cause))
}

fn invalid(cause: &InvalidRelabeling) -> String {
    match cause {
        InvalidRelabeling::Regex { regex, cause } => {
            format!("the regex `{regex}` is invalid: {}", invalid_regex(cause))
        }
        InvalidRelabeling::UnknownAction { action } => format!("the action `{action}` does not exist"),
        InvalidRelabeling::NeedsField { action, field } => format!("the action `{action}` needs a valid `{field}`"),
        InvalidRelabeling::ForbiddenField { action, field } => format!("the action `{action}` takes no `{field}`"),
        InvalidRelabeling::OnlyFields { action, fields } => {
            format!("the action `{action}` takes only `{}`", fields.join("` and `"))
        }
    }
}

fn invalid_regex(cause: &InvalidRegex) -> String {
    match cause {
        InvalidRegex::RepeatCount { max } => format!("a repeat count is above {max}"),
        InvalidRegex::NestedRepetition => "invalid nested repetition operator".to_owned(),
        InvalidRegex::Syntax { message } => message.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rejected_monitor_names_the_rule_and_the_reason() {
        let regex = |cause: InvalidRegex| InvalidRelabeling::Regex { regex: "r".into(), cause };
        for (cause, expected) in [
            (regex(InvalidRegex::RepeatCount { max: 1000 }), "the regex `r` is invalid: a repeat count is above 1000"),
            (regex(InvalidRegex::NestedRepetition), "the regex `r` is invalid: invalid nested repetition operator"),
            (
                regex(InvalidRegex::Syntax { message: "unclosed group".into() }),
                "the regex `r` is invalid: unclosed group",
            ),
            (InvalidRelabeling::UnknownAction { action: "a".into() }, "the action `a` does not exist"),
            (
                InvalidRelabeling::NeedsField { action: "a".into(), field: "f".into() },
                "the action `a` needs a valid `f`",
            ),
            (
                InvalidRelabeling::ForbiddenField { action: "a".into(), field: "f".into() },
                "the action `a` takes no `f`",
            ),
            (
                InvalidRelabeling::OnlyFields { action: "a".into(), fields: vec!["f".into(), "g".into()] },
                "the action `a` takes only `f` and `g`",
            ),
        ] {
            assert_eq!(
                monitor_rejected(1, "relabelings", 0, &cause),
                format!("the Prometheus Operator rejects the monitor: endpoint 1, relabelings[0]: {expected}")
            );
        }
    }
}
