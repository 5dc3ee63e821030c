//! The part of the HTML report that shows each promise, with its source in the system's documentation. Such a block is
//! a *passage*, and other parts of the report link to it. The report includes the passages because it must work
//! offline.

use crate::model::RunModel;
use gauntlet_recording::event::Promised;

/// Path of the contract, relative to the run's directory.
const CONTRACT: &str = "system/system.yaml";

/// A promise with its source in the document.
pub struct Passage {
    pub promised: Promised,
    pub anchor: String,
    /// The document reference as a URL.
    pub address: Option<String>,
}

/// A link to a promise's passage.
pub struct Citation {
    pub text: String,
    pub anchor: String,
}

impl Citation {
    pub fn new(run: &RunModel, promise: &str) -> Self {
        let reference = run.reference(promise);
        let text = if reference.is_empty() { promise } else { reference };
        Self { text: text.to_owned(), anchor: anchor(promise) }
    }
}

/// A passage for every promise of the contract. An id that occurs only in a check gets a passage too, so that every
/// citation has a link target.
pub fn passages(run: &RunModel) -> Vec<Passage> {
    let header = run.header.as_ref();
    let document = header.and_then(|header| header.document.as_deref()).filter(|url| is_web_url(url));
    let promised = header.iter().flat_map(|header| &header.promises).map(|promised| passage(promised, document));
    let mut passages: Vec<Passage> = promised.collect();
    for result in run.checks() {
        let id = &result.check.promise;
        if !passages.iter().any(|passage| passage.promised.id == *id) {
            passages.push(passage(&Promised { id: id.clone(), ..Promised::default() }, document));
        }
    }
    passages
}

/// Path of the contract, if the run saved it.
pub fn contract<'a>(mut saved: impl Iterator<Item = &'a str>) -> Option<&'static str> {
    saved.any(|path| path == CONTRACT).then_some(CONTRACT)
}

fn passage(promised: &Promised, document: Option<&str>) -> Passage {
    Passage {
        promised: promised.clone(),
        anchor: anchor(&promised.id),
        address: match promised.at.as_deref().filter(|at| is_web_url(at)) {
            Some(own_url) => Some(own_url.to_owned()),
            None => document.map(|url| address(url, promised.at.as_deref())),
        },
    }
}

/// Whether the URL is HTTP or HTTPS. Other schemes are unsafe in links.
fn is_web_url(url: &str) -> bool {
    url.starts_with("https://") || url.starts_with("http://")
}

/// The document's URL with `at` as its fragment.
fn address(url: &str, at: Option<&str>) -> String {
    let Some(at) = at else { return url.to_owned() };
    let without_fragment = url.split_once('#').map_or(url, |(without_fragment, _)| without_fragment);
    format!("{without_fragment}#{}", at.trim_start_matches('#'))
}

/// The HTML id of a promise.
fn anchor(promise: &str) -> String {
    format!("promise-{}", super::anchors::id(promise))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_promises_anchor_replaces_the_url_fragment() {
        for (url, at, expected) in [
            ("https://d.example/k8s", None, "https://d.example/k8s"),
            ("https://d.example/k8s", Some("redis"), "https://d.example/k8s#redis"),
            ("https://d.example/k8s#top", Some("#redis"), "https://d.example/k8s#redis"),
        ] {
            assert_eq!(address(url, at), expected);
        }
    }
}
