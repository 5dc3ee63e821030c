//! Restores what `pg_dump` and `pg_dumpall` write, in every format, and base backups.

use super::Postgres;
use crate::driver::restore::{Contents, Databases, Dump, EmptyServer, Files, Image, NotRestored, Restores, opens_with};
use async_trait::async_trait;

const ARCHIVE: &[u8] = b"PGDMP";

/// Turns an archive into a script. Only a `pg_restore` as new as the Job's `pg_dump` reads it.
const TO_SCRIPT: &str = r"
[ -e /work/dump/archive ] || exit 0
pg_restore --no-owner --no-privileges --no-tablespaces --file=/work/dump/script /work/dump/archive 2> /work/log && exit
cat /work/log >&2
grep -qE 'end of file|too short|could not (uncompress|decompress|open input|find block)' /work/log && exit 65
";

#[async_trait]
impl Restores for Postgres {
    fn dumps(&self, files: &Files) -> Vec<Dump> {
        let mut rest = files.clone();
        let mut dumps = Vec::new();
        for (path, bytes) in files {
            if let Some(folder) = path.strip_suffix("toc.dat").filter(|_| bytes.starts_with(ARCHIVE)) {
                dumps.push(Dump { path: folder.to_owned(), files: take(&mut rest, folder, "archive") });
            } else if let Some(folder) = path.strip_suffix("backup_label").filter(|_| bytes.starts_with(b"START WAL")) {
                let mut files = take(&mut rest, folder, "base");
                if let Some(beside) = folder.strip_suffix("base.tar/") {
                    files.extend(take(&mut rest, &format!("{beside}pg_wal.tar/"), "base/pg_wal"));
                }
                dumps.push(Dump { path: folder.to_owned(), files });
            }
        }
        dumps.extend(Dump::of_each(&rest, "archive", |bytes| bytes.starts_with(ARCHIVE)));
        let scripts = Dump::of_each(&rest, "script", |bytes| opens_with(bytes, &["-- PostgreSQL database "]));
        dumps.extend(with_definitions(scripts));
        dumps
    }

    /// A base backup has no rows of unlogged tables.
    fn row_options(&self) -> &'static [&'static str] {
        &[
            "--exclude-table-data",
            "--exclude-table-data-and-children",
            "--no-unlogged-table-data",
            "--filter",
            "--schema-only",
            "--section",
            "-s",
            "pg_basebackup",
        ]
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

/// Gives each script that has only rows the one that has only definitions, if there is exactly one.
fn with_definitions(mut scripts: Vec<Dump>) -> Vec<Dump> {
    let has = |dump: &Dump, start: &str| {
        dump.files.values().flat_map(|it| it.split(|byte| *byte == b'\n')).any(|it| it.starts_with(start.as_bytes()))
    };
    let has_rows = |dump: &Dump| has(dump, "-- Data for Name: ");
    let has_tables = |dump: &Dump| has(dump, "CREATE TABLE ");
    let definitions = scripts.iter().filter(|it| has_tables(it) && !has_rows(it));
    let definitions: Vec<Vec<u8>> = definitions.flat_map(|it| it.files.values().cloned()).collect();
    if let [only] = &definitions[..] {
        for dump in scripts.iter_mut().filter(|it| has_rows(it) && !has_tables(it)) {
            dump.files.insert("definitions".to_owned(), only.clone());
        }
    }
    scripts
}

/// Removes the files of a folder, and returns them in another one.
fn take(files: &mut Files, folder: &str, into: &str) -> Files {
    let (taken, rest): (Files, Files) = std::mem::take(files).into_iter().partition(|(it, _)| it.starts_with(folder));
    *files = rest;
    taken.into_iter().map(|(path, bytes)| (format!("{into}/{}", &path[folder.len()..]), bytes)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_get_their_definitions_only_if_those_are_unambiguous() {
        for (scripts, expected) in [
            (&["-- Data for Name: a", "CREATE TABLE a"][..], true),
            (&["-- Data for Name: a", "CREATE TABLE a", "CREATE TABLE b"], false),
            (&["CREATE TABLE b\n-- Data for Name: b", "CREATE TABLE a"], false),
        ] {
            let files = scripts.iter().enumerate().map(|(n, it)| (n.to_string(), it.as_bytes().to_vec())).collect();
            let dumps = with_definitions(Dump::of_each(&files, "script", |_| true));
            assert_eq!(dumps[0].files.contains_key("definitions"), expected, "{scripts:?}");
        }
    }

    #[test]
    fn dumps_are_recognised_by_content_and_folders_are_kept_together() {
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
