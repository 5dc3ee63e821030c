//! Reads streams that may be compressed with gzip or zstd.

use std::io::{self, BufReader, Read};

pub(crate) const BUFFER: usize = 128 << 10;

/// The content of a stream, and whether it was compressed. Media types are often wrong, so the first bytes decide.
pub fn decompressed<'a>(mut stream: impl Read + 'a) -> io::Result<(Box<dyn Read + 'a>, bool)> {
    let mut magic = Vec::new();
    stream.by_ref().take(4).read_to_end(&mut magic)?;
    let stream = BufReader::with_capacity(BUFFER, io::Cursor::new(magic.clone()).chain(stream));
    Ok(match magic[..] {
        [0x1f, 0x8b, ..] => (Box::new(flate2::bufread::MultiGzDecoder::new(stream)), true),
        [0x28, 0xb5, 0x2f, 0xfd] => (Box::new(zstd::Decoder::with_buffer(stream)?), true),
        _ => (Box::new(stream), false),
    })
}
