//! Runs `kustomize build` or `kubectl kustomize`, and shortens their error messages to the root cause.

use super::references::{References, is_address};
use super::tools::Tool;
use super::{NotRendered, Rendered, Renderer, downloads, git, helm_charts, parse};
use gauntlet_findings::{Error, suggest};
use gauntlet_machine::confinement::{Confined, denied_in};
use gauntlet_model::contract::model::LoadRestrictor;
use std::ffi::OsStr;
use std::path::Path;
use std::process::Output;

pub(super) async fn build(
    overlay: &Path,
    renderer: Renderer,
    restrictor: LoadRestrictor,
    api_versions: &[String],
) -> Result<Rendered, NotRendered> {
    let restrictor = format!("--load-restrictor={}", restrictor.as_str());
    let command = match renderer {
        Renderer::Kustomize { .. } => ["kustomize", "build", &restrictor],
        _ => ["kubectl", "kustomize", &restrictor],
    };
    let references = References::from_directory(overlay);
    let output_without_helm = if references.has_charts() { None } else { Some(run(command, overlay).await?) };
    // A remote base may have charts too, which shows only when kustomize asks for `--enable-helm`. In that case, run it
    // again with Helm.
    let output = match output_without_helm
        .filter(|output| !String::from_utf8_lossy(&output.stderr).contains("must specify --enable-helm"))
    {
        Some(output) => output,
        None => helm_charts::run(confined(command[0])?, [command[1], command[2]], overlay, api_versions).await?,
    };
    if !output.status.success() {
        let command = command.join(" ") + if references.has_charts() { " --enable-helm" } else { "" };
        return Err(failure(overlay, &command, &String::from_utf8_lossy(&output.stderr)));
    }
    let text = String::from_utf8_lossy(&output.stdout);
    Ok(Rendered { objects: parse(&overlay.display().to_string(), &text)?, by: renderer })
}

/// Prepares a sandbox in which kustomize or kubectl may read the repository and fetch remote bases.
fn confined(program: &str) -> Result<Confined, Error> {
    git::with_git(Confined::new(program)?.with_repository().with_downloads())
}

async fn run([program, verb, restrictor]: [&str; 3], overlay: &Path) -> Result<Output, NotRendered> {
    // A relative path could be taken for an option or a remote base.
    let path = gauntlet_machine::confinement::resolve(overlay)?;
    let ended = confined(program)?.output([OsStr::new(verb), OsStr::new(restrictor), path.as_os_str()]).await;
    let ended = ended.map_err(|error| error.doing(format!("{} does not render", overlay.display())))?;
    ended.map_err(|limit| NotRendered::Exceeded { overlay: overlay.to_owned(), limit })
}

fn failure(overlay: &Path, command: &str, stderr: &str) -> NotRendered {
    if let Some((file, root)) = outside_file(stderr) {
        return NotRendered::OutsideFile { root: root.into(), file: file.into() };
    }
    if stderr.contains("external plugins disabled") {
        return Tool::KustomizePlugins.refusal(overlay);
    }
    if let Some((address, why)) = fetch_failure(&message(stderr)) {
        return downloads::unavailable(address, why);
    }
    if let Some(withheld) = denied_in(&message(stderr)) {
        return withheld.doing(format!("{} does not render", overlay.display())).into();
    }
    let (why, advice) = reason(stderr);
    let error = Error::input(format!("{} does not render: {why}", overlay.display()));
    let command = format!("see it for yourself: {command} {}", overlay.display());
    advice.into_iter().chain([command]).fold(error, Error::hint).into()
}

/// Extracts the error message from stderr. If the error is part of a log line, returns only the value after `err=`.
fn message(stderr: &str) -> String {
    let stderr = stderr.trim();
    let quoted = stderr.split_once("err=").and_then(|(_, error)| serde_json::from_str::<String>(error).ok());
    // A multi-line error is enclosed in angle brackets.
    let multi_line = stderr.split_once("err=<").map(|(_, error)| error.trim_end_matches('>').trim());
    quoted.as_deref().or(multi_line).unwrap_or(stderr).to_owned()
}

/// Parts of the errors of kustomize's HTTP client and of git, with their meaning.
const FETCH_ERRORS: [(&str, &str); 11] = [
    ("dial tcp: lookup ", "its host cannot be found"),
    ("Could not resolve host", "its host cannot be found"),
    ("proxyconnect", "the proxy does not answer"),
    ("connection refused", "the connection was refused"),
    ("i/o timeout", "the connection timed out"),
    ("timeout running", "git timed out"),
    ("no 'git' program", "git is not installed"),
    ("couldn't find remote ref", "its repository has no such revision"),
    ("status code", "its server answers with an error"),
    ("git fetch", "`git fetch` fails; git has your credentials only if --allow-read names them"),
    ("Get \"", "the request fails"),
];

