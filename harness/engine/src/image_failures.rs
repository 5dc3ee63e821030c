//! Finds startup failures that are caused by an image or by the test environment: an image is missing, a *packaged
//! program* differs from the real image, or the cluster cannot reach external hosts. A packaged program is a locally
//! installed program, such as `redis-server`, that runs in place of an image. Does no I/O.

use crate::release::Release;
use gauntlet_checks::startup::StartupCause;
use gauntlet_checks::startup::symptoms::{Symptom, Symptoms, exit_reason};
use gauntlet_cluster::images;
use gauntlet_cluster::startup::{Problem, WorkloadRef};
use gauntlet_findings::Error;
use gauntlet_manifests::known_images::official_image_meant;
use gauntlet_manifests::resolved_image::ResolvedImage;
use gauntlet_manifests::{list, replacement};
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::path::Path;

/// Hints on how to run an image that is not available.
pub(crate) const WAYS_OUT: [&str; 3] = [
    "give the image to the run: --image-archive FILE, from `docker save`; or --image NAME=OTHER",
    "or let the run pull it: --pull missing, `docker login`, --registry-mirror, --registry-ca, --insecure-registry",
    "or test only the manifests, with a listener in its place: --stubs",
];

/// The messages with which Bash, the container runtime and the C library report a missing command or file.
const ABSENT: [&str; 3] = ["command not found", "executable file not found", "no such file or directory"];

/// Log fragments which show that the missing file is a command that was looked up in `PATH`.
const COMMAND_ABSENT: [&str; 3] = ["not found", "env: ", "exec"];

/// Fragments of log lines, in lower case, for errors that the deployment causes with any version of the program.
const VERSION_INDEPENDENT_ERRORS: [&str; 15] = [
    "address already in use",
    "authentication failed",
    "connection refused",
    "could not create any tcp/ip sockets",
    "does not use a volume",
    "failed listening on port",
    "is not empty",
    "lock file",
    "name or service not known",
    "needs pg_upgrade",
    "no space left",
    "no such file or directory",
    "operation not permitted",
    "permission denied",
    "read-only file system",
];

/// Parts of commands that download a program's code or its dependencies.
const INSTALLS: [&str; 5] = [" install", "apk add", "git clone", "npm ci", "uv sync"];

/// How errors name the pod's own address.
const LOOPBACK: [&str; 3] = ["127.0.0.1", "localhost", "[::1]"];

/// The packaged shell. It only runs the deployment's own scripts, so its version is not blamed when a script fails.
const SHELL: &str = "busybox";

/// A problem for each container whose image does not exist.
pub(crate) fn missing(release: &Release) -> Vec<Problem> {
    let pull_problem = |object: &Value, container: &Value| {
        let image = container["image"].as_str()?;
        let ResolvedImage::Missing { message } = release.system.resolved_images.get(image)? else { return None };
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let namespace = object["metadata"]["namespace"].as_str().unwrap_or("default");
        Some(Problem {
            workload: WorkloadRef::new(text(&object["kind"]), namespace, text(&object["metadata"]["name"])),
            pod: None,
            container: Some(text(&container["name"])),
            cause: StartupCause::Image {
                image: image.to_owned(),
                reason: "ErrImagePull".to_owned(),
                message: message.clone(),
            },
        })
    };
    release
        .objects
        .iter()
        .flat_map(|object| images::containers(object).filter_map(move |container| pull_problem(object, container)))
        .collect()
}

/// The error for images that pods need and that are not available.
pub(crate) fn unavailable(release: &Release) -> Option<Error> {
    // If the contract asks for packaged programs, its author has chosen which images can run. A CronJob's image without
    // a packaged program is then not an error.
    let is_left_out = |object: &Value| object["kind"] == "CronJob" && release.system.contract.packaged_programs;
    let started = release.objects.iter().filter(|object| object["spec"]["replicas"] != 0);
    let is_unusable =
        |name: &str| matches!(release.system.resolved_images.get(name), Some(ResolvedImage::Unusable { .. }));
    let needed =
        started.flat_map(|object| images::names(object).filter(|name| !is_left_out(object) || is_unusable(name)));
    let line = |name: &str| {
        let (ResolvedImage::Unavailable { message } | ResolvedImage::Unusable { message }) =
            release.system.resolved_images.get(name)?
        else {
            return None;
        };
        let suggestion =
            official_image_meant(name).map(|official| format!("; did you mean {official}?")).unwrap_or_default();
        Some(format!("cannot run the image {name}: {message}{suggestion}"))
    };
    let lines: Vec<String> = needed.collect::<BTreeSet<_>>().into_iter().filter_map(line).collect();
    (!lines.is_empty()).then(|| WAYS_OUT.into_iter().fold(Error::harness(lines.join("\n")), Error::hint))
}

