//! Validation of network faults.

use embedded_traffic::{Effect, Party, TrafficFault};

use super::block;
use crate::address::POD_CIDR;
use crate::address_set::Addresses;

/// Rejects a fault that is impossible or has no effect, with a message that names the problem.
pub fn check(name: &str, fault: &TrafficFault) -> Result<(), String> {
    check_name(name)?;
    if fault.from.is_empty() || fault.to.is_empty() {
        return Err("a fault needs at least one source and one destination".into());
    }
    match fault.effect {
        Effect::Loss { percent } if !(1..=100).contains(&percent) => {
            return Err(format!("a loss of {percent} % is out of range: it must be from 1 to 100"));
        }
        Effect::Refuse | Effect::Reset if fault.ports.is_empty() => {
            return Err("only connections to given ports can be refused or reset".into());
        }
        Effect::Delay { ms: 0 } => return Err("a delay must be greater than 0".into()),
        Effect::Delay { .. } => between_pods(fault)?,
        _ => {}
    }
    match addresses(fault).find(|text| block(text).is_none()) {
        Some(text) => Err(format!("{text:?} is not an IPv4 address or CIDR block")),
        None => Ok(()),
    }
}

/// Rejects a delay fault that names an address outside the pod CIDR, because only traffic between pods can be delayed.
fn between_pods(fault: &TrafficFault) -> Result<(), String> {
    let pods = Addresses::block(POD_CIDR).unwrap_or_default();
    match addresses(fault).find(|text| block(text).is_some_and(|block| !block.without(&pods).is_empty())) {
        Some(text) => Err(format!("only traffic between pods can be delayed, and {text} is not within the pod CIDR")),
        None => Ok(()),
    }
}

/// The addresses and CIDR blocks that a fault names.
fn addresses(fault: &TrafficFault) -> impl Iterator<Item = &str> {
    fault.from.iter().chain(&fault.to).filter_map(|party| match party {
        Party::Address { address } => Some(address.as_str()),
        _ => None,
    })
}

/// Validates a fault's name, which becomes part of a table's name.
pub fn check_name(name: &str) -> Result<(), String> {
    let letter = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if (1..=48).contains(&name.len()) && name.chars().all(letter) {
        return Ok(());
    }
    Err(format!("the fault's name {name:?} must be 1 to 48 characters of a-z, 0-9 and -"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::OUTSIDE;

    fn fault(from: Party, effect: Effect) -> TrafficFault {
        let to = vec![Party::address(OUTSIDE.to_string())];
        TrafficFault { from: vec![from], to, both_ways: false, ports: vec![], effect }
    }

    #[test]
    fn impossible_faults_are_refused_with_the_reason() {
        let any_address = || Party::address("0.0.0.0/0");
        let refused = |name: &str, fault: TrafficFault| check(name, &fault).err().unwrap_or_default();
        assert_eq!(refused("a-1", fault(any_address(), Effect::Partition)), "");
        assert!(refused("a b", fault(any_address(), Effect::Partition)).contains("the fault's name \"a b\""));
        assert!(refused("a", fault(Party::address("x"), Effect::Partition)).contains("\"x\" is not an IPv4"));
        assert!(refused("a", fault(any_address(), Effect::Loss { percent: 0 })).contains("a loss of 0 %"));
        let delay = |ms| Effect::Delay { ms };
        assert!(refused("a", fault(any_address(), delay(0))).contains("must be greater than 0"));
        assert!(refused("a", fault(any_address(), delay(9))).contains("0.0.0.0/0 is not within the pod CIDR"));
        let no_destination = TrafficFault { to: vec![], ..fault(any_address(), Effect::Partition) };
        assert!(refused("a", no_destination).contains("one source and one destination"));
    }
}
