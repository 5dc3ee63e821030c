//! Restores base backups, and the output of `pg_dump` and `pg_dumpall` in every format.

use super::Postgres;
use crate::driver::restore::{
    Contents, Databases, Dump, EmptyServer, Files, Image, NotRestored, Restores, closes_with, opens_with, run_script,
};
use async_trait::async_trait;

const ARCHIVE: &[u8] = b"PGDMP";

/// Converts an archive to an SQL script. This runs in the backup Job's image, since `pg_restore` must be at least as
/// new as the `pg_dump` that wrote the archive.
const TO_SCRIPT: &str = r"
for directory in /work/dump/definitions /work/dump; do
  [ -e $directory/archive ] || continue
  pg_restore --no-owner --no-privileges --no-tablespaces --file=$directory/script $directory/archive 2> /work/log && continue
  logged 'end of file' 'too short' 'could not uncompress' 'could not decompress' 'could not open input' \
    'could not find block' && exit 65
  fail
done
";

/// The directories that a server needs, and that a base backup may have only as empty ones, without their prefix `pg_`.
const EMPTY_DIRECTORIES: [&str; 14] = [
    "commit_ts",
    "dynshmem",
    "logical/mappings",
    "logical/snapshots",
    "notify",
    "replslot",
    "serial",
    "snapshots",
    "stat",
    "stat_tmp",
    "subtrans",
    "tblspc",
    "twophase",
    "wal/archive_status",
];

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
                dumps.push(Dump { path: directory.to_owned(), files: data_directory(files) });
            }
        }
        dumps.extend(Dump::of_each(&rest, "archive", |bytes| bytes.starts_with(ARCHIVE)));
        dumps.extend(Dump::of_each(&rest, "script", |bytes| opens_with(bytes, &["-- PostgreSQL database "])));
        dumps
    }

    fn breaks_off(&self, dump: &Dump) -> bool {
        let ends = ["-- PostgreSQL database dump complete", "-- PostgreSQL database cluster dump complete"];
        dump.files.get("script").is_some_and(|script| !closes_with(script, &ends))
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
        run_script(server, Image::Job, TO_SCRIPT).await?;
        run_script(server, Image::Store, include_str!("restore.sh")).await?;
        server.contents().await
    }
}

/// Turns the files of a base backup, below `base/`, into the data directory of a primary.
fn data_directory(mut files: Files) -> Files {
    files.remove("base/standby.signal");
    files.remove("base/recovery.signal");
    files.insert("base/".to_owned(), Vec::new());
    files.extend(EMPTY_DIRECTORIES.map(|name| (format!("base/pg_{name}/"), Vec::new())));
    files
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
            assert_eq!(dumps[0].files.keys().filter(|path| !path.ends_with('/')).collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn a_script_breaks_off_unless_its_last_lines_end_it() {
        let driver: Postgres = serde_json::from_str(r#"{"database": "d", "user": "u"}"#).unwrap();
        let end = "--\n-- PostgreSQL database dump complete\n--\n\n";
        for (name, text, expected) in [
            ("script", format!("COPY\n{end}\\unrestrict key\n\n"), false),
            ("script", "COPY\n1\t".to_owned(), true),
            ("script", format!("{end}{}", "a row of the next database\n".repeat(30)), true),
            ("archive", "PGDMP".to_owned(), false),
        ] {
            let dump = Dump { path: String::new(), files: [(name.to_owned(), text.clone().into_bytes())].into() };
            assert_eq!(driver.breaks_off(&dump), expected, "{text}");
        }
    }
}
