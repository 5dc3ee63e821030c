//! The capacity that nodes advertise. All nodes share this machine, so capacity only affects scheduling. It is raised
//! so that pods with unusually large requests can still be scheduled.

use gauntlet_embedded::Capacity;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::room::largest_request;
use serde_json::Value;

findings! {
    MachineTooSmall { cpus: Option<u64>, memory_gib: Option<u64> } = "machine-too-small" => lacking(*cpus, *memory_gib);
}

const GIB: f64 = 1024.0 * 1024.0 * 1024.0;

/// Half of the default node capacity, in cores and bytes. A larger request leaves too little for other pods.
const HALF_DEFAULT_CAPACITY: Amounts = Amounts { cpu: 4.0, memory: 8.0 * GIB };

/// The largest capacity that a node advertises. A larger request is assumed to be a mistake, and its pod stays
/// unschedulable.
const MAX_CAPACITY: Amounts = Amounts { cpu: 512.0, memory: 4096.0 * GIB };

/// When the capacity is raised, this many of the largest pods fit on one node. The headroom is needed because
/// autoscalers add pods, and a drain moves pods onto fewer nodes.
const PODS_PER_NODE: f64 = 16.0;

/// An amount of CPU, in cores, and of memory, in bytes.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Amounts {
    cpu: f64,
    memory: f64,
}

impl Amounts {
    /// The largest pod requests among these objects.
    pub fn requested(objects: &[Value]) -> Self {
        Self { cpu: largest_request(objects, "cpu"), memory: largest_request(objects, "memory") }
    }

    /// This machine's resources. Unknown amounts count as unlimited.
    pub fn detect() -> Self {
        let cpu = std::thread::available_parallelism().ok().and_then(|count| u32::try_from(count.get()).ok());
        let memory = std::fs::read_to_string("/proc/meminfo").ok().and_then(|text| total_memory(&text));
        Self { cpu: cpu.map_or(f64::INFINITY, f64::from), memory: memory.unwrap_or(f64::INFINITY) }
    }
}

/// Total memory in bytes, from `/proc/meminfo`.
fn total_memory(text: &str) -> Option<f64> {
    let line = text.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    line.trim().strip_suffix("kB")?.trim().parse::<f64>().ok().map(|kib| kib * 1024.0)
}

/// Whether a request of this size raises the advertised capacity.
fn raises_capacity(request: f64, half: f64, maximum: f64) -> bool {
    request > half && request <= maximum
}

/// The capacity that each node advertises, given the largest pod requests.
pub fn capacity(request: Amounts) -> Capacity {
    let mut capacity = Capacity::default();
    let raised_capacity = |request: f64, maximum: f64| format!("{:.0}", (request * PODS_PER_NODE).min(maximum).ceil());
    if raises_capacity(request.cpu, HALF_DEFAULT_CAPACITY.cpu, MAX_CAPACITY.cpu) {
        capacity.cpu = raised_capacity(request.cpu, MAX_CAPACITY.cpu);
    }
    if raises_capacity(request.memory, HALF_DEFAULT_CAPACITY.memory, MAX_CAPACITY.memory) {
        capacity.memory = raised_capacity(request.memory, MAX_CAPACITY.memory);
    }
    capacity
}

/// The remark for pods that request more than this machine has.
pub fn shortage(request: Amounts, machine: Amounts) -> Option<Finding> {
    let cpu = raises_capacity(request.cpu, HALF_DEFAULT_CAPACITY.cpu, MAX_CAPACITY.cpu) && request.cpu > machine.cpu;
    let memory = raises_capacity(request.memory, HALF_DEFAULT_CAPACITY.memory, MAX_CAPACITY.memory)
        && request.memory > machine.memory;
    // The amounts are positive and at most `MAX_CAPACITY`.
    let cpus = cpu.then(|| request.cpu.ceil() as u64);
    let memory_gib = memory.then(|| (request.memory / GIB).ceil() as u64);
    (cpu || memory).then_some(Finding::from(MachineTooSmall { cpus, memory_gib }))
}

fn lacking(cpus: Option<u64>, memory_gib: Option<u64>) -> String {
    let missing = [cpus.map(|cpus| format!("{cpus} CPUs")), memory_gib.map(|gib| format!("{gib} GiB of memory"))];
    let missing: Vec<String> = missing.into_iter().flatten().collect();
    format!("this machine does not have {}: pods run without it", missing.join(" and "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn amounts(cpu: f64, gib: f64) -> Amounts {
        Amounts { cpu, memory: gib * GIB }
    }

    #[test]
    fn capacity_fits_the_largest_realistic_requests() {
        let usual = Capacity::default();
        for (asked, cpu, memory) in [
            (amounts(0.0, 0.0), "8", "16Gi"),
            (amounts(4.0, 8.0), "8", "16Gi"),
            (amounts(0.5, 32.0), "8", "549755813888"),
            (amounts(12.0, 1.0), "192", "16Gi"),
            (amounts(100.0, 1.0), "512", "16Gi"),
            (amounts(1000.0, 99999.0), "8", "16Gi"),
        ] {
            let expected = Capacity { cpu: cpu.to_owned(), memory: memory.to_owned(), ..usual.clone() };
            assert_eq!(capacity(asked), expected, "{asked:?}");
        }
    }

    #[test]
    fn a_shortage_is_reported_in_one_remark() {
        let machine = amounts(8.0, 24.0);
        for (asked, expected) in [
            (amounts(1.0, 1.0), None),
            (amounts(6.0, 20.0), None),
            (amounts(1.0, 32.0), Some(Finding::from(MachineTooSmall { cpus: None, memory_gib: Some(32) }))),
            (amounts(16.0, 32.0), Some(Finding::from(MachineTooSmall { cpus: Some(16), memory_gib: Some(32) }))),
            (amounts(1000.0, 1.0), None),
        ] {
            assert_eq!(shortage(asked, machine), expected, "{asked:?}");
        }
        assert_eq!(total_memory("MemTotal:       2048 kB\nMemFree: 1 kB\n"), Some(2.0 * 1024.0 * 1024.0));
    }
}