/// A container that does not start, and the evidence about why.
pub(crate) struct Failing<'a> {
    /// The container's spec.
    pub container: &'a Value,
    pub resolved: &'a ResolvedImage,
    /// The container's last log lines, and the kubelet's message.
    pub lines: &'a [String],
    /// Those lines that may bear on the failure.
    pub relevant: &'a [String],
    pub symptoms: &'a Symptoms,
    /// The external host names that the pod has tried to resolve.
    pub missed_hosts: &'a [String],
    /// Whether the program keeps exiting by itself, rather than being killed by a signal.
    pub exits: bool,
}

impl Failing<'_> {
    /// Returns the reason why the container's failure is not the deployment's fault, if there is one. `objects` are the
    /// deployment's manifests. Always `None` for a packaged program that the contract itself asks for.
    pub fn why_inconclusive(&self, objects: &[Value]) -> Option<Error> {
        if matches!(self.resolved, ResolvedImage::Packaged { because: None, .. }) {
            return None;
        }
        let last = quoted(self.lines);
        if let Some(host) = self.outside_host(objects) {
            let error = Error::harness(format!("it has looked for {host}, which is outside of the cluster{last}"));
            let replace = replacement::is_outside(&host).then(|| replacement::hint(&host));
            let allow = format!(
                "if this machine reaches it, let pods do so: --allow-host {host}:PORT; or name another server: \
                 --allow-host {host}:PORT=OTHER:PORT"
            );
            return Some(replace.into_iter().chain([allow]).fold(error, Error::hint));
        }
        let ResolvedImage::Packaged { version, .. } = self.resolved else { return None };
        let image = self.container["image"].as_str().unwrap_or_default();
        let program = version.as_deref().unwrap_or("a packaged program");
        let why = if self.lacks_file() {
            "lacks a command or a file that the image may have"
        } else if self.exits && !self.fails_in_any_version(program, image) {
            "exits for a reason that may not apply to the version of the image"
        } else {
            return None;
        };
        let error = Error::harness(format!("{program} runs in place of the image {image}, and {why}{last}"));
        Some(WAYS_OUT[..2].iter().copied().fold(error, Error::hint))
    }

    /// Whether the packaged `program`, such as `redis-server 7.0.15`, is known to fail as the image's own program
    /// would.
    fn fails_in_any_version(&self, program: &str, image: &str) -> bool {
        let is_version_independent = |line: &String| has_any(line, &VERSION_INDEPENDENT_ERRORS);
        // The catalogs of PostgreSQL differ between its versions.
        let is_of_own_tables = self.symptoms.symptom == Symptom::Schema && !self.symptoms.mentions("pg_");
        program.starts_with(SHELL)
            || is_of_own_tables
            || is_same_release(program, image)
            || exit_reason(self.lines).iter().any(is_version_independent)
    }

    fn outside_host(&self, objects: &[Value]) -> Option<String> {
        // If `db` is a Service, a name such as `db.shpo` is that Service with a misspelled namespace, not an external
        // host.
        let is_service =
            |name: &str| objects.iter().any(|object| object["kind"] == "Service" && object["metadata"]["name"] == name);
        let is_outside =
            |host: &&String| host.split_once('.').is_none_or(|(first, rest)| rest.contains('.') || !is_service(first));
        let named = self
            .missed_hosts
            .iter()
            .filter(is_outside)
            .filter(|host| self.may_have_needed(host, &is_service))
            .max_by_key(|host| self.lines.iter().any(|line| line.contains(*host)));
        named.cloned().or_else(|| self.unreachable_address().map(|address| address.to_string()))
    }

    /// Whether the container may have failed for lack of a host that its pod has looked for. Programs also look for
    /// hosts that they can do without, for example to report their use.
    fn may_have_needed(&self, host: &str, is_service: &dyn Fn(&str) -> bool) -> bool {
        let is_named = self.relevant.iter().any(|line| line.contains(host));
        let command = ["command", "args"].map(|field| self.container[field].to_string()).concat();
        match self.symptoms.symptom {
            Symptom::OutOfMemory | Symptom::Forbidden => false,
            Symptom::Silent => self.symptoms.defect().is_none(),
            Symptom::Waiting | Symptom::Rejected => true,
            Symptom::Unreachable => {
                let last = self.relevant.last().map(String::as_str).unwrap_or_default();
                let names_service = words(last).any(|word| is_service(word.split('.').next().unwrap_or(word)));
                last.contains(host) || !(names_service || has_any(last, &LOOPBACK))
            }
            Symptom::Broken => is_named || has_any(&command, &INSTALLS),
            Symptom::Schema => is_named,
            Symptom::Other => {
                is_named || self.symptoms.mentions(host) || command.contains(host) || has_any(&command, &INSTALLS)
            }
        }
    }

    /// An external IP address that the container failed to reach. A literal address leaves no DNS lookup as evidence.
    fn unreachable_address(&self) -> Option<Ipv4Addr> {
        let line = self.relevant.iter().find(|line| line.to_lowercase().contains("network is unreachable"))?;
        let settings = ["env", "command", "args"].map(|field| self.container[field].to_string()).concat();
        let words =
            [line, &settings].into_iter().flat_map(|text| text.split(|c: char| !c.is_ascii_digit() && c != '.'));
        let mut addresses = words.filter_map(|word| word.trim_end_matches('.').parse::<Ipv4Addr>().ok());
        addresses.find(|address| !address.is_loopback() && !address.is_unspecified())
    }

    /// Whether the container lacks a command or file that the real image would provide. A file that is missing from a
    /// volume does not count, because it would be missing with every image.
    fn lacks_file(&self) -> bool {
        let lacks_image_file = |line: &String| {
            let mut paths = absolute_paths(line);
            if paths.is_empty() && has_any(line, &COMMAND_ABSENT) && !line.contains("./") {
                return true;
            }
            let reason = exit_reason(self.lines);
            // A multi-line error may name the file on a different line.
            if paths.is_empty() && reason.contains(line) {
                paths = reason.iter().flat_map(|other| absolute_paths(other)).collect();
            }
            if paths.is_empty() {
                paths = self.working_directories();
            }
            !paths.iter().any(|path| self.is_on_volume(path))
        };
        self.relevant.iter().filter(|line| reports_absence(line)).any(lacks_image_file)
    }

    fn is_on_volume(&self, path: &str) -> bool {
        let mut mounts = list(self.container, "volumeMounts").filter_map(|mount| mount["mountPath"].as_str());
        mounts.any(|mount| Path::new(path).starts_with(mount))
    }

    /// The directories that the container's relative paths may start from: `workingDir`, and any `cd` in its command.
    fn working_directories(&self) -> Vec<&str> {
        let command = list(self.container, "command").chain(list(self.container, "args")).filter_map(Value::as_str);
        let script: Vec<&str> = command.flat_map(words).collect();
        let entered = script.windows(2).filter(|pair| pair[0] == "cd").map(|pair| pair[1]);
        entered.chain(self.container["workingDir"].as_str()).collect()
    }
}

