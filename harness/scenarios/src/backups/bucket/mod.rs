//! Reads the backups that a CronJob uploads to S3. Gauntlet reads only from S3 servers that run in the cluster, and
//! never from a real bucket.
//!
//! - `settings`: the Job's variables, commands and files; `endpoint`: the S3 endpoints that those settings name
//! - `keys`: the values that the Job may use as S3 keys
//! - `stub`: Gauntlet's S3 server, which replaces endpoints outside the deployment
//! - `deployed`: an S3 server that is part of the deployment
//! - `reach`: whether the Job may write outside the cluster, and whether its NetworkPolicies block only the stub
//! - `inconclusive`: upload failures that show no defect of the deployment

mod deployed;
mod endpoint;
mod inconclusive;
mod keys;
mod reach;
mod settings;
mod stub;

use endpoint::{Endpoint, Place};
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::ready;
use gauntlet_cluster::s3::{self, Object, Server};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::Capability;
use gauntlet_model::connections::policies::{End, Subject};
use k8s_openapi::api::batch::v1::CronJob;
use kube::ResourceExt;
use serde_json::{Value, json};
use settings::Settings;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use stub::Stub;

findings! {
    MayWriteOutside { cron_job: String, why: String } = "may-write-outside"
        => format!(
            "the CronJob {cron_job} may write outside of the cluster, since it {why}\n\
             hint: test it on an embedded cluster; or, if it can harm no real backup, ask for it: --only backup.jobs"
        );
    NoBucketServer { why: String } = "no-bucket-server"
        => format!(
            "no S3 server answers for the job's endpoint: {why}\n\
             hint: the server is rclone 1.73 or later; install it, or let its image be pulled"
        );
    BucketAddressUnknown { host: String, rules: String } = "bucket-address-unknown"
        => format!("whether {rules} let the job reach {host} depends on the real address of that host");
    BucketNotRead { why: String } = "bucket-not-read" => format!("the job's bucket was not read: {why}");
    SignatureRefused { code: String } = "signature-refused" => format!(
        "S3 refused the upload with 403 {code}: it was not signed with an access key ID and a secret key from the \
         deployment's Secrets"
    );
    BucketReplaced { cron_job: String } = "bucket-replaced"
        => format!(
            "an S3 server inside the cluster answered {cron_job}: whether the real bucket exists and knows the \
             deployment's keys was not tested"
        );
}

/// The limit on the total size of one Job's uploads, which are held in memory.
const MAX_BYTES: usize = 512 << 20;

/// How many lines at the end of each container's log are searched for signs that a failure is inconclusive.
const LOG_LINES: i64 = 40;

/// Why the stub has rejected a request.
pub enum Rejection {
    /// The request had no signature. A real bucket may allow that, so this is no proof of a defect.
    Unsigned,
    /// The request was signed with keys that are in neither the Job's settings nor the Secrets of its namespace.
    WrongKey(Finding),
}

/// The objects on each S3 server at one time, in the order of `Bucket::servers`.
pub type Objects = Vec<BTreeSet<Object>>;

/// The S3 servers to which the Jobs of one CronJob upload. These Jobs run one at a time, so every new object is
/// attributed to the Job that is running.
pub struct Bucket<'a> {
    ctx: &'a ScenarioContext,
    namespace: String,
    cron_job: String,
    settings: Settings,
    /// Why no Job of the CronJob may be started.
    pub why_not_runnable: Option<Finding>,
    /// The servers that are part of the deployment, such as MinIO.
    deployed_servers: Vec<Server>,
    /// Gauntlet's server, if it replaces an endpoint outside the deployment.
    stub: Option<Stub>,
    /// Set if the Job may upload to a server that Gauntlet cannot read. The text gives the reason.
    why_unreadable: Option<String>,
    /// Whether a Job has used the stub. The stub starts without buckets, so any bucket on it shows that it was used.
    is_stub_used: AtomicBool,
}

impl<'a> Bucket<'a> {
    /// Finds or starts the S3 servers for a CronJob. A CronJob that shows no sign of using S3 gets none.
    pub async fn open(ctx: &'a ScenarioContext, namespace: &str, cron_job: &CronJob) -> Result<Self, Error> {
        let mut pod_template = json!(cron_job.spec.job_template)["spec"]["template"].take();
        pod_template["metadata"]["namespace"] = json!(namespace);
        let mut bucket = Self {
            ctx,
            namespace: namespace.to_owned(),
            cron_job: cron_job.name_any(),
            settings: Settings::read(ctx, namespace, &pod_template["spec"]).await?,
            why_not_runnable: None,
            deployed_servers: Vec::new(),
            stub: None,
            why_unreadable: None,
            is_stub_used: AtomicBool::new(false),
        };
        bucket.why_not_runnable = bucket.set_up(&pod_template).await.err();
        Ok(bucket)
    }

