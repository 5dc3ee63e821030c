//! Restores base backups, and the output of `pg_dump` and `pg_dumpall` in every format.

use super::Postgres;
use crate::driver::restore::{Contents, Databases, Dump, EmptyServer, Files, Image, NotRestored, Restores, opens_with};
use async_trait::async_trait;

const ARCHIVE: &[u8] = b"PGDMP";

/// Converts an archive to an SQL script. This runs in the backup Job's image, since `pg_restore` must be at least as
/// new as the `pg_dump` that wrote the archive.
const TO_SCRIPT: &str = r"
for directory in /work/dump/definitions /work/dump; do
  [ -e $directory/archive ] || continue
  pg_restore --no-owner --no-privileges --no-tablespaces --file=$directory/script $directory/archive 2> /work/log && continue
  cat /work/log >&2
  grep -qE 'end of file|too short|could not (uncompress|decompress|open input|find block)' /work/log && exit 65
  exit 1
done
";

#[async_trait]
impl Restores for Postgres {
    fn dumps(&self, files: &Files) -> Vec<Dump> {
        let mut rest = files.clone();
        let mut dumps = Vec::new();
        for (path, bytes) in files {
            if let Some(directory) = path.strip_suffix("toc.dat").filter(|_| bytes.starts_with(ARCHIVE)) {
                dumps.push(Dump { path: directory.to_owned(), files: take(&mut rest, directory, "archive") });
            } else if let Some(directory) =
                path.strip_suffix("backup_label").filter(|_| bytes.starts_with(b"START WAL"))
            {
                let mut files = take(&mut rest, directory, "base");
                if let Some(beside) = directory.strip_suffix("base.tar/") {
                    files.extend(take(&mut rest, &format!("{beside}pg_wal.tar/"), "base/pg_wal"));
                }
                dumps.push(Dump { path: directory.to_owned(), files });
            }
        }
        dumps.extend(Dump::of_each(&rest, "archive", |bytes| bytes.starts_with(ARCHIVE)));
        dumps.extend(Dump::of_each(&rest, "script", |bytes| opens_with(bytes, &["-- PostgreSQL database "])));
        dumps
    }

    fn programs(&self) -> &'static [&'static str] {
        &["postgres", "postmaster"]
    }

    fn databases(&self) -> Option<Databases<'_>> {
        Some(Databases { configured: &self.database, built_in: "postgres" })
    }

    fn needs_tools_of_job(&self) -> bool {
        true
    }

    fn variables(&self) -> &'static [(&'static str, &'static str)] {
        &[("PGHOST", "127.0.0.1"), ("PGUSER", "gauntlet"), ("PGDATABASE", "template1")]
    }

    async fn restore(&self, server: &dyn EmptyServer) -> Result<Contents, NotRestored> {
        server.run(Image::Job, &["sh", "-c", TO_SCRIPT]).await?;
        server.run(Image::Store, &["sh", "-c", include_str!("restore.sh")]).await?;
        server.contents().await
    }
}

/// Removes the files below `directory` from `files`, and returns them with paths below `into`.
fn take(files: &mut Files, directory: &str, into: &str) -> Files {
    let (taken, rest): (Files, Files) =
        std::mem::take(files).into_iter().partition(|(path, _)| path.starts_with(directory));
    *files = rest;
    taken.into_iter().map(|(path, bytes)| (format!("{into}/{}", &path[directory.len()..]), bytes)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dumps_are_recognised_by_content_and_directories_are_kept_together() {
        let script = "--\n-- PostgreSQL database dump\n";
        for (files, expected) in [
            (&[("a.txt", script), ("a.sql", "connection refused")][..], &["script"][..]),
            (&[("a.sql", "PGDMP")], &["archive"]),
            (&[("a/toc.dat", "PGDMP"), ("a/restore.sql", script)], &["archive/restore.sql", "archive/toc.dat"]),
            (&[("base.tar/backup_label", "START WAL"), ("pg_wal.tar/1", "")], &["base/backup_label", "base/pg_wal/1"]),
        ] {
            let files = files.iter().map(|(path, text)| ((*path).to_owned(), text.as_bytes().to_vec())).collect();
            let driver: Postgres = serde_json::from_str(r#"{"database": "d", "user": "u"}"#).unwrap();
            let dumps = driver.dumps(&files);
            assert_eq!(dumps.len(), 1);
            assert_eq!(dumps[0].files.keys().collect::<Vec<_>>(), expected);
        }
    }
}