/// The words of a log line or a script, without quotes and punctuation.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| letter.is_whitespace() || "'\"`‘’:;,&=()".contains(letter))
        .filter(|word| !word.is_empty())
}

/// The absolute paths in a log line. If the line begins with the path of the shell or script that printed it, that path
/// is left out.
fn absolute_paths(line: &str) -> Vec<&str> {
    let begins_with_writer = line.starts_with('/') && line.matches(": ").count() > 1;
    words(line).skip(usize::from(begins_with_writer)).filter(|word| word.starts_with('/')).collect()
}

/// Whether a log line contains one of `parts`, ignoring case. The parts must be in lower case.
fn has_any(line: &str, parts: &[&str]) -> bool {
    parts.iter().any(|part| line.to_lowercase().contains(part))
}

/// Whether the image's tag has the same major and minor version as the program. For PostgreSQL, only the major version
/// is compared.
fn is_same_release(program: &str, image: &str) -> bool {
    let Some(((name, version), (_, tag))) = program.split_once(' ').zip(image.rsplit_once(':')) else { return false };
    let parts = if name == "postgres" { 1 } else { 2 };
    let series = |text: &str| -> Vec<String> {
        text.trim_start_matches('v').split(['.', '-']).take(parts).map(str::to_owned).collect()
    };
    series(version) == series(tag)
}