    /// Finds or starts a server for each endpoint. An error means that the CronJob's Jobs must not be run, and says
    /// why.
    async fn set_up(&mut self, pod_template: &Value) -> Result<(), Finding> {
        let rendered = Manifest::rendered(self.ctx.deployed_objects());
        let manifests = Manifests::new(&rendered);
        let statements = self.settings.statements();
        let can_divert = self.ctx.cluster().capabilities().contains(&Capability::DivertHosts);
        let outside_reason =
            reach::why_may_write_outside(&manifests, &self.namespace, &pod_template["spec"], &statements);
        // The Job could harm real backups. Run it only if the cluster can divert its requests to the stub, or if the
        // user has asked for this scenario by name.
        if let Some(why) = outside_reason.filter(|_| !can_divert && !self.ctx.is_named) {
            return Err(MayWriteOutside { cron_job: self.cron_job.clone(), why }.into());
        }
        if !s3::is_mentioned(&statements.join("\n")) && !s3::is_mentioned(&pod_template["spec"].to_string()) {
            return Ok(());
        }
        let mut outside_endpoints = Vec::new();
        for endpoint in endpoint::in_statements(&statements) {
            match endpoint.place(&manifests, &self.namespace) {
                Place::Service(service) => match deployed::find(self.ctx, service, endpoint.port, &self.settings).await
                {
                    Ok(server) => self.deployed_servers.push(server),
                    Err(error) => self.why_unreadable = Some(error.message),
                },
                Place::Outside(endpoint) => outside_endpoints.push(endpoint),
                Place::Nowhere => {}
            }
        }
        // S3 clients that are given no endpoint call AWS.
        if outside_endpoints.is_empty() && self.deployed_servers.is_empty() && self.why_unreadable.is_none() {
            outside_endpoints.extend(Endpoint::parse("https://s3.amazonaws.com"));
        }
        match (outside_endpoints.is_empty(), can_divert) {
            (true, _) => {}
            (false, true) => self.stub = Some(self.start_stub(pod_template, &outside_endpoints).await?),
            (false, false) => self.why_unreadable = Some("Gauntlet never reads a real bucket".to_owned()),
        }
        Ok(())
    }

    /// Starts the stub in place of the `endpoints`. Fails if the Job's NetworkPolicies would block the stub's address,
    /// but may allow the real one.
    async fn start_stub(&self, pod_template: &Value, endpoints: &[Endpoint]) -> Result<Stub, Finding> {
        let caller = End { pod: Some(Subject::from_pod(pod_template)), address: None };
        for endpoint in endpoints {
            if let Some(rules) = reach::undecided_rules(self.ctx.deployed_objects(), &caller, endpoint) {
                return Err(BucketAddressUnknown { host: endpoint.host.clone(), rules }.into());
            }
        }
        let keys = keys::of_job(self.ctx, &self.namespace, &self.settings).await?;
        Stub::start(self.ctx, endpoints, keys).await.map_err(|error| NoBucketServer { why: error.message }.into())
    }

    fn servers(&self) -> Vec<&Server> {
        self.deployed_servers.iter().chain(self.stub.as_ref().map(|stub| &stub.server)).collect()
    }

    /// Prepares a Job before it is created. If there is a stub, changes the Job so that its pods connect to the stub
    /// and trust its certificate. Returns the S3 objects that already exist, to be passed to [`Self::written`] later.
    pub async fn prepare(&self, job: &mut Value) -> Result<Objects, Error> {
        if let Some(stub) = &self.stub {
            stub.divert_endpoints(self.ctx).await?;
            stub.adapt_template(&mut job["spec"]["template"], &self.settings);
        }
        let mut before = Vec::new();
        for server in self.servers() {
            before.push(server.objects(self.ctx.access()).await?);
        }
        Ok(before)
    }

