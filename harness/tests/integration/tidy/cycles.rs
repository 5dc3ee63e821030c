//! Checks that there are no import cycles between sibling modules, at any level of any crate. Module `a` depends on its
//! sibling `b` if code in `a` or its submodules imports anything from `b` or its submodules. A module and its own
//! children may use each other.
//!
//! The sources are scanned as text, which also finds the paths inside macro calls. Tests and comments do not count.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;

use super::{root, rust_files};

/// The names that lead from a crate's root to a module or an item.
type ItemPath = Vec<String>;

/// Maps each module to the siblings that it imports. Each edge has one example import, for the error message.
type Graph = BTreeMap<ItemPath, BTreeMap<ItemPath, String>>;

/// The modules of one crate, each with the tokens of its code.
struct Crate(BTreeMap<ItemPath, Vec<String>>);

impl Crate {
    /// Builds a crate from pairs of a path, relative to `src`, and the file's content.
    fn from_files(files: impl IntoIterator<Item = (String, String)>) -> Self {
        let is_test = |name: &String| name == "tests" || name == "testing" || name.ends_with("_tests");
        let modules = files.into_iter().map(|(file, text)| {
            let mut module: ItemPath = file.trim_end_matches(".rs").split('/').map(str::to_owned).collect();
            module.pop_if(|last| ["mod", "lib", "main"].contains(&last.as_str()));
            (module, tokens(&text))
        });
        Self(modules.filter(|(module, _)| !module.iter().any(is_test)).collect())
    }

    fn read(directory: &Path) -> Self {
        Self::from_files(rust_files([directory]).into_iter().map(|file| {
            (file.strip_prefix(directory).unwrap().display().to_string(), std::fs::read_to_string(&file).unwrap())
        }))
    }

    /// Maps each item that a module re-exports from a child, and each exported macro, to the place that defines it.
    fn re_exports(&self) -> BTreeMap<ItemPath, ItemPath> {
        let mut origins = BTreeMap::new();
        for (module, tokens) in &self.0 {
            for at in 1..tokens.len() {
                if tokens[at] == "use" && ["pub", ")"].contains(&tokens[at - 1].as_str()) {
                    for (path, name) in tree(&mut &tokens[at + 1..], &[]) {
                        let origin = resolved(module, &path);
                        if origin.starts_with(module)
                            && origin.get(..=module.len()).is_some_and(|prefix| self.has(prefix))
                        {
                            origins.insert([module.as_slice(), &[name]].concat(), origin);
                        }
                    }
                } else if tokens[at] == "macro_export" {
                    let name = tokens[at..].iter().skip_while(|token| *token != "macro_rules").nth(2);
                    origins.extend(name.map(|name| (vec![name.clone()], module.clone())));
                }
            }
        }
        origins.retain(|path, _| !self.has(path));
        origins
    }

    fn has(&self, module: &[String]) -> bool {
        self.0.contains_key(module)
    }

    fn graph(&self) -> Graph {
        let re_exports = self.re_exports();
        let mut graph = Graph::new();
        for (module, tokens) in &self.0 {
            for written in imports(tokens) {
                let path = resolved(module, &written);
                let path = (1..=path.len()).find_map(|length| re_exports.get(&path[..length])).unwrap_or(&path);
                let common = module.iter().zip(path).take_while(|(a, b)| a == b).count();
                if let Some(from) = module.get(..=common)
                    && let Some(to) = path.get(..=common).filter(|to| self.has(to))
                {
                    let import = || format!("{} uses {}", module.join("::"), written.join("::"));
                    graph.entry(from.to_vec()).or_default().entry(to.to_vec()).or_insert_with(import);
                }
            }
        }
        graph
    }

    /// Describes import cycles as text. Lists enough cycles that every module on a cycle appears at least once.
    fn cycles(&self) -> Vec<String> {
        let graph = self.graph();
        let mut named = Vec::new();
        let mut texts = Vec::new();
        for start in graph.keys() {
            let Some(cycle) = shortest_cycle(&graph, start).filter(|_| !named.contains(&start)) else { continue };
            let names: Vec<String> = cycle.iter().map(|module| module.join("::")).collect();
            let imports: Vec<&str> = cycle.windows(2).map(|edge| graph[edge[0]][edge[1]].as_str()).collect();
            texts.push(format!("{}: {}", names.join(" -> "), imports.join("; ")));
            named.extend(cycle);
        }
        texts
    }
}

/// The shortest way from a module back to itself, with the module at both ends.
fn shortest_cycle<'a>(graph: &'a Graph, start: &'a ItemPath) -> Option<Vec<&'a ItemPath>> {
    let mut ways = VecDeque::from([vec![start]]);
    let mut reached = Vec::new();
    while let Some(way) = ways.pop_front() {
        for next in graph.get(*way.last()?).into_iter().flat_map(BTreeMap::keys) {
            let longer = [way.as_slice(), &[next]].concat();
            if next == start {
                return Some(longer);
            }
            if !reached.contains(&next) {
                reached.push(next);
                ways.push_back(longer);
            }
        }
    }
    None
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_' || character == '$'
}

