//! Unpacks compressed files and archives in memory, and recognises their formats by their first bytes. Does no I/O.

mod parts;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::bufread::MultiGzDecoder;
use flate2::write::GzEncoder;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_stores::driver::restore::{Files, NotRestored};
use std::io::{self, ErrorKind, Read};

/// The limit on the total unpacked size of a backup, summed over all layers of compression and archiving.
const MAX_BYTES: u64 = 512 << 20;

const XZ_MEMORY_KIB: u32 = 256 << 10;

/// Decodes the files in the line that `agent dataset pack` prints: a compressed `tar` archive in Base64.
pub fn from_line(line: &str) -> Result<Files, Error> {
    let doing = || "cannot read the files that the agent has sent";
    let bytes = STANDARD.decode(line.trim()).with_context(doing)?;
    let mut bytes_left = MAX_BYTES;
    extract_tar(MultiGzDecoder::new(bytes.as_slice()), "", &mut bytes_left).with_context(doing)
}

/// Encodes files as the line that `agent dataset unpack` reads.
pub fn to_line(files: &Files) -> Result<String, Error> {
    packed(files).map(|bytes| STANDARD.encode(bytes)).with_context(|| "cannot pack the dump")
}

fn packed(files: &Files) -> io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), flate2::Compression::fast()));
    for (path, bytes) in files {
        let mut header = tar::Header::new_gnu();
        if path.ends_with('/') {
            header.set_entry_type(tar::EntryType::Directory);
            header.set_mode(0o700);
        } else {
            header.set_mode(0o644);
        }
        header.set_size(bytes.len() as u64);
        archive.append_data(&mut header, path, bytes.as_slice())?;
    }
    archive.into_inner()?.finish()
}

/// Files after decompression and extraction. An archive becomes a directory, and a compressed file loses its extension.
#[derive(Debug, Default)]
pub struct Unpacked {
    pub files: Files,
    /// The paths that could not be unpacked, each with the reason.
    pub refused: Vec<(String, NotRestored)>,
}

/// Joins the parts of split files, then decompresses and extracts them recursively. `is_dump` says whether a file
/// begins like a database dump, which helps to recognise the first part of a split file.
pub fn unpack(mut layer: Files, is_dump: &dyn Fn(&[u8]) -> bool) -> Unpacked {
    let mut unpacked = Unpacked::default();
    let mut bytes_left = MAX_BYTES;
    let is_first_part = |bytes: &[u8]| Format::of(bytes).is_some() || is_dump(bytes);
    while !layer.is_empty() {
        let mut inner = Files::new();
        for (path, bytes) in parts::joined(layer, &is_first_part) {
            match unpack_layer(&path, &bytes, &mut bytes_left) {
                Ok(Some(files)) => inner.extend(files),
                Ok(None) => unpacked.files.extend([(path, bytes)]),
                Err(error) if error.kind() == ErrorKind::OutOfMemory => {
                    unpacked.refused.push((path, NotRestored::Unknown(error.to_string())));
                }
                Err(error) => unpacked.refused.push((path, NotRestored::Damaged(error.to_string()))),
            }
        }
        layer = inner;
    }
    unpacked
}

enum Format {
    Gzip,
    Zstd,
    Xz,
    Bzip2,
    Tar,
}

impl Format {
    fn of(bytes: &[u8]) -> Option<Self> {
        match bytes {
            [0x1f, 0x8b, 8, ..] => Some(Self::Gzip),
            [0x28, 0xb5, 0x2f, 0xfd, ..] => Some(Self::Zstd),
            [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => Some(Self::Xz),
            [b'B', b'Z', b'h', b'1'..=b'9', ..] => Some(Self::Bzip2),
            _ => (bytes.get(257..262) == Some(b"ustar")).then_some(Self::Tar),
        }
    }
}

/// Removes one layer of compression or archiving from a file. `None` if the file has no such layer.
fn unpack_layer(path: &str, bytes: &[u8], bytes_left: &mut u64) -> io::Result<Option<Files>> {
    let content = match Format::of(bytes) {
        Some(Format::Gzip) => read(MultiGzDecoder::new(bytes), bytes_left),
        Some(Format::Zstd) => read(zstd::Decoder::with_buffer(bytes)?, bytes_left),
        Some(Format::Xz) => read(lzma_rust2::XzReader::new_mem_limit(bytes, true, XZ_MEMORY_KIB), bytes_left),
        Some(Format::Bzip2) => read(bzip2::bufread::MultiBzDecoder::new(bytes), bytes_left),
        Some(Format::Tar) => return extract_tar(bytes, &format!("{path}/"), bytes_left).map(Some),
        None => return Ok(None),
    };
    let name = [".gz", ".zst", ".xz", ".bz2"].iter().find_map(|extension| path.strip_suffix(extension)).unwrap_or(path);
    Ok(Some([(name.to_owned(), content?)].into()))
}

fn extract_tar(archive: impl Read, directory: &str, bytes_left: &mut u64) -> io::Result<Files> {
    let mut files = Files::new();
    for entry in tar::Archive::new(archive).entries()? {
        let entry = entry?;
        if entry.header().entry_type().is_file() {
            let path = format!("{directory}{}", entry.path()?.to_string_lossy().trim_start_matches("./"));
            files.insert(path, read(entry, bytes_left)?);
        }
    }
    Ok(files)
}

/// Reads a stream to its end, and subtracts its size from `bytes_left`. Fails with `OutOfMemory` if the stream has more
/// than `bytes_left` bytes.
fn read(stream: impl Read, bytes_left: &mut u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    stream.take(*bytes_left + 1).read_to_end(&mut bytes)?;
    let too_large = || io::Error::new(ErrorKind::OutOfMemory, format!("it has more than {} MiB", MAX_BYTES >> 20));
    *bytes_left = bytes_left.checked_sub(bytes.len() as u64).ok_or_else(too_large)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str, bytes: &[u8]) -> Files {
        [(path.to_owned(), bytes.to_vec())].into()
    }

    #[test]
    fn layers_are_removed_whatever_the_names_say() {
        let inner = file("b.zst", &zstd::encode_all(&b"rows"[..], 1).unwrap());
        assert_eq!(unpack(file("a.sql", &packed(&inner).unwrap()), &|_| false).files, file("a.sql/b", b"rows"));
        assert_eq!(from_line(&to_line(&inner).unwrap()).unwrap(), inner);
    }

    #[test]
    fn an_archive_in_parts_is_whole_only_with_all_of_them() {
        let whole = packed(&file("b", b"rows")).unwrap();
        let names = ["a.aa", "a.ab", "a.ac"].map(str::to_owned);
        let mut parts: Files = names.into_iter().zip(whole.chunks(whole.len().div_ceil(3)).map(Vec::from)).collect();
        assert_eq!(unpack(parts.clone(), &|_| false).files, file("a.aa/b", b"rows"));
        parts.remove("a.ab");
        assert!(matches!(unpack(parts, &|_| false).refused[..], [(_, NotRestored::Damaged(_))]));
    }

    #[test]
    fn a_truncated_archive_is_damaged_and_a_large_one_is_not() {
        let whole = packed(&file("b", b"rows")).unwrap();
        let unpacked = unpack(file("a", &whole[..whole.len() / 2]), &|_| false);
        assert!(matches!(unpacked.refused[..], [(_, NotRestored::Damaged(_))]), "{unpacked:?}");
        assert_eq!(unpack_layer("a", &whole, &mut 100).unwrap_err().kind(), ErrorKind::OutOfMemory);
    }
}
