//! How the ports of Redis are probed for mutual TLS.

use gauntlet_cluster::mutual_tls::{Protocol, Response};

pub const CLIENTS: Protocol = Protocol {
    has_greeting: false,
    request: b"PING\r\n",
    response: Response::Line { prefixes: &["+", "-"], refusals: &[] },
};

/// Between the nodes of a Redis Cluster.
pub const BUS: Protocol =
    Protocol { has_greeting: false, request: &bus_ping(), response: Response::Signature(b"RCmb") };

/// The length of a bus message that has nothing but its header (`clusterMsg` in Redis's `cluster.h`), in bytes.
const BUS_HEADER: usize = 2256;

/// A PING from an unknown node, without gossip. It gets a response and changes nothing in a node that has joined a
/// cluster; a node that is still alone may adopt the connection's address as its own.
const fn bus_ping() -> [u8; BUS_HEADER] {
    const fn put(message: &mut [u8], offset: usize, field: &[u8]) {
        message.split_at_mut(offset).1.split_at_mut(field.len()).0.copy_from_slice(field);
    }
    let mut message = [0; BUS_HEADER];
    put(&mut message, 0, b"RCmb");
    put(&mut message, 4, &(BUS_HEADER as u32).to_be_bytes());
    // The version of the protocol.
    put(&mut message, 8, &1_u16.to_be_bytes());
    // The sender's id.
    put(&mut message, 40, &[b'0'; 40]);
    message
}
