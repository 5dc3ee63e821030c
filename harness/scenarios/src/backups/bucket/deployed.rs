//! Finds an S3 server that is part of the deployment, such as MinIO. Gauntlet only reads from such a server.

use super::settings::{Settings, containers};
use gauntlet_cluster::ready;
use gauntlet_cluster::s3::{Credentials, Server};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_manifests::{Manifest, list, target_port};
use gauntlet_model::Capability;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::{Value, json};

/// The suffixes of variables that hold an access key and its secret key, such as `MINIO_ROOT_USER` and
/// `MINIO_ROOT_PASSWORD`.
const KEY_SUFFIXES: [(&str, &str); 3] =
    [("ROOT_USER", "ROOT_PASSWORD"), ("ACCESS_KEY_ID", "SECRET_ACCESS_KEY"), ("ACCESS_KEY", "SECRET_KEY")];

/// Finds the S3 server behind a port of a Service. Tries the credentials in the server's settings and in the Job's
/// settings, and uses the first that can list the server's objects.
pub async fn find(
    ctx: &ScenarioContext,
    service: &Manifest,
    port: Option<u16>,
    job: &Settings,
) -> Result<Server, Error> {
    let lacks = |what: &str| Error::harness(format!("the Service {} has no {what}", service.name()));
    let snapshot = ctx.view().snapshot();
    let pod = snapshot.pods.iter().find(|pod| serves(pod, service)).ok_or_else(|| lacks("ready pod"))?;
    let spec = json!(pod.spec);
    if !ctx.cluster().capabilities().contains(&Capability::DivertHosts) && !is_minio(&spec) {
        return Err(lacks("MinIO, and another server may pass requests on to a real bucket"));
    }
    let port = list(&service.object["spec"], "ports")
        .find(|service_port| port.is_none_or(|port| service_port["port"] == port));
    let port = port.and_then(|port| u16::try_from(ready::port_of(pod, target_port(port))?).ok());
    let port = port.ok_or_else(|| lacks("port that the job calls"))?;
    let server_settings = Settings::read(ctx, service.namespace(), &spec).await?;
    let mut last_error = lacks("access key in the variables of its pods or of the job");
    for credentials in [credential_sets(&server_settings), credential_sets(job)].concat() {
        let server = Server { namespace: service.namespace().to_owned(), pod: pod.name_any(), port, credentials };
        match server.objects(ctx.access()).await {
            Ok(_) => return Ok(server),
            Err(error) => last_error = error,
        }
    }
    Err(last_error)
}

fn serves(pod: &Pod, service: &Manifest) -> bool {
    let labels = json!(pod.labels());
    let selector = service.object["spec"]["selector"].as_object().filter(|selector| !selector.is_empty());
    let is_selected = selector.is_some_and(|selector| selector.iter().all(|(key, value)| labels[key] == *value));
    is_selected && pod.namespace().as_deref() == Some(service.namespace()) && ready::is_ready(pod)
}

/// Whether the pod runs a MinIO that stores objects itself. In gateway mode, MinIO forwards them to another server.
fn is_minio(spec: &Value) -> bool {
    let has =
        |field: &str, word: &str| containers(spec).iter().any(|container| container[field].to_string().contains(word));
    has("image", "minio") && !has("command", "gateway") && !has("args", "gateway")
}

/// Each pair of an access key and a secret key among the variables.
fn credential_sets(Settings { variables, .. }: &Settings) -> Vec<Credentials> {
    let region =
        variables.iter().find(|(name, _)| name.contains("_REGION")).map_or("us-east-1", |(_, region)| region.as_str());
    let credentials = |(name, key): (&String, &String)| {
        let secret = |(key_suffix, secret_suffix): &(&str, &str)| {
            variables.get(&format!("{}{secret_suffix}", name.strip_suffix(*key_suffix)?))
        };
        Some(Credentials {
            key: key.clone(),
            secret: KEY_SUFFIXES.iter().find_map(secret)?.clone(),
            region: region.to_owned(),
        })
    };
    variables.iter().filter_map(credentials).collect()
}
