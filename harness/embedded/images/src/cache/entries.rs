//! Reads the entries of a tar stream. The `tar` crate is used only to decode each header, because its reader rejects
//! some layers that Docker loads. That reader ends a pax record at a line break, requires the final padding, and trusts
//! the size in a link's header.
//!
//! The format is defined in POSIX, "pax Interchange Format".

use std::ffi::OsStr;
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use tar::{EntryType, Header};

/// The size of a tar block, in bytes. Each header is one block, and contents are padded to whole blocks.
pub const BLOCK: u64 = 512;

/// The most bytes of long names and extended records that one entry may have.
const LARGEST_EXTENSIONS: u64 = 1 << 20;

/// The key and the value of an extended record.
type Record = (String, Vec<u8>);

pub struct Entry {
    pub header: Header,
    /// Extended (pax) records. They override the header, and later records override earlier ones.
    pub records: Vec<Record>,
}

impl Entry {
    /// Reads the headers of the next entry, and leaves the stream at the start of the entry's content. Returns `None`
    /// at the end of the stream. An end-of-archive marker is not required, because the layer's digest shows whether the
    /// stream is complete.
    pub fn read(stream: &mut impl Read) -> io::Result<Option<Self>> {
        let mut records = Vec::new();
        let mut extended = 0_u64;
        while let Some(header) = read_header(stream)? {
            let kind = header.entry_type().as_byte();
            if !b"xgLK".contains(&kind) {
                return Ok(Some(Self { header, records }));
            }
            let size = header.entry_size()?;
            extended = extended.saturating_add(size).saturating_add(BLOCK);
            if extended > LARGEST_EXTENSIONS {
                return Err(io::Error::other(format!("a header is larger than {LARGEST_EXTENSIONS} bytes")));
            }
            let mut data = vec![0; size as usize];
            stream.read_exact(&mut data)?;
            skip_padding(stream, size)?;
            let name = || data.iter().copied().take_while(|byte| *byte != 0).collect();
            match kind {
                b'L' => records.push(("path".to_owned(), name())),
                b'K' => records.push(("linkpath".to_owned(), name())),
                b'x' => records.extend(parse(&data).ok_or_else(|| io::Error::other("malformed pax extension"))?),
                // Docker ignores global records too.
                _ => {}
            }
        }
        Ok(None)
    }

    pub fn path(&self) -> PathBuf {
        let stated = self.record("GNU.sparse.name").or_else(|| self.record("path"));
        OsStr::from_bytes(stated.unwrap_or(&self.header.path_bytes())).into()
    }

    pub fn link_target(&self) -> Option<PathBuf> {
        self.record("linkpath")
            .or(self.header.link_name_bytes().as_deref())
            .map(|target| OsStr::from_bytes(target).into())
    }

    pub fn kind(&self) -> EntryType {
        match self.header.entry_type() {
            // Old formats have no type for directories.
            EntryType::Regular if self.path().as_os_str().as_bytes().ends_with(b"/") => EntryType::Directory,
            EntryType::Continuous | EntryType::GNUSparse => EntryType::Regular,
            kind => kind,
        }
    }

    /// Returns the number of content bytes that follow the header. This is 0 for anything but a regular file, even if
    /// the header states a size.
    pub fn size(&self) -> io::Result<u64> {
        match self.number("size")? {
            _ if self.kind() != EntryType::Regular => Ok(0),
            Some(size) => Ok(size),
            None if self.header.as_old().size.iter().all(|byte| b"\0 ".contains(byte)) => Ok(0),
            None => self.header.entry_size(),
        }
    }

    pub fn number(&self, key: &str) -> io::Result<Option<u64>> {
        let read = |value| decimal(value).ok_or_else(|| io::Error::other(format!("its {key} is not a number")));
        self.record(key).map(read).transpose()
    }

    fn record(&self, key: &str) -> Option<&[u8]> {
        self.records
            .iter()
            .rfind(|record| record.0 == key)
            .map(|record| &record.1[..])
            .filter(|value| !value.is_empty())
    }
}

/// Skips the padding after `size` bytes of content. It is not an error if the stream ends early.
pub fn skip_padding(stream: &mut impl Read, size: u64) -> io::Result<()> {
    io::copy(&mut stream.take((BLOCK - size % BLOCK) % BLOCK), &mut io::sink()).map(drop)
}

pub fn decimal(digits: &[u8]) -> Option<u64> {
    str::from_utf8(digits).ok()?.parse().ok()
}

fn read_header(stream: &mut impl Read) -> io::Result<Option<Header>> {
    let mut header = Header::new_old();
    let length = io::copy(&mut stream.take(BLOCK), &mut &mut header.as_mut_bytes()[..])?;
    if header.as_bytes()[..length as usize].iter().all(|byte| *byte == 0) {
        return Ok(None);
    }
    let mut blank = header.clone();
    blank.as_old_mut().cksum.fill(b' ');
    let sum = |value: fn(&u8) -> i64| blank.as_bytes().iter().map(value).sum::<i64>();
    // Some writers add the bytes up as signed numbers.
    let is_sum = |stated: i64| stated == sum(|byte| (*byte).into()) || stated == sum(|byte| byte.cast_signed().into());
    match length == BLOCK && header.cksum().is_ok_and(|stated| is_sum(stated.into())) {
        true => Ok(Some(header)),
        false => Err(io::Error::other("it is not a tar stream, or a header of it is damaged")),
    }
}

/// Parses pax records. Each has the form `LENGTH KEY=VALUE\n`, where `LENGTH` is the length of the whole record.
fn parse(mut data: &[u8]) -> Option<Vec<Record>> {
    let mut records = Vec::new();
    while !data.is_empty() {
        let space = data.iter().position(|byte| *byte == b' ')?;
        let (record, rest) = data.split_at_checked(decimal(&data[..space])?.try_into().ok()?)?;
        let mut parts = record.get(space + 1..)?.strip_suffix(b"\n")?.splitn(2, |byte| *byte == b'=');
        records.push((String::from_utf8_lossy(parts.next()?).into_owned(), parts.next()?.to_vec()));
        data = rest;
    }
    Some(records)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_ends_where_its_length_says() {
        let expected = [("a", "\n9 path=x"), ("uid", "7")].map(|(key, value)| (key.to_owned(), value.into()));
        assert_eq!(parse(b"15 a=\n9 path=x\n8 uid=7\n").unwrap(), expected);
        for malformed in ["0 a=b\n", "5 a=b\n", "7 a=b\n", "6 abc\n", "a=b\n", "99999999999999999999 a=b\n"] {
            assert_eq!(parse(malformed.as_bytes()), None, "{malformed}");
        }
    }
}
