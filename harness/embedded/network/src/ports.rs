//! Reads the ports of Services, EndpointSlices and containers.

use embedded_apimachinery::object::{int_at, str_at};
use serde_json::Value;

/// The protocol's name in nftables; `None` for an unknown one.
pub(crate) fn protocol(port: &Value) -> Option<&'static str> {
    match str_at(port, "/protocol") {
        "TCP" | "" => Some("tcp"),
        "UDP" => Some("udp"),
        "SCTP" => Some("sctp"),
        _ => None,
    }
}

pub(crate) fn number_at(port: &Value, pointer: &str) -> Option<u16> {
    int_at(port, pointer).and_then(|number| u16::try_from(number).ok())
}
