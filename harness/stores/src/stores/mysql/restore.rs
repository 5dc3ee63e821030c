//! Restores the scripts that `mysqldump` and `mariadb-dump` write.

use super::Mysql;
use crate::driver::restore::{
    Contents, Databases, Dump, EmptyServer, Files, Image, NotRestored, Restores, closes_with, opens_with, run_script,
};
use async_trait::async_trait;

/// How a dump begins. The last two entries match dumps that were written without comments.
const OPENINGS: &[&str] = &["-- MySQL dump", "-- MariaDB dump", "/*!40101 SET @", "/*M!999999"];

#[async_trait]
impl Restores for Mysql {
    fn dumps(&self, files: &Files) -> Vec<Dump> {
        Dump::of_each(files, "script", |bytes| opens_with(bytes, OPENINGS))
    }

    /// A dump without comments has no line that ends it.
    fn breaks_off(&self, dump: &Dump) -> bool {
        let Some(script) = dump.files.get("script") else { return false };
        opens_with(script, &["-- MySQL dump", "-- MariaDB dump"]) && !closes_with(script, &["-- Dump completed"])
    }

    fn programs(&self) -> &'static [&'static str] {
        &["mariadbd", "mysqld"]
    }

    fn databases(&self) -> Option<Databases<'_>> {
        Some(Databases { configured: &self.database, built_in: "mysql" })
    }

    fn variables(&self) -> &'static [(&'static str, &'static str)] {
        &[("MYSQL_HOST", "127.0.0.1"), ("MYSQL_TCP_PORT", "3306"), ("MYSQL_USER", "root"), ("MYSQL_DATABASE", "mysql")]
    }

    async fn restore(&self, server: &dyn EmptyServer) -> Result<Contents, NotRestored> {
        run_script(server, Image::Store, include_str!("restore.sh")).await?;
        server.contents().await
    }
}
