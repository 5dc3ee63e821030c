//! Lists the parts of a withheld setting that a program may print on their own, such as the password in a file. The
//! keys of a file and the messages of a script are left out, because logs would be unreadable without them.

use super::{compiled, tokens};
use regex::{Captures, Regex};
use std::sync::LazyLock;

/// A longer value is a file, of which programs print only parts.
const LONGEST: usize = 512;

const SCRIPT_ENDINGS: [&str; 8] = [".sh", ".bash", ".py", ".js", ".rb", ".lua", ".pl", ".php"];

const QUOTED: &str = r#""[^"\n]*"|'[^'\n]*'"#;

/// Values in files and scripts: `key=VALUE`, `key = "VALUE"`, `"key": "VALUE"`, `--flag VALUE` and `<key>VALUE</key>`.
static ASSIGNED: LazyLock<Regex> = LazyLock::new(|| {
    let bare = r#"[^\s"'<>;&|()=-][^\s"'<>;&|()]*"#;
    compiled(&format!(
        r#"[0-9A-Za-z_]=({QUOTED}|{bare})|(?: =|["']:) ?({QUOTED})|\s--?[A-Za-z][0-9A-Za-z_-]* ({QUOTED}|{bare})|>([^<>\n]+)</"#
    ))
});

/// Values in files: the rest of a line after `key:`, `key =` or a dash, and the one word after a directive.
static REST_OF_LINE: LazyLock<Regex> = LazyLock::new(|| {
    compiled(r#"^(?:(?:- )?["']?[0-9A-Za-z_.-]+["']?(?: *= *|: +)(.+)|- (.+)|[0-9A-Za-z_.-]+ +(\S+))$"#)
});

/// Values in YAML's flow style: `{key: VALUE, …}`.
static IN_BRACES: LazyLock<Regex> =
    LazyLock::new(|| compiled(&format!(r"[{{,] *[0-9A-Za-z_.-]+: +({QUOTED}|[^\s,{{}}\[\]]+)")));

static HOST_AND_PORT: LazyLock<Regex> = LazyLock::new(|| compiled(r"^[a-z][a-z0-9.-]*:[0-9]{2,5}$"));

/// A command that prints. Its group is the redirection, if it writes a file instead of a message.
static PRINTING: LazyLock<Regex> =
    LazyLock::new(|| compiled(&format!(r#"(?-u:\b)(?:echo|printf|print)[ (](?:{QUOTED}|[^\n;&|>"'])*(>[^&])?"#)));

/// The value of a variable or of an entry named `name`, and the values in it.
pub fn of_setting(name: &str, text: &str) -> Vec<String> {
    if is_script(name, text) {
        return of_script(text);
    }
    let mut values = assigned(&ASSIGNED, text);
    values.extend(assigned(&IN_BRACES, text));
    for line in lines(text) {
        values.extend(assigned(&REST_OF_LINE, line));
        // A line of one word is a value, or a record such as `host:port:user:password`.
        if !line.contains(char::is_whitespace) && !line.ends_with([':', '>', ']']) {
            values.push(line);
        }
    }
    values.extend(Some(text.trim()).filter(|text| !text.contains('\n')));
    values.extend(tokens::random_words(text));
    unquoted(values, text)
}

/// The values that a script assigns, or passes to options.
pub fn of_script(text: &str) -> Vec<String> {
    let without_message =
        |found: &Captures<'_>| if found.get(1).is_some() { found[0].to_owned() } else { String::new() };
    let code = PRINTING.replace_all(text, without_message);
    let mut values = assigned(&ASSIGNED, &code);
    values.extend(Some(text.trim()).filter(|text| !text.contains('\n')));
    unquoted(values, text)
}

/// The values in an entry of a Secret. In any format, each word after the first of a line may be the secret.
pub fn of_secret(name: &str, text: &str) -> Vec<String> {
    let mut values = of_setting(name, text);
    if !is_script(name, text) {
        let words = lines(text).flat_map(|line| line.split_whitespace().skip(1)).filter(|word| !word.ends_with(':'));
        values.extend(unquoted(words.flat_map(|word| word.split(tokens::is_end)).collect(), text));
    }
    values
}

fn is_script(name: &str, text: &str) -> bool {
    text.starts_with("#!") || SCRIPT_ENDINGS.iter().any(|ending| name.ends_with(ending))
}

/// The lines without their indentation, except for the comments of a file.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim).filter(|line| !line.starts_with("# "))
}

fn assigned<'a>(pattern: &Regex, text: &'a str) -> Vec<&'a str> {
    let groups = pattern.captures_iter(text).filter_map(|found| found.iter().skip(1).flatten().next());
    groups.map(|value| value.as_str()).collect()
}

/// The values without their quotes. A number that could be a port counts only if it is the whole `text`.
fn unquoted(values: Vec<&str>, text: &str) -> Vec<String> {
    let values = values.into_iter().map(|value| value.trim().trim_end_matches([',', ';']).trim_matches(['"', '\'']));
    let is_wanted = |value: &&str| value.len() <= LONGEST && (!is_port(value) || *value == text.trim());
    values.filter(is_wanted).map(str::to_owned).collect()
}

/// What to search for in order to find a value: the value and its fields, such as the items of a list. The scheme, the
/// host and the port of an address are left out, because findings must be able to name a server that is missing.
pub fn searched(value: &str) -> Vec<&str> {
    if value.contains(char::is_whitespace) {
        return vec![value];
    }
    let mut searched = Vec::new();
    let mut records = Vec::new();
    match value.split_once("://") {
        Some((_, rest)) => {
            let (user_info, rest) = rest.rsplit_once('@').unwrap_or(("", rest));
            searched.extend(user_info.split_once(':').map(|(_, password)| password));
            records.extend([user_info, rest.find(['/', '?']).map_or("", |path| &rest[path..])]);
        }
        None => {
            records.extend(value.split(',').filter(|item| !HOST_AND_PORT.is_match(item)));
            searched.extend((!records.is_empty()).then_some(value));
        }
    }
    // A YAML parser takes such a first character for syntax, and its error quotes the rest.
    searched.extend(value.strip_prefix(['*', '&', '!']));
    let separators = [':', '/', '@', ',', ';', '?', '&', '|', '(', ')', '[', ']', '{', '}', '"'];
    for field in records.into_iter().flat_map(|record| record.split(separators)) {
        let assigned = field.split_once('=').map(|(_, value)| value).filter(|value| !value.is_empty());
        searched.extend(Some(assigned.unwrap_or(field)).filter(|field| !is_port(field)));
    }
    searched
}

fn is_port(text: &str) -> bool {
    text.parse::<u16>().is_ok()
}
