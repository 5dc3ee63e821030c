//! The port of the nodes' server, which Node objects announce.

/// The port of every kubelet.
pub const PORT: u16 = 10250;
