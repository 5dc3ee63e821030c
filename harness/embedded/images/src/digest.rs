//! SHA-256 digests, as `sha256:` and 64 hexadecimal digits.

use std::io::{self, Read};

use sha2::{Digest, Sha256};

use crate::Failure;

pub fn sha256(bytes: &[u8]) -> String {
    text(Sha256::new_with_prefix(bytes))
}

fn text(hash: Sha256) -> String {
    format!("sha256:{}", hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect::<String>())
}

/// Validates a digest, and returns its 64 hexadecimal digits, which are safe to use as a file name.
pub fn digits(digest: &str) -> Result<&str, Failure> {
    let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    let digits = digest.strip_prefix("sha256:").filter(|digits| digits.len() == 64 && digits.bytes().all(is_digit));
    digits.ok_or_else(|| Failure::Unusable(format!("{digest:.100?} is not a SHA-256 digest")))
}

/// Returns an error if the digest that was computed, `found`, differs from the `expected` one.
pub fn check(expected: &str, found: &str) -> io::Result<()> {
    match expected == found {
        true => Ok(()),
        false => Err(io::Error::other(format!("wrong digest: expected {expected}, found {found}"))),
    }
}

/// Computes the digest of what is read through it.
pub struct Reader<R> {
    inner: R,
    hash: Sha256,
}

impl<R: Read> Reader<R> {
    pub fn new(inner: R) -> Self {
        Self { inner, hash: Sha256::new() }
    }

    /// Reads the rest, and checks the digest of everything.
    pub fn finish(mut self, expected: &str) -> io::Result<()> {
        io::copy(&mut self, &mut io::sink())?;
        check(expected, &text(self.hash))
    }
}

impl<R: Read> Read for Reader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        self.hash.update(&buffer[..count]);
        Ok(count)
    }
}
