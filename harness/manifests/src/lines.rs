//! Finds the line on which an object, or one of its fields, is written. It reads text and parses no YAML,
//! so that it works on the templates of charts too.

use super::field::Field;
use super::grouped;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;

/// A line of a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Line {
    /// Relative to the working directory of the run.
    pub file: String,
    /// Counted from 1.
    pub number: usize,
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.number)
    }
}

/// A file from which manifests are rendered.
#[derive(Debug, Clone, Default)]
pub struct Source {
    /// The file's path, as it is shown to users.
    pub file: String,
    pub text: String,
    /// The kinds and names of the objects that are known to come from this file.
    pub objects: Vec<[String; 2]>,
    /// Whether the file is a kustomization or one of its patches.
    pub has_patches: bool,
}

/// A line with its number, counted from 1.
type Numbered<'a> = (usize, &'a str);

/// How well the name in a YAML document matches the name of a rendered object, from worst to best.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    Template,
    /// The rendered name is the document's name with a prefix or a suffix added. The number is the length of the
    /// document's name.
    Part(usize),
    Exact,
}

/// A YAML document that may define a given object.
struct Document<'a> {
    lines: Vec<Numbered<'a>>,
    /// The number of the line that has the document's `name`.
    named_on: usize,
    fit: Fit,
    has_namespace: bool,
}

/// Returns the number, counted from 1, of the line that has an object's `metadata.name`. `object` is the kind, name and
/// namespace. Returns `None` if no document in `text` matches, for example because the object is generated.
///
/// A document with exactly this name matches best. Next comes a document whose name is part of this name (`web` for
/// `live-web`), and then one whose name is a template. Among equal matches, one with this namespace is preferred.
pub fn line_of(text: &str, object: [&str; 3]) -> Option<usize> {
    Outline::new(text).line_of(object)
}

/// The documents of a file by their kind and their name as it is written, for finding the lines of many objects.
pub struct Outline {
    kinds: BTreeMap<String, BTreeMap<String, Vec<Heading>>>,
}

struct Heading {
    named_on: usize,
    namespaces: Vec<String>,
}

impl Outline {
    pub fn new(text: &str) -> Self {
        let mut headings = Vec::new();
        for lines in split(&numbered(text)) {
            let Some((named_on, name)) = own_name(lines) else { continue };
            for kind in kinds(lines) {
                let heading = Heading { named_on, namespaces: namespaces(lines).map(str::to_owned).collect() };
                headings.push((kind.to_owned(), (name.to_owned(), heading)));
            }
        }
        Self { kinds: grouped(headings).into_iter().map(|(kind, named)| (kind, grouped(named))).collect() }
    }

    /// See [`line_of`].
    pub fn line_of(&self, [kind, name, namespace]: [&str; 3]) -> Option<usize> {
        let by_name = self.kinds.get(kind)?;
        let fitting: Vec<(Fit, &Vec<Heading>)> = match by_name.get(name).filter(|_| !name.is_empty()) {
            Some(headings) => vec![(Fit::Exact, headings)],
            None => by_name.iter().filter_map(|(declared, headings)| Some((fit(declared, name)?, headings))).collect(),
        };
        let ranks = fitting.into_iter().flat_map(|(fit, headings)| {
            headings.iter().map(move |heading| {
                (fit, heading.namespaces.iter().any(|stated| stated == namespace), Reverse(heading.named_on))
            })
        });
        ranks.max().map(|(.., Reverse(named_on))| named_on)
    }
}

/// Finds the line on which a field is written, or else the line of its nearest parent key. In `sources`, patches come
/// before the files that they patch. Returns `None` if the object is in no source, or may be in several.
pub fn locate(sources: &[Source], field: &Field) -> Option<Line> {
    let candidates = candidates(sources, field);
    let line = |source: &Source, number| Line { file: source.file.clone(), number };
    let found: Vec<_> = candidates.iter().map(|(source, document)| (*source, follow(document, field))).collect();
    if let Some((source, FieldLine { number, .. })) = found.iter().find(|(.., field_line)| field_line.is_exact) {
        return Some(line(source, *number));
    }
    let mut patches = sources.iter().filter(|source| source.has_patches);
    let in_patch = patches.find_map(|source| Some(line(source, line_in_patch(&source.text, field)?)));
    in_patch.or_else(|| found.last().map(|(source, FieldLine { number, .. })| line(source, *number)))
}

