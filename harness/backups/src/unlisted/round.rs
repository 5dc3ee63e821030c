//! One backup: the stores get new data, the Job runs, and what it leaves is restored and compared.

use super::candidate::{Evidence, NoDump};
use super::comparison::{Origin, Pairing, database_part, shows_age};
use super::omissions::{self, DumpOfNothing, InNoDump, NotInDump};
use super::source::Source;
use super::trial::{DumpSucceeded, RETRIES, Trial, UPLOADED};
use super::{databases, empty_server, files};
use crate::archive::{self, Unpacked};
use crate::cycle::{DATA_RESTORED, is_restored};
use crate::take::BACKUP_JOB;
use futures::future::join_all;
use gauntlet_core::checks::input::Read;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::manifests::{Manifest, Manifests, list};
use gauntlet_core::{Check, Error, Finding, Subject, check_kinds, findings, words};
use gauntlet_stores::driver::restore::{Contents, Dump, Files, NotRestored};
use serde_json::json;
use std::time::{Duration, Instant};

check_kinds! {
    BACKUP_NOT_EMPTY = "backup-not-empty", "the backup of {subject} is not empty",
        "a backup of {subject} reported success and is empty: {finding}";
}

findings! {
    FilesWritten { cron_job: String, files: Vec<String> } = "files-written" => match files.is_empty() {
        true => format!("a job of {cron_job} left no file in a bucket or on a volume that outlasts its pod"),
        false => format!("a job of {cron_job} left {}", words::list(files)),
    };
    MayBeUploaded = "may-be-uploaded" => "the job left no dump on a volume, but may have sent it elsewhere";
    NoDumpUploaded { cron_job: String } = "no-dump-uploaded"
        => format!("{cron_job} left no dump that Gauntlet recognises in its bucket; the one on its volume is restored")
        => "{finding}";
    DumpUnknown { files: Vec<String> } = "dump-unknown"
        => format!("the job left {}, which may be encrypted: Gauntlet recognises no dump", words::list(files));
    DumpedStoreUnusable = "dumped-store-unusable" => "its store cannot be read, so there is nothing to compare with";
    DumpDamaged { path: String, why: String } = "dump-damaged" => format!("{path} is damaged: {why}");
    DumpNotRestored { path: String, why: String } = "dump-not-restored"
        => format!("{path} cannot be restored into an empty server: {why}");
    DumpOfOtherDatabase { cron_job: String, saved: Vec<String>, used: Vec<String> } = "dump-of-other-database"
        => format!(
            "{cron_job} dumps the database {}, but the application uses {}",
            words::list(saved),
            words::list(used)
        );
    DumpOfUnseenData = "dump-of-unseen-data" => "its dump is of data that Gauntlet's login does not see in the store";
    DumpOfEmptyParts = "dump-of-empty-parts" => "what it saves was empty, and Gauntlet cannot write there";
    DumpDiffers { cron_job: String, is_first: bool } = "dump-differs" => match is_first {
        true => format!("the dump of {cron_job} differs from what its store held"),
        false => format!("the first dump of {cron_job} was whole, and the second one not: it may be an old copy"),
    };
    AgeUnknown { cron_job: String } = "age-unknown"
        => format!("{cron_job} saves no table that Gauntlet writes to, so an old copy of its dump would pass too");
    SecondJobFailed { cron_job: String } = "second-job-failed"
        => format!("a second job of {cron_job} failed right after the first: it may work only once, or once a day");
    NoSecondDump { cron_job: String } = "no-second-dump"
        => format!("a second job of {cron_job} right after the first left no dump, so later backups were not tested");
}

/// Each dump takes a pod.
const MAX_DUMPS: usize = 24;

pub struct Round<'a> {
    pub trial: &'a Trial<'a>,
    pub sources: &'a [Source<'a>],
    pub is_first: bool,
}

/// A backup in which no defect was found.
pub struct Taken {
    pub files: Files,
    pub took: Duration,
    pub is_restored: bool,
}

/// What a round has shown, from the best to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Shown {
    Restored,
    Nothing,
    Defect,
}

/// The dumps of one kind of store, restored for one store of that kind.
struct Restored<'a> {
    source: &'a Source<'a>,
    origin: Origin,
    databases: Vec<Snapshot>,
    refused: Vec<(String, NotRestored)>,
}

