//! Finds how long the command of a container lifecycle hook, such as `preStop`, sleeps. The duration matters because a
//! pod is killed if the sleep is too long, and because a stub must sleep as long as the real program would.

use super::list;
use super::shell::{self, Token, script};
use serde_json::Value;

/// The sleep with which the command of a hook begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sleep {
    pub seconds: u64,
    /// Whether the sleep is the whole command.
    pub is_all: bool,
}

/// Returns the `sleep` with which a hook's command begins. Returns `None` if the command does something else first, if
/// the duration is known only at run time, or if the hook is not an `exec` hook.
pub fn sleep(hook: &Value) -> Option<Sleep> {
    let argv: Vec<&str> = list(&hook["exec"], "command").filter_map(Value::as_str).collect();
    let tokens = shell::tokens(&script(&argv).map_or_else(|| argv.join(" "), str::to_owned));
    let [Token::Word(program), Token::Word(time), after @ ..] = &tokens[..] else { return None };
    let waits = matches!(after.first(), None | Some(Token::End | Token::Joint)) && !is_background(after);
    let seconds = time.trim_end_matches('s').parse().ok()?;
    let is_all = after.iter().all(|token| *token == Token::End);
    (waits && program.rsplit('/').next() == Some("sleep")).then_some(Sleep { seconds, is_all })
}

/// Whether a command runs in the background. `tokens` are the rest of that command and whatever follows it.
fn is_background(tokens: &[Token]) -> bool {
    tokens.iter().find(|token| matches!(token, Token::End | Token::Background)) == Some(&Token::Background)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_hook_sleeps_as_long_as_its_first_command_says() {
        for (hook, expected) in [
            (json!({"exec": {"command": ["/bin/sleep", "45"]}}), Some((45, true))),
            (json!({"exec": {"command": ["sh", "-c", "sleep 45;\n"]}}), Some((45, true))),
            (json!({"exec": {"command": ["sh", "-c", "sleep 45s; nginx -s quit"]}}), Some((45, false))),
            (json!({"exec": {"command": ["sh", "-c", "sleep 45 && nginx -s quit"]}}), Some((45, false))),
            (json!({"exec": {"command": ["sh", "-c", "sleep 60 & sleep 5"]}}), None),
            (json!({"exec": {"command": ["sh", "-c", "sleep 60 && touch /done & sleep 5"]}}), None),
            (json!({"exec": {"command": ["sh", "-c", "# sleep 60\nsleep 5"]}}), Some((5, true))),
            (json!({"exec": {"command": ["sh", "-c", "nginx -s quit; sleep 45"]}}), None),
            (json!({"exec": {"command": ["sh", "-c", "sleep $DELAY"]}}), None),
            (json!({"httpGet": {"port": 80}}), None),
            (json!(null), None),
        ] {
            assert_eq!(sleep(&hook).map(|sleep| (sleep.seconds, sleep.is_all)), expected, "{hook}");
        }
    }
}
