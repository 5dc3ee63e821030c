//! All faults for one backup: it is taken without a fault, on a volume that is too small, and with members down. Then a
//! successful backup is restored, which must fail once a file is truncated.

use super::checks;
use super::room::{self, SmallVolume, VolumeSize};
use crate::comparison::is_restored;
use crate::damaged::{INCOMPLETE_BACKUP_REPORTED, INTACT_BACKUP_RESTORES, RestoredDamaged, TRUNCATED_BACKUP_REFUSED};
use crate::dataset::TestDataset;
use crate::restore;
use crate::settling::settled;
use crate::take::{self, BACKUP_JOB, BackupFiles, Entry, Target};
use crate::wipe::Wipe;
use crate::{job_end, steps};
use futures::FutureExt;
use futures::future::BoxFuture;
use gauntlet_chaos::cut::CutFile;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::jobs::{self, Ended};
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::dataset::comparison::DatasetCompared;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::words::count;
use gauntlet_core::{Check, CheckKind, Control, Error, Finding, Proof, Situation, check_kinds, findings};
use gauntlet_engine::ScenarioContext;
use gauntlet_stores::driver::test_data::Outage;
use std::time::Duration;

/// The volume being written to was full.
const VOLUME_FULL: Situation =
    Situation::unplanned("volume-full", "while the volume is full", "after the volume was full");

check_kinds! {
    pub BACKUP_WITH_ROOM = "backup-with-room", "the backup job succeeds on a volume with enough free space";
    COMPLETE_BACKUP_RESTORES = "complete-backup-restores",
        "everything is restored from a backup that succeeded{during}",
        "a backup of {subject} that was taken{during} reported success and was not restored: {finding}";
    pub DATA_UNREADABLE = "data-unreadable", "not all data can be read{during}";
}

findings! {
    DataReadable = "data-readable" => "all data could be read";
    BackupTaken { size: u64 } = "backup-taken"
        => format!("the job succeeded without any fault and took {} bytes", count(*size));
}

/// A volume size that holds any backup of the test dataset and of the load of earlier scenarios.
const PLENTY: VolumeSize = VolumeSize { bytes: 256 << 20, tried: 1 << 20 };

/// How long stopped members may still be considered alive: a leader without a quorum notices within about twenty
/// seconds, and each attempt to read takes up to the client timeout.
const UNREADABLE_WITHIN: Duration = Duration::from_secs(90);

/// The time of a backup whose job succeeded and that may be complete, and the outage during which it was taken.
type Taken<'a> = (String, &'a Outage);

/// Runs a backup that may fail, as a Job of this name with at most one retry. Returns how the Job ended, and the
/// claim's entries without earlier backups. A Job that does not end in time is deleted.
///
/// # Errors
/// The Job cannot be created or deleted, or the claim cannot be listed.
pub async fn attempt(
    ctx: &ScenarioContext,
    target: Target<'_>,
    name: &str,
) -> Result<(Option<Ended>, Vec<Entry>), Error> {
    let before = checks::named_like_backups(&target.patterns(), &take::list(ctx, target).await?);
    let job = checks::at_most_one_retry(take::job(ctx, target, name).await?);
    let ended = take::run(ctx, target, name, job).await?;
    if ended.is_none() {
        jobs::delete(ctx.access(), target.namespace(), name).await?;
    }
    let mut entries = take::list(ctx, target).await?;
    entries.retain(|entry| !before.contains(&entry.path));
    Ok((ended, entries))
}

/// A backup and its store.
pub struct BackupTrial<'a> {
    ctx: &'a ScenarioContext,
    target: Target<'a>,
    dataset: TestDataset<'a>,
    outages: Vec<Outage>,
    healthy: Option<Healthy>,
}

/// The data and its backup before any fault.
struct Healthy {
    before: Snapshot,
    /// The time of the backup on the claim.
    time: String,
    /// Bytes that it took in a volume of its own.
    need: u64,
    control: Control,
}

impl<'a> BackupTrial<'a> {
    pub fn new(ctx: &'a ScenarioContext, target: Target<'a>, dataset: TestDataset<'a>, outages: Vec<Outage>) -> Self {
        Self { ctx, target, dataset, outages, healthy: None }
    }

    fn check(&self, name: CheckKind) -> Check {
        self.target.check(self.ctx, name)
    }

    /// A name for one of Gauntlet's Jobs or for a restore.
    fn word(&self, part: &str) -> String {
        format!("{}-{part}", self.target.backup.name.value)
    }

    fn job(&self, part: &str) -> String {
        format!("gauntlet-{}-{}", self.ctx.slug(), self.word(part))
    }

    async fn take(&self, part: &str) -> Result<(Option<Ended>, Vec<Entry>), Error> {
        attempt(self.ctx, self.target, &self.job(part)).await
    }

    /// The timestamp of a backup whose job succeeded, or else a finding.
    fn time(&self, ended: Option<&Ended>, entries: &[Entry]) -> Result<String, Finding> {
        let ended = take::succeeded(ended, self.target.backup.within.0)?;
        take::files(&self.target.patterns(), entries, ended)
    }

