//! One term for one thing: the retired words of `docs/reference/glossary.md` occur in no public name and in no message.
//!
//! The glossary's last column lists them. A word in backticks is retired as a name only, because a sentence may need it.
//! Messages are the string literals of the code, the help of the command line and what the templates of the page show.

use std::collections::BTreeMap;

use crate::{root, rust_files};

/// Retired words that are still in use. This list only shrinks: a word that is gone from the code must go from here too.
const REMAINING: &[&str] = &[];

/// Whether a word is retired in messages too, by its singular words in lower case.
fn retired(glossary: &str) -> BTreeMap<Vec<String>, bool> {
    let rows = glossary.lines().filter(|line| line.starts_with("| ") && line.matches('|').count() == 4);
    let cells = rows.filter_map(|row| row.split('|').nth(3)).filter(|cell| cell.trim() != "retired words");
    let listed = cells.flat_map(|cell| cell.split(','));
    let terms = listed.map(str::trim).filter(|term| !term.is_empty());
    terms.map(|term| (words(term), !term.starts_with('`'))).collect()
}

/// The words of a name or a sentence, in singular and lower case: `KeptClusters` and `kept_clusters` are `kept`, `cluster`.
fn words(text: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut after_lowercase = false;
    for character in text.chars() {
        if !character.is_alphanumeric() || (after_lowercase && character.is_uppercase()) {
            words.push(String::new());
        }
        if character.is_alphanumeric() {
            words.last_mut().expect("there is always one").extend(character.to_lowercase());
        }
        after_lowercase = character.is_lowercase();
    }
    let singular = |word: String| match word.strip_suffix('s') {
        Some(stem) if stem.ends_with("che") => stem.trim_end_matches('e').to_owned(),
        Some(stem) if stem.len() > 2 && !stem.ends_with('s') => stem.to_owned(),
        _ => word,
    };
    words.into_iter().filter(|word| !word.is_empty()).map(singular).collect()
}

/// A public item whose members are public without `pub`.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Item {
    Enum,
    Trait,
}

/// The item that encloses the next line, given the item that encloses this one.
fn item_after(line: &str, item: Option<Item>) -> Option<Item> {
    let opens = |keyword| line.trim_start().starts_with(keyword) && !line.ends_with('}');
    match item {
        None if opens("pub enum ") => Some(Item::Enum),
        None if opens("pub trait ") => Some(Item::Trait),
        Some(Item::Enum) if line.trim() == "}" => None,
        // Methods may have a body, which ends with an indented brace.
        Some(Item::Trait) if line == "}" => None,
        item => item,
    }
}

/// The public name that a line declares: an item, a field, a variant of a public enum or a member of a public trait.
fn public_name(line: &str, item: Option<Item>) -> Option<&str> {
    let line = line.trim_start();
    let is_member = || ["async fn ", "const ", "fn ", "type "].iter().any(|start| line.starts_with(start));
    let mut declared = match (line.strip_prefix("pub "), item) {
        (Some(rest), _) => rest,
        (None, Some(Item::Enum)) if line.starts_with(char::is_uppercase) => line,
        (None, Some(Item::Trait)) if is_member() => line,
        _ => return None,
    };
    let keywords = ["async ", "const ", "unsafe ", "fn ", "struct ", "enum ", "trait ", "type ", "static ", "mod "];
    while let Some(next) = keywords.iter().find_map(|keyword| declared.strip_prefix(keyword)) {
        declared = next;
    }
    let end = declared.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(declared.len());
    let (name, after) = declared.split_at(end);
    // `pub use a::b` only repeats names.
    (name != "use" && !name.is_empty() && !after.starts_with("::")).then_some(name)
}

/// The string literals of code, without the variables in them, each with the number of the line on which it begins.
fn messages(code: &str) -> Vec<(usize, String)> {
    let (mut found, mut rest, mut line) = (Vec::new(), code, 1);
    while !rest.is_empty() {
        let (length, literal) = token(rest);
        found.extend(literal.map(|literal| (line, without_variables(literal))));
        line += rest[..length].matches('\n').count();
        rest = &rest[length..];
    }
    found
}

