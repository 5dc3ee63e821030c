//! Runs `pg_dump` and `pg_restore` in the server's pod, as an operator without other backup tools would.

use crate::steps::RestoreFailed;
use gauntlet_cluster::exec::{self, ContainerRef, Output};
use gauntlet_cluster::ready::{is_ready, pods_of};
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::contract::workload::Workload;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::{Error, Finding, findings};
use gauntlet_engine::ScenarioContext;
use kube::ResourceExt;
use serde::Serialize;
use std::time::Duration;

findings! {
    NothingSaved { program: String, cause: NotSaved } = "nothing-saved" => format!("`{program}` {}", why_not_saved(cause));
}

/// How long one command may take.
const ENDS_WITHIN: Duration = Duration::from_secs(300);

/// Creates and prints a temporary folder if the server can be restored. Arguments of all scripts: user, database,
/// folder.
const PREPARE: &str = r#"
command -v pg_dump > /dev/null && command -v pg_restore > /dev/null || { echo "it has no pg_dump or no pg_restore" >&2; exit 1; }
is_standby=$(psql --no-psqlrc --no-password --tuples-only --no-align --username="$1" --dbname="$2" \
  --command='SELECT pg_is_in_recovery()') || exit
[ "$is_standby" = f ] || { echo "it is a standby" >&2; exit 1; }
mktemp -d 2> /dev/null || mktemp -d -p /dev/shm
"#;

/// Prints how many bytes the backup has.
const BACK_UP: &str = r#"
pg_dump --no-password --format=custom --username="$1" --dbname="$2" > "$3/backup" || exit
wc -c < "$3/backup"
"#;

/// Restores the first `$4` bytes of the backup, in a single transaction. The byte at offset `$5`, if given, is inverted.
const RESTORE: &str = r#"
head -c "$4" "$3/backup" > "$3/part" || exit 99
if [ -n "$5" ]; then
  byte=$(od -An -tu1 -j "$5" -N 1 "$3/part") || exit 99
  printf "\\$(printf %o $((255 - $byte)))" | dd of="$3/part" bs=1 seek="$5" conv=notrunc 2> /dev/null || exit 99
fi
pg_restore --no-password --single-transaction --clean --if-exists --username="$1" --dbname="$2" "$3/part"
"#;

/// The exit code of [`RESTORE`] when `pg_restore` was not run.
const NOT_TRIED: i32 = 99;

/// The distance from the end of an archive to the last byte of its compressed data, which is part of a zlib checksum. A
/// terminator of five bytes follows it. The table of contents has no checksum.
const CHECKSUM_FROM_END: u64 = 6;

const CLEAN_UP: &str = r#"rm -r "$3""#;

/// The programs of one server.
pub struct ServerPrograms<'a> {
    ctx: &'a ScenarioContext,
    workload: &'a Workload,
    pod: String,
    user: &'a str,
    database: &'a str,
    /// The backup folder in the pod.
    folder: String,
}

impl<'a> ServerPrograms<'a> {
    /// Finds the programs in the first ready pod that is not a standby.
    ///
    /// # Errors
    /// There is none, or it lacks the programs.
    pub async fn find(ctx: &'a ScenarioContext, store: &'a Store, workload: &'a Workload) -> Result<Self, Error> {
        let StoreKind::Postgres { database, user } = &store.kind else {
            return Err(Error::harness(format!("{} is not a PostgreSQL database", store.name.value)));
        };
        let pods = pods_of(workload, &ctx.view().snapshot());
        let mut seen = Vec::new();
        for pod in pods.iter().filter(|pod| is_ready(pod)).map(|pod| pod.name_any()) {
            let mut programs = Self { ctx, workload, pod, user, database, folder: String::new() };
            let output = programs.run(PREPARE, "", "").await?;
            if output.success() {
                programs.folder = output.stdout.trim().to_owned();
                return Ok(programs);
            }
            seen.push(format!("{}: {}", programs.pod, output.stderr.trim()));
        }
        let seen = if seen.is_empty() { "no pod is ready".to_owned() } else { seen.join("; ") };
        Err(Error::harness(format!("{} cannot be backed up with its own pg_dump: {seen}", store.name.value)))
    }

