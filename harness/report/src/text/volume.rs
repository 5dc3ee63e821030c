//! What a volume does instead of what is promised.

use gauntlet_core::finding::VolumeState;

/// In one sentence.
pub fn volume(state: &VolumeState) -> String {
    match state {
        VolumeState::Deleted => "the volume was deleted with its claim".to_owned(),
        VolumeState::DataLost { written, read: Some(read) } => format!("a file has {read:?} in place of {written:?}"),
        VolumeState::DataLost { read: None, .. } => "the volume is there, and its files are not".to_owned(),
        VolumeState::Open { policy, policy_exists: true } => format!("{policy} lets it through"),
        VolumeState::Open { policy, policy_exists: false } => {
            format!("there is no {policy}, and nothing else refuses it")
        }
    }
}