/// The length of the first token of `code` (a comment, a literal or a single character), and its content if it is a
/// string literal.
fn token(code: &str) -> (usize, Option<&str>) {
    let until = |end: &str, from: usize| code[from..].find(end).map_or(code.len(), |at| from + at);
    let hashes = code.strip_prefix('r').map_or(0, |rest| rest.len() - rest.trim_start_matches('#').len());
    if code.starts_with("//") {
        return (until("\n", 0), None);
    }
    if code.starts_with('r') && code[1 + hashes..].starts_with('"') {
        let quote = format!("\"{}", "#".repeat(hashes));
        let (start, end) = (1 + quote.len(), until(&quote, 1 + quote.len()));
        return ((end + quote.len()).min(code.len()), Some(&code[start..end]));
    }
    if let Some(rest) = code.strip_prefix('"') {
        let mut is_escaped = false;
        let closes = |letter: char| {
            let closes = letter == '"' && !is_escaped;
            is_escaped = letter == '\\' && !is_escaped;
            closes
        };
        let length = rest.find(closes).unwrap_or(rest.len());
        return ((length + 2).min(code.len()), Some(&rest[..length]));
    }
    if code.starts_with("'\\") {
        return ((until("'", 3) + 1).min(code.len()), None);
    }
    let mut letters = code.char_indices().skip(1);
    // `'a'` is a character, and `'a` a lifetime.
    let (second, third) = (letters.next(), letters.next());
    match (code.starts_with('\''), third) {
        (true, Some((at, '\''))) => (at + 1, None),
        _ => (second.map_or(code.len(), |(at, _)| at), None),
    }
}

fn without_variables(literal: &str) -> String {
    let mut text = String::new();
    let mut characters = literal.chars();
    while let Some(character) = characters.next() {
        match character {
            '{' => {
                text.push(' ');
                characters.by_ref().find(|next| matches!(next, '}' | '{'));
            }
            '\\' => text.extend(characters.next().filter(char::is_ascii_punctuation).or(Some(' '))),
            other => text.push(other),
        }
    }
    text
}

/// The text of a doc comment line, which is help text in the CLI's modules.
fn help(line: &str) -> Option<String> {
    line.trim_start().strip_prefix("///").map(str::to_owned)
}

/// The visible text of a template line: everything outside of tags and expressions.
fn shown(line: &str) -> String {
    let (mut shown, mut end) = (String::new(), None);
    for character in line.chars() {
        match (end, character) {
            (None, '<') => end = Some('>'),
            (None, '{') => end = Some('}'),
            (None, _) => shown.push(character),
            (Some(closing), _) if closing == character => {
                shown.push(' ');
                end = None;
            }
            (Some(_), _) => {}
        }
    }
    shown
}

/// The words of a message. A third-party product name counts as one word.
fn words_of_message(message: &str) -> Vec<String> {
    words(&message.replace("GitLab", "Gitlab"))
}

/// The code before the first inline test module. Other items for tests, such as `mod tests;`, do not end it.
fn before_inline_tests(code: &str) -> &str {
    let opens_module = |after: &str| {
        let mut lines = after.lines().map(str::trim);
        let item = lines.find(|line| !line.is_empty() && !line.starts_with("#[") && !line.starts_with("//"));
        let words: Vec<&str> = item.unwrap_or_default().split(' ').skip_while(|word| word.starts_with("pub")).collect();
        matches!(words.as_slice(), ["mod", _, "{" | "{}", ..])
    };
    let found = code.match_indices("#[cfg(test)]").find(|(at, attribute)| opens_module(&code[at + attribute.len()..]));
    found.map_or(code, |(at, _)| &code[..at])
}

fn contains(words: &[String], term: &[String]) -> bool {
    words.windows(term.len()).any(|window| window == term)
}

#[test]
fn retired_words_occur_in_no_public_name_and_in_no_message() {
    let glossary = std::fs::read_to_string(root().join("docs/reference/glossary.md")).unwrap();
    let retired = retired(&glossary);
    assert!(retired.len() > 10, "the glossary lists no retired words");
    let mut uses: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let files = ["harness", "scenarios"].iter().flat_map(|folder| rust_files(&root().join(folder)));
    let is_exempt = |part: &str| part == "tests" || part.ends_with("tests.rs");
    for file in files.filter(|file| !file.iter().any(|part| is_exempt(&part.to_string_lossy()))) {
        let text = std::fs::read_to_string(&file).unwrap();
        let code = before_inline_tests(&text);
        let is_command_line = file.iter().any(|part| part == "cli");
        let mut note = |term: &[String], line: usize, text: &str| {
            uses.entry(term.join(" ")).or_default().push(format!("{}:{line}: {}", file.display(), text.trim()));
        };
        let mut item = None;
        for (line, number) in code.lines().zip(1..) {
            let name = public_name(line, item).map(words).unwrap_or_default();
            let help = help(line).filter(|_| is_command_line).map(|help| words_of_message(&help)).unwrap_or_default();
            for (term, in_messages) in &retired {
                if contains(&name, term) || (*in_messages && contains(&help, term)) {
                    note(term, number, line);
                }
            }
            item = item_after(line, item);
        }
        for (number, message) in messages(code) {
            let text_words = words_of_message(&message);
            for (term, _) in retired.iter().filter(|(term, in_messages)| **in_messages && contains(&text_words, term)) {
                note(term, number, &message);
            }
        }
    }
    for word in REMAINING {
        assert!(uses.remove(*word).is_some(), "`{word}` is gone: delete it from the list of remaining words");
    }
    let found: Vec<String> =
        uses.iter().map(|(word, places)| format!("`{word}` is retired:\n  {}", places.join("\n  "))).collect();
    assert!(found.is_empty(), "use the terms of docs/reference/glossary.md\n{}", found.join("\n"));
}

