//! Finds the commands that a Markdown page shows, each with its output.

/// A `$ gauntlet …` line of a `console` block, and the lines below it.
#[derive(Debug, PartialEq)]
pub struct Example {
    /// The number of the command's first line in the page.
    pub line: usize,
    /// The command without `$`, on one line.
    pub command: String,
    pub output: String,
}

pub fn examples_in(page: &str) -> Vec<Example> {
    let mut examples = Vec::new();
    let mut lines = page.lines().map(str::trim).zip(1..).peekable();
    let mut is_console = false;
    while let Some((text, line)) = lines.next() {
        if text.starts_with("```") {
            is_console = text == "```console";
        } else if is_console && text.starts_with("$ gauntlet") {
            let mut command = text.trim_start_matches("$ ").to_owned();
            while let Some(start) = command.strip_suffix('\\') {
                command = format!("{} {}", start.trim_end(), lines.next().map_or("", |(rest, _)| rest));
            }
            let mut output = Vec::new();
            while let Some((shown, _)) = lines.next_if(|(next, _)| !next.starts_with("$ ") && *next != "```") {
                output.push(shown);
            }
            examples.push(Example { line, command, output: output.join("\n") });
        }
    }
    examples
}

/// Whether a command starts a cluster, which takes too long for the default tests.
pub fn starts_cluster(command: &str) -> bool {
    let words: Vec<&str> = command.split_whitespace().collect();
    let can_start = |pair: &[&str]| matches!(pair, ["gauntlet", "run" | "search" | "audit" | "doctor" | "cluster"]);
    words.windows(2).any(can_start) && !words.iter().any(|word| ["--list", "--help"].contains(word))
}

fn only_gauntlet_commands_in_console_blocks_are_examples() {
    let page = [
        "```sh",
        "$ gauntlet run deploy",
        "```",
        "```console",
        "$ gauntlet lint \\",
        "    app",
        "no findings",
        "$ echo $?",
        "0",
        "$ gauntlet list",
        "one",
        "two",
        "```",
        "$ gauntlet doctor",
    ];
    let expected = [(5, "gauntlet lint app", "no findings"), (10, "gauntlet list", "one\ntwo")]
        .map(|(line, command, output)| Example { line, command: command.to_owned(), output: output.to_owned() });
    assert_eq!(examples_in(&page.join("\n")), expected);
}

fn runs_and_searches_start_a_cluster_unless_they_only_list() {
    for (command, expected) in [
        ("gauntlet run", true),
        ("gauntlet search app --seed 1", true),
        ("gauntlet init app && gauntlet run ./gauntlet", true),
        ("gauntlet run app --list", false),
        ("gauntlet lint run", false),
    ] {
        assert_eq!(starts_cluster(command), expected, "{command}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        only_gauntlet_commands_in_console_blocks_are_examples,
        runs_and_searches_start_a_cluster_unless_they_only_list,
    ]
}
