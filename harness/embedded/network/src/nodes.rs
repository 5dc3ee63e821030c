//! The network namespaces of the nodes.

use std::collections::HashMap;
use std::io;

use parking_lot::Mutex;

use crate::address::NodeIndex;
use crate::error::{Doing, Result};
use crate::netns::NetNs;

/// The index and the namespace of each node, by name.
#[derive(Default)]
pub(crate) struct NodeNamespaces(Mutex<HashMap<String, (NodeIndex, NetNs)>>);

impl NodeNamespaces {
    pub fn add(&self, name: &str, node: NodeIndex, namespace: NetNs) {
        self.0.lock().insert(name.to_owned(), (node, namespace));
    }

    pub fn get(&self, name: &str) -> Result<(NodeIndex, NetNs)> {
        let node = self.0.lock().get(name).cloned();
        node.ok_or(io::Error::from(io::ErrorKind::NotFound)).doing(|| format!("find node {name}"))
    }

    pub fn clear(&self) {
        self.0.lock().clear();
    }
}
