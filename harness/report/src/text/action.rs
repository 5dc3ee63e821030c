//! Describes the actions that Gauntlet took on a system and that are not faults, such as pod evictions.

use gauntlet_recording::timeline::Action;

/// Describes an action that is not a fault.
pub fn action(action: &Action) -> String {
    match action {
        Action::Eviction { namespace, pod, granted } => {
            let pod = if namespace.is_empty() { pod.clone() } else { format!("{namespace}/{pod}") };
            format!("eviction of {pod}: {}", if *granted { "granted" } else { "refused" })
        }
    }
}
