//! Finds two servers that use the same data directory. If the program locks its directory with a PID file, both servers
//! write to it, because each container has its own PID namespace. If it uses a real file lock, the second server never
//! starts. Also finds a volume at a directory that the server's image no longer uses.

use super::Server;
use crate::lint::volumes::{must_spread, stays_on_a_node};
use crate::lint::{Lint, Problem};
use gauntlet_findings::built_in_check::{BuiltInCheck, KEEPS_DATA, STARTS};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{known_images, list};
use std::path::{Path, PathBuf};

findings! {
    DirectoryInUpdate { program: String, directory: String } = "directory-shared-in-update" => format!(
        "an update starts a second {program} on the directory {directory}, which two servers must never share; \
         use the strategy Recreate"
    );
    DirectoryShared { program: String, directory: String, with: String } = "directory-shared" => format!(
        "{program} shares the directory {directory} with {with}, which two servers must never do; \
         give each a volume of its own"
    );
    DirectoryAbandoned { image: String, former: String, mount: String } = "directory-abandoned" => format!(
        "{image} no longer keeps its data in {former}, and refuses to start with a volume there; \
         mount the volume at {mount}"
    );
}

/// Storage that outlives a pod, and that several pods can mount.
#[derive(PartialEq)]
enum Storage<'a> {
    Pvc { namespace: &'a str, name: &'a str },
    Nfs { server: &'a str },
    Node,
}

/// Reports servers that share a data directory. This is only a warning if the pods may use the disks of different
/// nodes, or if a script or an unknown image may choose the directory.
pub fn shared<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
    // If the PVC is already reported as shared, a second finding would only suggest the same fix.
    if lint.shared_pvc(workload).or_else(|| lint.contested_pvc(workload)).is_some() {
        return vec![];
    }
    let problem = |server: &Server<'_>| {
        let spec = server.container.spec;
        let runs_official_entrypoint =
            spec["command"].is_null() && spec["image"].as_str().is_some_and(known_images::is_official);
        let is_certain = runs_official_entrypoint && location(server)?.0 != Storage::Node;
        Some((KEEPS_DATA, Problem::new(server.container.name(), sharing(lint, server)?).error_if(is_certain)))
    };
    lint.servers.iter().filter(|server| server.runs_in(workload)).filter_map(problem).collect()
}

/// Reports a volume at the directory in which earlier releases of the server's image kept their data.
pub fn abandoned<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
    let problem = |server: &Server<'_>| {
        let former = server.needs.former_directory.as_ref()?;
        let mut paths = list(server.container.spec, "volumeMounts").filter_map(|mount| mount["mountPath"].as_str());
        paths.find(|path| Path::new(path) == Path::new(former.path))?;
        let image = server.container.spec["image"].as_str()?.to_owned();
        let finding = DirectoryAbandoned { image, former: former.path.to_owned(), mount: former.mount.to_owned() };
        Some((STARTS, Problem::new(server.container.name(), finding).error_if(former.is_certain)))
    };
    lint.servers.iter().filter(|server| server.runs_in(workload)).filter_map(problem).collect()
}

/// Returns a finding if a second server can use this server's directory. The second server may belong to another
/// workload, be another replica, or be the new pod of an update.
fn sharing(lint: &Lint<'_, '_>, server: &Server<'_>) -> Option<Finding> {
    let workload = server.container.workload;
    let own_location = location(server)?;
    let is_local = own_location.0 == Storage::Node;
    let program = server.needs.program.to_owned();
    let directory = server.needs.directory.clone()?;
    let earlier = lint.servers.iter().take_while(|server| !server.runs_in(workload));
    let mut same_program = earlier.filter(|server| !is_local && server.needs.program == program);
    if let Some(other) = same_program.find(|server| location(server).is_some_and(|place| place == own_location)) {
        let other = other.container.workload;
        return Some(DirectoryShared { program, directory, with: format!("{} {}", other.kind, other.name) }.into());
    }
    if is_local && must_spread(workload) && !stays_on_a_node(workload) {
        return None;
    }
    if workload.replicas() > 1 {
        let with = if is_local { "the other replicas on its node" } else { "the other replicas" }.to_owned();
        return Some(DirectoryShared { program, directory, with }.into());
    }
    (workload.rollout_limits(1)?.surge > 0).then(|| DirectoryInUpdate { program, directory }.into())
}

/// The storage and the path of a server's data directory; `None` if no second pod can write to that directory.
fn location<'m>(server: &Server<'m>) -> Option<(Storage<'m>, PathBuf)> {
    let workload = server.container.workload;
    let directory = Path::new(server.needs.directory.as_ref()?);
    let mounts = list(server.container.spec, "volumeMounts");
    let enclosing_mounts =
        mounts.filter_map(|mount| Some((mount, directory.strip_prefix(mount["mountPath"].as_str()?).ok()?)));
    let (mount, relative_path) =
        enclosing_mounts.min_by_key(|(_, relative_path)| relative_path.components().count())?;
    let mut templates = list(&workload.manifest.object["spec"], "volumeClaimTemplates");
    let is_per_pod =
        mount["subPathExpr"].is_string() || templates.any(|template| template["metadata"]["name"] == mount["name"]);
    if is_per_pod || mount["readOnly"] == true {
        return None;
    }
    let volume = list(workload.spec(), "volumes").find(|volume| volume["name"] == mount["name"])?;
    let (storage, root) = if let Some(name) = volume["persistentVolumeClaim"]["claimName"].as_str() {
        let pvcs = server.container.manifests.by_kind("PersistentVolumeClaim");
        let mut named = pvcs.filter(|pvc| pvc.name() == name && pvc.namespace() == workload.namespace);
        let is_exclusive = named.any(|pvc| pvc.object["spec"]["accessModes"][0] == "ReadWriteOncePod");
        (!is_exclusive).then_some((Storage::Pvc { namespace: workload.namespace, name }, ""))?
    } else if let Some(server) = volume["nfs"]["server"].as_str() {
        (Storage::Nfs { server }, volume["nfs"]["path"].as_str()?)
    } else {
        (Storage::Node, volume["hostPath"]["path"].as_str()?)
    };
    Some((storage, Path::new(root).join(mount["subPath"].as_str().unwrap_or_default()).join(relative_path)))
}
