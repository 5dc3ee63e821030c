//! Reads the layout of sparse files in a tar stream. The stream has only the parts of such a file that contain data,
//! and a list of the offsets at which those parts belong.
//!
//! The formats are defined in the manual of GNU tar, "Storing Sparse Files".

use std::io::{self, BufRead};

use tar::{GnuExtSparseHeader, GnuHeader, GnuSparseHeader};

use super::entries::{Entry, decimal, skip_padding};

pub struct Layout {
    /// The size of the file including its holes, in bytes.
    pub size: u64,
    /// The offset in the file and the length of each part, in the order of the stream. No part extends beyond `size`.
    pub parts: Vec<(u64, u64)>,
}

impl Layout {
    /// Determines the layout of an entry. In some formats the list of parts precedes the content, and is then consumed
    /// from `stream`. A file that is not sparse has a single part.
    pub fn read(entry: &Entry, stream: &mut impl BufRead) -> io::Result<Self> {
        let old = entry.header.as_gnu().filter(|_| entry.header.entry_type().is_gnu_sparse());
        let (size, numbers) = match (old, entry.number("GNU.sparse.realsize")?, entry.number("GNU.sparse.size")?) {
            (Some(header), ..) => (header.real_size()?, in_headers(header, stream)?),
            (_, Some(size), _) => (size, in_content(stream)?),
            (.., Some(size)) => (size, in_records(entry).ok_or_else(invalid)?),
            _ => (entry.size()?, vec![0, entry.size()?]),
        };
        let parts: Vec<_> = numbers.chunks_exact(2).map(|pair| (pair[0], pair[1])).collect();
        let end = parts.iter().try_fold(0, |end, (at, length)| at.checked_add(*length).filter(|_| *at >= end));
        end.filter(|end| *end <= size).map(|_| Self { size, parts }).ok_or_else(invalid)
    }

    /// The total length of the parts, which is the number of content bytes in the stream.
    pub fn stored(&self) -> u64 {
        self.parts.iter().map(|(_, length)| length).sum()
    }
}

fn invalid() -> io::Error {
    io::Error::other("its list of holes is invalid")
}

fn in_headers(header: &GnuHeader, stream: &mut impl BufRead) -> io::Result<Vec<u64>> {
    let listed = |parts: &[GnuSparseHeader]| -> io::Result<Vec<u64>> {
        parts.iter().filter(|part| !part.is_empty()).flat_map(|part| [part.offset(), part.length()]).collect()
    };
    let mut numbers = listed(&header.sparse)?;
    let mut has_more = header.is_extended();
    while has_more {
        let mut further = GnuExtSparseHeader::new();
        stream.read_exact(further.as_mut_bytes())?;
        numbers.extend(listed(further.sparse())?);
        has_more = further.is_extended();
    }
    Ok(numbers)
}

fn in_content(stream: &mut impl BufRead) -> io::Result<Vec<u64>> {
    let mut length = 0;
    let mut next = || {
        let mut line = Vec::new();
        length += stream.read_until(b'\n', &mut line)? as u64;
        decimal(line.trim_ascii_end()).ok_or_else(invalid)
    };
    let numbers = (0..next()?.saturating_mul(2)).map(|_| next()).collect::<io::Result<_>>()?;
    skip_padding(stream, length).map(|()| numbers)
}

fn in_records(entry: &Entry) -> Option<Vec<u64>> {
    let keys = ["GNU.sparse.map", "GNU.sparse.offset", "GNU.sparse.numbytes"];
    let lists = entry.records.iter().filter(|(key, _)| keys.contains(&key.as_str()));
    lists.flat_map(|(_, list)| list.split(|byte| *byte == b',')).map(decimal).collect()
}