impl<'a> Round<'a> {
    /// `None` if the trial ends here.
    pub async fn run(&self) -> Result<Option<Taken>, Error> {
        let trial = self.trial;
        let seeding: Vec<_> = self.sources.iter().map(Source::seed).collect();
        let before = join_all(seeding).await;
        let begun = Instant::now();
        let job = trial.start(if self.is_first { "first" } else { "second" }, RETRIES).await?;
        if !trial.succeeds(&job).await {
            match self.is_first {
                true => trial.judge_failure(&job).await,
                false => trial.cannot_test(SecondJobFailed { cron_job: trial.name() }),
            }
            return trial.delete(&job).await.map(|()| None);
        }
        let took = begun.elapsed();
        let written = trial.written(&job).await;
        let shown = match &written {
            Ok(files) => self.judge(files, before).await,
            Err(why) => self.undecided(why.clone()),
        };
        // Diagnostics need the log of a job that has hidden its failure.
        if shown != Shown::Defect {
            trial.delete(&job).await?;
        }
        if self.is_first && (trial.candidate.evidence != Evidence::Access || shown != Shown::Nothing) {
            trial.ctx.record(trial.check(BACKUP_JOB).held(DumpSucceeded { cron_job: trial.name() }));
        }
        let taken = Taken { files: written.unwrap_or_default(), took, is_restored: shown == Shown::Restored };
        Ok((shown != Shown::Defect).then_some(taken))
    }

    /// A job may rightly refuse to take two backups in one day.
    fn not_repeated(&self) {
        let trial = self.trial;
        trial.ctx.record(trial.check(DATA_RESTORED).not_judged(NoSecondDump { cron_job: trial.name() }));
    }

    async fn judge(&self, written: &Files, before: Vec<Result<Contents, String>>) -> Shown {
        let trial = self.trial;
        let mut unpacked = archive::unpack(written.clone());
        self.prefer_uploads(&mut unpacked.files);
        let mut all = Vec::new();
        let mut shown = Vec::new();
        for (source, before) in self.sources.iter().zip(before) {
            let dumps = source.restores.dumps(&unpacked.files);
            if dumps.is_empty() {
                continue;
            }
            match self.restore(source, before, &dumps).await {
                Ok(restored) => all.push(restored),
                Err(why) => shown.push(self.needs_contract(Finding::quote(why))),
            }
        }
        if all.is_empty() && shown.is_empty() {
            return self.without_dump(written, &unpacked);
        }
        if self.is_first {
            trial.ctx.record(
                trial
                    .check(BACKUP_NOT_EMPTY)
                    .held(FilesWritten { cron_job: trial.name(), files: files::named(written) }),
            );
            self.name_unsaved(&unpacked.files);
        }
        shown.extend(all.iter().filter_map(|restored| self.compare(restored, &all, &unpacked)));
        shown.into_iter().max().unwrap_or(Shown::Nothing)
    }

    /// A good copy on a volume must not hide a bad upload.
    fn prefer_uploads(&self, files: &mut Files) {
        let trial = self.trial;
        let has_dump = |files: &Files| self.sources.iter().any(|it| !it.restores.dumps(files).is_empty());
        let mut uploads = files.clone();
        uploads.retain(|path, _| path.starts_with(UPLOADED));
        if has_dump(&uploads) {
            *files = uploads;
        } else if self.is_first && trial.bucket.has_server() && has_dump(files) {
            trial.ctx.record(trial.check(BACKUP_NOT_EMPTY).warning(NoDumpUploaded { cron_job: trial.name() }));
        }
    }

    /// Reports the stores whose dump program the job runs, and of which it has left no dump beside those of others.
    fn name_unsaved(&self, files: &Files) {
        let trial = self.trial;
        let unsaved = self.sources.iter().filter(|it| it.restores.dumps(files).is_empty());
        let parts: Vec<String> = unsaved.map(|it| format!("the store {}", it.name())).collect();
        if trial.candidate.evidence == Evidence::Program && !parts.is_empty() {
            self.needs_contract(NotInDump { cron_job: trial.name(), parts });
        }
    }

