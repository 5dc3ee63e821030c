//! Lists from the sources every name that a saved run can contain, and compares the list with that of the current
//! schema. A sample run has only a few of the names, and the inputs of checks have no JSON schema.
//!
//! A line of the list is a finding with its values, a check, a kind of input, or a member of a serialised type.

use crate::support::{files_below, in_harness};
use gauntlet_recording::event::SCHEMA;
use regex::Regex;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

/// The crates whose types the other crates save as parts of their own.
const SHARED_CRATES: [&str; 6] = ["checks", "findings", "histories", "manifests", "model", "recording"];

/// The types that are a line of a file, with their crates. The inputs of checks are found by their declarations.
const LINES: [(&str, &str); 4] =
    [("recording", "Record"), ("checks", "SavedInput"), ("histories", "Entry"), ("report", "AuditShard")];

fn pattern(text: &str) -> Regex {
    Regex::new(text).unwrap()
}

/// A source file without its comments, its tests, and the texts that display its variants.
struct Source {
    crate_name: String,
    code: String,
}

impl Source {
    fn new(crate_name: &str, text: &str) -> Self {
        let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        let is_text = |line: &str| line.starts_with("//") || line.starts_with("#[strum(to_string = \"");
        let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !is_text(line)).collect();
        Self { crate_name: crate_name.to_owned(), code: lines.join(" ") }
    }
}

fn sources(directory: &Path, crate_name: &str) -> Vec<Source> {
    let mut files = files_below(directory, "rs", &[]);
    files.retain(|file| !file.to_string_lossy().ends_with("tests.rs"));
    files.iter().map(|file| Source::new(crate_name, &std::fs::read_to_string(file).unwrap())).collect()
}

/// A struct or an enum that derives `Serialize`.
struct Type<'a> {
    source: &'a Source,
    name: &'a str,
    /// Its `serde` attributes, and each field or variant.
    members: Vec<String>,
}

fn types(source: &Source) -> Vec<Type<'_>> {
    static HEAD: LazyLock<Regex> = LazyLock::new(|| {
        pattern(r"#\[derive\([^)]*\bSerialize\b[^)]*\)\]((?: #\[[^#]*\])*) (?:pub\S* )?(?:struct|enum) (\w+)[^{(;]*")
    });
    let heads = HEAD.captures_iter(&source.code).map(|head| {
        let mut members = members(&source.code[head.get_match().end()..]);
        members.push(format!("is {}", plain(&head[1])).trim().to_owned());
        Type { source, name: head.get(2).unwrap().as_str(), members }
    });
    heads.collect()
}

/// The fields or variants in the brackets with which `code` begins. The fields of a variant follow its name.
fn members(code: &str) -> Vec<String> {
    let mut parts = vec![String::new()];
    let mut depth = 0;
    for letter in code.chars() {
        match letter {
            '{' | '(' | '[' | '<' => depth += 1,
            '}' | ')' | ']' | '>' => depth -= 1,
            _ => {}
        }
        match (letter, depth) {
            (_, 0) => break,
            ('{' | '(' | ',', 1) => parts.push(String::new()),
            _ => parts.last_mut().unwrap().push(letter),
        }
    }
    let with_fields = |part: &String| match part.find('{') {
        Some(at) => {
            let variant = plain(&part[..at]);
            let fields = members(&part[at..]).into_iter().map(|field| format!("{variant}.{field}"));
            fields.chain([variant.clone()]).collect()
        }
        None => vec![plain(part)],
    };
    parts.iter().flat_map(with_fields).filter(|member| !member.is_empty()).collect()
}

/// The code without what has no effect on reading: visibility, paths, other attributes, and when a field is omitted.
fn plain(code: &str) -> String {
    static NO_EFFECT: LazyLock<Regex> = LazyLock::new(|| {
        pattern(concat!(
            r#"\bpub(?:\(\w+\))? |\b(?:[a-z_]+::)+|,? ?skip_serializing_if = "[^"]*",? ?"#,
            r"|#\[(?:allow|cfg_attr|default|derive|error|must_use|schemars|strum)\b[^#]*?\](?: |$)"
        ))
    });
    let code = NO_EFFECT.replace_all(code, "").replace("( ", "(").replace("#[serde()]", "");
    code.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The types that a name in `source` may refer to: the one in the same file, or else those in the crates that it sees.
fn named<'a>(all: &'a [Type<'a>], name: &str, source: &Source) -> Vec<&'a Type<'a>> {
    let candidates: Vec<&Type<'_>> = all.iter().filter(|found| found.name == name).collect();
    if let Some(own) = candidates.iter().find(|found| std::ptr::eq(found.source, source)) {
        return vec![*own];
    }
    let is_seen = |found: &&Type<'_>| {
        found.source.crate_name == source.crate_name || SHARED_CRATES.contains(&found.source.crate_name.as_str())
    };
    candidates.into_iter().filter(is_seen).collect()
}

