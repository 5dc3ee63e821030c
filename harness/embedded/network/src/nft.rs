//! nftables: [`table`] describes the rules; `nft` loads them in one atomic transaction.

pub mod table;

use std::io::{self, Write};
use std::process::{Command, Output, Stdio};

use crate::error::{Doing, Result};
use crate::netns::NetNs;
use table::Table;

/// A table in the kernel, and its last known content.
pub(crate) struct LoadedTable {
    /// The operation that error messages name, such as "load the rules of Services with `nft`".
    what: &'static str,
    content: Option<Table>,
}

impl LoadedTable {
    /// Starts with unknown content: the first load replaces everything.
    pub fn new(what: &'static str) -> Self {
        Self { what, content: None }
    }

    /// Whether the table's content in the kernel is known. It is unknown before the first load, and after a failed one.
    pub fn is_known(&self) -> bool {
        self.content.is_some()
    }

    /// Makes the kernel's table match `wanted`. After an error, the next load replaces the whole table.
    pub async fn load(&mut self, namespace: &NetNs, wanted: Table) -> Result<()> {
        let text = match self.content.take() {
            Some(before) => before.update(&wanted),
            None => wanted.render(),
        };
        if !text.is_empty() {
            load(namespace, self.what, text).await?;
        }
        self.content = Some(wanted);
        Ok(())
    }
}

/// Loads rules into a namespace. `what` describes the operation in an error message.
pub(crate) async fn load(namespace: &NetNs, what: &'static str, rules: String) -> Result<()> {
    run(namespace, what, ["-f", "-"].map(str::to_owned).to_vec(), rules).await.map(drop)
}

/// Runs a command with `nft --json` and parses its output.
pub(crate) async fn query_json(
    namespace: &NetNs,
    what: &'static str,
    command: Vec<String>,
) -> Result<serde_json::Value> {
    let arguments = std::iter::once("--json".to_owned()).chain(command).collect();
    let output = run(namespace, what, arguments, String::new()).await?;
    serde_json::from_slice(&output).map_err(io::Error::other).doing(|| what)
}

/// All rules of a namespace, with their counters, as `nft` writes them.
pub(crate) async fn rules(namespace: &NetNs) -> Result<String> {
    let what = "list the rules of the network";
    let arguments = ["list", "ruleset"].map(str::to_owned).to_vec();
    run(namespace, what, arguments, String::new()).await.map(|output| String::from_utf8_lossy(&output).into_owned())
}

async fn run(namespace: &NetNs, what: &'static str, arguments: Vec<String>, input: String) -> Result<Vec<u8>> {
    namespace.run(move || execute(&arguments, &input).doing(|| what)).await
}

/// Runs `nft` in the namespace of the calling thread.
fn execute(arguments: &[String], input: &str) -> io::Result<Vec<u8>> {
    let mut nft = Command::new("nft")
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    // The write fails if nft exits early, and its stderr then has the reason. The write cannot deadlock, because nft
    // reads all of its input before it prints anything.
    let written = nft.stdin.take().map_or(Ok(()), |mut stdin| stdin.write_all(input.as_bytes()));
    let Output { status, stdout, stderr } = nft.wait_with_output()?;
    if status.success() {
        return written.map(|()| stdout);
    }
    Err(io::Error::other(format!("{status}: {}", String::from_utf8_lossy(&stderr).trim())))
}

/// Returns the first lines of an nftables script that replaces a table. The script also works if the table does not
/// exist yet.
pub(crate) fn replace_table(name: &str) -> String {
    format!("table ip {name} {{\n}}\ndelete table ip {name}\ntable ip {name} {{\n")
}

/// Appends the declaration of a set or a map to `text`. `name` includes the keyword, as in `set from`, and `kind` is
/// the nftables type of the elements.
pub(crate) fn set(text: &mut String, name: &str, kind: &str, elements: impl IntoIterator<Item = String>) {
    use std::fmt::Write;
    let _ = writeln!(text, "\t{name} {{\n\t\ttype {kind}");
    let elements: std::collections::BTreeSet<String> = elements.into_iter().collect();
    if !elements.is_empty() {
        let elements: Vec<String> = elements.into_iter().collect();
        let _ = writeln!(text, "\t\telements = {{ {} }}", elements.join(",\n\t\t\t"));
    }
    text.push_str("\t}\n");
}
