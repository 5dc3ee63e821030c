//! Samples the certificates that servers present after a renewal.

use super::{Cue, Moment};
use crate::clients::SERVED;
use crate::experiments::certificate::servers::{self, Server};
use futures::future::join_all;
use gauntlet_checks::experiment::recording::{self, Effect};
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::presented::Chain;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::kinds::renew_certificate;
use gauntlet_findings::Error;
use std::time::Duration;

/// How long a server may take to present a renewed certificate. A kubelet may need 90 s to update a mounted Secret, and
/// a program may check its files only occasionally.
const SERVED_WITHIN: Duration = Duration::from_secs(120);

pub(super) async fn follow(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let mut servers = servers::find(ctx).await?;
    if !cue.reach(Moment::Healed).await {
        return Ok(());
    }
    cue.stage.read(|reader| {
        let has_failed = reader.interval.observed.renewal.as_ref().is_some_and(|renewal| renewal.has_failed);
        let renewed = reader.faults().filter(|fault| fault.effect == Effect::Renewed).flat_map(|fault| &fault.targets);
        servers.retain(|server| !has_failed && renewed.clone().any(|secret| *secret == server.file.secret));
    });
    let files = renew_certificate::files(ctx).await?;
    let new_chain = |server: &Server| files.iter().find(|file| file.is_at(&server.file)).map(|file| file.chain.clone());
    let waits: Vec<_> =
        servers.iter().map(|server| presented(ctx, server, new_chain(server).unwrap_or_default())).collect();
    let found = join_all(waits).await;
    // A server may drop connections when it loads the certificate, so the clients go on for a while.
    cue.stage.experiment.fleet.await_services(SERVED).await?;
    cue.stage.observe(|observed| observed.servers = Some(found));
    Ok(())
}

/// Connects to the server's pods until all present the `new` chain, or the time is up.
async fn presented(ctx: &ScenarioContext, server: &Server, new: Chain) -> recording::Server {
    let is_reissued = new.first() != server.chain.first();
    let is_new = |chain: &Chain| if is_reissued { chain.first() == new.first() } else { *chain != server.chain };
    let look = async || match server.behind(ctx, is_new).await {
        behind if behind.is_empty() => Ok(()),
        behind => Err(behind.join(", ")),
    };
    let workload = server.workload.name.clone();
    let late = ctx.poll_until(&format!("{workload} to present the new certificate"), SERVED_WITHIN, look).await.err();
    let behind = late.iter().flat_map(|late| late.last_seen.split(", ")).map(str::to_owned).collect();
    let secret = server.file.secret.clone();
    recording::Server { workload, secret, port: server.port, is_reissued, behind, at_us: now_us() }
}
