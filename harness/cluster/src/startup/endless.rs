//! Detects commands that certainly run until they are terminated. Any command that might exit by itself is excluded.

use k8s_openapi::api::core::v1::Container;

const ENDLESS: [&str; 3] = ["sleep infinity", "sleep inf", "tail -f /dev/null"];

/// Shell commands that may end a loop or the script, directly or through a function or a signal. A script that contains
/// one of these words anywhere is not considered endless.
const MAY_END: [&str; 12] =
    ["break", "eval", "exec", "exit", "kill", "killall", "pkill", "return", "set", "shift", "source", "trap"];

/// The container's command, if it never exits by itself.
pub(super) fn endless(container: &Container) -> Option<String> {
    let argv = [&container.command, &container.args].into_iter().flatten().flatten();
    let argv: Vec<&str> = argv.map(String::as_str).collect();
    let line = match argv[..] {
        [_, "-c", script] => match endless_loop(script) {
            Some(head) => return Some(head.to_owned()),
            None => script.to_owned(),
        },
        _ => argv.join(" "),
    };
    let command = line.trim().trim_start_matches("exec ").trim_start_matches("/bin/");
    ENDLESS.contains(&command).then(|| command.to_owned())
}

/// Returns the head of the script's first loop, such as `while true`, if the script certainly reaches that loop and
/// never leaves it.
fn endless_loop(script: &str) -> Option<&'static str> {
    let may_end = script.split(|c: char| !c.is_alphanumeric()).any(|word| MAY_END.contains(&word));
    let spaced = script.replace(['\n', ';'], " ; ");
    let words: Vec<&str> = spaced.split_whitespace().collect();
    // `.` runs another script, which may exit. `${NAME:?}` exits if the variable is not set.
    if may_end || words.contains(&".") || script.contains(":?") {
        return None;
    }
    let start = words.iter().position(|word| ["while", "until", "for"].contains(word))?;
    let (head, body) = match words[start..] {
        ["while", "true", ref body @ ..] => ("while true", body),
        ["while", ":", ref body @ ..] => ("while :", body),
        ["until", "false", ref body @ ..] => ("until false", body),
        ["for", "((", ";", ";", "))", ref body @ ..] => ("for ((;;))", body),
        _ => return None,
    };
    let has_no_condition = body.iter().find(|word| **word != ";") == Some(&"do");
    // A loop that runs in the background or feeds a pipe may end when another command does.
    let is_alone = |(at, word): (usize, &&str)| {
        !word.contains("done") || (*word == "done" && body.get(at + 1).is_none_or(|next| *next == ";"))
    };
    (has_no_condition && is_reached(&words[..start]) && body.iter().enumerate().all(is_alone)).then_some(head)
}

/// Whether a script certainly reaches what follows these words: only simple commands precede it.
fn is_reached(before: &[&str]) -> bool {
    let text = before.join(" ");
    let is_closed = |quote: char| text.matches(quote).count().is_multiple_of(2);
    let last = before.iter().rfind(|word| **word != ";");
    before.last().is_none_or(|word| *word == ";")
        && last.is_none_or(|word| !word.ends_with(['|', '&']))
        && is_closed('"')
        && is_closed('\'')
        && !text.contains(['(', ')', '{', '}', '<', '#', '\\', '`'])
        && !before.iter().any(|word| ["case", "function", "if", "select"].contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loops_that_nothing_ends_are_certain() {
        for (script, expected) in [
            ("while true; do sleep 1; done", Some("while true")),
            ("echo \"it starts\"; while :; do date\n sleep 1; done;", Some("while :")),
            ("cd /data\nwhile true\ndo\n  if test -f a; then rm a; fi\ndone\n", Some("while true")),
            ("until false; do sleep 1; done", Some("until false")),
            ("for (( ; ; )); do sleep 1; done", Some("for ((;;))")),
            ("for ((;;)) do sleep 1; done", Some("for ((;;))")),
            ("while true; do nc -z db 5432 && break; sleep 1; done", None),
            ("while true; do test -f /done && exit 0; sleep 1; done", None),
            ("while true; do exec migrate; done", None),
            ("set -e; while true; do curl -f web; done", None),
            ("trap 'echo bye' TERM; while true; do sleep 1; done", None),
            ("while true; do . /step.sh; done", None),
            ("while true; do echo ${NEXT:?}; done", None),
            ("while true; do sleep 1; done & migrate", None),
            ("while true; do echo y; done | migrate", None),
            ("(while true; do sleep 1; done) & migrate", None),
            ("test -f /wait && while true; do sleep 1; done", None),
            ("test -f /wait &&\nwhile true; do sleep 1; done", None),
            ("if test -f /wait; then\nwhile true; do sleep 1; done; fi", None),
            ("wait() {\nwhile true; do sleep 1; done\n}\nmigrate", None),
            ("echo 'first; while true; do sleep 1; done'", None),
            ("while true; test -f /wait; do sleep 1; done", None),
            ("while ! nc -z db 5432; do sleep 1; done", None),
            ("for i in 1 2 3; do sleep 1; done", None),
            ("for ((i = 0; i < 3; i++)); do sleep 1; done", None),
            ("migrate", None),
        ] {
            assert_eq!(endless_loop(script), expected, "{script}");
        }
    }
}
