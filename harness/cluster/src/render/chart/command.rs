//! Runs Helm against a cluster, with this process as its post-renderer. From Helm 4 on, a post-renderer also sees
//! hooks.
//!
//! Helm executes the chart's templates, which are not trusted. It therefore runs in a sandbox, and reaches the API
//! through a proxy, so that it never sees the cluster's credentials.

use super::admission::admitted;
use super::capabilities::Placeholders;
use super::{Apply, Package, hooks, message, post_renderers};
use crate::access::{Access, RUN_LABEL, without_long_values};
use crate::api_proxy::{NOT_FORWARDED, Proxy};
use crate::{apply, render};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::{Confined, TEXT_MIB};
use serde_json::{Value, json};
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{ChildStdin, ChildStdout, Command};

/// A shell script that starts Helm with the pipes from and to Gauntlet as file descriptors 3 and 4. Helm's
/// post-renderer plugin inherits them.
const WITH_PIPES: &str = r#"exec "$0" "$@" 3<&0 4>&1 </dev/null >/dev/null"#;

/// The shell script of the post-renderer plugin. It sends the rendered manifests to Gauntlet, followed by a zero byte,
/// and then prints the manifests that Gauntlet sends back.
const RELAY: &str = r"cat >&4 && printf '\000' >&4 && cat <&3";

/// Parts of Helm's errors that are about the cluster or the user's permissions, and say nothing about the chart.
const CLUSTER_ERRORS: [&str; 5] = [
    "cluster unreachable",
    NOT_FORWARDED,
    "is forbidden: User \"",
    "is attempting to grant RBAC permissions",
    "etcdserver: ",
];

/// A Helm subcommand that acts on a release.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum Step {
    Install,
    Test,
    Upgrade,
    Rollback,
    Uninstall,
}

/// One Helm command.
pub struct Helm<'a> {
    pub step: Step,
    pub chart: &'a Package,
    pub access: &'a Access,
    pub run: &'a str,
    /// How long Helm waits for each hook.
    pub timeout: Duration,
    /// Makes Gauntlet's changes to the objects that Helm has rendered.
    pub change: &'a (dyn Fn(Vec<Value>) -> Vec<Value> + Sync),
}

/// The result of a Helm command.
#[derive(Default)]
pub struct Ended {
    /// The objects that Helm rendered, after Gauntlet's changes. Only an installation and an upgrade render objects.
    pub objects: Vec<Value>,
    /// The same objects before Gauntlet's changes.
    pub unchanged: Vec<Value>,
    /// Helm's error message, if the command failed.
    pub failure: Option<String>,
}

