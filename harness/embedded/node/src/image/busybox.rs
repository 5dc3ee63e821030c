//! Provides the BusyBox commands for image recipes. The images `busybox` and `alpine` consist of these commands, and
//! all images that are based on Alpine contain them. BusyBox is mounted over the host's programs of the same names,
//! which take other options and behave differently.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use super::base::{PATH, image};
use super::{ImageSpec, RecipeFile, normalise};

const BUSYBOX: &str = "/bin/busybox";

/// The container directory that comes first in `PATH`. It has the commands that cannot be mounted over the host's, and
/// those that `apk add` has installed.
const REPLACEMENTS: &str = "/busybox";

/// The container directory below which the host's own `/bin` and `/usr/bin` remain.
const HOST: &str = "/.host";

/// The script for the [`ADAPTED`] applets.
const APPLET: &str = include_str!("entrypoints/applet.sh");

/// The applets that differ between Debian's BusyBox and that of the images.
const ADAPTED: [&str; 12] =
    ["awk", "date", "find", "netstat", "pidof", "ps", "setsid", "tar", "time", "timeout", "wget", "xargs"];

/// The applets for which the host's programs stay. Debian's BusyBox would run its own shell for `env sh`, and the
/// recipes' entrypoints need options of `setpriv` that it lacks.
const OF_HOST: [&str; 4] = ["busybox", "env", "setpriv", "sh"];

const ACCOUNTS: &str = include_str!("entrypoints/accounts.pl");
const CRON: &str = include_str!("entrypoints/cron.sh");
const NC: &str = include_str!("entrypoints/nc.pl");

/// A wrapper for BusyBox's `nslookup`, which fails unless the name exists in every search domain. Scripts often loop
/// until `nslookup` succeeds, so the wrapper falls back to `getent`.
const NSLOOKUP: &str = "#!/bin/sh\nbusybox nslookup \"$@\" || getent hosts \"$1\" > /dev/null\n";

/// The commands that probes and scripts commonly use in images such as `redis:7-alpine`.
const IN_ALPINE_VARIANTS: [&str; 5] = ["apk", "ash", "nc", "nslookup", "wget"];

/// Commands that Alpine has in `/sbin` or `/usr/sbin`, where scripts call them by path.
const ADMIN_COMMANDS: [&str; 6] = ["addgroup", "adduser", "apk", "crond", "delgroup", "deluser"];

/// Alpine's directories below `/etc` for `crond`.
const CRON_DIRECTORIES: [&str; 6] =
    ["crontabs", "periodic/15min", "periodic/hourly", "periodic/daily", "periodic/weekly", "periodic/monthly"];

/// The applets of the host's BusyBox; empty if it is not installed.
static COMMANDS: LazyLock<Vec<String>> = LazyLock::new(|| {
    let listed = Command::new(BUSYBOX).arg("--list").output().map(|output| output.stdout).unwrap_or_default();
    String::from_utf8_lossy(&listed).lines().map(str::to_owned).collect()
});

pub(super) fn recipe() -> ImageSpec {
    ImageSpec {
        cmd: vec!["sh".into()],
        ..image(&["alpine:*", "busybox:*", "registry.k8s.io/e2e-test-images/busybox:*"])
    }
}

/// The kind of a BusyBox-based image, which decides the commands that its containers get.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Tools {
    /// The image is BusyBox.
    BusyBox,
    /// The image is Alpine, alone or with further tools.
    Alpine,
    /// The image is the Alpine variant of another program, such as `redis:7-alpine`.
    AlpineVariant,
}

fn tools(image: &str) -> Option<Tools> {
    let image = normalise(image);
    let (path, tag) = image.rsplit_once(':').unwrap_or((&image, ""));
    match path.rsplit('/').next() {
        Some("busybox") => Some(Tools::BusyBox),
        Some("alpine" | "nats-box") => Some(Tools::Alpine),
        _ => tag.contains("alpine").then_some(Tools::AlpineVariant),
    }
}

/// Replacement scripts for commands whose BusyBox version does not work here.
fn replacements() -> Vec<(&'static str, &'static str)> {
    let accounts = ["addgroup", "adduser", "delgroup", "deluser"].map(|name| (name, ACCOUNTS));
    let others = [("nc", NC), ("nslookup", NSLOOKUP), ("crond", CRON), ("crontab", CRON)];
    [&accounts[..], &others, &[("apk", include_str!("entrypoints/apk.sh"))]].concat()
}

