//! The pod in which a dump is restored. It has the store's image and none of its settings, labels or volumes.

use super::pod::{self, AGENT, OwnPod, WITHIN};
use super::source::Source;
use crate::archive;
use async_trait::async_trait;
use gauntlet_cluster::agent_pod;
use gauntlet_cluster::exec::{self, Output};
use gauntlet_cluster::images::{self, PROGRAM};
use gauntlet_core::Error;
use gauntlet_core::manifests::image::without_tag;
use gauntlet_core::manifests::list;
use gauntlet_stores::driver::restore::{Contents, DAMAGED, Dump, EmptyServer, Image, NotRestored};
use kube::ResourceExt;
use serde_json::{Value, json};

/// Some servers refuse root, and a user without a name. Nearly every image has `nobody`.
const USER: u32 = 65534;

const SERVER: &str = "server";
const TOOLS: &str = "tools";

/// Restores a dump of this CronJob in a new pod, and returns what its server holds then.
pub async fn restore(source: &Source<'_>, cron_job: &Value, dump: &Dump) -> Result<Contents, NotRestored> {
    let ctx = source.members.ctx;
    let spec = spec(source, cron_job).ok_or_else(|| NotRestored::Unknown("the store has no pod".to_owned()))?;
    let has_tools = list(&spec, "containers").any(|it| it["name"] == TOOLS);
    let server = Server { pod: OwnPod::new(ctx, source.members.namespace()), source, has_tools };
    let line = archive::to_line(&dump.files).map_err(unknown)?;
    let work = async {
        let unpack = [PROGRAM, "agent", "dataset", "unpack", "/work/dump"];
        printed(exec::exec_with_line(ctx.access(), server.pod.place(AGENT), &unpack, &line, WITHIN).await)?;
        source.restores.restore(&server).await
    };
    server.pod.during(spec, work).await.map_err(unknown)?
}

fn spec(source: &Source<'_>, cron_job: &Value) -> Option<Value> {
    let member = source.members.pods().pop()?;
    let name = member.name_any();
    let own = json!(member.spec);
    let image = list(&own, "containers").find(|it| it["name"] == source.members.container(&name))?["image"].as_str()?;
    let mounts = json!([{"name": "work", "mountPath": "/work"}, {"name": "tmp", "mountPath": "/tmp"}]);
    let container = |name: &str, image: &str| {
        let mut container = pod::container(name, image, &mounts);
        for (key, value) in source.restores.container().as_object().into_iter().flatten() {
            container[key] = value.clone();
        }
        container["workingDir"] = json!("/work");
        container
    };
    let mut agent = pod::idle_agent(source.members.ctx, &mounts);
    agent["env"] = source.restores.variables().iter().map(|(name, it)| json!({"name": name, "value": it})).collect();
    let mut containers = vec![agent, container(SERVER, image)];
    if source.restores.needs_tools_of_job() {
        let release = images::names(cron_job).find(|it| *it != image && without_tag(it) == without_tag(image));
        containers.extend(release.map(|image| container(TOOLS, image)));
    }
    let mut security = agent_pod::security();
    security["runAsUser"] = json!(USER);
    Some(json!({
        "securityContext": security,
        "imagePullSecrets": own["imagePullSecrets"],
        "nodeSelector": own["nodeSelector"],
        "tolerations": own["tolerations"],
        "containers": containers,
        "volumes": [{"name": "work", "emptyDir": {}}, {"name": "tmp", "emptyDir": {}}],
    }))
}

struct Server<'a> {
    pod: OwnPod<'a>,
    source: &'a Source<'a>,
    has_tools: bool,
}

#[async_trait]
impl EmptyServer for Server<'_> {
    async fn run(&self, image: Image, command: &[&str]) -> Result<(), NotRestored> {
        let container = match image {
            Image::Agent => AGENT,
            Image::Job if self.has_tools => TOOLS,
            Image::Job | Image::Store => SERVER,
        };
        printed(exec::exec(self.pod.ctx.access(), self.pod.place(container), command, WITHIN).await).map(drop)
    }

    async fn contents(&self) -> Result<Contents, NotRestored> {
        let command = [PROGRAM, "agent", "store", self.source.protocol(), "contents"];
        let text = printed(exec::exec_read_only(self.pod.ctx.access(), self.pod.place(AGENT), &command, WITHIN).await)?;
        self.source.parse(&text).map_err(NotRestored::Unknown)
    }
}

fn unknown(error: Error) -> NotRestored {
    NotRestored::Unknown(error.message)
}

fn printed(output: Result<Output, Error>) -> Result<String, NotRestored> {
    let output = output.map_err(unknown)?;
    let lines: Vec<&str> = output.stderr.trim().lines().collect();
    let last = lines[lines.len().saturating_sub(3)..].join("; ");
    match output.code {
        0 => Ok(output.stdout),
        DAMAGED => Err(NotRestored::Damaged(last)),
        code => Err(NotRestored::Unknown(format!("{last} (exit code {code})"))),
    }
}
