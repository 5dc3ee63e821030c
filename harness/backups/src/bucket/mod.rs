//! The S3 buckets to which a CronJob sends its backups. Only servers in the cluster's pods are ever read.
//!
//! - `settings`: what the job is told; `endpoint`: the endpoints in that
//! - `keys`: the values with which it may sign its requests
//! - `stub`: the server that answers for outside endpoints; `deployed`: a server of the deployment
//! - `reach`: whether the job may run; `inconclusive`: failures that are not the deployment's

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
use gauntlet_core::connections::policies::{End, Subject};
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_core::{Capability, Error, Finding, findings};
use gauntlet_engine::ScenarioContext;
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

/// The objects of one job are held in memory up to this size.
const MOST_BYTES: usize = 512 << 20;

/// How much of a failed container's log is searched for a reason why the failure is inconclusive.
const LOG_LINES: i64 = 40;

/// Why Gauntlet's server has refused a request.
pub enum Refusal {
    Unsigned,
    WrongKey(Finding),
}

/// The objects of each server at one time.
pub type Objects = Vec<BTreeSet<Object>>;

/// Where the jobs of one CronJob upload to. Only one such Job runs at a time.
pub struct Bucket<'a> {
    ctx: &'a ScenarioContext,
    namespace: String,
    cron_job: String,
    settings: Settings,
    refusal: Option<Finding>,
    deployed: Vec<Server>,
    stub: Option<Stub>,
    /// Why one of the places that the job may upload to cannot be read.
    unread: Option<String>,
    is_stub_used: AtomicBool,
}

impl<'a> Bucket<'a> {
    /// Finds or starts the S3 servers for a CronJob. A CronJob that shows no sign of using S3 gets none.
    pub async fn open(ctx: &'a ScenarioContext, namespace: &str, cron_job: &CronJob) -> Result<Self, Error> {
        let mut pod = json!(cron_job.spec.job_template)["spec"]["template"].take();
        pod["metadata"]["namespace"] = json!(namespace);
        let mut bucket = Self {
            ctx,
            namespace: namespace.to_owned(),
            cron_job: cron_job.name_any(),
            settings: Settings::read(ctx, namespace, &pod["spec"]).await?,
            refusal: None,
            deployed: Vec::new(),
            stub: None,
            unread: None,
            is_stub_used: AtomicBool::new(false),
        };
        bucket.refusal = bucket.set_up(&pod).await.err();
        Ok(bucket)
    }

    async fn set_up(&mut self, pod: &Value) -> Result<(), Finding> {
        let rendered = Manifest::rendered(self.ctx.deployed_objects());
        let manifests = Manifests::new(&rendered);
        let statements = self.settings.statements();
        let can_divert = self.ctx.cluster().capabilities().contains(&Capability::DivertHosts);
        let way_out = reach::way_out(&manifests, &self.namespace, &pod["spec"], &statements);
        if let Some(why) = way_out.filter(|_| !can_divert && !self.ctx.is_named) {
            return Err(MayWriteOutside { cron_job: self.cron_job.clone(), why }.into());
        }
        if !s3::is_mentioned(&statements.join("\n")) && !s3::is_mentioned(&pod["spec"].to_string()) {
            return Ok(());
        }
        let mut outside = Vec::new();
        for endpoint in endpoint::named(&statements) {
            match endpoint.place(&manifests, &self.namespace) {
                Place::Service(service) => match deployed::find(self.ctx, service, endpoint.port, &self.settings).await
                {
                    Ok(server) => self.deployed.push(server),
                    Err(error) => self.unread = Some(error.message),
                },
                Place::Outside(endpoint) => outside.push(endpoint),
                Place::Nowhere => {}
            }
        }
        if outside.is_empty() && self.deployed.is_empty() && self.unread.is_none() {
            outside.extend(Endpoint::parse("https://s3.amazonaws.com"));
        }
        match (outside.is_empty(), can_divert) {
            (true, _) => {}
            (false, true) => self.stub = Some(self.answer_for(pod, &outside).await?),
            (false, false) => self.unread = Some("Gauntlet never reads a real bucket".to_owned()),
        }
        Ok(())
    }

    async fn answer_for(&self, pod: &Value, endpoints: &[Endpoint]) -> Result<Stub, Finding> {
        let job = End { pod: Some(Subject::from_pod(pod)), address: None };
        for endpoint in endpoints {
            if let Some(rules) = reach::undecided_rules(self.ctx.deployed_objects(), &job, endpoint) {
                return Err(BucketAddressUnknown { host: endpoint.host.clone(), rules }.into());
            }
        }
        let keys = keys::of_job(self.ctx, &self.namespace, &self.settings).await?;
        Stub::start(self.ctx, endpoints, keys).await.map_err(|error| NoBucketServer { why: error.message }.into())
    }

