//! Text for volumes that do not behave as promised.

use gauntlet_core::finding::VolumeState;

/// Describes the volume's state in one sentence.
pub fn volume(state: &VolumeState) -> String {
    match state {
        VolumeState::Deleted => "the volume was deleted with its claim".to_owned(),
        VolumeState::DataLost { written, read: Some(read) } => format!("a file has {read:?} in place of {written:?}"),
        VolumeState::DataLost { read: None, .. } => "the volume exists, but its files are gone".to_owned(),
        VolumeState::Open { policy, policy_exists: true } => format!("{policy} admits it"),
        VolumeState::Open { policy, policy_exists: false } => {
            format!("there is no {policy}, and nothing else refuses it")
        }
    }
}