#[test]
fn vague_words_occur_in_no_comment_name_or_message() {
    let glossary = std::fs::read_to_string(root().join("docs/reference/glossary.md")).unwrap();
    let listed = glossary.lines().find(|line| line.contains("these vague words")).expect("the glossary lists them");
    let vague: Vec<&str> = listed.split('*').skip(1).step_by(2).collect();
    assert!(vague.len() > 5, "{listed}");
    let is_vague = |word: &str| vague.iter().any(|vague| word.eq_ignore_ascii_case(vague));
    let mut found = Vec::new();
    for file in ["harness", "scenarios"].iter().flat_map(|folder| rust_files(&root().join(folder))) {
        let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if name == "vocabulary.rs" {
            continue;
        }
        for (line, number) in std::fs::read_to_string(&file).unwrap().lines().zip(1..) {
            // A quoted single word is data, such as the Unix user or the former name of a field.
            let is_prose = |(place, part): &(usize, &str)| place % 2 == 0 || part.contains(' ');
            let parts = line.split('"').enumerate().filter(is_prose).map(|(_, part)| part);
            if parts.flat_map(|part| part.split(|c: char| !c.is_alphabetic())).any(is_vague) {
                found.push(format!("{}:{number}: {}", file.display(), line.trim()));
            }
        }
    }
    assert!(found.is_empty(), "name the subject and the action, see docs/reference/glossary.md\n{}", found.join("\n"));
}

#[test]
fn retired_words_are_not_shown_by_the_page() {
    let glossary = std::fs::read_to_string(root().join("docs/reference/glossary.md")).unwrap();
    let mut retired = retired(&glossary);
    retired.retain(|_, in_messages| *in_messages);
    let templates: Vec<_> = std::fs::read_dir(root().join("harness/report/templates")).unwrap().collect();
    assert!(!templates.is_empty(), "the page has no templates");
    for template in templates {
        let path = template.unwrap().path();
        for (number, line) in std::fs::read_to_string(&path).unwrap().lines().enumerate() {
            let text_words = words_of_message(&shown(line));
            let found = retired.keys().find(|term| contains(&text_words, term));
            assert_eq!(found, None, "{}:{}: {}", path.display(), number + 1, line.trim());
        }
    }
}

#[test]
fn only_an_inline_test_module_ends_the_checked_code() {
    for (checked, tests) in [
        ("fn a() {}\n", ""),
        ("fn a() {}\n", "#[cfg(test)]\nmod tests {\n}\n"),
        ("fn a() {}\n", "#[cfg(test)]\n#[allow(unused)]\npub(crate) mod testing {\n}\n"),
        ("#[cfg(test)]\nmod tests;\nmod inner {\n}\n", ""),
        ("#[cfg(test)]\n#[path = \"a_tests.rs\"]\nmod tests;\nfn a() {}\n", ""),
        ("#[cfg(test)]\nimpl A {\n}\nfn a() {}\n", "#[cfg(test)] mod tests {}\n"),
    ] {
        assert_eq!(before_inline_tests(&format!("{checked}{tests}")), checked);
    }
}

#[test]
fn words_are_found_in_names_and_sentences() {
    let words = |text| words(text).join(" ");
    assert_eq!(words("KeptClusters"), "kept cluster");
    assert_eq!(words("the_lost_cluster"), "the lost cluster");
    assert_eq!(words("a kept cluster's lanes"), "a kept cluster s lane");
    assert_eq!(public_name("    pub(crate) fn told() {", None), None);
    assert_eq!(public_name("pub async fn set_to_work(lab: &Lab) {", None), Some("set_to_work"));
    assert_eq!(public_name("    Told { words: String },", Some(Item::Enum)), Some("Told"));
    let source =
        ["pub trait Lab {", "    async fn scene(&self) {", "    }", "    fn lane(&self);", "}", "fn power() {"];
    let mut item = None;
    let declared = source.map(|line| {
        let name = public_name(line, item);
        item = item_after(line, item);
        name
    });
    assert_eq!(declared, [Some("Lab"), Some("scene"), None, Some("lane"), None, None]);
    assert_eq!(
        shown(r#"<p class="lab">{{ scene }}Round <b>1</b></p>"#).split_whitespace().collect::<Vec<_>>(),
        ["}Round", "1"]
    );
    assert_eq!(help("    /// Another round").as_deref(), Some(" Another round"));
    let code = r##"fail("a \"lane\" {trouble}", '"', '\'', 'a'); // not "this"
        let text: &'static str = "over
lines"; r#"raw "one""#"##;
    let found = [(1, r#"a "lane"  "#), (2, "over\nlines"), (3, r#"raw "one""#)];
    assert_eq!(messages(code), found.map(|(line, text)| (line, text.to_owned())));
}
