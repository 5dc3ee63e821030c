//! Reads streams that may be compressed with gzip, zstd, xz or bzip2.

use std::io::{self, BufReader, Read};

use bzip2::bufread::MultiBzDecoder;
use lzma_rust2::XzReader;

/// The memory limit for xz, since a stream chooses the size of its dictionary. `xz -9` needs a quarter of this.
const XZ_MEMORY_KIB: u32 = 256 << 10;

pub(crate) const BUFFER: usize = 128 << 10;

/// The content of a stream that may have been compressed.
pub struct Decompressed<'a> {
    pub content: Box<dyn Read + 'a>,
    pub is_compressed: bool,
}

/// Wraps a stream in the decoder for its compression, if any. The format is detected from the first bytes, because the
/// media types that images declare are often wrong.
pub fn decompressed<'a>(mut stream: impl Read + 'a) -> io::Result<Decompressed<'a>> {
    let mut magic = Vec::new();
    stream.by_ref().take(10).read_to_end(&mut magic)?;
    let stream = BufReader::with_capacity(BUFFER, io::Cursor::new(magic.clone()).chain(stream));
    let decoded = |content: Box<dyn Read + 'a>| Decompressed { content, is_compressed: true };
    Ok(match magic[..] {
        [0x1f, 0x8b, ..] => decoded(Box::new(flate2::bufread::MultiGzDecoder::new(stream))),
        // zstd. The second pattern is a skippable frame.
        [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
            decoded(Box::new(zstd::Decoder::with_buffer(stream)?))
        }
        [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => {
            decoded(Box::new(XzReader::new_mem_limit(stream, true, XZ_MEMORY_KIB)))
        }
        [b'B', b'Z', b'h', _, b'1', b'A', b'Y', b'&', b'S', b'Y'] => decoded(Box::new(MultiBzDecoder::new(stream))),
        _ => Decompressed { content: Box::new(stream), is_compressed: false },
    })
}
