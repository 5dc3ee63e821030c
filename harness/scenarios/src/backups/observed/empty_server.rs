//! Restores a dump into an empty server in a new pod. That server has the same image, user and extensions as the
//! store's server, but none of its other settings, labels or volumes.

use super::pod::{self, AGENT, OwnPod, WITHIN};
use super::source::Source;
use crate::backups::archive;
use async_trait::async_trait;
use gauntlet_cluster::agent_pod;
use gauntlet_cluster::exec::{self, Output, Unanswered};
use gauntlet_cluster::images::PROGRAM;
use gauntlet_findings::Error;
use gauntlet_manifests::image::without_tag;
use gauntlet_manifests::list;
use gauntlet_stores::driver::restore::{Contents, DAMAGED, Dump, EmptyServer, Image, NEEDS_DEFINITIONS, NotRestored};
use gauntlet_stores::inventory;
use kube::ResourceExt;
use serde_json::{Value, json};

const SERVER: &str = "server";
const TOOLS: &str = "tools";

/// A script that prints the user and group ids of the first process whose name is among the script's arguments. The
/// manifests may not show the server's user, because an entrypoint often starts as root and then switches users.
const OWNER_OF_PROCESS: &str = r#"
for process in /proc/[0-9]*; do
  read -r name 2> /dev/null < "$process/comm" || continue
  case " $* " in *" $name "*) ;; *) continue ;; esac
  while read -r field id rest; do
    case $field in Uid: | Gid:) echo "$id" ;; esac
  done < "$process/status"
  exit
done
"#;

/// The template for the pods in which the dumps of one store are restored. It copies its settings from one of the
/// store's own pods.
pub struct Template<'a> {
    source: &'a Source<'a>,
    /// The `spec` of one of the store's pods.
    member: Value,
    /// The container of that pod in which the store's server runs.
    container: Value,
    /// The user and group ids of the store's server. If they are unknown, the new server runs as the user of its image.
    owner: Option<[u64; 2]>,
    /// The extensions of the store's server, separated by commas.
    extensions: String,
}

impl<'a> Template<'a> {
    pub async fn new(source: &'a Source<'a>, extensions: &[String]) -> Self {
        let members = &source.members;
        let pod = members.pods().pop().unwrap_or_default();
        let name = pod.name_any();
        let member = json!(pod.spec);
        let container = list(&member, "containers").find(|container| container["name"] == members.container(&name));
        let container = container.cloned().unwrap_or_default();
        let stated =
            |key: &str| [&container, &member].into_iter().find_map(|spec| spec["securityContext"][key].as_u64());
        let declared = stated("runAsUser").map(|user| [user, stated("runAsGroup").unwrap_or(0)]);
        let owner = observed_owner(source, &name).await.or(declared);
        Self { source, member, container, owner, extensions: extensions.join(",") }
    }

    /// Restores a dump in a new pod, and returns the server's contents afterwards. `job` is the `spec` of the pods that
    /// took the dump.
    pub async fn restore(&self, job: &Value, dump: &Dump) -> Result<Contents, NotRestored> {
        let source = self.source;
        let ctx = source.members.ctx;
        if source.restores.breaks_off(dump) {
            return Err(NotRestored::Damaged("it breaks off before the line that ends a dump".to_owned()));
        }
        ctx.progress().note(&format!("restoring {} into an empty server", dump.path));
        let spec = self.spec(job).ok_or_else(|| NotRestored::Unknown("the store has no pod".to_owned()))?;
        let has_tools = list(&spec, "containers").any(|container| container["name"] == TOOLS);
        let server = Server { pod: OwnPod::new(ctx, source.members.namespace()), source, has_tools };
        let line = archive::to_line(&dump.files).map_err(unknown)?;
        let work = async {
            let unpack = [PROGRAM, "agent", "dataset", "unpack", "/work/dump"];
            printed(exec::exec_with_line(ctx.access(), server.pod.place(AGENT), &unpack, &line, WITHIN).await)?;
            source.restores.restore(&server).await
        };
        server.pod.during(spec, work).await.map_err(unknown)?
    }

