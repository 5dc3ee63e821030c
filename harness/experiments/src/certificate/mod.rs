//! `certificate.renewal`: the certificates in Secrets are replaced under load. Servers must present the new ones,
//! by themselves or after the documented commands, and clients must not notice.
//!
//! - `servers`: which port presents which certificate
//! - `section`: the commands

mod section;
mod servers;

use crate::clients::Load;
use crate::clients::SERVED;
use crate::clients::StatedLimits;
use crate::clients::checks::SHORTEST_LIMIT;
use crate::experiment::Stage;
use crate::experiment::faults::certificates::File;
use futures::future::join_all;
use gauntlet_chaos::renewal::RenewCertificate;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_cluster::kubectl::Kubectl;
use gauntlet_cluster::presented::{Chain, chain_in};
use gauntlet_cluster::{ownership, tls};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::command::Command;
use gauntlet_core::contract::section::Section;
use gauntlet_core::duration::micros;
use gauntlet_core::expectation::RENEWS_CERTIFICATES;
use gauntlet_core::manifests::certificate::first_in;
use gauntlet_core::words::{list, seconds};
use gauntlet_core::{Check, CheckResult, Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use section::Renewal;
use servers::Server;
use std::time::{Duration, Instant};

const RENEWED: Situation =
    Situation::planned("renewed", "while certificates are renewed", "after certificates were renewed");

check_kinds! {
    NEW_CERTIFICATE_SERVED = "new-certificate-served", "{subject} presents the renewed certificate";
}

findings! {
    NoCertificateServed = "no-certificate-served" => "no port presents a certificate from a Secret that can be changed";
    OldCertificate { secret: String, port: u16, pods: Vec<String>, after_us: u64 } = "old-certificate"
        => format!(
            "{} after the Secret {secret} was changed, port {port} of {} does not have it\n\
             hint: reload the files when they change, or restart the pods; a `subPath` mount never changes",
            seconds(*after_us),
            list(pods)
        )
        => format!("{{subject}} does not present the renewed certificate of the Secret {secret}");
    RenewalFailed { command: String, output: String } = "renewal-failed" => format!("`{command}` failed: {output}");
}

/// A kubelet may take a minute and a half to update a mounted Secret, and a program may look at its files
/// only now and then.
const SERVED_WITHIN: Duration = Duration::from_secs(120);

pub struct CertificateRenewal;

impl Scenario for CertificateRenewal {
    fn info(&self) -> Info {
        Info {
            name: "certificate.renewal",
            summary: "certificates in Secrets are replaced under load: servers present the new ones, \
                      without an interruption",
            needs_contract: false,
            takes_long: true,
            is_optional: true,
            ..Info::USUAL
        }
    }

    fn tools(&self) -> &'static [Tool] {
        &[Tool::Kubectl]
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<Renewal>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let mut plans: Vec<Plan<'a>> = Vec::new();
        for entry in deployment.entries::<Renewal>() {
            plans.push(Plan::new(move |ctx| run(ctx, Some(entry))).judges([&entry.promise]));
        }
        if plans.is_empty() {
            plans.push(Plan::new(|ctx| run(ctx, None)).judges(deployment.promises_of(&[RENEWS_CERTIFICATES])));
        }
        Ok(plans)
    }
}

async fn run(ctx: &ScenarioContext, procedure: Option<&Renewal>) -> Result<(), Error> {
    let mut servers = servers::find(ctx).await?;
    servers.retain(|server| !server.file.is_immutable);
    if servers.is_empty() {
        ctx.inapplicable(NoCertificateServed);
        return Ok(());
    }
    let promise = procedure.map_or(RENEWS_CERTIFICATES.id, |it| it.promise.as_str());
    let Some(mut stage) = Stage::start(ctx, Load::LIGHT).await? else { return Ok(()) };
    let mut renewing = Renewing { servers, procedure, promise, renewed: vec![] };
    let faults = renewing.faults(ctx)?;
    stage.fleet.enter_with(RENEWED, renewing.limits(ctx));
    let observed = stage.ctx.with_faults(faults, &stage.control, renewing.observe(&stage)).await;
    stage.finish(observed.map(|observed| observed.is_some_and(|it| it.seen))).await.map(drop)
}

