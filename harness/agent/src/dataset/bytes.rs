//! Deterministic, incompressible content derived from a name.

use sha2::{Digest, Sha256};

/// `count` bytes derived from `name`.
pub fn generate(name: &str, count: usize) -> Vec<u8> {
    let blocks = (0_u32..).flat_map(|block| Sha256::digest(format!("{name}:{block}").as_bytes()).to_vec());
    blocks.take(count).collect()
}

/// A digest of a sequence of byte strings. Each is hashed with its length, so `["ab", "c"]` and `["a", "bc"]` have
/// different digests.
#[derive(Default)]
pub struct Summary(Sha256);

impl Summary {
    pub fn add(&mut self, part: &[u8]) {
        self.0.update((part.len() as u64).to_be_bytes());
        self.0.update(part);
    }

    pub fn finish(self) -> String {
        // 128 bits are enough to distinguish values.
        self.0.finalize().iter().take(16).map(|byte| format!("{byte:02x}")).collect()
    }
}

/// The [`Summary`] of these parts.
pub fn digest(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    let mut summary = Summary::default();
    parts.into_iter().for_each(|part| summary.add(part.as_ref()));
    summary.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_follow_from_the_name_alone() {
        assert_eq!(generate("a", 100), generate("a", 100));
        assert_ne!(generate("a", 100), generate("b", 100));
        assert_eq!(generate("a", 100).len(), 100);
    }

    #[test]
    fn digest_depends_on_part_boundaries() {
        assert_ne!(digest(["ab", "c"]), digest(["a", "bc"]));
        assert_eq!(digest(["ab"]).len(), 32);
    }
}
