//! The form of the documentation: table cells are short, and the site has every page.

use crate::support::{markdown_files, root};

/// The most words in a table cell. Longer text belongs in a paragraph or a list.
const WORDS_PER_CELL: usize = 30;

fn no_table_cell_has_more_than_thirty_words() {
    let files = markdown_files(&root());
    assert!(files.len() > 50, "the documents were not found");
    let mut long = Vec::new();
    for file in files {
        for (line, number) in std::fs::read_to_string(&file).unwrap().lines().zip(1..) {
            let is_row = line.trim_start().starts_with('|');
            if is_row && line.split('|').any(|cell| cell.split_whitespace().count() > WORDS_PER_CELL) {
                long.push(format!("{}:{number}", file.display()));
            }
        }
    }
    assert!(long.is_empty(), "a cell has more than {WORDS_PER_CELL} words in:\n{}", long.join("\n"));
}

/// mdBook leaves out a page that `SUMMARY.md` does not list, without a warning.
fn every_page_is_in_the_navigation_of_the_site() {
    let docs = root().join("docs");
    let summary = std::fs::read_to_string(docs.join("SUMMARY.md")).unwrap();
    let files = markdown_files(&docs);
    let pages = files.iter().map(|file| file.strip_prefix(&docs).unwrap().display().to_string());
    let missing: Vec<String> =
        pages.filter(|page| page != "SUMMARY.md" && !summary.contains(&format!("]({page})"))).collect();
    assert!(missing.is_empty(), "add these pages to docs/SUMMARY.md: {missing:#?}");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![no_table_cell_has_more_than_thirty_words, every_page_is_in_the_navigation_of_the_site]
}
