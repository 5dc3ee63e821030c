//! Servers that are killed before they have shut down.

use super::Server;
use crate::lint::{Lint, Problem};
use gauntlet_findings::built_in_check::{BuiltInCheck, STOPS};
use gauntlet_findings::findings;
use gauntlet_manifests::hook::sleep;
use gauntlet_manifests::workload::Workload;

findings! {
    LongShutdown { program: String, seconds: u64, because: String, killed_after_seconds: u64 } = "long-shutdown"
        => format!(
            "{program} may take {seconds} s to shut down ({because}), but is killed after a grace period of \
             {killed_after_seconds} s; raise terminationGracePeriodSeconds"
        );
}

/// Reports a grace period that is shorter than the server's graceful shutdown may take. This is only a warning, since a
/// server with little data to hand over exits earlier.
pub fn cut_short<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
    let killed_after_seconds = workload.spec()["terminationGracePeriodSeconds"].as_u64().unwrap_or(30);
    let too_long = |Server { container, needs }: &Server<'_>| {
        let (time, setting) = needs.shutdown?;
        let hook = &container.spec["lifecycle"]["preStop"];
        let pause = hook["sleep"]["seconds"].as_u64().or_else(|| sleep(hook).map(|pause| pause.seconds));
        let seconds = time.as_secs().saturating_add(pause.unwrap_or(0));
        let because = format!("{setting}{}", if pause.is_some() { " after the preStop hook's sleep" } else { "" });
        let finding = LongShutdown { program: needs.program.to_owned(), seconds, because, killed_after_seconds };
        (seconds > killed_after_seconds).then(|| (STOPS, Problem::warning(container.name(), finding)))
    };
    lint.servers.iter().filter(|server| server.runs_in(workload)).filter_map(too_long).collect()
}
