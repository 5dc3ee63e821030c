//! Limits how many workloads lose their pods at the same time. Nodes that share this machine's CPUs cannot start as
//! many pods at once as a real cluster, so clients would otherwise measure the machine instead of the deployment.

use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::findings;
use gauntlet_model::Capability;
use std::num::NonZeroUsize;

findings! {
    InBatches { workloads: usize, batches: usize } = "in-batches" => format!(
        "not tested: new pods for {workloads} workloads at once. This machine has too few CPUs, so the pods are \
         replaced in {batches} batches, and the error rate covers all batches"
    );
}

const STARTS_PER_CPU: usize = 5;

/// Above this number of endpoints per CPU, the clients' requests use CPU time that starting pods need.
const ENDPOINTS_PER_CPU: usize = 5;

/// Splits workloads into batches, given the number of pods that each starts at once.
pub(super) fn split(
    ctx: &ScenarioContext,
    workloads: Vec<WorkloadRef>,
    pods_started: impl Fn(&WorkloadRef) -> usize,
) -> Vec<Vec<WorkloadRef>> {
    let room = match ctx.cluster().capabilities().contains(&Capability::MeasureProcessors) {
        true => room(std::thread::available_parallelism().map_or(1, NonZeroUsize::get), ctx.endpoints.len()),
        false => usize::MAX,
    };
    let count = workloads.len();
    let batches = packed(workloads, pods_started, room);
    if batches.len() > 1 {
        ctx.remark(InBatches { workloads: count, batches: batches.len() });
    }
    batches
}

/// How many pods may start at once.
fn room(cpus: usize, endpoints: usize) -> usize {
    let endpoint_capacity = ENDPOINTS_PER_CPU * cpus;
    STARTS_PER_CPU * cpus * endpoint_capacity / endpoints.max(endpoint_capacity)
}

fn packed<T>(items: Vec<T>, size: impl Fn(&T) -> usize, room: usize) -> Vec<Vec<T>> {
    let mut batches: Vec<Vec<T>> = Vec::new();
    for item in items {
        match batches.last_mut().filter(|batch| batch.iter().chain([&item]).map(&size).sum::<usize>() <= room) {
            Some(batch) => batch.push(item),
            None => batches.push(vec![item]),
        }
    }
    batches
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_keep_the_order_and_what_is_too_large_is_alone() {
        assert_eq!(packed(vec![1, 2, 1, 9, 1], |size| *size, 3), [vec![1, 2], vec![1], vec![9], vec![1]]);
        assert!(packed(vec![], |size| *size, 3).is_empty());
    }
}