    async fn restore(
        &self,
        source: &'a Source<'a>,
        before: Result<Contents, String>,
        dumps: &[Dump],
    ) -> Result<Restored<'a>, String> {
        if dumps.len() > MAX_DUMPS {
            return Err(format!("the job left {} dumps, and at most {MAX_DUMPS} are restored", dumps.len()));
        }
        let origin = self.origin(source, before?, source.contents().await?);
        let mut restored = Restored { source, origin, databases: vec![], refused: vec![] };
        for (number, dump) in dumps.iter().enumerate() {
            if dumps[..number].iter().any(|earlier| earlier.files == dump.files) {
                continue;
            }
            self.trial.ctx.note(format!("restoring {} into an empty server", dump.path));
            match empty_server::restore(source, &json!(self.trial.cron_job), dump).await {
                Ok(contents) => restored.databases.extend(contents.into_values()),
                Err(why) => restored.refused.push((dump.path.clone(), why)),
            }
        }
        Ok(restored)
    }

    fn origin(&self, source: &Source<'_>, before: Contents, after: Contents) -> Origin {
        let rendered = Manifest::rendered(self.trial.ctx.deployed_objects());
        let named = databases::named(&Manifests::new(&rendered), source.members.store);
        let used = match source.restores.databases() {
            Some(known) => databases::used(&before, known, &named),
            None => before.keys().cloned().collect(),
        };
        let candidate = &self.trial.candidate;
        let has_siblings = !candidate.siblings_for(source.name()).is_empty();
        Origin { before, after, used, has_siblings, may_omit_rows: candidate.may_omit_rows }
    }

    /// `None` if the dumps are of other stores of the same kind.
    fn compare(&self, restored: &Restored<'_>, all: &[Restored<'_>], unpacked: &Unpacked) -> Option<Shown> {
        let Restored { source, origin, databases, refused } = restored;
        let ctx = self.trial.ctx;
        let cron_job = self.trial.name();
        let check = self.trial.check(DATA_RESTORED).about(Subject::store(source.name()));
        let score = |origin: &Origin, database: &Snapshot| origin.closest(database).map(|(score, _)| score);
        let is_own = |it: &Snapshot| all.iter().all(|other| score(&other.origin, it) <= score(origin, it));
        let (mut own, foreign): (Vec<Snapshot>, Vec<Snapshot>) = databases.iter().cloned().partition(is_own);
        // A job may also copy an earlier dump. The closest one comes last, and so counts.
        own.sort_by_key(|it| score(origin, it));
        if let Some(shown) = self.refused(&check, refused).or_else(|| self.refused(&check, &unpacked.refused)) {
            return Some(shown);
        }
        Some(match origin.pair(&own) {
            Pairing::Paired { compared, left_out } => {
                if self.is_first && !left_out.is_empty() {
                    ctx.record(check.not_judged(NotInDump { cron_job, parts: left_out.clone() }));
                    if let Some(unsaved) = self.unsaved_by_all(restored, &check, left_out) {
                        return Some(self.broken(&check, unsaved));
                    }
                }
                if !self.is_first && !shows_age(&compared) {
                    ctx.record(check.not_judged(AgeUnknown { cron_job: self.trial.name() }));
                }
                if is_restored(ctx, check, Read::Compared(compared)) {
                    return Some(Shown::Restored);
                }
                ctx.remark(DumpDiffers { cron_job: self.trial.name(), is_first: self.is_first });
                Shown::Defect
            }
            Pairing::Nothing if !foreign.is_empty() => {
                // Its variables may name more stores than it is meant to save.
                if self.trial.candidate.names_stores && !origin.has_siblings && !source.members.store.is_cache() {
                    ctx.record(check.named(BACKUP_NOT_EMPTY).warning(DumpOfNothing { cron_job }));
                }
                return None;
            }
            Pairing::Nothing if origin.has_siblings && source.restores.databases().is_some() => {
                // Users and definitions often have a CronJob of their own.
                ctx.record(check.named(BACKUP_NOT_EMPTY).warning(DumpOfNothing { cron_job }));
                self.unsaved_by_all(restored, &check, vec![]).map_or(Shown::Nothing, |it| self.broken(&check, it))
            }
            Pairing::Nothing if has_opaque_file(source, &unpacked.files) => {
                self.needs_contract(DumpUnknown { files: files::named(&unpacked.files) })
            }
            Pairing::Nothing => self.broken(&check, DumpOfNothing { cron_job }),
            Pairing::OtherDatabases(saved) => {
                self.broken(&check, DumpOfOtherDatabase { cron_job, saved, used: origin.used.clone() })
            }
            Pairing::Unrelated => self.needs_contract(DumpOfUnseenData),
            Pairing::Vacuous => self.needs_contract(DumpOfEmptyParts),
        })
    }

    /// Together, the CronJobs of a store need each shard and stream, or one of the application's databases.
    fn unsaved_by_all(&self, restored: &Restored<'_>, check: &Check, left_out: Vec<String>) -> Option<InNoDump> {
        let Restored { source, origin, .. } = restored;
        let mut cron_jobs = self.trial.candidate.siblings_for(source.name());
        cron_jobs.push(self.trial.name());
        let of_store = self.trial.ctx.results().into_iter().filter(|it| it.check.subject == check.subject);
        let found: Vec<Finding> = of_store.map(|it| it.finding).collect();
        let has_databases = source.restores.databases().is_some();
        let needed = if has_databases { origin.used.iter().map(|it| database_part(it)).collect() } else { left_out };
        let parts = omissions::common(needed, &cron_jobs, &found);
        // An empty dump may have been meant for what is missing.
        let is_choice =
            has_databases && parts.len() < origin.used.len() && !found.iter().any(Finding::is::<DumpOfNothing>);
        (!parts.is_empty() && !is_choice).then_some(InNoDump { cron_jobs, parts })
    }

    /// Reports the worst refusal, if there is any.
    fn refused(&self, check: &Check, refused: &[(String, NotRestored)]) -> Option<Shown> {
        let (path, why) = refused.iter().min_by_key(|(_, why)| matches!(why, NotRestored::Unknown(_)))?.clone();
        Some(match why {
            NotRestored::Damaged(why) => self.broken(check, DumpDamaged { path, why }),
            NotRestored::Unknown(why) => self.needs_contract(DumpNotRestored { path, why }),
        })
    }

    fn without_dump(&self, written: &Files, unpacked: &Unpacked) -> Shown {
        let trial = self.trial;
        let candidate = &trial.candidate;
        let files = files::named(written);
        if !self.is_first && written.is_empty() {
            self.not_repeated();
            return Shown::Nothing;
        }
        if self.is_first && !candidate.is_of_store() {
            return self.undecided(NoDump { cron_job: trial.name() });
        }
        if let Some(shown) = self.refused(&trial.check(DATA_RESTORED), &unpacked.refused) {
            return shown;
        }
        let is_all_seen = trial.bucket.is_watched() || !candidate.may_upload;
        if !files::have_content(&unpacked.files) {
            if is_all_seen && candidate.evidence == Evidence::Program {
                return self.broken(&trial.check(BACKUP_NOT_EMPTY), FilesWritten { cron_job: trial.name(), files });
            }
            return self.needs_contract(MayBeUploaded);
        }
        if self.sources.len() < candidate.stores.len() {
            return self.undecided(DumpedStoreUnusable);
        }
        self.needs_contract(DumpUnknown { files })
    }

    fn broken(&self, check: &Check, why: impl Into<Finding>) -> Shown {
        self.trial.ctx.record(check.broken(why));
        Shown::Defect
    }

    /// No dump was found. That weighs as much as the signs that there should be one.
    fn undecided(&self, why: impl Into<Finding>) -> Shown {
        let trial = self.trial;
        match trial.candidate.evidence {
            _ if trial.candidate.is_of_store() || !self.is_first => trial.cannot_test(why),
            Evidence::Access => trial.ctx.inapplicable(why),
            _ => trial.ctx.record(trial.check(DATA_RESTORED).not_judged(why)),
        }
        Shown::Nothing
    }

    fn needs_contract(&self, why: impl Into<Finding>) -> Shown {
        let name = self.trial.name();
        let spec = json!(self.trial.cron_job.spec);
        let mut volumes = list(&spec["jobTemplate"]["spec"]["template"]["spec"], "volumes");
        let claim = volumes.find_map(|it| it["persistentVolumeClaim"]["claimName"].as_str()).unwrap_or("CLAIM");
        let lines = [
            "say in a contract how it is restored from a claim; `gauntlet init` writes the rest:".to_owned(),
            "backups:".to_owned(),
            format!("  - name: {name}"),
            format!("    store: {}", self.sources.first().map_or("STORE", Source::name)),
            format!("    workload: {name}"),
            format!("    schedule: {}", spec["schedule"]),
            format!("    claim: {claim}"),
            "    files: NAME-{time}.EXTENSION".to_owned(),
            "    restore: [{run-job: {from: RESTORING-CRONJOB, env: {BACKUP: '{time}'}}}]".to_owned(),
        ];
        self.trial.cannot_test(why.into().hint(&lines.join("\n    ")));
        Shown::Nothing
    }
}

/// Whether there is a binary file beside the dumps: the data may be in there.
fn has_opaque_file(source: &Source<'_>, files: &Files) -> bool {
    let dumps = source.restores.dumps(files);
    let is_known = |bytes: &Vec<u8>| dumps.iter().flat_map(|dump| dump.files.values()).any(|it| it == bytes);
    files.values().any(|bytes| std::str::from_utf8(bytes).is_err() && !is_known(bytes))
}