    fn spec(&self, job: &Value) -> Option<Value> {
        let restores = self.source.restores;
        let image = self.container["image"].as_str()?;
        let mounts = json!([{"name": "work", "mountPath": "/work"}, {"name": "tmp", "mountPath": "/tmp"}]);
        let container = |name: &str, image: &str| {
            let mut container = pod::container(name, image, &mounts);
            for (key, value) in restores.container().as_object().into_iter().flatten() {
                container[key] = value.clone();
            }
            container["workingDir"] = json!("/work");
            container["env"] = json!([{"name": "EXTENSIONS", "value": self.extensions}]);
            container
        };
        let mut agent = pod::idle_agent(self.source.members.ctx, &mounts);
        agent["env"] = restores.variables().iter().map(|(name, value)| json!({"name": name, "value": value})).collect();
        let mut containers = vec![agent, container(SERVER, image)];
        if restores.needs_tools_of_job() {
            let job_images = list(job, "initContainers").chain(list(job, "containers"));
            let mut job_images = job_images.filter_map(|container| container["image"].as_str());
            let other_version = job_images.find(|other| *other != image && without_tag(other) == without_tag(image));
            containers.extend(other_version.map(|image| container(TOOLS, image)));
        }
        Some(json!({
            "securityContext": self.security(),
            "imagePullSecrets": self.member["imagePullSecrets"],
            "nodeSelector": self.member["nodeSelector"],
            "tolerations": self.member["tolerations"],
            "containers": containers,
            "volumes": [{"name": "work", "emptyDir": {}}, {"name": "tmp", "emptyDir": {}}],
        }))
    }

    /// The security context of the containers. If `owner` is unknown, each container runs as the user of its image.
    fn security(&self) -> Value {
        let mut security = agent_pod::security();
        let specs = [&self.container, &self.member];
        let forbids_root = specs.iter().any(|spec| spec["securityContext"]["runAsNonRoot"] == true);
        security["runAsUser"] = json!(self.owner.map(|[user, _]| user));
        security["runAsGroup"] = json!(self.owner.map(|[_, group]| group));
        security["runAsNonRoot"] = json!(self.owner.map_or(forbids_root, |[user, _]| user != 0));
        security
    }
}

/// Finds the user and group ids with which the store's server runs in `pod`. Returns `None` if the image has no shell,
/// or if a restore of this kind of store need not run as the same user.
async fn observed_owner(source: &Source<'_>, pod: &str) -> Option<[u64; 2]> {
    let programs = Some(source.restores.programs()).filter(|programs| !programs.is_empty())?;
    let command = [&["sh", "-c", OWNER_OF_PROCESS, "sh"], programs].concat();
    let printed = source.members.query(pod, &command, WITHIN).await.ok()?;
    printed.lines().filter_map(|id| id.parse().ok()).collect::<Vec<u64>>().try_into().ok()
}

struct Server<'a> {
    pod: OwnPod<'a>,
    source: &'a Source<'a>,
    /// Whether the pod has a container with the Job's image, which is another version of the store's image.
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
        let ask = async |args: &'static [&'static str]| {
            let command = [&[PROGRAM, "agent", "store", self.source.protocol()], args].concat();
            printed(exec::exec_read_only(self.pod.ctx.access(), self.pod.place(AGENT), &command, WITHIN).await)
        };
        let datasets = self.source.parse(&ask(&["contents"]).await?).map_err(unknown)?;
        let inventory = inventory::parse(&ask(&inventory::WITH_SAMPLES).await?).map_err(unknown)?;
        Ok(Contents { datasets, inventory })
    }
}

fn unknown(why: impl Into<Unanswered>) -> NotRestored {
    NotRestored::Unknown(why.into().to_string())
}

/// The standard output of a command, or the kind of failure that its exit code stands for.
fn printed(output: Result<Output, Error>) -> Result<String, NotRestored> {
    let output = output.map_err(unknown)?;
    let lines: Vec<&str> = output.stderr.trim().lines().collect();
    let last = lines[lines.len().saturating_sub(3)..].join("; ");
    match output.code {
        0 => Ok(output.stdout),
        DAMAGED => Err(NotRestored::Damaged(last)),
        NEEDS_DEFINITIONS => Err(NotRestored::NeedsDefinitions(last)),
        code => Err(NotRestored::Unknown(format!("{last} (exit code {code})"))),
    }
}
