//! What the reader has to add to the command that runs a scenario again.

use gauntlet_recording::redact::{REDACTED, withheld_from};

/// Names the values that were withheld from the command. `None` if the command is complete.
pub fn values_to_pass_again(command: &str) -> Option<String> {
    let keys = withheld_from(command);
    (!keys.is_empty()).then(|| format!("in place of {REDACTED}, pass the values of {} again", keys.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_withheld_values_are_asked_for() {
        assert_eq!(values_to_pass_again("gauntlet run shop --set replicas=2"), None);
        let advice = values_to_pass_again("gauntlet run shop --set 'a=REDACTED,n=2' --set b.c=REDACTED");
        assert_eq!(advice.unwrap(), "in place of REDACTED, pass the values of a, b.c again");
    }
}