    /// Takes a backup on a large enough volume and returns its size there in bytes.
    async fn measure(&self) -> Result<Result<u64, Finding>, Error> {
        let name = self.job("room");
        let job = room::job(self.ctx, self.target, &name, PLENTY).await?;
        let ended = take::run(self.ctx, self.target, &name, job).await?;
        let left = room::left(self.ctx, self.target.namespace(), &name).await;
        jobs::delete(self.ctx.access(), self.target.namespace(), &name).await?;
        Ok(left.map_err(Finding::quote).and_then(|volumes| {
            let entries = volumes.last().map_or(&[][..], Vec::as_slice);
            self.time(ended.as_ref(), entries).map(|_| checks::used_bytes(entries))
        }))
    }

    async fn full_volume(&self, healthy: &Healthy) -> Result<(), Error> {
        let ctx = self.ctx;
        let namespace = self.target.namespace();
        let name = self.job("full");
        let room = VolumeSize { bytes: checks::too_small(healthy.need), tried: healthy.need };
        let job = room::job(ctx, self.target, &name, room).await?;
        let fault = SmallVolume { namespace: namespace.to_owned(), name: name.clone(), job, need: healthy.need };
        let observe = async {
            let within = self.target.backup.within.0;
            let ended = job_end::await_end(ctx, namespace, &name, within).await.ok();
            let left = room::left(ctx, namespace, &name).await;
            let left = left.map(|all| checks::named_like_backups(&self.target.patterns(), &all.concat()));
            let check = self.check(INCOMPLETE_BACKUP_REPORTED).when(VOLUME_FULL);
            ctx.record(checks::incomplete(&check, ended.as_ref(), left, within));
            Ok(())
        };
        ctx.with_fault(fault, &healthy.control, observe).await.map(drop)
    }

    /// Takes a backup during each outage, and waits until the store is as before.
    async fn outages(&self, healthy: &Healthy) -> Result<Vec<Taken<'_>>, Error> {
        let taken = self.go_down(&self.outages, 0, healthy.control.clone()).await?;
        let read = settled(self.ctx, &self.dataset, &healthy.before).await;
        match read.compare() {
            Ok(comparison) if comparison.is_same() => Ok(taken),
            _ => Err(Error::harness(format!("the store is not as it was once its members are back: {read}"))),
        }
    }

    /// Stops the members of the outages one after the other and takes a backup during each outage; `down` members of
    /// the first are already stopped. Each fault lasts while the later ones are observed, so members return in reverse
    /// order. Goes no further after a fault or an outage without its effect.
    fn go_down<'s>(
        &'s self,
        outages: &'s [Outage],
        down: usize,
        control: Control,
    ) -> BoxFuture<'s, Result<Vec<Taken<'s>>, Error>> {
        let work = async move {
            let Some((outage, later)) = outages.split_first() else { return Ok(Vec::new()) };
            if let Some(pod) = outage.pods.get(down) {
                let fault = self.hold(pod)?;
                let rest = self.go_down(outages, down + 1, control.clone());
                let observed = self.ctx.with_fault(fault, &control, rest).await?;
                return Ok(observed.unwrap_or_default());
            }
            if !outage.readable && !self.becomes_unreadable(outage).await {
                return Ok(Vec::new());
            }
            let time = self.take_during(outage).await?;
            let mut taken = self.go_down(later, 0, control).await?;
            if let Some(time) = time {
                taken.insert(0, (time, outage));
            }
            Ok(taken)
        };
        work.boxed()
    }

    /// The fault that stops a member of the store.
    fn hold(&self, pod: &str) -> Result<HoldContainer, Error> {
        let workload = self.ctx.deployment().workload(&self.target.store.workload.value);
        let workload = workload.ok_or_else(|| Error::harness("the store has no workload"))?;
        let container = workload.main_container();
        Ok(HoldContainer::new(&workload.namespace.value, pod, container))
    }

    /// Takes a backup during an outage. Returns its time if its job succeeded and it may be complete.
    async fn take_during(&self, outage: &Outage) -> Result<Option<String>, Error> {
        let (ended, entries) = self.take(outage.word).await?;
        let check = self.check(INCOMPLETE_BACKUP_REPORTED).when(outage.situation.clone());
        if !outage.readable && self.dataset.dump().await.is_ok() {
            self.ctx.record(check.unknown(DataReadable));
        } else if outage.copied && ended.as_ref().is_some_and(|ended| ended.succeeded) {
            match self.time(ended.as_ref(), &entries) {
                Ok(time) => return Ok(Some(time)),
                Err(finding) => self.ctx.record(check.broken(finding)),
            }
        } else {
            let left = checks::named_like_backups(&self.target.patterns(), &entries);
            let within = self.target.backup.within.0;
            self.ctx.record(checks::incomplete(&check, ended.as_ref(), Ok(left), within));
        }
        Ok(None)
    }

    /// Waits until a full read fails, and records whether it did.
    async fn becomes_unreadable(&self, outage: &Outage) -> bool {
        let what = format!("{} to fail a full read", self.target.store.name.value);
        let look = async || match self.dataset.dump().await {
            Err(why) => Ok(why),
            Ok(dump) => Err(dump.summary()),
        };
        let unreadable = self.ctx.poll_until(&what, UNREADABLE_WITHIN, look).await;
        let check = self.check(DATA_UNREADABLE).when(outage.situation.clone());
        let is_unreadable = unreadable.is_ok();
        self.ctx.record(match unreadable {
            Ok(why) => check.held(Finding::quote(why)),
            Err(late) => check.unknown(late.finding(None)),
        });
        is_unreadable
    }

    /// Empties the store and restores a backup whose job succeeded in that situation. If all data is restored, returns
    /// the control for the faults that damage its files.
    async fn complete(
        &self,
        healthy: &Healthy,
        time: &str,
        (word, situation): (&str, Situation),
    ) -> Result<Option<Control>, Error> {
        let store = self.target.store.name.value.clone();
        let fault = Wipe { store, dataset: &self.dataset };
        if self.ctx.with_fault(fault, &healthy.control, async { Ok(()) }).await?.is_none() {
            return Ok(None);
        }
        let check = self.check(COMPLETE_BACKUP_RESTORES).when(situation);
        let part = self.word(&format!("whole-{word}"));
        if let Err(finding) = restore::restore(self.ctx, self.target, time, &part).await? {
            self.ctx.record(check.broken(finding));
            return Ok(None);
        }
        let read = settled(self.ctx, &self.dataset, &healthy.before).await;
        let finding = read.compare().map_or_else(Finding::quote, |comparison| DatasetCompared { comparison }.into());
        Ok(is_restored(self.ctx, check, read).then_some(Control::Clean { finding }))
    }

    /// Restores with each file truncated in turn, and then with all files intact.
    async fn truncated(&self, time: &str, control: &Control) -> Result<(), Error> {
        for (number, pattern) in self.target.patterns().iter().enumerate() {
            let file = steps::fill(pattern, time);
            let claim = self.target.claim(self.ctx).await?;
            let fault = CutFile::new(claim, &file);
            let observe = async {
                let check = self.check(TRUNCATED_BACKUP_REFUSED);
                let part = self.word(&format!("cut-{number}"));
                self.ctx.record(match restore::restore(self.ctx, self.target, time, &part).await? {
                    Ok(()) => check.broken(RestoredDamaged { file, damage: Damage::Half }),
                    Err(finding) => check.held(finding),
                });
                Ok(())
            };
            self.ctx.with_fault(fault, control, observe).await?;
        }
        let check = self.check(INTACT_BACKUP_RESTORES);
        self.ctx.record(match restore::restore(self.ctx, self.target, time, &self.word("again")).await? {
            Ok(()) => check.held(AsExpected),
            // Then the failures before may have had another cause.
            Err(finding) => check.unknown(finding),
        });
        Ok(())
    }
}