fn names(sources: &[Source]) -> BTreeSet<String> {
    let all: Vec<Type<'_>> = sources.iter().flat_map(types).collect();
    let input = pattern(r#"(\w+) = "([a-z-]+)", (?:alone|history|histories);"#);
    let finding = pattern(r#"\b[A-Z]\w* (\{[^{}]*\} )?= "([a-z0-9-]+)" =>"#);
    let check = pattern(r#"\b[A-Z_0-9]+ = "([a-z0-9-]+)", ""#);
    let type_name = pattern(r"[ (<]([A-Z]\w*)");
    let mut names = BTreeSet::new();
    let is_line = |found: &&Type<'_>| LINES.contains(&(found.source.crate_name.as_str(), found.name));
    let mut unvisited: Vec<&Type<'_>> = all.iter().filter(is_line).collect();
    for source in sources {
        for declared in input.captures_iter(&source.code) {
            names.insert(format!("input {} is {}", &declared[2], &declared[1]));
            unvisited.extend(named(&all, &declared[1], source));
        }
        for declared in finding.captures_iter(&source.code).filter(|_| source.code.contains("findings! {")) {
            let values = declared.get(1).map(|fields| members(fields.as_str())).unwrap_or_default();
            let values = values.iter().filter_map(|value| value.split_once(':'));
            names.extend(values.map(|(value, _)| format!("finding {}.{value}", &declared[2])));
            names.insert(format!("finding {}", &declared[2]));
        }
        let checks = check.captures_iter(&source.code).filter(|_| source.code.contains("check_kinds! {"));
        names.extend(checks.map(|declared| format!("check {}", &declared[1])));
    }
    names.extend(gauntlet_findings::built_in_check::ALL.iter().map(|check| format!("built-in {}", check.id)));
    let mut visited = BTreeSet::new();
    while let Some(found) = unvisited.pop() {
        if !visited.insert(std::ptr::from_ref(found).addr()) {
            continue;
        }
        for member in &found.members {
            names.insert(format!("type {}::{} {member}", found.source.crate_name, found.name));
            for used in type_name.captures_iter(&format!(" {}", without_variant(member))) {
                unvisited.extend(named(&all, &used[1], found.source));
            }
        }
    }
    names
}

/// The part of a member that names types. A member that is one word is a variant, or the field of a tuple struct.
fn without_variant(member: &str) -> &str {
    let member = member.rsplit("] ").next().unwrap_or(member);
    member.find([':', '(']).map_or(member, |at| &member[at..])
}

/// The changes with which a run that has the `old` names can no longer be read in full.
fn incompatible(old: &BTreeSet<String>, new: &BTreeSet<String>) -> Vec<String> {
    let field = pattern(r"^(type \S+) (?:(?:#\[[^\]]*\] )?([A-Z]\w*)\.)?(#\[.*\] )?\w+: (.*)");
    let is_newly_required = |name: &&String| {
        let Some(field) = field.captures(name) else { return false };
        let owner = match field.get(2) {
            Some(variant) => format!("{} {}", &field[1], variant.as_str()),
            None => format!("{} is", &field[1]),
        };
        let owner = old.iter().find(|old| **old == owner || old.starts_with(&format!("{owner} ")));
        let has_default = |attributes: &str| attributes.contains("default");
        let is_optional = field[4].starts_with("Option<") || field.get(3).is_some_and(|own| has_default(own.as_str()));
        !is_optional && owner.is_some_and(|owner| !has_default(owner))
    };
    let gone = old.difference(new).map(|name| format!("gone: {name}"));
    gone.chain(new.difference(old).filter(is_newly_required).map(|name| format!("required: {name}"))).collect()
}

fn the_format_does_not_change_without_a_new_schema() {
    let mut all = sources(&in_harness("src"), "gauntlet");
    for entry in std::fs::read_dir(in_harness("")).unwrap().flatten() {
        all.extend(sources(&entry.path().join("src"), &entry.file_name().to_string_lossy()));
    }
    let now = names(&all);
    let file = in_harness(&format!("tests/saved-runs/names-{SCHEMA}.txt"));
    let listed: BTreeSet<String> =
        std::fs::read_to_string(&file).unwrap_or_default().lines().map(str::to_owned).collect();
    let changes = incompatible(&listed, &now).join("\n");
    assert!(changes.is_empty(), "saved runs need a new schema; see docs/contributing/testing.md\n{changes}");
    if std::env::var_os("GAUNTLET_BLESS").is_some() {
        return std::fs::write(&file, now.iter().map(|name| format!("{name}\n")).collect::<String>()).unwrap();
    }
    let added: Vec<&String> = now.difference(&listed).collect();
    assert!(added.is_empty(), "run this test with GAUNTLET_BLESS=1 to list the new names: {added:#?}");
}

fn renaming_and_requiring_are_incompatible_and_adding_is_not() {
    const CODE: &str = r#"
        #[derive(Debug, Serialize)]
        #[serde(rename_all = "kebab-case")]
        pub struct Record { pub at: u64, pub end: Option<End>, }
        #[derive(Serialize)]
        enum End { Held, Late { by: u64 }, }
        #[derive(Serialize)]
        struct Unsaved { note: String }
        findings! { pub Slow { us: u64 } = "slow" => "slow"; }
        check_kinds! { FAST = "fast", "it is fast"; }"#;
    let of = |code: &str| names(&[Source::new("recording", code)]);
    for (old, new, is_compatible) in [
        ("pub at: u64", "pub when: u64", false),
        ("pub at: u64", "pub at: String", false),
        ("pub at: u64", "pub at: u64, pub more: u64", false),
        ("kebab-case", "snake_case", false),
        ("Held", "Passed", false),
        ("by: u64", "by: u64, why: String", false),
        ("us: u64", "ms: u64", false),
        ("= \"slow\"", "= \"late\"", false),
        ("\"fast\"", "\"quick\"", false),
        ("pub at: u64", "at: u64, #[serde(default)] more: u64, other: Option<u64>", true),
        ("Held", "Held, Early { by: u64 }", true),
        ("note: String", "text: String", true),
    ] {
        assert_eq!(incompatible(&of(CODE), &of(&CODE.replace(old, new))).is_empty(), is_compatible, "{new}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        the_format_does_not_change_without_a_new_schema,
        renaming_and_requiring_are_incompatible_and_adding_is_not,
    ]
}