/// Formats log lines for appending to a message.
pub(crate) fn quoted(lines: &[String]) -> String {
    lines.iter().map(|line| format!("\n  {line}")).collect()
}

/// Whether a log line reports a missing command or file. Shells other than Bash end the line with `NAME: not found`.
/// Lines that end with `404: not found` come from HTTP clients, and are ignored.
fn reports_absence(line: &str) -> bool {
    let name = line.trim_end().strip_suffix(": not found");
    name.is_some_and(|name| !name.ends_with("404")) || has_any(line, &ABSENT)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_checks::startup::symptoms::End;
    use serde_json::json;

    /// The message that excuses a container which has ended with this log.
    fn excuse(
        container: &Value,
        resolved: &ResolvedImage,
        log: &str,
        host: Option<&str>,
        exits: bool,
    ) -> Option<String> {
        let lines = &Vec::from_iter(log.lines().map(str::to_owned));
        let symptoms = &Symptoms::new(lines, End::Exited(None));
        let relevant = symptoms.relevant_lines();
        let missed_hosts = &Vec::from_iter(host.map(str::to_owned));
        let failing = Failing { container, resolved, lines, relevant, symptoms, missed_hosts, exits };
        let objects = [json!({"kind": "Service", "metadata": {"name": "db"}})];
        failing.why_inconclusive(&objects).map(|error| error.message)
    }

    #[test]
    fn a_host_outside_explains_only_a_failure_that_may_come_from_missing_it() {
        let real = ResolvedImage::Real { digest: String::new(), source: String::new() };
        let missed = "error: lookup stats.example: no such host";
        for (script, log, is_excused) in [
            ("", String::new(), true),
            ("", missed.to_owned(), true),
            ("", "getaddrinfo: Name or service not known".to_owned(), true),
            ("", format!("{missed}\nfatal: the archive is empty"), true),
            ("", "fatal: the price list is empty".to_owned(), false),
            ("", format!("{missed}\nImportError: no name cart"), false),
            ("pip install cart; serve", format!("{missed}\nImportError: no name cart"), true),
            ("", format!("{missed}\nERROR: relation \"carts\" does not exist"), false),
            ("", format!("{missed}\nfatal: dial tcp 127.0.0.1:5433: connection refused"), false),
            ("", format!("{missed}\nfatal: dial tcp db:5433: connection refused"), false),
        ] {
            let container = json!({"args": [script]});
            assert_eq!(excuse(&container, &real, &log, Some("stats.example"), true).is_some(), is_excused, "{log}");
        }
    }

    #[test]
    fn a_failure_is_inconclusive_for_a_host_outside_or_for_what_a_packaged_program_lacks() {
        let real = ResolvedImage::Real { digest: String::new(), source: String::new() };
        let packaged =
            |because: Option<&str>| ResolvedImage::Packaged { version: None, because: because.map(str::to_owned) };
        let container =
            json!({"image": "redis:7", "args": ["192.0.2.7"], "volumeMounts": [{"mountPath": "/settings"}]});
        for (resolved, line, host, expected) in [
            (&real, "sh: gosu: not found", None, None),
            (&real, "cannot log in", Some("login.example"), Some("looked for login.example")),
            (&real, "unknown host", Some("db.shpo"), None),
            (&real, "connect: Network is unreachable", None, Some("looked for 192.0.2.7")),
            (&packaged(Some("offline")), "sh: gosu: not found", None, Some("lacks a command")),
            (&packaged(Some("offline")), "/settings/a.conf: No such file or directory", None, None),
            (&packaged(Some("offline")), "bad directive", None, None),
            (&packaged(Some("offline")), "ERROR 404: Not Found.", None, None),
            (&packaged(Some("offline")), "status 404: not found", None, None),
            (&packaged(None), "sh: gosu: not found", Some("login.example"), None),
        ] {
            let found = excuse(&container, resolved, line, host, false);
            assert_eq!(
                found.as_ref().map(|message| expected.is_some_and(|words| message.contains(words))),
                expected.map(|_| true),
                "{found:?}"
            );
        }
    }

    #[test]
    fn a_file_that_is_absent_from_a_volume_is_not_blamed_on_the_packaged_program() {
        let resolved = &ResolvedImage::Packaged { version: None, because: Some("offline".to_owned()) };
        for (directory, script, log, lacks_image_file) in [
            ("/", "", "cat: can't open '/data/a.csv': No such file or directory", false),
            ("/", "", "/bin/sh: 1: /data/run: not found", false),
            ("/", "", "FATAL CONFIG FILE ERROR\n>>> 'dir /data/db'\nNo such file or directory", false),
            ("/data/in", "", "cat: a.csv: No such file or directory", false),
            ("/", "cd /data; cat a.csv", "cat: a.csv: No such file or directory", false),
            ("/", "cd /data && ./run", "/bin/sh: ./run: not found", false),
            ("/", "", "open server.conf: no such file or directory", true),
            ("/data", "", "cat: /database/a: No such file or directory", true),
            ("/data", "", "/data/run.sh: line 3: gosu: not found", true),
            ("/", "", "sh: tput: not found\nERROR: relation \"carts\" does not exist", false),
            ("/", "", "warning: /etc/zone: No such file or directory\nfatal: the price list is empty", false),
            ("/data", "", "env: can't execute 'bash': No such file or directory", true),
        ] {
            let container = &json!({"workingDir": directory, "command": ["sh", "-c", script],
                "volumeMounts": [{"mountPath": "/data/"}]});
            assert_eq!(excuse(container, resolved, log, None, false).is_some(), lacks_image_file, "{log}");
        }
    }

    #[test]
    fn the_exit_of_a_packaged_program_is_inconclusive_unless_its_version_does_not_matter() {
        let redis = |log, is_inconclusive| ("redis-server 7.0.15", "redis:8.4", log, is_inconclusive);
        let postgres = |log, is_inconclusive| ("postgres 15.8", "postgres:17", log, is_inconclusive);
        for (program, image, log, is_inconclusive) in [
            redis("WARNING cannot set a limit: Permission denied\nBad directive", true),
            redis("WARNING error in a setting: Permission denied\nBad directive", true),
            redis("chown: Permission denied\n*** FATAL CONFIG FILE ERROR ***\n>>> 'new yes'\nBad directive", true),
            redis("*** FATAL CONFIG FILE ERROR ***\n>>> 'dir /x'\nPermission denied", false),
            redis("Server initialized\nCan't open the append-only file: Permission denied\n ", false),
            redis("Warning: bind: Address already in use\nFailed listening on port 6379 (TCP), aborting.", false),
            redis("", true),
            postgres("ERROR:  relation \"carts\" does not exist", false),
            postgres("chmod: Operation not permitted\nFATAL: unrecognized configuration parameter", true),
            postgres("FATAL: could not open file: Permission denied\nLOG: database system is shut down", false),
            ("redis-server 7.0.15", "redis:8.4", "Bad directive or wrong number of arguments", true),
            ("redis-server 7.0.15", "redis:7", "Bad directive or wrong number of arguments", true),
            ("redis-server 7.0.15", "redis:7.0-alpine", "Bad directive or wrong number of arguments", false),
            ("redis-server 7.0.15", "redis:8.4", "Can't open the append-only file: Permission denied", false),
            ("postgres 15.8", "postgres:15.2", "unrecognized configuration parameter", false),
            ("postgres 15.8", "postgres:17", "unrecognized configuration parameter", true),
            ("busybox 1.35.0", "alpine:3.20", "the settings are incomplete", false),
        ] {
            let resolved =
                &ResolvedImage::Packaged { version: Some(program.to_owned()), because: Some("offline".to_owned()) };
            let container = &json!({"image": image});
            let names_both = |message: String| message.contains(program) && message.contains(image);
            assert_eq!(
                excuse(container, resolved, log, None, true).map(names_both),
                is_inconclusive.then_some(true),
                "{program} for {image}: {log}"
            );
        }
    }
}