/// Returns the variables of a container's `recipe`, with [`REPLACEMENTS`] first in `PATH` if the image has BusyBox.
pub fn environment(image: &str, recipe: &ImageSpec) -> Vec<(String, String)> {
    let mut variables = recipe.env.clone();
    if recipe.real.is_none() && tools(image).is_some() {
        for (_, path) in variables.iter_mut().filter(|(name, _)| name == "PATH") {
            *path = format!("{REPLACEMENTS}:{path}");
        }
    }
    variables
}

/// Returns the paths at which BusyBox hides the host's programs in `directories`, each with the applet's name.
fn hidden<'a>(commands: &'a [String], directories: &str) -> BTreeMap<PathBuf, &'a str> {
    let replacements = replacements();
    let mut hidden = BTreeMap::new();
    for name in commands.iter().map(String::as_str) {
        if OF_HOST.contains(&name) || replacements.iter().any(|(replaced, _)| *replaced == name) {
            continue;
        }
        for directory in directories.split(':') {
            let Ok(file) = Path::new(directory).join(name).canonicalize() else { continue };
            // A mount follows links, and the file behind this one may serve other commands too.
            let path = if file.ends_with(name) { file } else { Path::new(REPLACEMENTS).join(name) };
            hidden.insert(path, name);
        }
    }
    hidden
}

/// Adds the mounts that hide the host's programs, and those through which scripts still reach these programs.
fn hide_programs(additions: &mut ImageSpec) {
    static HIDDEN: LazyLock<BTreeMap<PathBuf, &str>> = LazyLock::new(|| hidden(&COMMANDS, PATH));
    for (path, name) in HIDDEN.iter() {
        if ADAPTED.contains(name) {
            additions.wrappers.push((path.clone(), APPLET.to_owned()));
        } else {
            additions.files.push(RecipeFile { host: BUSYBOX.into(), container: path.clone() });
        }
    }
    for directory in ["bin", "usr/bin"] {
        additions
            .files
            .push(RecipeFile { host: Path::new("/").join(directory), container: Path::new(HOST).join(directory) });
    }
}

/// Returns the files to add to a container, each with its path and content. Most are scripts for commands that the real
/// image has but this machine lacks. The others include the scripts of [`replacements`].
fn scripts(tools: Tools, commands: &[String]) -> Vec<(PathBuf, String)> {
    let replacements = replacements();
    let script = |directory: &str, name: &str| {
        let text = match replacements.iter().find(|(replacement, _)| *replacement == name) {
            Some((_, text)) => (*text).to_owned(),
            None if ADAPTED.contains(&name) => APPLET.to_owned(),
            None => format!("#!/bin/sh\nexec busybox {name} \"$@\"\n"),
        };
        (Path::new(directory).join(name), text)
    };
    let is_missing = |name: &&str| !PATH.split(':').any(|directory| Path::new(directory).join(name).exists());
    let release = (PathBuf::from("/etc/alpine-release"), "3.20.0\n".to_owned());
    if tools == Tools::AlpineVariant {
        // Add only the most common commands, since each script needs its own mount.
        let missing = IN_ALPINE_VARIANTS.into_iter().filter(is_missing);
        return missing.map(|name| script("/bin", name)).chain([release]).collect();
    }
    let missing = commands.iter().map(String::as_str).chain(["apk"]).filter(is_missing);
    let mut all: Vec<(PathBuf, String)> = missing.map(|name| script("/bin", name)).collect();
    all.extend(replacements.iter().map(|(name, _)| script(REPLACEMENTS, name)));
    if tools == Tools::Alpine {
        let directory = |name: &str| if name == "apk" { "/sbin" } else { "/usr/sbin" };
        all.extend(ADMIN_COMMANDS.map(|name| script(directory(name), name)));
        // Mounting a placeholder file creates each directory, and the directory is writable.
        all.extend(CRON_DIRECTORIES.map(|directory| (Path::new("/etc").join(directory).join(".keep"), String::new())));
        all.push(release);
    }
    all
}