/// Returns the YAML documents that best match the object to which the field belongs. Returns none if the match is
/// ambiguous, which means that several of those documents are not patches.
fn candidates<'a>(sources: &'a [Source], field: &Field) -> Vec<(&'a Source, Document<'a>)> {
    let object = [field.kind.clone(), field.name.clone()];
    let is_known = sources.iter().any(|source| source.objects.contains(&object));
    let possible = sources.iter().filter(|source| !is_known || source.has_patches || source.objects.contains(&object));
    let documents_in = |source: &'a Source| {
        documents(&source.text, [&field.kind, &field.name, &field.namespace])
            .into_iter()
            .map(move |document| (source, document))
    };
    let mut all: Vec<(&Source, Document<'_>)> = possible.flat_map(documents_in).collect();
    let best = all.iter().map(|(_, document)| document.fit).max();
    all.retain(|(_, document)| Some(document.fit) == best);
    if all.iter().any(|(source, document)| !source.has_patches && document.has_namespace) {
        all.retain(|(source, document)| source.has_patches || document.has_namespace);
    }
    let is_ambiguous = all.iter().filter(|(source, _)| !source.has_patches).count() > 1;
    if is_ambiguous { vec![] } else { all }
}

fn documents<'a>(text: &'a str, [kind, name, namespace]: [&str; 3]) -> Vec<Document<'a>> {
    let document = |lines: &[Numbered<'a>]| {
        let (named_on, declared) = own_name(lines)?;
        let has_namespace = namespaces(lines).any(|stated| stated == namespace);
        Some(Document { lines: lines.to_vec(), named_on, fit: fit(declared, name)?, has_namespace })
    };
    split(&numbered(text)).filter(|lines| kinds(lines).contains(&kind)).filter_map(document).collect()
}

/// The lines that are no comments.
fn numbered(text: &str) -> Vec<Numbered<'_>> {
    (1..).zip(text.lines()).filter(|(_, line)| !line.trim_start().starts_with('#')).collect()
}

/// The lines of each document.
fn split<'a, 'l>(lines: &'l [Numbered<'a>]) -> impl Iterator<Item = &'l [Numbered<'a>]> {
    lines.split(|(_, line)| line.starts_with("---"))
}

/// The kind of a document. A template may choose between several.
fn kinds<'a>(lines: &[Numbered<'a>]) -> Vec<&'a str> {
    // A `kind` that is nested more deeply, by indentation or in braces, belongs to a reference to another object.
    let depth = |line: &str| (indent(line), line.split("kind").next().unwrap_or_default().matches('{').count());
    let all = lines.iter().filter_map(|(_, line)| values(line, "kind").next().map(|kind| (depth(line), kind)));
    grouped(all).into_values().next().unwrap_or_default()
}

fn namespaces<'a>(lines: &[Numbered<'a>]) -> impl Iterator<Item = &'a str> {
    lines.iter().filter_map(|(_, line)| values(line, "namespace").next())
}

/// How well the name that a document declares matches an object's name.
fn fit(declared: &str, name: &str) -> Option<Fit> {
    match declared {
        "" => None,
        _ if declared == name => Some(Fit::Exact),
        _ if name.contains(declared) => Some(Fit::Part(declared.len())),
        _ => (declared.contains("{{") || name.is_empty()).then_some(Fit::Template),
    }
}

/// Finds the object's own name: the least indented `name` after the outermost `metadata`. Other names belong to labels,
/// containers or referenced objects.
fn own_name<'a>(lines: &[Numbered<'a>]) -> Option<Numbered<'a>> {
    let has_metadata = |at: &usize| values(lines[*at].1, "metadata").next().is_some();
    let start = (0..lines.len()).filter(has_metadata).min_by_key(|at| indent(lines[*at].1))?;
    let names =
        lines[start..].iter().filter_map(|(number, line)| Some((indent(line), *number, values(line, "name").next()?)));
    names.min().map(|(_, number, name)| (number, name))
}

/// The line that a field's path leads to in a document. If the field is not written there, this is the line of its
/// nearest parent key.
struct FieldLine {
    number: usize,
    /// Whether the line has the field itself, with its rendered value.
    is_exact: bool,
}

