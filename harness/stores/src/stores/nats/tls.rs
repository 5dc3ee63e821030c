//! How the ports of NATS are probed for mutual TLS.

use gauntlet_cluster::mutual_tls::{Protocol, Response};

pub const CLIENTS: Protocol = Protocol {
    has_greeting: true,
    request: b"CONNECT {\"verbose\":false,\"pedantic\":false}\r\nPING\r\n",
    // A server that requires TLS reports that in plain text.
    response: Response::Line { prefixes: &["PONG", "-ERR"], refusals: &["TLS Required"] },
};

/// Between the servers of a cluster.
pub const ROUTES: Protocol = Protocol {
    has_greeting: false,
    request: b"PING\r\n",
    response: Response::Line { prefixes: &["INFO"], refusals: &[] },
};