/// Returns the files and scripts to add to the recipe of an image that contains BusyBox; for other images, the result
/// is empty. `may_set_sysctls` is set for a privileged container without host access. Such a container gets a `sysctl`
/// that reports success but leaves the host's kernel unchanged.
pub fn additions(image: &str, may_set_sysctls: bool) -> ImageSpec {
    let mut additions = ImageSpec::default();
    let Some(tools) = tools(image) else { return additions };
    // Mount bash as `sh`. The real image's `sh` supports `pipefail`, `[[`, `source` and `echo -e`, which Debian's `sh`
    // lacks. The shell of Debian's BusyBox is no alternative, because it would run its own commands instead of the
    // replacement scripts.
    if let Ok(bash) = Path::new("/bin/bash").canonicalize()
        && let Ok(sh) = Path::new("/bin/sh").canonicalize()
    {
        additions.files.extend((bash != sh).then_some(RecipeFile { host: bash, container: sh }));
    }
    if may_set_sysctls {
        let sysctl = include_str!("entrypoints/sysctl.sh").to_owned();
        additions.scripts.push((Path::new(REPLACEMENTS).join("sysctl"), sysctl));
    }
    if !COMMANDS.is_empty() {
        additions.scripts.extend(scripts(tools, &COMMANDS));
        hide_programs(&mut additions);
    }
    additions
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader};

    use super::super::builtin::tests::run;
    use super::*;

    #[test]
    fn images_are_known_to_have_busybox_by_their_name_or_tag() {
        for (image, expected) in [
            ("busybox", Some(Tools::BusyBox)),
            ("registry.example:5000/library/alpine:3.20", Some(Tools::Alpine)),
            ("natsio/nats-box:0.14", Some(Tools::Alpine)),
            ("redis:7-alpine", Some(Tools::AlpineVariant)),
            ("redis:7", None),
            ("alpine.example/shop:1", None),
        ] {
            assert_eq!(tools(image), expected, "{image}");
        }
    }

    #[test]
    fn commands_that_this_machine_lacks_are_those_of_busybox() {
        let scripts = scripts(Tools::Alpine, &["cat".to_owned(), "not-on-any-machine".to_owned()]);
        let has = |path: &str| scripts.iter().any(|(at, _)| at == Path::new(path));
        assert!(has("/bin/not-on-any-machine") && has("/busybox/nc") && !has("/bin/cat"));
        assert!(has("/usr/sbin/crond") && has("/sbin/apk") && has("/etc/alpine-release"));
    }

    #[test]
    fn applets_hide_the_programs_of_this_machine_but_not_the_targets_of_its_links() {
        let dir = tempfile::tempdir().unwrap();
        let directory = dir.path().canonicalize().unwrap();
        for name in ["mawk", "nc", "sh", "wget"] {
            std::fs::write(directory.join(name), "").unwrap();
        }
        std::os::unix::fs::symlink("mawk", directory.join("awk")).unwrap();
        let commands = ["awk", "httpd", "nc", "sh", "wget"].map(str::to_owned);
        let expected = BTreeMap::from([("/busybox/awk".into(), "awk"), (directory.join("wget"), "wget")]);
        assert_eq!(hidden(&commands, directory.to_str().unwrap()), expected);
    }

    #[test]
    fn an_adapted_applet_is_that_of_busybox_unless_debian_has_left_out_what_it_needs() {
        let host = tempfile::tempdir().unwrap();
        let script = r#"mkdir -p "$0/usr/bin"; cd "$0/usr/bin"
            for name in date find mawk tar timeout; do printf '#!/bin/sh\necho host %s "$@"\n' $name > $name; done
            chmod +x *"#;
        assert!(Command::new("sh").args(["-ec", script]).arg(host.path()).status().unwrap().success());
        let script = APPLET.replace(HOST, host.path().to_str().unwrap());
        for (command, expected) in [
            ("wget --spider http://web", "busybox wget --spider http://web"),
            ("wget -qT2 -O- http://web", "host timeout 2 busybox wget -q -O- http://web"),
            ("wget -OTEXT --timeout=3 http://web", "host timeout 3 busybox wget -OTEXT http://web"),
            ("wget -T 4 http://web", "host timeout 4 busybox wget http://web"),
            ("date -d yesterday", "busybox date -d yesterday"),
            ("date +%s%3N", "host date +%s%3N"),
            ("find . -printf %p", "busybox find . -printf %p"),
            ("find . -delete", "host find . -delete"),
            ("tar czf a.tgz data", "busybox tar czf a.tgz data"),
            ("tar czf a.tgz --exclude=tmp data", "host tar czf a.tgz --exclude=tmp data"),
            ("tar -xf a.tgz", "host tar -xf a.tgz"),
            ("awk /^a/", "busybox awk /^a/"),
            ("awk {print(2^$1)}", "host mawk {print(2^$1)}"),
            ("timeout -s KILL 2 cat sh", "busybox timeout -s KILL 2 cat sh"),
        ] {
            let words: Vec<&str> = command.split(' ').collect();
            let entrypoint = ["bash", "-c", &script, words[0]].map(str::to_owned);
            let printed = run(&entrypoint, &words[1..], &[("busybox", r#"echo busybox "$@""#)]);
            assert_eq!(printed.trim_end(), expected);
        }
        let entrypoint = ["bash", "-c", &script, "timeout"].map(str::to_owned);
        let printed = run(&entrypoint, &["2", "nc", "-z"], &[("busybox", r#"echo "$3""#), ("nc", "")]);
        assert!(printed.ends_with("/nc\n"), "{printed}");
    }

    #[test]
    fn packages_of_alpine_are_the_programs_of_this_machine() {
        let has = |arguments: &[&str]| {
            let script = include_str!("entrypoints/apk.sh");
            Command::new("sh").args(["-c", script, "apk"]).args(arguments).output().unwrap().status.success()
        };
        assert!(has(&["update"]) && has(&["add", "--no-cache", "-t", ".tools", "ca-certificates", "sed=4.9"]));
        assert!(!has(&["add", "sed", "no-such-program"]));
    }

    #[test]
    fn nslookup_succeeds_once_the_name_is_there_in_one_domain() {
        let entrypoint = ["sh", "-c", &format!("{NSLOOKUP}[ $? = 0 ] && echo found"), "nslookup"].map(str::to_owned);
        let programs = [("busybox", "exit 1"), ("getent", r#"[ "$2" = db ]"#)];
        assert_eq!(run(&entrypoint, &["db"], &programs), "found\n");
        assert_eq!(run(&entrypoint, &["cache"], &programs), "");
    }

    #[test]
    fn nc_detects_a_listening_port() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port().to_string();
        let looks = |arguments: &[&str]| {
            Command::new("perl").args(["-e", NC, "--"]).args(arguments).output().unwrap().status.success()
        };
        assert!(looks(&["-z", "127.0.0.1", &port]) && looks(&["-zv", "-w", "2", "127.0.0.1", &port]));
        drop(listener);
        assert!(!looks(&["-vz", "-w1", "127.0.0.1", &port]));
    }

    #[test]
    fn nc_serves_every_client_with_a_program_and_says_where() {
        let mut server = Command::new("perl")
            .args(["-e", NC, "--", "-lkv", "-s", "127.0.0.1", "-e", "cat"])
            .stderr(std::process::Stdio::piped())
            .spawn()
            .unwrap();
        let mut line = String::new();
        // Kept open until the end, since the server keeps writing to it.
        let mut stderr = BufReader::new(server.stderr.take().unwrap());
        stderr.read_line(&mut line).unwrap();
        let port = line.split([':', ' ']).find(|word| word.parse::<u16>().is_ok()).map(str::to_owned);
        let echoes = [1, 2].map(|_| {
            let ask = r#"echo hi | perl -e "$0" -- -w 5 127.0.0.1 "$1""#;
            let output = Command::new("sh").args(["-c", ask, NC, port.as_deref().unwrap_or_default()]).output();
            String::from_utf8(output.unwrap().stdout).unwrap()
        });
        server.kill().unwrap();
        server.wait().unwrap();
        assert_eq!(echoes, ["hi\n", "hi\n"], "{line}");
    }

    #[test]
    fn accounts_are_made_with_the_options_of_busybox() {
        let dir = tempfile::tempdir().unwrap();
        let etc = dir.path().display().to_string();
        for name in ["passwd", "group"] {
            std::fs::write(dir.path().join(name), "").unwrap();
        }
        let text = ACCOUNTS.replace("'/etc'", &format!("'{etc}'"));
        let succeeds = |name: &str, arguments: &[&str]| {
            let program = dir.path().join(name);
            std::fs::write(&program, &text).unwrap();
            Command::new("perl").arg(program).args(arguments).output().unwrap().status.success()
        };
        assert!(succeeds("adduser", &["-DH", "bob"]) && !succeeds("adduser", &["-DH", "bob"]));
        assert!(succeeds("addgroup", &["-g", "5000", "team"]) && succeeds("addgroup", &["bob", "team"]));
        let read = |name: &str| std::fs::read_to_string(dir.path().join(name)).unwrap();
        assert_eq!(read("passwd"), "bob:x:1000:1000:Linux User,,,:/home/bob:/bin/sh\n");
        assert_eq!(read("group"), "bob:x:1000:\nteam:x:5000:bob\n");
        assert!(succeeds("deluser", &["bob"]) && succeeds("delgroup", &["team"]));
        assert_eq!(read("passwd") + &read("group"), "");
    }
}
