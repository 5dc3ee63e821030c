//! Checks that the scenario reference in `docs` is current. The reference is generated from the registry and from the
//! Markdown page in each scenario's directory.
//!
//! `GAUNTLET_BLESS=1 cargo test --workspace --test integration tidy::` writes it anew.

use gauntlet_recording::Info;
use gauntlet_recording::scenario::ClusterNeed;

use crate::support::{assert_published, markdown_files, root};

const REFERENCE: &str = "docs/reference/scenarios";
const HEADINGS: [&str; 4] = ["What it does", "Checks", "Example of a failure", "Limits"];

/// A scenario's page as it is written beside its code.
struct Page {
    info: Info,
    /// The page's path, relative to the root of the repository.
    path: String,
    /// The paragraph below the title.
    summary: String,
    /// The text from the first `##` heading to the end.
    body: String,
}

fn pages() -> Vec<Page> {
    let files = markdown_files(&root());
    let page_of = |info: Info| {
        let name = info.name;
        let sources = root().join("harness");
        let file = files.iter().find(|file| file.starts_with(&sources) && file.ends_with(format!("{name}.md")));
        let file = file.unwrap_or_else(|| panic!("write {name}.md in the scenario's directory"));
        let path = file.strip_prefix(root()).unwrap().display().to_string();
        let text = std::fs::read_to_string(file).unwrap();
        let headings: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("## ")).collect();
        assert_eq!(headings, HEADINGS, "{path}");
        let below_title = text.strip_prefix(&format!("# {name}\n\n"));
        let parts = below_title.and_then(|text| text.split_once("\n\n"));
        let (summary, body) = parts.unwrap_or_else(|| panic!("{path} must begin with `# {name}` and a sentence"));
        Page { info, path, summary: summary.replace('\n', " "), body: body.to_owned() }
    };
    gauntlet_scenarios::registry::all().into_iter().map(|scenario| page_of(scenario.info())).collect()
}

/// Turns links from the root of the repository into links from the reference's directory.
fn with_relative_links(text: &str) -> String {
    text.replace(&format!("](/{REFERENCE}/"), "](").replace("](/docs/", "](../../").replace("](/", "](../../../")
}

fn needs_contract(info: &Info) -> &'static str {
    match (info.needs_contract, info.takes_long) {
        (true, _) => "yes",
        (false, false) => "no",
        (false, true) if info.is_optional => "no, on request",
        (false, true) => "no, slow",
    }
}

fn reference_page(Page { info, path, summary, body }: &Page) -> String {
    let cluster = match info.cluster {
        ClusterNeed::Shared => "shared with other scenarios",
        ClusterNeed::JustStarted => "a new one",
        ClusterNeed::Zones => "its own, with several nodes in each zone",
        ClusterNeed::SeparateVolumes => "its own, whose volumes can be filled",
        ClusterNeed::PreviousRelease => "its own, with the previous release",
    };
    let needs: Vec<String> = info.needs.iter().map(|capability| format!("`{capability}`")).collect();
    let needs = if needs.is_empty() { "none".to_owned() } else { needs.join(", ") };
    let name = info.name;
    let contract = needs_contract(info);
    let deadline = info.deadline;
    with_relative_links(&format!(
        "<!-- Generated from {path}: edit that file. -->\n# {name}\n\n{summary}\n\n\
         | needs a contract | cluster | capabilities | time limit for each subject |\n|---|---|---|---|\n\
         | {contract} | {cluster} | {needs} | {deadline} |\n\n{body}"
    ))
}

/// The index with a new table of scenarios. Its other text is written by hand.
fn index(current: &str, pages: &[Page]) -> String {
    const HEAD: &str = "| scenario | what it does | needs a contract |\n|---|---|---|\n";
    let (before, rest) = current.split_once(HEAD).expect("the index has a table of scenarios");
    let (_, after) = rest.split_once("\n\n").expect("text follows the table");
    let row = |Page { info, summary, .. }: &Page| {
        format!("| [`{0}`]({0}.md) | {1} | {2} |\n", info.name, with_relative_links(summary), needs_contract(info))
    };
    format!("{before}{HEAD}{}\n{after}", pages.iter().map(row).collect::<String>())
}

fn the_reference_has_the_current_page_of_every_scenario_and_no_other() {
    let directory = root().join(REFERENCE);
    let pages = pages();
    for page in &pages {
        assert_published(&directory.join(format!("{}.md", page.info.name)), &reference_page(page));
    }
    let readme = directory.join("README.md");
    assert_published(&readme, &index(&std::fs::read_to_string(&readme).unwrap(), &pages));
    let published = std::fs::read_dir(&directory).unwrap().count() - 1;
    assert_eq!(published, pages.len(), "delete the pages of former scenarios from {REFERENCE}");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![the_reference_has_the_current_page_of_every_scenario_and_no_other]
}
