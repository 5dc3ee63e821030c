//! The form of the documentation: table cells are short.

use std::path::PathBuf;

use super::root;

/// What needs more words belongs in a paragraph or a list.
const WORDS_PER_CELL: usize = 30;

/// All Markdown files, without what was built and without those of the bundled systems.
pub fn markdown_files() -> Vec<PathBuf> {
    let mut files = Vec::new();
    let mut directories = vec![root()];
    while let Some(directory) = directories.pop() {
        // Only the owner of a run's directory may read it.
        for entry in std::fs::read_dir(&directory).into_iter().flatten().flatten() {
            let path = entry.path();
            let is_left_out = [".git", "target", "scenarios/systems"].iter().any(|end| path.ends_with(end));
            if path.is_dir() && !is_left_out {
                directories.push(path);
            } else if path.extension().is_some_and(|extension| extension == "md") {
                files.push(path);
            }
        }
    }
    files
}

fn no_table_cell_has_more_than_thirty_words() {
    let files = markdown_files();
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

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![no_table_cell_has_more_than_thirty_words]
}
