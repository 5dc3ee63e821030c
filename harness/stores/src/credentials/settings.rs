//! Finds credentials for any kind of store in a container's settings: in URLs, and under names such as `DB_PASSWORD`.

use super::given::Given;
use gauntlet_model::credentials::Credentials;
use percent_encoding::percent_decode_str;
use regex::Regex;
use std::sync::LazyLock;

/// Matches a URL's scheme, credentials and first path segment. The scheme is optional, since Go's MySQL driver uses
/// none.
static URL: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?:([a-z0-9+]+)://([^[:space:]@"',]+)@|([^[:space:]@"'=]+)@tcp\()[^[:space:]/"',]*/?([[:word:]-]*)"#)
        .expect("it is valid")
});

/// Matches the database in a URL without credentials, such as a JDBC URL.
static DATABASE_URL: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?:postgres|postgresql|mysql|mariadb)://[^[:space:]/@"']+/([[:word:]-]+)"#).expect("it is valid")
});

/// Matches the separator and the value that follow the name in `NAME: VALUE`, `NAME=VALUE` or `--NAME VALUE`.
static VALUE: LazyLock<Regex> = LazyLock::new(|| {
    let value = r#""[^"\n]*"|'[^'\n]*'|\$\([^)\n]*\)|\$\{[^}\n]*\}|[^[:space:],;&{}\[\]"']+"#;
    Regex::new(&format!(r#"^["']?(?: *([=:]) *| +)({value})"#)).expect("it is valid")
});

/// Matches a setting's name whose ending suggests a [`Role`], such as `DB_USER` or `--password`.
static NAME: LazyLock<Regex> = LazyLock::new(|| {
    let endings: Vec<&str> = ENDINGS.iter().flat_map(|(_, endings)| endings.iter().copied()).collect();
    Regex::new(&format!(r"(?i-u)[\w.-]*(?:{})\b", endings.join("|"))).expect("it is valid")
});

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    User,
    Password,
    Token,
    Database,
}

const ENDINGS: [(Role, &[&str]); 4] = [
    (Role::User, &["username", "user"]),
    (Role::Password, &["password", "passwd", "pass", "pwd"]),
    (Role::Token, &["token", "auth"]),
    (Role::Database, &["database", "dbname", "db_name", "db"]),
];

/// Values that mark a setting as an on/off switch, even if its name suggests a user or a password.
const SWITCHES: [&str; 7] = ["", "yes", "no", "true", "false", "on", "off"];

/// Credentials, which may lack their user or their password.
pub struct Found {
    pub credentials: Credentials,
    /// The scheme of the URL, or the name of the setting, in which the credentials were found.
    pub label: String,
    /// Whether the credentials are tried only if `label` names this kind of store. True for URLs and most tokens.
    pub is_specific: bool,
}

struct Setting {
    /// The setting's name without the suffix that gives its role, such as `PASSWORD`.
    stem: String,
    role: Role,
    value: String,
}

impl Setting {
    fn new(name: &str, value: &str) -> Option<Self> {
        // These are a shell's working directories, not passwords.
        if ["PWD", "OLDPWD"].contains(&name) {
            return None;
        }
        let name = name.trim_start_matches('-').to_lowercase();
        let stem = |endings: &[&str]| endings.iter().find_map(|ending| name.strip_suffix(ending)).map(str::to_owned);
        let (role, stem) = ENDINGS.iter().find_map(|(role, endings)| Some((*role, stem(endings)?)))?;
        let value = value.trim_end_matches('\n');
        (!SWITCHES.contains(&value) && !value.contains('\n')).then(|| Self { stem, role, value: value.to_owned() })
    }
}

/// All credentials in a container's variables, arguments and files.
pub fn credential_sets(container: &Given) -> Vec<Found> {
    // Each variable and file may itself be one setting, such as `DB_PASSWORD`. `DB_PASSWORD_FILE` names the file with
    // the value.
    let named_settings = container.variables.iter().chain(&container.files).filter_map(|(name, value)| {
        match name.strip_suffix("_FILE") {
            Some(name) => Setting::new(name, container.file(value)?),
            None => Setting::new(name, value),
        }
    });
    let mut all = paired(&container.name, &named_settings.collect::<Vec<_>>());
    for (name, text) in container.texts() {
        let origin = format!("{} {name}", container.name);
        all.extend(in_urls(&origin, &container.expanded(&text)));
        all.extend(paired(&origin, &in_text(container, &text)));
    }
    let databases = databases_of_urls(container);
    all.into_iter().flat_map(|found| with_databases(found, &databases)).collect()
}

fn databases_of_urls(container: &Given) -> Vec<String> {
    let mut databases = Vec::new();
    for (_, text) in container.texts() {
        databases.extend(DATABASE_URL.captures_iter(&container.expanded(&text)).map(|url| url[1].to_owned()));
    }
    databases
}

/// If `found` has a user but no database, returns a copy for each of `databases`, followed by the original.
fn with_databases(found: Found, databases: &[String]) -> Vec<Found> {
    let lacks_database = found.credentials.user.is_some() && found.credentials.database.is_none();
    let with = |database: &String| Found {
        credentials: Credentials { database: Some(database.clone()), ..found.credentials.clone() },
        label: found.label.clone(),
        is_specific: found.is_specific,
    };
    let mut all: Vec<Found> = databases.iter().filter(|_| lacks_database).map(with).collect();
    all.push(found);
    all
}

fn in_urls(origin: &str, text: &str) -> Vec<Found> {
    let decoded = |part: &str| (!part.is_empty()).then(|| percent_decode_str(part).decode_utf8_lossy().into_owned());
    let mut all = Vec::new();
    for url in text.lines().filter(|line| line.contains('@')).flat_map(|line| URL.captures_iter(line)) {
        let credentials = url.get(2).or(url.get(3)).map_or("", |capture| capture.as_str());
        let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
        let [user, password, database] = [user, password, &url[4]].map(decoded);
        let credentials = Credentials { origin: origin.to_owned(), user, password, database, ..Credentials::default() };
        all.push(Found {
            credentials,
            label: url.get(1).map_or("mysql", |capture| capture.as_str()).to_owned(),
            is_specific: true,
        });
    }
    all
}

/// The settings in the lines of a configuration file, a script or a command.
fn in_text(container: &Given, text: &str) -> Vec<Setting> {
    let mut all = Vec::new();
    for line in text.lines().filter(|line| !line.trim_start().starts_with('#')) {
        for name in NAME.find_iter(line) {
            let Some(found) = VALUE.captures(&line[name.end()..]) else { continue };
            let value = container.expanded(found[2].trim_matches(['"', '\'']));
            let is_option = name.as_str().starts_with('-') && !found[2].starts_with('-');
            // A value that still begins with `$` is a password hash or a script's variable.
            if (found.get(1).is_some() || is_option) && !value.starts_with('$') {
                all.extend(Setting::new(name.as_str(), &value));
            }
        }
    }
    all
}

/// Pairs each password with the nearest user before it and the nearest user after it. The names of their settings must
/// have the same stem, as `DB_USER` and `DB_PASSWORD` do. Each user is also returned without a password.
fn paired(origin: &str, settings: &[Setting]) -> Vec<Found> {
    let mut all = Vec::new();
    for (index, Setting { stem, role, value }) in settings.iter().enumerate() {
        let is_user = |setting: &&Setting| setting.role == Role::User && setting.stem == *stem;
        let around = [settings[..index].iter().rfind(is_user), settings[index..].iter().find(is_user)];
        let mut users: Vec<Option<String>> =
            around.into_iter().flatten().map(|setting| Some(setting.value.clone())).collect();
        match role {
            Role::Database => continue,
            Role::User => users = vec![Some(value.clone())],
            Role::Password if !users.is_empty() => {}
            Role::Password | Role::Token => users.push(None),
        }
        let database =
            settings.iter().find(|setting| setting.role == Role::Database && stem.starts_with(&setting.stem));
        let credentials = Credentials {
            origin: format!("{origin} {stem}"),
            password: (*role != Role::User).then(|| value.clone()),
            database: database.map(|database| database.value.clone()),
            ..Credentials::default()
        };
        let is_specific = *role == Role::Token && !stem.is_empty();
        for user in users {
            all.push(Found {
                credentials: Credentials { user, ..credentials.clone() },
                label: stem.clone(),
                is_specific,
            });
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::super::given::Relation;
    use super::*;

    #[test]
    fn a_url_without_credentials_names_their_database() {
        let items = ["SOURCE_URL=jdbc:postgresql://db:5432/bills?ssl=true", "SOURCE_USER=app", "SOURCE_PASSWORD=safe"];
        let found = credential_sets(&Given::from_items(Relation::Caller, &items));
        let credentials = found
            .into_iter()
            .map(|found| found.credentials)
            .find(|credentials| credentials.password.is_some())
            .unwrap();
        assert_eq!(credentials.database.as_deref(), Some("bills"));
    }

    #[test]
    fn credentials_are_found_wherever_a_program_may_take_them() {
        for items in [
            &["CACHE_USERNAME=app", "MAIL_USER=other", "CACHE_PASSWORD=s@fe"][..],
            &["URL=rediss://app:s%40fe@cache:6379/0"],
            &["PGUSER=app", "PGPASSWORD_FILE=/s/word", "/s/word=s@fe\n"],
            &["/s/username=app", "/s/password=s@fe"],
            &["WORD=s@fe", "--db-user=app", "--db-pass", "$(WORD)"],
            &["/w=s@fe", "run --user app --password \"$(cat /w)\""],
            &["DSN=host=db user=app password=s@fe"],
            &["/app.yaml=cache:\n  username: app\n  password: 's@fe'\n"],
            &["W=s@fe", r#"/n.conf={"users": [{"password": "x", "user": "sys"}, {"password": $W, "user": "app"}]}"#],
        ] {
            let found = credential_sets(&Given::from_items(Relation::Caller, items));
            let mut pairs =
                found.iter().map(|found| (found.credentials.user.as_deref(), found.credentials.password.as_deref()));
            assert!(pairs.any(|pair| pair == (Some("app"), Some("s@fe"))), "{items:?}");
        }
    }

    #[test]
    fn prose_comments_hashes_and_switches_are_no_passwords() {
        let items = ["ALLOW_EMPTY_PASSWORD=yes", "/a=# password: old\necho the password expired\npassword: $2a$11$abc"];
        assert!(credential_sets(&Given::from_items(Relation::Server, &items)).is_empty());
    }
}
