//! The checks of disks and volumes: a power loss, a full volume, and a PVC that nothing uses.

use super::answer::{Answer, Undecided};
use super::reader::Reader;
use super::recording::{Effect, InjectedFault, Listing, PowerLoss};
use super::store::clients::SERVED_AFTER_FAULT;
use crate::full_volume::{FailedWrites, Failures, WRITES_FAIL};
use crate::judge::{MESSAGES_INTACT, WRITTEN_BACK};
use crate::kinds::PVC_USED;
use crate::load::ACKNOWLEDGED_WRITES;
use crate::volumes::{PvcUsage, Usage};
use gauntlet_findings::built_in_check::USES_PVCS;
use gauntlet_findings::duration::micros;
use gauntlet_findings::findings;
use gauntlet_findings::words::milliseconds;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::History;
use gauntlet_recording::Subject;
use std::collections::BTreeMap;
use std::time::Duration;

findings! {
    DisksLostLittle { lost_us: u64, allowed_us: u64 } = "disks-lost-little" => {
        let lost = milliseconds(*lost_us);
        let allowed = milliseconds(*allowed_us);
        format!("the disks lost the last {lost} of unsynced writes, and this store may lose {allowed}")
    };
    pub NoDurableStoreVolumes = "no-durable-store-volumes"
        => "no store that has to write to disk has persistent volumes";
}

/// The margin by which lost unsynced data must exceed a store's allowance for a power loss to be conclusive.
const MARGIN: Duration = Duration::from_secs(2);

/// A write to a store that takes longer than this to fail counts as timed out. The clients' own timeouts are longer.
const ERROR_WITHIN: Duration = Duration::from_millis(1400);

type Judged = Result<(), Undecided>;

/// How long clients have to write before a power loss, so that the disks lose more than the stores may.
pub fn writing_time(may_lose: impl Iterator<Item = Duration>) -> Duration {
    may_lose.filter(|time| *time < WRITTEN_BACK).max().unwrap_or_default() + MARGIN * 2
}

impl PowerLoss {
    /// Counts only the writes that were lost before `injected_us`, because the judge measures a store's allowed loss
    /// from that time.
    fn before(self, injected_us: u64) -> Self {
        Self { lost_us: self.lost_us.saturating_sub(self.at_us.saturating_sub(injected_us)), ..self }
    }

    /// Whether the power loss was large enough to tell a store that never syncs from one that loses at most `may_lose`.
    fn is_conclusive(self, may_lose: Duration) -> bool {
        may_lose >= WRITTEN_BACK || self.lost_us >= micros(may_lose + MARGIN)
    }
}

fn power_off<'a>(reader: &Reader<'a>) -> Option<&'a InjectedFault> {
    reader.faults().find(|fault| fault.is_node_outage() && fault.effect == Effect::Down && fault.hits_majority)
}

/// The time from the power loss in which the stores have to serve again. No client can be served without power.
fn served_within(reader: &Reader<'_>, fault: &InjectedFault) -> Duration {
    let without_power = fault.healed_us.unwrap_or(reader.healed_us()).saturating_sub(fault.injected_us);
    reader.interval.terms.recovers_within + Duration::from_secs(without_power.div_ceil(1_000_000))
}

/// The kernel writes unsynced data to disk too, so a power loss may happen to lose very little. A store that never
/// syncs would then look as safe as one that does, so the step is repeated. The judge checks the writes themselves.
pub fn disks_lost_enough(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let stores = &reader.interval.observed.stores_on_disk;
    let Some(fault) = power_off(reader).filter(|_| !stores.is_empty()) else {
        answer.result(reader.check(ACKNOWLEDGED_WRITES).inconclusive(NoDurableStoreVolumes));
        return Ok(());
    };
    let loss = reader.sampled(&reader.interval.observed.power_loss, "a report of the disk's lost writes")?;
    let loss = loss.before(fault.injected_us);
    if !reader.recovery()?.has_recovered {
        // The wait for the recovery may have given up on a client sooner than this check allows.
        if reader.now_us <= fault.injected_us + micros(served_within(reader, fault) + MARGIN) {
            return Err(Undecided::Lacks("the end of the time in which the stores have to serve".to_owned()));
        }
    } else if !reader.interval.is_last_attempt && !stores.iter().all(|store| loss.is_conclusive(store.may_lose)) {
        return Err(Undecided::Attempt);
    }
    for store in stores {
        let kind = if store.has_messages { MESSAGES_INTACT } else { ACKNOWLEDGED_WRITES };
        let check = reader.situated(kind, &store.promise).about(Subject::client(&store.name));
        let finding = DisksLostLittle { lost_us: loss.lost_us, allowed_us: micros(store.may_lose) };
        // A store that may lose as much as the kernel keeps unsynced may lose all that its client wrote.
        if store.may_lose >= WRITTEN_BACK {
            answer.result(check.skipped(finding));
        } else if !loss.is_conclusive(store.may_lose) {
            answer.result(check.inconclusive(finding));
        }
    }
    Ok(())
}