impl Helm<'_> {
    /// Runs the command to its end. Helm is killed if the future is dropped, or this process dies.
    ///
    /// # Errors
    /// Helm cannot be run or cannot use the cluster, or it has rendered an object that the run must not create.
    pub async fn finish(&self) -> Result<Ended, Error> {
        let renders = matches!(self.step, Step::Install | Step::Upgrade);
        let api_versions = if renders { &self.chart.api_versions[..] } else { &[] };
        let placeholders = Placeholders::create(self.access, self.run, api_versions).await?;
        let ended = self.execute().await;
        let removed = placeholders.remove(self.access).await;
        ended.and_then(|ended| removed.map(|()| ended))
    }

    async fn execute(&self) -> Result<Ended, Error> {
        let proxy = Proxy::bind(self.access, self.run, None).await?;
        let program = gauntlet_machine::programs::find("helm").unwrap_or_default();
        let shell = proxy.admit(Confined::new("sh")?.executing([program.clone()]).with_downloads())?;
        let mut command = shell.command()?;
        command.args(["-c", WITH_PIPES]).arg(program);
        self.add_arguments(&mut command, &shell)?;
        proxy.serving(self.communicate(command)).await
    }

    async fn communicate(&self, mut command: Command) -> Result<Ended, Error> {
        let doing = || format!("cannot run helm {}", self.step);
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().with_context(doing)?;
        let (from_plugin, to_plugin) =
            child.stdout.take().zip(child.stdin.take()).ok_or_else(|| Error::harness(doing()))?;
        let ended = async { child.wait_with_output().await.with_context(doing) };
        let (rendered, output) = tokio::try_join!(self.post_render(from_plugin, to_plugin), ended)?;
        let message = without_long_values(&message(&output.stderr));
        match output.status.code() {
            Some(0) => Ok(rendered),
            Some(1) if !CLUSTER_ERRORS.iter().any(|part| message.contains(part)) => {
                Ok(Ended { failure: Some(message), ..rendered })
            }
            _ => Err(Error::harness(format!("{} ({}): {message}", doing(), output.status))),
        }
    }

    /// Adds Helm's arguments, and writes the files that they name.
    fn add_arguments(&self, command: &mut Command, helm: &Confined) -> Result<(), Error> {
        command.env("HELM_PLUGINS", helm.directory().join("plugins")).arg(self.step.to_string());
        command.arg(format!("--timeout={}s", self.timeout.as_secs()));
        if matches!(self.step, Step::Install | Step::Upgrade | Step::Rollback) {
            command.args(match self.chart.apply {
                Apply::ServerSide => None,
                Apply::Forced => Some("--force-conflicts"),
                Apply::ClientSide => Some("--server-side=false"),
            });
        }
        if matches!(self.step, Step::Install | Step::Upgrade) {
            let plugin = json!({
                "apiVersion": "v1",
                "type": "postrenderer/v1",
                "name": "gauntlet",
                "version": "1.0.0",
                "runtime": "subprocess",
                "runtimeConfig": {"platformCommand": [{"command": "/bin/sh", "args": ["-c", RELAY]}]},
            });
            helm.write("plugins/gauntlet/plugin.yaml", plugin.to_string())?;
            command.args(["--post-renderer=gauntlet", "--skip-crds"]);
            command.args((self.step == Step::Upgrade).then_some("--reset-values"));
            command.arg(format!("--labels={RUN_LABEL}={}", self.run)).args(self.chart.arguments(helm)?);
        } else {
            command.args(["--namespace", self.chart.namespace(), "--", &self.chart.name]);
        }
        Ok(())
    }

    /// Reads the rendered manifests from the plugin, if Helm starts it, and sends back the changed objects. The answer
    /// always begins with `---`, because Helm refuses an empty answer.
    async fn post_render(&self, from_plugin: ChildStdout, mut to_plugin: ChildStdin) -> Result<Ended, Error> {
        let mut text = Vec::new();
        let doing = || "cannot exchange manifests with helm";
        let mut from_plugin = BufReader::new(from_plugin.take(TEXT_MIB << 20));
        from_plugin.read_until(0, &mut text).await.with_context(doing)?;
        match text.pop() {
            None => return Ok(Ended::default()),
            Some(0) => {}
            Some(_) => return Err(Error::harness(format!("{}: they are too large, or incomplete", doing()))),
        }
        let objects = render::parse(&self.chart.name, &String::from_utf8_lossy(&text))?;
        let mut objects = post_renderers::changed(objects, &self.chart.post_renderers).await?;
        objects.retain(|object| object["kind"] != "Namespace");
        let unchanged = self.chart.placed(objects);
        let objects = admitted(self.access, self.run, self.chart, (self.change)(unchanged.clone())).await?;
        let answer: Vec<String> = objects.iter().map(|object| document(object.clone(), self.run)).collect();
        to_plugin.write_all(format!("---\n{}", answer.join("---\n")).as_bytes()).await.with_context(doing)?;
        Ok(Ended { objects, unchanged, failure: None })
    }
}

/// Adds the run's label to an object, and serializes it as YAML. The top level is written as `key: value` lines and not
/// as JSON: Helm rewrites the document, and if the result began with a brace, Helm would mistake it for JSON.
fn document(mut object: Value, run: &str) -> String {
    apply::label(&mut object, run);
    hooks::keep_if_failed(&mut object);
    object.as_object().into_iter().flatten().map(|(key, value)| format!("{}: {value}\n", json!(key))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn helm_gets_objects_with_the_label_of_the_run_and_otherwise_unchanged() {
        let mut object = json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "yes", "b": "1\n---\n"}});
        let text = document(object.clone(), "run");
        object["metadata"]["labels"][RUN_LABEL] = "run".into();
        assert_eq!(render::parse("answer", &text).unwrap(), [object]);
    }
}
