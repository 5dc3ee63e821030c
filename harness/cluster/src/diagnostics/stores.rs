//! Collects the status that each member of the contract's stores reports.

use super::sink::{Keep, Sink};
use super::{Scope, Task, not_running};
use crate::access::error_message;
use crate::exec::{self, ContainerRef};
use crate::forward::{self, Port};
use gauntlet_manifests::selector;
use gauntlet_model::contract::store::{StatusQuery, Store};
use gauntlet_model::contract::workload::{WorkloadEntry, WorkloadKind};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::{Api, ResourceExt};
use std::fmt::Write as _;
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(15);

/// Returns a task for each member of a store, which writes the member's status to a file.
pub fn tasks<'a>(scope: Scope<'a>, pods: &[Pod], sink: &'a Sink<'a>) -> Vec<Task<'a>> {
    let stores =
        scope.deployment.stores().filter_map(|store| Some((store, scope.deployment.workload(&store.workload.value)?)));
    let mut tasks = Vec::new();
    for (store, workload) in stores {
        let is_member = |pod: &&Pod| {
            pod.namespace().as_deref() == Some(&workload.namespace.value)
                && selector::carries(pod.labels(), &workload.labels)
        };
        let members: Vec<&Pod> = pods.iter().filter(is_member).collect();
        if workload.kind == WorkloadKind::StatefulSet {
            let replicas = scope.deployment.replicas(workload);
            for name in not_running::without_pod(&workload.name.value, replicas, &members) {
                sink.missing(format!("the status of {name}"), "it has no pod");
            }
        }
        for pod in members.into_iter().map(ResourceExt::name_any) {
            let name = format!("stores/{}.{pod}.txt", workload.namespace.value);
            let member = Member { scope, store, workload, pod };
            tasks.push(Task::new(name.clone(), async move {
                sink.text(&name, &member.status_text(sink).await, Keep::Beginning);
            }));
        }
    }
    tasks
}

struct Member<'a> {
    scope: Scope<'a>,
    store: &'a Store,
    workload: &'a WorkloadEntry,
    pod: String,
}

impl Member<'_> {
    async fn status_text(&self, sink: &Sink<'_>) -> String {
        let mut text = String::new();
        let mut answer = |question: String, answer: Result<String, String>| match answer {
            Ok(answer) => {
                let _ = write!(text, "# {question}\n{}\n\n", answer.trim_end());
            }
            Err(why) => sink.missing(format!("{question} of {}", self.pod), why),
        };
        for query in self.store.kind.status {
            match *query {
                StatusQuery::Cli(arguments) if self.store.cli.is_empty() => {
                    answer(arguments.join(" "), Err("the contract has no `cli` for this store".to_owned()));
                    break;
                }
                StatusQuery::Cli(arguments) => answer(arguments.join(" "), self.query(arguments).await),
                StatusQuery::Script(title, script) => {
                    answer(title.to_owned(), self.run(&["sh", "-c", script], None).await)
                }
                StatusQuery::Http(path) => answer(path.to_owned(), self.get(path).await),
            }
        }
        text
    }

    async fn query(&self, question: &[&str]) -> Result<String, String> {
        let command: Vec<&str> = self.store.cli.iter().map(String::as_str).chain(question.iter().copied()).collect();
        let password = self.password().await?;
        let password = self.store.kind.password_variable.zip(password.as_deref());
        self.run(&command, password.or(self.store.secret_for(&command))).await
    }

    /// Reads the store's password from the Secret that the contract names. Returns `None` if there is no password, or
    /// if this kind of store has no environment variable through which to pass one to its `cli`.
    async fn password(&self) -> Result<Option<String>, String> {
        let Some(reference) = &self.store.password else { return Ok(None) };
        if self.store.kind.password_variable.is_none() {
            return Ok(None);
        }
        let api: Api<Secret> = Api::namespaced(self.scope.access().client.clone(), &self.workload.namespace.value);
        let secret = api
            .get(reference.secret.as_str())
            .await
            .map_err(|error| format!("cannot read its password: {}", error_message(&error)))?;
        let value = secret.data.and_then(|mut data| data.remove(reference.key.as_str()));
        Ok(value.map(|value| String::from_utf8_lossy(&value.0).into_owned()))
    }

    async fn run(&self, command: &[&str], password: Option<(&str, &str)>) -> Result<String, String> {
        let access = self.scope.access();
        let container = self.workload.main_container();
        let place = ContainerRef { namespace: &self.workload.namespace.value, pod: &self.pod, container };
        let output = match password {
            Some(password) => exec::exec_with_secret(access, place, command, password, ANSWERS_WITHIN).await,
            None => exec::exec(access, place, command, ANSWERS_WITHIN).await,
        };
        exec::printed(output).map_err(|why| why.to_string())
    }

    async fn get(&self, path: &str) -> Result<String, String> {
        let monitor = self.workload.ports.iter().find(|port| port.name.starts_with("monitor"));
        let number = monitor.ok_or("the contract names no port `monitor`")?.port.value;
        let port = Port { namespace: &self.workload.namespace.value, pod: &self.pod, number };
        let answer = forward::get(self.scope.access(), port, path, ANSWERS_WITHIN).await;
        answer.map_err(|error| error.message).map(|answer| match answer.status {
            200 => answer.body,
            // An unhealthy server gives the reason in the body.
            status => format!("status {status}\n{}", answer.body),
        })
    }
}
