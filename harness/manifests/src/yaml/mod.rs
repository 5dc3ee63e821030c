//! The wrapper around the YAML library: strict parsing into types, with the position of every error.
//!
//! The library parses a file once, into a tree with positions, and all types are deserialized from that tree. This has
//! two benefits. The library's large generic deserializer is compiled for only one type. And each scenario can read its
//! own section of a contract without parsing the file again.
//!
//! - `node`: the tree
//! - `deserializer`, `mismatch`: deserializes types from the tree, and the error if a node does not fit its type
//! - `located`: a value with its position
//! - `fields`: the keys that a type accepts
//! - `stream`: manifests, as `kubectl` reads them
//! - `syntax`: the library's errors in plain words

mod deserializer;
mod fields;
mod located;
mod mismatch;
mod node;
mod stream;
mod syntax;
#[cfg(test)]
mod tests;

pub use fields::field_names;
pub use located::Located;
pub use stream::parse_all;
pub use syntax::problem;

use gauntlet_findings::problem::Problem;
use node::Node;
use serde::de::DeserializeOwned;

/// Parses one document into one type.
///
/// # Errors
/// Those of [`Document::parse`] and [`Document::read`].
pub fn parse<T: DeserializeOwned>(file: &str, text: &str) -> Result<T, Box<Problem>> {
    Document::parse(file, text)?.read()
}

/// Parses each document of a file into the same type. Empty documents are skipped.
pub fn parse_each<T: DeserializeOwned>(file: &str, text: &str) -> Result<Vec<Located<T>>, Box<Problem>> {
    let roots = Node::parse_each(text).map_err(|error| syntax::problem_in(file, text, &error))?;
    roots.into_iter().map(|root| Document { file, root }.read()).collect()
}

/// A parsed document, from which any number of types can be read.
pub struct Document<'a> {
    file: &'a str,
    root: Node,
}

impl<'a> Document<'a> {
    /// Parses `text`. `file` is the file name to show in error messages.
    ///
    /// # Errors
    /// The first syntax error or duplicate key, with its position.
    pub fn parse(file: &'a str, text: &str) -> Result<Self, Box<Problem>> {
        let root = Node::parse(text).map_err(|error| syntax::problem_in(file, text, &error))?;
        Ok(Self { file, root })
    }

    /// Deserializes the whole document. Unknown keys are an error only if `T` has `deny_unknown_fields`.
    ///
    /// # Errors
    /// The first error, with its position. The error for an unknown key or value lists the allowed ones.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Box<Problem>> {
        self.read_node(&self.root)
    }

    /// The list under a top-level key; empty if there is no such key.
    pub fn read_list<T: DeserializeOwned>(&self, key: &str) -> Result<Vec<T>, Box<Problem>> {
        match self.entries().find(|(name, _)| name.text() == Some(key)) {
            Some((_, list)) => self.read_node(list),
            None => Ok(vec![]),
        }
    }

    /// The top-level keys; none if the document is a list or a scalar.
    pub fn keys(&self) -> impl Iterator<Item = Located<&str>> {
        self.entries().filter_map(|(key, _)| Some(Located { value: key.text()?, line: key.line, column: key.column }))
    }

    /// Whether the document has a value at this path of nested keys.
    pub fn has(&self, path: &[&str]) -> bool {
        let found = path.iter().try_fold(&self.root, |node, key| {
            node.entries()?.iter().find(|(name, _)| name.text() == Some(key)).map(|(_, value)| value)
        });
        found.is_some()
    }

    fn entries(&self) -> impl Iterator<Item = &(Node, Node)> {
        self.root.entries().into_iter().flatten()
    }

    fn read_node<T: DeserializeOwned>(&self, node: &Node) -> Result<T, Box<Problem>> {
        T::deserialize(node).map_err(|mismatch| mismatch.at(node).in_file(self.file))
    }
}