fn follow(document: &Document<'_>, field: &Field) -> FieldLine {
    let lines = &document.lines;
    let mut at = 0;
    let mut number = document.named_on;
    let mut has_last_key = false;
    let mut last_key = "";
    for step in field.path.split('.').filter(|step| !step.is_empty()) {
        let (key, item) = step.split_once('[').map_or((step, None), |(key, item)| (key, item.strip_suffix(']')));
        let with_key = |at: &usize| values(lines[*at].1, key).next().is_some();
        let found = (at..block_end(lines, at, number == document.named_on))
            .filter(with_key)
            .min_by_key(|at| indent(lines[*at].1));
        (has_last_key, last_key) = (found.is_some(), key);
        let Some(found) = found else { continue };
        at = item.and_then(|name| item_named(lines, found, name)).unwrap_or(found);
        number = lines[at].0;
    }
    let written: Vec<&str> = values(lines[at].1, last_key).collect();
    let is_as_rendered = |value: &String| {
        written.iter().any(|written| written.is_empty() || written.contains("{{") || value.starts_with(written))
    };
    FieldLine { number, is_exact: has_last_key && field.value.as_ref().is_none_or(is_as_rendered) }
}

/// Returns the index of the first line after the YAML block that begins at `start`, which is a key or a list item. If
/// `is_whole_document` is set, the block extends to the end of `lines`.
fn block_end(lines: &[Numbered<'_>], start: usize, is_whole_document: bool) -> usize {
    let start_indent = indent(lines[start].1);
    let is_item = lines[start].1.trim_start().starts_with('-');
    let ends = |line: &str| {
        let text = line.trim_start();
        // The items of a list may be indented like its key.
        let is_below =
            indent(line) > start_indent || (indent(line) == start_indent && !is_item && text.starts_with('-'));
        !is_whole_document && !is_below && !text.is_empty() && !text.starts_with("{{")
    };
    (start + 1..lines.len()).find(|at| ends(lines[*at].1)).unwrap_or(lines.len())
}

/// Finds the list item that has this `name`, and returns the index of its first line. `list` is the index of the line
/// that has the list's key.
fn item_named(lines: &[Numbered<'_>], list: usize, name: &str) -> Option<usize> {
    let with_name =
        (list..block_end(lines, list, false)).filter(|at| values(lines[*at].1, "name").any(|written| written == name));
    let named = with_name.min_by_key(|at| indent(lines[*at].1))?;
    let begins = |at: &usize| {
        lines[*at].1.trim_start().starts_with('-') && (*at == named || indent(lines[*at].1) < indent(lines[named].1))
    };
    (list + 1..=named).rfind(begins).or(Some(list))
}

/// The line of an inline or JSON patch that gives the field its rendered value.
fn line_in_patch(text: &str, field: &Field) -> Option<usize> {
    let key = field.path.rsplit('.').next()?;
    let value = field.value.as_ref()?;
    let lines: Vec<&str> = text.lines().collect();
    let has = |line: &str, key| values(line, key).any(|written| written == value);
    let sets = |at: &usize| {
        let is_key_path = values(lines[*at], "path").any(|path| path.rsplit('/').next() == Some(key));
        has(lines[*at], key) || (is_key_path && lines[*at..].iter().take(2).any(|line| has(line, "value")))
    };
    (0..lines.len()).find(sets).map(|at| at + 1)
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

/// Returns the first word of the value for each `key:` on a line. The key may be quoted, as in JSON.
fn values<'a>(line: &'a str, key: &str) -> impl Iterator<Item = &'a str> {
    let found = line.match_indices(key).filter_map(|(at, _)| {
        let rest = &line[at + key.len()..];
        let is_whole_key = !line[..at].ends_with(|letter: char| letter.is_alphanumeric() || letter == '/');
        let after =
            rest.strip_prefix(['"', '\'']).unwrap_or(rest).trim_start().strip_prefix(':').filter(|_| is_whole_key)?;
        after.trim().trim_matches(['"', '\'']).split([',', '}', ' ', '"', '\'']).next()
    });
    found.collect::<Vec<&str>>().into_iter()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_is_found_by_its_kind_and_name() {
        let text = "# both\nkind: Service\nmetadata:\n  name: web\n---\nmetadata:\n  name: web\nkind: Deployment\n---\n\
                    {kind: Secret, metadata: {name: web}}\n";
        for (kind, line) in [("Service", Some(4)), ("Deployment", Some(7)), ("Secret", Some(10)), ("Pod", None)] {
            assert_eq!(line_of(text, [kind, "web", "default"]), line, "{kind}");
        }
        let text =
            "kind: Pod\nmetadata: {name: web, namespace: a}\n---\nkind: Pod\nmetadata: {name: web, namespace: b}\n";
        assert_eq!(line_of(text, ["Pod", "web", "b"]), Some(5));
    }

    #[test]
    fn an_object_in_json_is_found() {
        let scaler = "{\n  \"kind\": \"HorizontalPodAutoscaler\",\n  \"metadata\": {\n    \"name\": \"web\"\n  },\n  \
                      \"spec\": {\"scaleTargetRef\": {\n    \"kind\": \"Deployment\", \"name\": \"web\"\n  }}\n}\n";
        let deployment = "{\n  \"kind\": \"Deployment\",\n  \"metadata\": {\n    \"name\": \"web\"\n  }\n}\n";
        let text = format!("{scaler}---\n{deployment}---\n{{\"kind\":\"Secret\",\"metadata\":{{\"name\":\"web\"}}}}\n");
        for (kind, line) in [("HorizontalPodAutoscaler", 4), ("Deployment", 14), ("Secret", 18)] {
            assert_eq!(line_of(&text, [kind, "web", "default"]), Some(line), "{kind}");
        }
    }

    #[test]
    fn an_object_with_a_prefixed_or_templated_name_is_found() {
        let text = "kind: Pod\nmetadata:\n  name: db\n---\nkind: Pod\nmetadata:\n  name: web\n";
        assert_eq!(line_of(text, ["Pod", "live-web-v1", "default"]), Some(7));
        let text = "# pods\n---\nkind: Pod\nmetadata:\n  name: {{ .Release.Name }}-web\n";
        assert_eq!(line_of(text, ["Pod", "shop-web", "default"]), Some(5));
    }

    const WEB: &str = "\
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  template:
    spec:
      containers:
      - livenessProbe: {tcpSocket: {port: 80}}
        name: proxy
      - env:
        - name: proxy
        livenessProbe:
          periodSeconds: 1
        name: app
        volumeMounts: [{name: data, mountPath: /var/lib}]
";

    fn source(file: &str, text: &str) -> Source {
        Source { file: file.to_owned(), text: text.to_owned(), objects: vec![], has_patches: file.starts_with("patch") }
    }

    fn located(sources: &[Source], name: &str, path: &str, value: Option<&str>) -> String {
        let [kind, namespace, name, path] = ["Deployment", "shop", name, path].map(str::to_owned);
        let field = Field { kind, namespace, name, path, value: value.map(str::to_owned) };
        locate(sources, &field).map(|line| line.to_string()).unwrap_or_default()
    }

    #[test]
    fn a_field_is_found_in_its_own_container_or_else_the_key_above_it() {
        for (path, line) in [
            ("", 3),
            ("spec.replicas", 5),
            ("spec.strategy", 4),
            ("containers[proxy].livenessProbe", 9),
            ("containers[app].livenessProbe", 13),
            ("containers[app].volumeMounts[data].mountPath", 16),
            ("containers[proxy].volumeMounts", 9),
            ("containers[app].lifecycle.preStop", 11),
        ] {
            assert_eq!(located(&[source("web", WEB)], "live-web", path, None), format!("web:{line}"), "{path}");
        }
    }

    #[test]
    fn a_patched_field_is_found_in_its_patch() {
        let merged = "kind: Deployment\nmetadata: {name: web}\nspec:\n  replicas: 1\n";
        let json = "patches:\n- target: {kind: Deployment}\n  patch: |\n    - path: /spec/replicas\n      value: 1\n";
        for patch in [merged, json] {
            let sources = [source("patch", patch), source("web", WEB)];
            assert_eq!(located(&sources, "web", "spec.replicas", Some("1")), "patch:4");
            assert_eq!(located(&sources, "web", "containers[app].livenessProbe", None), "web:13");
        }
    }

    #[test]
    fn an_object_that_may_come_from_several_templates_has_a_line_only_if_its_own_is_known() {
        let template = WEB.replace("name: web", "name: {{ .Release.Name }}");
        let mut sources = [source("a", &template), source("b", &template)];
        assert_eq!(located(&sources, "shop", "spec.replicas", None), "");
        sources[1].objects.push(["Deployment", "shop"].map(str::to_owned));
        assert_eq!(located(&sources, "shop", "spec.replicas", None), "b:5");
    }

    #[test]
    fn a_kind_in_braces_is_that_of_a_reference() {
        let binding = "kind: RoleBinding\nmetadata: {name: a}\nroleRef: {kind: Role, name: a}\n\
                       subjects: [{kind: ServiceAccount}]";
        let line = |kind| line_of(binding, [kind, "a", ""]);
        assert_eq!(["RoleBinding", "Role", "ServiceAccount"].map(line), [Some(2), None, None]);
    }
}
