//! The port of the kubelet's HTTPS server, which Node objects announce.

/// The port of every kubelet.
pub const PORT: u16 = 10250;