    /// Why no job of the CronJob may be started.
    pub fn refusal(&self) -> Option<Finding> {
        self.refusal.clone()
    }

    fn servers(&self) -> Vec<&Server> {
        self.deployed.iter().chain(self.stub.as_ref().map(|stub| &stub.server)).collect()
    }

    /// Adapts a Job that is about to be created, and returns the objects that exist.
    pub async fn prepare(&self, job: &mut Value) -> Result<Objects, Error> {
        if let Some(stub) = &self.stub {
            stub.answer(self.ctx).await?;
            stub.admit(&mut job["spec"]["template"], &self.settings);
        }
        let mut before = Vec::new();
        for server in self.servers() {
            before.push(server.objects(self.ctx.access()).await?);
        }
        Ok(before)
    }

    /// The objects that were written since `before`, by `BUCKET/KEY`. The error is why they are not known.
    pub async fn written(&self, before: &Objects) -> Result<BTreeMap<String, Vec<u8>>, Finding> {
        let written = self.download(before).await.map_err(|error| BucketNotRead { why: error.message })?;
        match &self.unread {
            Some(why) if written.is_empty() => Err(BucketNotRead { why: why.clone() }.into()),
            _ => Ok(written),
        }
    }

    async fn download(&self, before: &Objects) -> Result<BTreeMap<String, Vec<u8>>, Error> {
        let access = self.ctx.access();
        if let Some(stub) = &self.stub
            && !stub.server.buckets(access).await?.is_empty()
            && !self.is_stub_used.swap(true, Ordering::Relaxed)
        {
            self.ctx.remark(BucketReplaced { cron_job: self.cron_job.clone() });
        }
        let mut written = BTreeMap::new();
        let mut room = MOST_BYTES;
        for (server, before) in self.servers().into_iter().zip(before) {
            for object in &server.objects(access).await? - before {
                let too_large = || Error::harness(format!("its new objects have more than {} MiB", MOST_BYTES >> 20));
                room = room.checked_sub(object.size).ok_or_else(too_large)?;
                written.insert(object.path.clone(), server.read(access, &object).await?);
            }
        }
        Ok(written)
    }

    /// Whether a server was found or started for the job's uploads.
    pub fn has_server(&self) -> bool {
        !self.servers().is_empty()
    }

    /// Whether the Job's settings show a sign of S3, also of a bucket that cannot be read.
    pub fn is_mentioned(&self) -> bool {
        self.has_server() || self.unread.is_some()
    }

    /// Whether [`Self::written`] has read the server that the job uses.
    pub fn is_watched(&self) -> bool {
        self.unread.is_none() && (!self.deployed.is_empty() || self.is_stub_used.load(Ordering::Relaxed))
    }

    /// Why Gauntlet's server has refused a request since this was last asked.
    pub async fn last_refusal(&self) -> Result<Option<Refusal>, Error> {
        let Some(stub) = &self.stub else { return Ok(None) };
        Ok(match stub.last_refusal(self.ctx).await?.as_str() {
            "" => None,
            "AccessDenied" => Some(Refusal::Unsigned),
            code => Some(Refusal::WrongKey(SignatureRefused { code: code.to_owned() }.into())),
        })
    }

    /// Why the failure of a Job, which still exists, says nothing about the deployment.
    pub async fn why_inconclusive(&self, job: &str, refusal: Option<&Refusal>) -> Option<Finding> {
        let unsigned = matches!(refusal, Some(Refusal::Unsigned)).then(|| inconclusive::UnsignedRequest.into());
        inconclusive::in_log(&self.log(job).await, self.stub.is_some()).or(unsigned)
    }

    async fn log(&self, job: &str) -> String {
        let mut pods = self.ctx.view().snapshot().pods;
        pods.retain(|pod| pod.namespace().as_ref() == Some(&self.namespace));
        pods.retain(|pod| pod.owner_references().iter().any(|owner| owner.name == job));
        let mut logs = Vec::new();
        for pod in pods {
            let name = pod.name_any();
            let containers: Vec<String> = ready::statuses(&pod).map(|status| status.name.clone()).collect();
            for container in &containers {
                let place = ContainerRef { namespace: &self.namespace, pod: &name, container };
                for previous in [true, false] {
                    // An instance that has never run has no log.
                    logs.extend(exec::logs(self.ctx.access(), place, previous, Some(LOG_LINES)).await.ok());
                }
            }
        }
        logs.join("\n")
    }

    /// Removes the server that was started, with its objects.
    pub async fn close(&self) -> Result<(), Error> {
        match &self.stub {
            Some(stub) => stub.stop(self.ctx).await,
            None => Ok(()),
        }
    }
}