/// Splits a file into words and punctuation, without comments and its test module. `::` is one token.
fn tokens(text: &str) -> Vec<String> {
    let opens_tests = |at: &usize| {
        let line = text[*at..].lines().nth(1).unwrap_or_default();
        line.split(' ').any(|word| word == "mod") && line.ends_with('{')
    };
    let end = text.match_indices("#[cfg(test)]\n").map(|(at, _)| at).find(opens_tests).unwrap_or(text.len());
    let mut tokens = Vec::new();
    for line in text[..end].lines() {
        let mut rest = line.split("//").next().unwrap_or_default().trim();
        while let Some(first) = rest.chars().next() {
            let word = rest.find(|character| !is_in_word(character)).unwrap_or(rest.len());
            let (token, after) = rest.split_at(if rest.starts_with("::") { 2 } else { word.max(first.len_utf8()) });
            tokens.push(token.to_owned());
            rest = after.trim_start();
        }
    }
    tokens
}

/// The paths that begin with `crate` or `super`, in `use` declarations and elsewhere.
fn imports(tokens: &[String]) -> Vec<ItemPath> {
    let begins =
        |at: &usize| ["crate", "super"].contains(&tokens[*at].as_str()) && (*at == 0 || tokens[at - 1] != "::");
    (0..tokens.len()).filter(begins).flat_map(|at| tree(&mut &tokens[at..], &[])).map(|(path, _)| path).collect()
}

/// Consumes a use tree such as `a::{b, c::d as e}`. Returns each full path with the name that it is imported as.
fn tree(tokens: &mut &[String], prefix: &[String]) -> Vec<(ItemPath, String)> {
    let mut path = prefix.to_vec();
    loop {
        if skip(tokens, "{") {
            let mut group = tree(tokens, &path);
            while skip(tokens, ",") && tokens.first().is_some_and(|token| token != "}") {
                group.extend(tree(tokens, &path));
            }
            skip(tokens, "}");
            return group;
        }
        path.extend(tokens.split_off_first().filter(|name| *name != "self" && *name != "<").cloned());
        if !skip(tokens, "::") {
            let name = if skip(tokens, "as") { tokens.split_off_first() } else { path.last() };
            let name = name.cloned().unwrap_or_default();
            return vec![(path, name)];
        }
    }
}

/// Consumes the next token if it is this one.
fn skip(tokens: &mut &[String], token: &str) -> bool {
    tokens.first().is_some_and(|first| first == token) && tokens.split_off_first().is_some()
}

/// Converts a path that is written in `module` into a path from the crate's root.
fn resolved(module: &[String], written: &[String]) -> ItemPath {
    let mut path = module.to_vec();
    for name in written {
        match name.as_str() {
            "crate" => path.clear(),
            "super" => drop(path.pop()),
            _ => path.push(name.clone()),
        }
    }
    path
}

fn no_import_cycles_between_modules() {
    let root = root();
    let mut files = rust_files(["harness", "scenarios"]);
    files.retain(|file| file.ends_with("src/lib.rs") || file.ends_with("src/main.rs"));
    assert!(files.len() > 15, "the crates were not found");
    let mut cycles = Vec::new();
    for directory in files.iter().filter_map(|file| file.parent()) {
        let name = directory.strip_prefix(&root).unwrap().display();
        cycles.extend(Crate::read(directory).cycles().into_iter().map(|cycle| format!("{name}: {cycle}")));
    }
    assert!(cycles.is_empty(), "move what these modules share into a module below them:\n{}", cycles.join("\n"));
}

fn a_planted_cycle_is_found() {
    let others = [
        ("lib.rs", "mod a;\nmod b;\nmod c;\npub use a::{A, Other as Renamed};"),
        ("a.rs", "use crate::b::B;\n#[macro_export]\nmacro_rules! shout { () => {} }"),
        ("b/mod.rs", "mod x;\nmod y;\npub(crate) use y::Y;"),
        ("b/y.rs", "use super::x::X;"),
        ("b/x_tests.rs", "use crate::a::A;"),
        ("c.rs", "use super::a;"),
    ];
    let through_a = |import: &str| vec![format!("a -> b -> a: a uses crate::b::B; b::x uses {import}")];
    for (code, expected) in [
        ("use crate::a::A;", through_a("crate::a::A")),
        ("use super::super::a::*;", through_a("super::super::a::*")),
        ("use crate::{\n    b::{self, B},\n    a::{self},\n};", through_a("crate::a")),
        ("fn f() { assert!(crate::a::g::<u8>()) }", through_a("crate::a::g")),
        ("use crate::A;", through_a("crate::A")),
        ("use crate::Renamed;", through_a("crate::Renamed")),
        ("use crate::shout;", through_a("crate::shout")),
        ("use super::Y;", vec!["b::x -> b::y -> b::x: b::x uses super::Y; b::y uses super::x::X".to_owned()]),
        (
            "use crate::c::C;",
            vec!["a -> b -> c -> a: a uses crate::b::B; b::x uses crate::c::C; c uses super::a".to_owned()],
        ),
        ("use super::B;\npub(crate) struct X;", vec![]),
        ("/// See [`crate::a::A`].\nstruct X; // crate::a", vec![]),
        ("#[cfg(test)]\nmod tests {\n    use crate::a::A;\n}", vec![]),
    ] {
        let files = others.into_iter().chain([("b/x.rs", code)]).map(|(file, text)| (file.to_owned(), text.to_owned()));
        assert_eq!(Crate::from_files(files).cycles(), expected, "{code}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![no_import_cycles_between_modules, a_planted_cycle_is_found]
}
