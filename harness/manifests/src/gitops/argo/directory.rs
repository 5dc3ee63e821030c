//! The files that Argo CD reads in a directory of plain manifests.

use crate::gitops::checkout::{Checkout, has_extension};
use crate::gitops::resolution::Source;
use crate::gitops::shape::Shape::{self, Any, Flag, Keys, Text};
use crate::gitops::shape::stated;
use gauntlet_findings::Error;
use glob::Pattern;
use serde_json::Value;
use std::path::{Path, PathBuf};

pub const OPTIONS: Shape = Keys(&[("recurse", Flag), ("include exclude", Text), ("jsonnet", Any)]);

/// Argo CD skips a file that has this text.
const SKIP_MARKER: &str = "+argocd:skip-file-rendering";

/// The maximum number of patterns that the braces in `include` or `exclude`, as in `{a,b}`, may expand to.
const MAX_ALTERNATIVES: usize = 1000;

pub fn source(directory: PathBuf, options: &Value, checkout: &dyn Checkout) -> Result<Source, Error> {
    let include = patterns(stated(&options["include"]).unwrap_or("*"))?;
    let exclude = patterns(stated(&options["exclude"]).unwrap_or_default())?;
    let is_read = |file: &Path| {
        let matches = |pattern: &Pattern| pattern.matches_path(file);
        has_extension(file, &["yaml", "yml", "json", "jsonnet"])
            && (options["recurse"] == true || file.iter().count() == 1)
            && include.iter().any(matches)
            && !exclude.iter().any(matches)
    };
    let mut files = Vec::new();
    for file in checkout.files(&directory)?.into_iter().filter(|file| file.strip_prefix(&directory).is_ok_and(is_read))
    {
        if has_extension(&file, &["jsonnet"]) {
            return Ok(Source::Jsonnet(file));
        }
        if !checkout.text(&file)?.contains(SKIP_MARKER) {
            files.push(file);
        }
    }
    if files.is_empty() {
        let error = Error::harness(format!("it selects no manifests in {}", Path::new(".").join(directory).display()));
        return Err(error.hint("check directory.recurse, include and exclude, and that submodules are checked out"));
    }
    Ok(Source::Files { directory, files })
}

/// Expands braces, as in `{a,b}`, into one glob pattern per alternative. `*` matches slashes too, so `**` is treated as
/// `*`.
fn patterns(option: &str) -> Result<Vec<Pattern>, Error> {
    let invalid = || Error::harness(format!("the pattern {option} is not understood"));
    let mut unexpanded = vec![option.replace("**", "*")];
    let mut patterns = Vec::new();
    while let Some(text) = unexpanded.pop() {
        match text.split_once('}').and_then(|(start, end)| Some((start.rsplit_once('{')?, end))) {
            Some(((start, inner), end)) => {
                unexpanded.extend(inner.split(',').map(|part| format!("{start}{part}{end}")))
            }
            None if patterns.len() < MAX_ALTERNATIVES => patterns.push(Pattern::new(&text).map_err(|_| invalid())?),
            None => return Err(invalid()),
        }
    }
    Ok(patterns)
}
