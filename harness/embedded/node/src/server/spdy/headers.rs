//! Encodes and decodes the header blocks of SPDY/3. All blocks that one side sends form a single zlib stream, which may
//! use SPDY's preset dictionary.

use std::collections::HashMap;

use miniz_oxide::inflate::TINFLStatus;
use miniz_oxide::inflate::core::inflate_flags::TINFL_FLAG_HAS_MORE_INPUT;
use miniz_oxide::inflate::core::{DecompressorOxide, decompress};

/// The first part of SPDY's compression dictionary (SPDY/3.1, 2.6.10.1). In the dictionary, each of these words is
/// preceded by its length. `REST` follows them unchanged.
const WORDS: &str = "options,head,post,put,delete,trace,accept,accept-charset,accept-encoding,accept-language,\
    accept-ranges,age,allow,authorization,cache-control,connection,content-base,content-encoding,\
    content-language,content-length,content-location,content-md5,content-range,content-type,date,etag,\
    expect,expires,from,host,if-match,if-modified-since,if-none-match,if-range,if-unmodified-since,\
    last-modified,location,max-forwards,pragma,proxy-authenticate,proxy-authorization,range,referer,\
    retry-after,server,te,trailer,transfer-encoding,upgrade,user-agent,vary,via,warning,\
    www-authenticate,method,get,status,200 OK,version,HTTP/1.1,url,public,set-cookie,keep-alive,origin";
const REST: &str = "100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505203 \
                    Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Unauthorized403 \
                    Forbidden404 Not Found500 Internal Server Error501 Not Implemented503 Service UnavailableJan \
                    Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, \
                    GMTchunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.";

/// The size of deflate's sliding window.
const WINDOW: usize = 32 * 1024;
/// Larger header blocks are rejected.
const LIMIT: usize = 64 * 1024;
/// Two bytes of zlib header and four of dictionary id.
const ZLIB_HEADER: usize = 6;

fn dictionary() -> Vec<u8> {
    let mut dictionary = Vec::new();
    for word in WORDS.split(',') {
        dictionary.extend(u32::try_from(word.len()).unwrap_or(0).to_be_bytes());
        dictionary.extend(word.as_bytes());
    }
    dictionary.extend(REST.as_bytes());
    dictionary
}

/// Decodes the client's header blocks. They form one zlib stream, so they must be decoded in order.
pub struct Decoder {
    inflater: Box<DecompressorOxide>,
    /// A ring buffer of the last decompressed bytes. It starts out with the dictionary.
    window: Vec<u8>,
    at: usize,
    begun: bool,
}

impl Default for Decoder {
    fn default() -> Self {
        let mut window = dictionary();
        let at = window.len();
        window.resize(WINDOW, 0);
        Self { inflater: Box::default(), window, at, begun: false }
    }
}

impl Decoder {
    /// The headers of the next block; `None` when it is broken.
    pub fn decode(&mut self, mut block: &[u8]) -> Option<HashMap<String, String>> {
        if !self.begun {
            block = block.get(ZLIB_HEADER..)?;
            self.begun = true;
        }
        pairs(&self.inflate(block)?)
    }

    fn inflate(&mut self, mut block: &[u8]) -> Option<Vec<u8>> {
        let mut out = Vec::new();
        loop {
            let flags = TINFL_FLAG_HAS_MORE_INPUT;
            let (status, read, written) = decompress(&mut self.inflater, block, &mut self.window, self.at, flags);
            out.extend(&self.window[self.at..self.at + written]);
            block = &block[read..];
            self.at = (self.at + written) % WINDOW;
            match status {
                TINFLStatus::HasMoreOutput if out.len() <= LIMIT => {}
                TINFLStatus::NeedsMoreInput => return Some(out),
                _ => return None,
            }
        }
    }
}

/// Parses a decompressed block. It starts with the number of headers, and each name and value is preceded by its
/// length.
fn pairs(mut block: &[u8]) -> Option<HashMap<String, String>> {
    let count = number(&mut block)?;
    let mut headers = HashMap::new();
    for _ in 0..count {
        let name = text(&mut block)?;
        headers.insert(name.to_lowercase(), text(&mut block)?);
    }
    Some(headers)
}

fn number(block: &mut &[u8]) -> Option<usize> {
    let (number, rest) = block.split_first_chunk::<4>()?;
    *block = rest;
    usize::try_from(u32::from_be_bytes(*number)).ok()
}

fn text(block: &mut &[u8]) -> Option<String> {
    let length = number(block)?;
    let (text, rest) = block.split_at_checked(length)?;
    *block = rest;
    String::from_utf8(text.to_vec()).ok()
}

/// An empty header block. Set `first` for a connection's first block, which starts the zlib stream.
///
/// The headers are sent in an uncompressed ("stored") deflate block, since there is nothing to compress. An empty
/// deflate block follows, as after a zlib flush, so that the client's decompressor returns the data at once.
pub fn empty_block(first: bool) -> Vec<u8> {
    const NO_DICTIONARY: [u8; 2] = [0x78, 0x01];
    const STORED: [u8; 5] = [0, 4, 0, 0xfb, 0xff];
    const COUNT: [u8; 4] = [0; 4];
    const FLUSH: [u8; 5] = [0, 0, 0, 0xff, 0xff];
    let begin: &[u8] = if first { &NO_DICTIONARY } else { &[] };
    [begin, &STORED, &COUNT, &FLUSH].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected value is the dictionary's Adler-32 checksum, which is in the header of every zlib stream that uses
    /// it.
    #[test]
    fn the_dictionary_is_the_published_one() {
        let mut a = 1_u32;
        let mut b = 0_u32;
        for byte in dictionary() {
            a = (a + u32::from(byte)) % 65521;
            b = (b + a) % 65521;
        }
        assert_eq!((dictionary().len(), b << 16 | a), (1423, 0xe3c6_a7c2));
    }

    /// Made with Python's zlib: `compressobj(zdict=...)`, flushed with `Z_SYNC_FLUSH` after each block.
    #[test]
    fn blocks_continue_one_stream() {
        let mut decoder = Decoder::default();
        let first = decoder.decode(FIRST).unwrap();
        assert_eq!((first["streamtype"].as_str(), first["port"].as_str()), ("error", "6379"));
        let second = decoder.decode(SECOND).unwrap();
        assert_eq!((second["streamtype"].as_str(), second["requestid"].as_str()), ("data", "0"));
        assert!(decoder.decode(b"\xff\xff").is_none());
    }

    #[test]
    fn empty_blocks_are_read_back() {
        let mut decoder = Decoder { begun: true, ..Decoder::default() };
        for first in [true, false] {
            let block = empty_block(first);
            let skipped = if first { 2 } else { 0 };
            assert_eq!(decoder.decode(&block[skipped..]), Some(HashMap::new()));
        }
    }

    const FIRST: &[u8] = &[
        120, 187, 227, 198, 167, 194, 2, 37, 58, 112, 58, 43, 41, 74, 77, 204, 133, 22, 37, 172, 169, 160, 128, 134,
        20, 203, 69, 224, 28, 96, 102, 108, 110, 9, 164, 57, 139, 32, 209, 152, 9, 74, 222, 140, 6, 0, 0, 0, 0, 255,
        255,
    ];
    const SECOND: &[u8] = &[194, 170, 25, 84, 14, 37, 18, 214, 11, 0, 0, 0, 255, 255];
}