pub fn served_after_power_loss(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    reader.clients_ended()?;
    let Some(fault) = power_off(reader) else { return Ok(()) };
    let recovery = reader.recovery()?;
    let window = TimeWindow {
        from_us: fault.injected_us,
        to_us: if recovery.has_recovered { recovery.at_us } else { reader.now_us },
    };
    for store in &reader.interval.observed.stores_on_disk {
        let check = reader.situated(SERVED_AFTER_FAULT, &store.promise).about(Subject::client(&store.name));
        answer.input(reader.served(check, &store.name, window, served_within(reader, fault)));
    }
    Ok(())
}

/// The failed writes of the clients of `records`, and of the stores in this workload.
pub fn failed_writes<'h>(
    reader: &Reader<'_>,
    histories: impl Fn(&str) -> Option<&'h History>,
    fault: &InjectedFault,
    workload: &str,
) -> Vec<Failures> {
    let deployment = reader.facts.deployment;
    let of_stores = deployment.stores().filter(|store| store.runs_in(workload));
    let of_stores = of_stores.map(|store| (store.name.as_str(), ERROR_WITHIN));
    let of_records =
        deployment.records().map(|records| (records.name.as_str(), reader.facts.records_wait.mul_f32(0.9)));
    let failures =
        |(client, within)| Some(Failures::from_history(histories(client)?, fault.in_effect(), micros(within)));
    of_stores.chain(of_records).filter_map(failures).collect()
}

pub fn writes_fail_with_error(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let histories = reader.histories()?;
    for fault in reader.faults().filter(|fault| fault.effect == Effect::VolumesFull) {
        for workload in &fault.workloads {
            answer.input(FailedWrites {
                check: reader.check(WRITES_FAIL).about(Subject::workload(workload)),
                clients: failed_writes(reader, histories, fault, workload),
                is_store: reader.facts.deployment.stores().any(|store| store.runs_in(workload) && !store.is_cache()),
            });
        }
    }
    Ok(())
}

pub fn pvc_used(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let check = |workload: &str| reader.check_for(PVC_USED, USES_PVCS.id).about(Subject::workload(workload));
    let mut usages: BTreeMap<&str, Usage> = BTreeMap::new();
    for Listing { workload, pvcs, files } in reader.sampled(&reader.interval.observed.files, "the files of the pods")? {
        match files {
            Ok(files) => usages.entry(workload).or_default().add(pvcs, files),
            Err(why) => answer.result(check(workload).skipped(why.clone())),
        }
    }
    for (workload, usage) in usages {
        answer.input(PvcUsage { check: check(workload), usage });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000;

    #[test]
    fn a_power_loss_is_conclusive_if_disks_lose_more_than_the_store_may() {
        let loss = PowerLoss { at_us: 12 * SECOND, lost_us: 7 * SECOND };
        for (synced_within, expected) in [(0, true), (1, true), (4, true), (5, false), (120, true)] {
            let may_lose = crate::judge::unsynced_time(Duration::from_secs(synced_within));
            assert_eq!(loss.is_conclusive(may_lose), expected, "{synced_within}");
        }
        assert!(!loss.before(8 * SECOND).is_conclusive(Duration::from_secs(2)), "writes after the injection count");
    }

    #[test]
    fn clients_write_long_enough_for_a_conclusive_power_loss() {
        let may_lose = [0, 2, 120].map(Duration::from_secs);
        let writing = writing_time(may_lose.into_iter());
        assert!(writing < WRITTEN_BACK);
        assert!(may_lose.iter().all(|time| PowerLoss { at_us: 0, lost_us: micros(writing) }.is_conclusive(*time)));
    }
}