impl BackupTrial<'_> {
    /// Writes the test dataset, and takes a backup without a fault.
    pub(super) async fn control(&mut self) -> Result<(), Error> {
        let filled = self.dataset.fill(1).await?;
        let before = self.dataset.dump().await;
        let before = before.map_err(|why| Error::harness(format!("cannot read the store's data: {why}")))?;
        self.ctx.note(format!("test dataset: {filled}"));
        let (taken, measured) = tokio::join!(self.take("control"), self.measure());
        let (ended, entries) = taken?;
        let measured = measured?;
        let check = self.check(BACKUP_JOB).when(Situation::NoFault);
        let time = match self.time(ended.as_ref(), &entries) {
            Ok(time) => time,
            Err(finding) => {
                self.ctx.record(check.broken(finding));
                return Ok(());
            }
        };
        let expected = self.target.patterns();
        let finding = Finding::from(BackupFiles { time: Some(time.clone()), expected, found: vec![] });
        self.ctx.record(check.held(finding));
        match measured {
            Err(finding) => self.ctx.record(self.check(BACKUP_WITH_ROOM).unknown(finding)),
            Ok(need) => {
                let control = Proof::Shown(BackupTaken { size: need }.into());
                self.healthy = Some(Healthy { before, time, need, control: control.into() });
            }
        }
        Ok(())
    }

    /// Injects all faults, if the control succeeded.
    pub(super) async fn disturb(&self) -> Result<(), Error> {
        let Some(healthy) = &self.healthy else { return Ok(()) };
        self.full_volume(healthy).await?;
        let taken = self.outages(healthy).await?;
        let mut restored = Vec::new();
        for (time, outage) in taken {
            let control = self.complete(healthy, &time, (outage.word, outage.situation.clone())).await?;
            restored.push((time, control));
        }
        if restored.is_empty() {
            let control = self.complete(healthy, &healthy.time, ("control", Situation::NoFault)).await?;
            restored.push((healthy.time.clone(), control));
        }
        if let Some((time, Some(control))) = restored.last() {
            self.truncated(time, control).await?;
        }
        Ok(())
    }
}