    async fn run(&self, script: &str, bytes: &str, offset: &str) -> Result<Output, Error> {
        // The official image has the password of its first user in that variable.
        let script = format!("export PGPASSWORD=\"${{PGPASSWORD:-${{POSTGRES_PASSWORD:-}}}}\"\n{script}");
        let container = self.workload.main_container();
        let place = ContainerRef { namespace: &self.workload.namespace.value, pod: &self.pod, container };
        let command = ["sh", "-c", &script, "sh", self.user, self.database, &self.folder, bytes, offset];
        exec::exec(self.ctx.access(), place, &command, ENDS_WITHIN).await
    }

    /// Backs up the database and returns the backup's size in bytes.
    ///
    /// # Errors
    /// The command could not be run. A command that fails is a finding.
    pub async fn back_up(&self) -> Result<Result<u64, Finding>, Error> {
        let output = self.run(BACK_UP, "", "").await?;
        Ok(size(&output))
    }

    /// Restores a copy of the backup, which has `bytes`, intact or with that damage.
    ///
    /// # Errors
    /// The command could not be run. A command that fails is a finding.
    pub async fn restore(&self, bytes: u64, damage: Option<Damage>) -> Result<Result<(), Finding>, Error> {
        let (kept, offset) = match damage {
            None => (bytes, String::new()),
            Some(Damage::Half) => (bytes / 2, String::new()),
            Some(Damage::Empty) => (0, String::new()),
            Some(Damage::LastByte) => (bytes, bytes.saturating_sub(CHECKSUM_FROM_END).to_string()),
        };
        let output = self.run(RESTORE, &kept.to_string(), &offset).await?;
        match output.code {
            0 => Ok(Ok(())),
            NOT_TRIED => {
                Err(Error::harness(format!("cannot copy the backup in {}: {}", self.pod, output.stderr.trim())))
            }
            code => {
                let action = format!("`pg_restore` in {}", self.pod);
                let message = format!("it exited with {code}: {}", output.stderr.trim());
                Ok(Err(RestoreFailed { step: 1, of: 1, action, message }.into()))
            }
        }
    }

    /// Removes the backup.
    pub async fn clean_up(&self) {
        let left = match self.run(CLEAN_UP, "", "").await {
            Ok(output) if output.success() => return,
            Ok(output) => output.stderr,
            Err(error) => error.message,
        };
        self.ctx.note(format!("{} is left in {}: {}", self.folder, self.pod, left.trim()));
    }
}

/// The size of a backup, by what the command printed.
fn size(output: &Output) -> Result<u64, Finding> {
    let not_saved = |cause| Err(NothingSaved { program: "pg_dump".to_owned(), cause }.into());
    if !output.success() {
        return not_saved(NotSaved::Failed { exit_code: output.code, message: output.stderr.trim().to_owned() });
    }
    match output.stdout.trim().parse() {
        Ok(0) => not_saved(NotSaved::Empty),
        Ok(bytes) => Ok(bytes),
        Err(_) => not_saved(NotSaved::UnknownSize { printed: output.stdout.trim().to_owned() }),
    }
}

/// Why a program left no backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum NotSaved {
    /// The program failed with this output.
    Failed { exit_code: i32, message: String },
    /// The program reported success, but its file is empty.
    Empty,
    /// The program reported success, but this was printed instead of the file's size.
    UnknownSize { printed: String },
}

fn why_not_saved(cause: &NotSaved) -> String {
    match cause {
        NotSaved::Failed { exit_code, message } => format!("exited with code {exit_code}: {message}"),
        NotSaved::Empty => "reported success and saved nothing".to_owned(),
        NotSaved::UnknownSize { printed } => format!("left a file of unknown size: {printed}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_that_failed_or_is_empty_is_none() {
        let failed = || Err(NotSaved::Failed { exit_code: 1, message: "no such role".to_owned() });
        for (code, stdout, expected) in [
            (0, "27887\n", Ok(27_887)),
            (0, "0\n", Err(NotSaved::Empty)),
            (0, "", Err(NotSaved::UnknownSize { printed: String::new() })),
            (1, "", failed()),
            (1, "27887\n", failed()),
        ] {
            let output = Output { stdout: stdout.to_owned(), stderr: "no such role\n".to_owned(), code };
            let expected =
                expected.map_err(|cause| Finding::from(NothingSaved { program: "pg_dump".to_owned(), cause }));
            assert_eq!(size(&output), expected, "{output:?}");
        }
    }
}
