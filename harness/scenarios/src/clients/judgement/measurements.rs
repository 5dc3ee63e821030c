//! Reports request metrics that no check covers: the failures and latency for which no limit is set, and the number of
//! reopened streams.

use crate::clients::{Client, Histories};
use gauntlet_checks::judge::Demand;
use gauntlet_engine::ResultContext;
use gauntlet_histories::checkers::latency;
use gauntlet_histories::history::{Attempt, Operation, Reply};
use gauntlet_recording::quantile::quantile;
use gauntlet_recording::{Metric, Unit, names};

/// Reports the metrics for the requests that a `demand` (one client's limits in one period) covers. Store operations
/// get no metrics, since some fail or wait by design.
pub(super) fn report(ctx: &ResultContext, histories: &Histories, demand: &Demand) {
    let is_application =
        Client::for_application(ctx.overlay_contract()).iter().any(|client| client.name() == demand.client);
    let Some(history) = histories.get(&demand.client).filter(|_| is_application || demand.group.is_some()) else {
        return;
    };
    let is_selected = |attempt: &Attempt| {
        (demand.group.is_none() || attempt.group == demand.group) && demand.window.contains(attempt.invoked.wall_us)
    };
    let attempts: Vec<&Attempt> = history.attempts.iter().filter(|attempt| is_selected(attempt)).collect();
    let mut metrics = Vec::from_iter(reopened(&attempts));
    if demand.failed_percent.is_none() {
        let failed = attempts.iter().filter(|attempt| !attempt.is_ok()).count();
        let percent = failed as f64 * 100.0 / attempts.len().max(1) as f64;
        metrics.push(Metric::new(names::FAILED_REQUESTS, percent, Unit::Percent));
    }
    let times = latency::sorted_micros(history, demand.window, is_selected);
    let p99 = demand.p99_us.is_none().then_some((names::LATENCY_P99, 99));
    for (name, percent) in [(names::LATENCY_P50, 50), (names::LATENCY_P95, 95)].into_iter().chain(p99) {
        metrics.extend(quantile(&times, percent).map(|us| Metric::seconds(name, us as f64 / 1e6)));
    }
    metrics.into_iter().for_each(|metric| ctx.measure(Metric { subject: demand.check.subject.clone(), ..metric }));
}

/// How often a WebSocket or an event stream broke and was reopened at once. No request fails then, but the client
/// misses what was sent in between. `None` if the attempts used no such stream.
fn reopened(attempts: &[&Attempt]) -> Option<Metric> {
    attempts
        .iter()
        .find(|attempt| matches!(attempt.op, Operation::WebSocket { .. } | Operation::EventStream { .. }))?;
    let count = attempts.iter().filter(|attempt| attempt.reply == Some(Reply::Reopened)).count();
    Some(Metric::new(names::STREAMS_REOPENED, count as f64, Unit::Connections))
}
