//! Which of the delays that a cluster has on purpose may be why a workload does not start.

use super::problems::Problem;
use crate::provider::Cluster;
use gauntlet_core::finding::{Delay, DelayKind, StartupCause};

/// The delays that the pod of this problem has met, and that may be its cause.
pub async fn met_delays(cluster: &dyn Cluster, problem: &Problem) -> Vec<Delay> {
    let Some(pod) = &problem.pod else { return vec![] };
    let met = cluster.met_delays(&problem.workload.namespace, pod).await;
    met.into_iter().filter(|delay| may_cause(delay.kind, &problem.cause)).collect()
}

/// A stale DNS answer can make a program fail; a slow image pull only delays it.
fn may_cause(delay: DelayKind, cause: &StartupCause) -> bool {
    match cause {
        StartupCause::NotReady { .. } => true,
        StartupCause::CrashLoop { .. } | StartupCause::JobFailed { .. } => delay == DelayKind::DnsCache,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_image_makes_no_program_crash() {
        let message = String::new;
        for (cause, by_image, by_name) in [
            (StartupCause::NotReady { after_us: 1, message: message() }, true, true),
            (StartupCause::CrashLoop { restarts: 2, exit_code: Some(1) }, false, true),
            (StartupCause::JobFailed { message: message() }, false, true),
            (StartupCause::NotScheduled { message: message() }, false, false),
        ] {
            let found = [DelayKind::ImagePull, DelayKind::DnsCache].map(|delay| may_cause(delay, &cause));
            assert_eq!(found, [by_image, by_name], "{cause:?}");
        }
    }
}
