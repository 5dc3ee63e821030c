//! Reads the ports of Services, EndpointSlices, NetworkPolicies and containers.

use embedded_apimachinery::object::{int_at, str_at};
use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Protocol {
    Tcp,
    Udp,
    Sctp,
}

impl Protocol {
    /// The protocol of a port; `None` for an unknown one.
    pub fn from_port(port: &Value) -> Option<Self> {
        match str_at(port, "/protocol") {
            "TCP" | "" => Some(Self::Tcp),
            "UDP" => Some(Self::Udp),
            "SCTP" => Some(Self::Sctp),
            _ => None,
        }
    }

    /// The protocol's name in nftables.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// The name in nftables of a port's protocol; `None` for an unknown one.
pub(crate) fn protocol(port: &Value) -> Option<&'static str> {
    Protocol::from_port(port).map(Protocol::name)
}

pub(crate) fn number_at(port: &Value, pointer: &str) -> Option<u16> {
    int_at(port, pointer).and_then(|number| u16::try_from(number).ok())
}
