//! Text for volumes that do not behave as promised.

use super::words::seconds;
use gauntlet_core::finding::VolumeState;

/// Describes the volume's state in one sentence.
pub fn volume(state: &VolumeState) -> String {
    match state {
        VolumeState::Moved { node } => format!("a pod took the volume to another node, {node}"),
        VolumeState::Deleted => "the volume was deleted with its claim".to_owned(),
        VolumeState::DataLost { written, read: Some(read) } => format!("a file has {read:?} in place of {written:?}"),
        VolumeState::DataLost { read: None, .. } => "the volume exists, but its files are gone".to_owned(),
        VolumeState::Open { policy, policy_exists: true } => format!("{policy} admits it"),
        VolumeState::Open { policy, policy_exists: false } => {
            format!("there is no {policy}, and nothing else refuses it")
        }
        VolumeState::PodNotRunning { pod, after_us, last_seen } => {
            format!("waited {} for {pod} to run; last seen: {last_seen}", seconds(*after_us))
        }
        VolumeState::NotShared { reader, writer, after_us, last_seen } => {
            format!("waited {} for {reader} to read what {writer} wrote; last seen: {last_seen}", seconds(*after_us))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_volume_that_is_not_shared_names_the_pods_and_the_wait() {
        let after_us = 60_000_000;
        for (state, expected) in [
            (
                VolumeState::PodNotRunning { pod: "b".into(), after_us, last_seen: "Pending".into() },
                "waited 60 s for b to run; last seen: Pending",
            ),
            (
                VolumeState::NotShared {
                    reader: "a".into(),
                    writer: "b".into(),
                    after_us,
                    last_seen: "no file".into(),
                },
                "waited 60 s for a to read what b wrote; last seen: no file",
            ),
        ] {
            assert_eq!(volume(&state), expected);
        }
    }
}
