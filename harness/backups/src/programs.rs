//! Runs a store's own dump and restore programs in the server's pod, as an operator without other backup tools would.

use crate::steps::RestoreFailed;
use gauntlet_cluster::exec::{self, Output};
use gauntlet_cluster::ready::is_ready;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::{Error, Finding, findings};
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::test_data::DumpPrograms;
use kube::ResourceExt;
use serde::Serialize;
use std::time::Duration;

findings! {
    NothingSaved { program: String, cause: NotSaved } = "nothing-saved"
        => format!("`{program}` {}", why_not_saved(cause));
}

/// How long one command may take.
const ENDS_WITHIN: Duration = Duration::from_secs(300);

/// Creates and prints a temporary folder. Arguments of all scripts: user, database, folder.
const FOLDER: &str = "mktemp -d 2> /dev/null || mktemp -d -p /dev/shm";

/// Copies the first `$4` bytes of the backup to `$backup`. The byte at offset `$5`, if given, is inverted.
const COPY: &str = r#"
backup=$3/part
head -c "$4" "$3/backup" > "$backup" || exit 99
if [ -n "$5" ]; then
  byte=$(od -An -tu1 -j "$5" -N 1 "$backup") || exit 99
  printf "\\$(printf %o $((255 - $byte)))" | dd of="$backup" bs=1 seek="$5" conv=notrunc 2> /dev/null || exit 99
fi
"#;

/// The exit code of [`COPY`], after which the restore is not run.
const NOT_TRIED: i32 = 99;

const CLEAN_UP: &str = r#"rm -r "$3""#;

/// The programs of one server.
pub struct ServerPrograms<'a> {
    members: Members<'a>,
    programs: DumpPrograms<'a>,
    pod: String,
    /// The backup folder in the pod.
    folder: String,
}

impl<'a> ServerPrograms<'a> {
    /// Finds the programs in the first ready pod that passes the driver's check.
    ///
    /// # Errors
    /// There is none, or it lacks the programs.
    pub async fn find(members: Members<'a>, programs: DumpPrograms<'a>) -> Result<Self, Error> {
        let name = programs.names[0];
        let script = format!("{}\n{FOLDER}", programs.check);
        let mut seen = Vec::new();
        for pod in members.pods().iter().filter(|pod| is_ready(pod)).map(|pod| pod.name_any()) {
            let mut programs = Self { members, programs, pod, folder: String::new() };
            let output = programs.run(&script, "", "").await?;
            if output.success() {
                programs.folder = output.stdout.trim().to_owned();
                return Ok(programs);
            }
            seen.push(format!("{}: {}", programs.pod, output.stderr.trim()));
        }
        let seen = if seen.is_empty() { "no pod is ready".to_owned() } else { seen.join("; ") };
        Err(Error::harness(format!("{} cannot be backed up with its own {name}: {seen}", members.store.name.value)))
    }

    async fn run(&self, script: &str, bytes: &str, offset: &str) -> Result<Output, Error> {
        let DumpPrograms { user, database, login, .. } = self.programs;
        let script = format!("{login}\n{script}");
        let command = ["sh", "-c", &script, "sh", user, database, &self.folder, bytes, offset];
        exec::exec(self.members.ctx.access(), self.members.place(&self.pod), &command, ENDS_WITHIN).await
    }

    /// Backs up the database and returns the backup's size in bytes.
    ///
    /// # Errors
    /// The command could not be run. A command that fails is a finding.
    pub async fn back_up(&self) -> Result<Result<u64, Finding>, Error> {
        let output =
            self.run(&format!("{} > \"$3/backup\" || exit\nwc -c < \"$3/backup\"", self.programs.dump), "", "").await?;
        Ok(size(self.programs.names[0], &output))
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
            Some(Damage::LastByte) => (bytes, bytes.saturating_sub(self.programs.checksum_from_end).to_string()),
        };
        let output = self.run(&format!("{COPY}{}", self.programs.restore), &kept.to_string(), &offset).await?;
        match output.code {
            0 => Ok(Ok(())),
            NOT_TRIED => {
                Err(Error::harness(format!("cannot copy the backup in {}: {}", self.pod, output.stderr.trim())))
            }
            code => {
                let action = format!("`{}` in {}", self.programs.names[1], self.pod);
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
        self.members.ctx.note(format!("{} is left in {}: {}", self.folder, self.pod, left.trim()));
    }
}

/// The size of a backup, by what the command printed.
fn size(program: &str, output: &Output) -> Result<u64, Finding> {
    let not_saved = |cause| Err(NothingSaved { program: program.to_owned(), cause }.into());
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
            let expected = expected.map_err(|cause| Finding::from(NothingSaved { program: "dump".to_owned(), cause }));
            assert_eq!(size("dump", &output), expected, "{output:?}");
        }
    }
}