    /// The contents of the objects that were written since `before`, keyed by `BUCKET/KEY`. Fails if the download
    /// fails, or if nothing was found but the Job may have uploaded to a place that cannot be read.
    pub async fn written(&self, before: &Objects) -> Result<BTreeMap<String, Vec<u8>>, Finding> {
        let written = self.download(before).await.map_err(|error| BucketNotRead { why: error.message })?;
        match &self.why_unreadable {
            Some(why) if written.is_empty() => Err(BucketNotRead { why: why.clone() }.into()),
            _ => Ok(written),
        }
    }

    /// Downloads the objects that are not in `before`. The first time that the stub turns out to have been used, this
    /// also records a remark that the real bucket was not tested.
    async fn download(&self, before: &Objects) -> Result<BTreeMap<String, Vec<u8>>, Error> {
        let access = self.ctx.access();
        if let Some(stub) = &self.stub
            && !stub.server.buckets(access).await?.is_empty()
            && !self.is_stub_used.swap(true, Ordering::Relaxed)
        {
            self.ctx.remark(BucketReplaced { cron_job: self.cron_job.clone() });
        }
        let mut written = BTreeMap::new();
        let mut bytes_left = MAX_BYTES;
        for (server, before) in self.servers().into_iter().zip(before) {
            for object in &server.objects(access).await? - before {
                let too_large = || Error::harness(format!("its new objects have more than {} MiB", MAX_BYTES >> 20));
                bytes_left = bytes_left.checked_sub(object.size).ok_or_else(too_large)?;
                written.insert(object.path.clone(), server.read(access, &object).await?);
            }
        }
        Ok(written)
    }

    /// Whether a server was found or started for the job's uploads.
    pub fn has_server(&self) -> bool {
        !self.servers().is_empty()
    }

    /// Whether the Job may upload to S3, whether or not Gauntlet can read the bucket.
    pub fn may_be_used(&self) -> bool {
        self.has_server() || self.why_unreadable.is_some()
    }

    /// Whether [`Self::written`] sees all uploads: no endpoint is unreadable, and the Job has a server in the
    /// deployment or has used the stub.
    pub fn can_read_all_uploads(&self) -> bool {
        self.why_unreadable.is_none()
            && (!self.deployed_servers.is_empty() || self.is_stub_used.load(Ordering::Relaxed))
    }

    /// Returns the stub's reason for the last request that it rejected since the previous call of this method.
    pub async fn last_rejection(&self) -> Result<Option<Rejection>, Error> {
        let Some(stub) = &self.stub else { return Ok(None) };
        Ok(match stub.last_rejection(self.ctx).await?.as_str() {
            "" => None,
            "AccessDenied" => Some(Rejection::Unsigned),
            code => Some(Rejection::WrongKey(SignatureRefused { code: code.to_owned() }.into())),
        })
    }

    /// Returns a reason if the Job may have failed because of the test environment, and not because of a defect in the
    /// deployment. Call this before the Job is deleted, because it reads the Job's logs.
    pub async fn why_inconclusive(&self, job: &str, rejection: Option<&Rejection>) -> Option<Finding> {
        let unsigned = matches!(rejection, Some(Rejection::Unsigned)).then(|| inconclusive::UnsignedRequest.into());
        inconclusive::in_log(&self.log(job).await, self.stub.is_some()).or(unsigned)
    }

    /// The last lines of the current and the previous log of every container of the Job.
    async fn log(&self, job: &str) -> String {
        let mut pods = self.ctx.view().snapshot().pods;
        pods.retain(|pod| pod.namespace().as_ref() == Some(&self.namespace));
        pods.retain(|pod| pod.owner_references().iter().any(|owner| owner.name == job));
        let mut logs = Vec::new();
        for pod in pods {
            let name = pod.name_any();
            let containers: Vec<String> = ready::statuses(&pod).map(|status| status.name.clone()).collect();
            for container in &containers {
                let container_ref = ContainerRef { namespace: &self.namespace, pod: &name, container };
                for previous in [true, false] {
                    // Ignore errors: a container that has not started has no log, and one that has not restarted has no
                    // previous log.
                    logs.extend(exec::logs(self.ctx.access(), container_ref, previous, Some(LOG_LINES)).await.ok());
                }
            }
        }
        logs.join("\n")
    }

    /// Removes the stub and its objects, if one was started.
    pub async fn close(&self) -> Result<(), Error> {
        match &self.stub {
            Some(stub) => stub.stop(self.ctx).await,
            None => Ok(()),
        }
    }
}