/// The fault for a file, and the chain that it has afterwards. Where the run has not issued the certificate,
/// clients would trust no new one. The file then gets a further certificate at its end,
/// which shows whether a server reads it again.
fn renewed(ctx: &ScenarioContext, file: &File) -> Result<(RenewCertificate, Chain), Error> {
    let files = match ctx.access().signers.renewed(&file.pem)? {
        Some(files) => files,
        None => {
            let further = first_in(&tls::self_signed("renewed.gauntlet.test")?).unwrap_or_default();
            [(file.key.clone(), format!("{}\n{further}", file.pem.trim_end()))].into()
        }
    };
    let chain = files.get(&file.key).map(|pem| chain_in(pem.as_bytes())).unwrap_or_default();
    Ok((RenewCertificate { namespace: file.namespace.clone(), secret: file.secret.clone(), files }, chain))
}

struct Renewing<'a> {
    servers: Vec<Server>,
    procedure: Option<&'a Renewal>,
    promise: &'a str,
    /// Each file with its new chain.
    renewed: Vec<(File, Chain)>,
}

impl Renewing<'_> {
    /// Returns whether all commands have succeeded.
    async fn follow(&self, ctx: &ScenarioContext, check: &Check) -> Result<bool, Error> {
        let kubectl =
            Kubectl { access: ctx.access(), run: &ctx.run, namespaces: ownership::namespaces(ctx.deployed_objects()) };
        for printed in self.procedure.iter().flat_map(|procedure| &procedure.commands) {
            ctx.note(printed.as_str());
            let command = Command::parse(printed).map_err(Error::input)?;
            let within = ctx.deployment().contract.steady_state.within.0;
            let ended = kubectl.run(&command, ctx.contract_folder(), within).await?;
            if ended.exit_code != Some(0) {
                ctx.record(check.broken(RenewalFailed { command: printed.value.clone(), output: ended.output_tail }));
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn served(&self, ctx: &ScenarioContext, server: &Server, check: &Check, began: Instant) -> CheckResult {
        let new = self
            .renewed
            .iter()
            .find(|(file, _)| *file == server.file)
            .map(|(_, chain)| chain.as_slice())
            .unwrap_or_default();
        let is_reissued = new.first() != server.chain.first();
        let is_new = |chain: &Chain| if is_reissued { chain.first() == new.first() } else { *chain != server.chain };
        let look = async || match server.behind(ctx, is_new).await {
            behind if behind.is_empty() => Ok(()),
            behind => Err(behind.join(", ")),
        };
        let what = format!("{} to present the new certificate", server.workload.name);
        let check = check.clone().about(Subject::workload(&server.workload.name));
        let Err(late) = ctx.poll_until(&what, SERVED_WITHIN, look).await else {
            return check.held(Finding::took(began.elapsed(), None));
        };
        let secret = server.file.secret.clone();
        let pods = late.last_seen.split(", ").map(str::to_owned).collect();
        let finding = OldCertificate { secret, port: server.port, pods, after_us: micros(began.elapsed()) };
        // A server may reload only if its own certificate has changed.
        if is_reissued { check.broken(finding) } else { check.warning(finding) }
    }

    fn faults(&mut self, ctx: &ScenarioContext) -> Result<Vec<RenewCertificate>, Error> {
        let mut faults = Vec::new();
        for Server { file, .. } in &self.servers {
            if self.renewed.iter().all(|(known, _)| known != file) {
                let (fault, chain) = renewed(ctx, file)?;
                faults.push(fault);
                self.renewed.push((file.clone(), chain));
            }
        }
        Ok(faults)
    }

    /// Returns whether all pods are ready.
    async fn observe(&self, stage: &Stage<'_>) -> Result<bool, Error> {
        let ctx = stage.ctx;
        let began = Instant::now();
        let check = ctx.check(NEW_CERTIFICATE_SERVED, self.promise).when(RENEWED);
        let within = ctx.deployment().contract.steady_state.within.0;
        if !self.follow(ctx, &check).await? || !ctx.check_steady_state(&check, within).await {
            return Ok(false);
        }
        let served: Vec<_> = self.servers.iter().map(|server| self.served(ctx, server, &check, began)).collect();
        join_all(served).await.into_iter().for_each(|result| ctx.record(result));
        stage.fleet.await_services(SERVED).await.map(|()| true)
    }

    /// Unless the procedure restarts it, a single pod has to keep serving too.
    fn limits(&self, ctx: &ScenarioContext) -> Vec<StatedLimits> {
        let single = ctx.endpoints.iter().filter(|it| it.replicas == 1 && self.procedure.is_none());
        single.map(|endpoint| StatedLimits::unavailability(&endpoint.name, self.promise, SHORTEST_LIMIT)).collect()
    }
}