/// The address that cannot be fetched, and why.
fn fetch_failure(message: &str) -> Option<(&str, &'static str)> {
    // Kustomize first tries to load each base as a file, and keeps the error of that attempt in the message even if the
    // base then loads. So only the error of the innermost kustomization counts.
    let innermost = message.rsplit("recursed ").next()?;
    let (_, why) = FETCH_ERRORS.into_iter().find(|(part, _)| innermost.contains(part))?;
    Some((innermost.split([' ', '\n', '`', '\'', '"', '\\']).find(|word| is_address(word))?, why))
}

/// The file that the load restrictor has refused, and the directory of the kustomization that reads it.
fn outside_file(stderr: &str) -> Option<(&str, &str)> {
    let (file, rest) = stderr.rsplit_once("security; file '")?.1.split_once("' is not in or below '")?;
    Some((file, rest.split_once('\'')?.0))
}

/// Returns a short reason why a kustomization does not render, and a hint if the fix is clear. For a missing file,
/// kustomize lists every way in which it tried to load the file, and the reason only names the file.
fn reason(stderr: &str) -> (String, Option<String>) {
    let stderr = message(stderr);
    let missing = stderr.split_once("open ").and_then(|(_, rest)| rest.split_once(": no such file or directory"));
    let unknown = stderr.split_once("unknown field \"").and_then(|(_, rest)| rest.split_once('"'));
    match (missing, unknown) {
        (Some((file, _)), ..) => (format!("it refers to {file}, which does not exist"), None),
        (_, Some((field, _))) => {
            let meant = suggest::closest(field, FIELDS).map(|meant| format!("did you mean `{meant}`?"));
            let advice = meant.unwrap_or_else(|| "remove it, or correct its name".to_owned());
            (format!("kustomize knows no field `{field}`"), Some(advice))
        }
        _ => (stderr.trim_start_matches("Error: ").to_owned(), None),
    }
}

/// Fields of a kustomization that are often misspelt.
const FIELDS: [&str; 20] = [
    "apiVersion",
    "kind",
    "metadata",
    "resources",
    "components",
    "patches",
    "images",
    "replicas",
    "namespace",
    "namePrefix",
    "nameSuffix",
    "labels",
    "commonAnnotations",
    "configMapGenerator",
    "secretGenerator",
    "generatorOptions",
    "replacements",
    "transformers",
    "generators",
    "helmCharts",
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn render_errors_are_reduced_to_their_cause() {
        for (stderr, expected, advice) in [
            (
                r#"E1220 12:55:09.6 23405 run.go:72] "command failed" err="accumulating resources: accumulation err='accumulating resources from 'a.yaml': open /x/a.yaml: no such file or directory': must build at directory""#,
                "it refers to /x/a.yaml, which does not exist",
                None,
            ),
            (
                r#"E1220 12:55:09.1 23386 run.go:72] "command failed" err="invalid Kustomization: yaml: line 1: did not find expected ','""#,
                "invalid Kustomization: yaml: line 1: did not find expected ','",
                None,
            ),
            (
                r#"E1221 23:26:58.3 7152 run.go:72] "command failed" err="invalid Kustomization: json: unknown field \"resorces\"""#,
                "kustomize knows no field `resorces`",
                Some("did you mean `resources`?"),
            ),
            (
                "Error: invalid Kustomization: json: unknown field \"foo\"",
                "kustomize knows no field `foo`",
                Some("remove it, or correct its name"),
            ),
            ("E1221 \"command failed\" err=<\n\tno such patch\n >", "no such patch", None),
            ("Error: no matches for Id Deployment.v1.apps/api\n", "no matches for Id Deployment.v1.apps/api", None),
        ] {
            assert_eq!(reason(stderr), (expected.to_owned(), advice.map(str::to_owned)));
        }
    }

    #[test]
    fn only_a_base_that_was_not_fetched_is_unavailable() {
        let address = "https://example.com/a";
        let first = format!("accumulation err='accumulating resources from '{address}': Get \"{address}\": EOF'");
        for (message, expected) in [
            (format!("{first}: failed to run 'git fetch --depth=1 {address} HEAD'"), Some(address)),
            (format!("{first}: recursed accumulation of path '/tmp/a': invalid Kustomization"), None),
            ("failed to run 'git fetch file:///a': transport 'file' not allowed".to_owned(), None),
        ] {
            assert_eq!(fetch_failure(&message).map(|(address, _)| address), expected, "{message}");
        }
    }
}
