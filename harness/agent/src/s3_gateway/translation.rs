//! Translates the request styles of S3 clients into the one style that the server accepts. Does no I/O.

use embedded_traffic::diversion::subdomain;

/// The query parameters that address a setting of a bucket or an object, as in `PUT /bucket/key?acl`. The server does
/// not support them, and would store such a request's body as the object's content.
const SETTINGS: [&str; 10] = [
    "acl",
    "cors",
    "encryption",
    "legal-hold",
    "lifecycle",
    "object-lock",
    "policy",
    "retention",
    "tagging",
    "versioning",
];

/// Returns the bucket and the key of a request, either of which may be empty. The bucket is the part of the host name
/// before one of the `domains` (`BUCKET.DOMAIN/KEY`), or else the first segment of the path (`DOMAIN/BUCKET/KEY`).
pub fn bucket_and_key<'a>(host: &'a str, path: &'a str, body: &[u8], domains: &[String]) -> (&'a str, &'a str) {
    let host = host.split(':').next().unwrap_or(host);
    let path = path.strip_prefix('/').unwrap_or(path);
    match domains.iter().filter_map(|domain| subdomain(host, domain)).max_by_key(|bucket| bucket.len()) {
        Some(bucket) if !bucket.is_empty() => (bucket, path),
        // A path with one segment normally names a bucket, but a request to a bucket can only have an XML body. With
        // any other body, the request uploads an object, so the path is the key and the host name is the bucket.
        _ if !path.contains('/') && body.first().is_some_and(|byte| *byte != b'<') => (host, path),
        _ => path.split_once('/').unwrap_or((path, "")),
    }
}

pub fn is_about_setting(query: &str) -> bool {
    query.split('&').any(|parameter| SETTINGS.contains(&parameter.trim_end_matches('=')))
}

pub fn has_parameter(query: &str, name: &str) -> bool {
    query.split('&').any(|parameter| parameter.split('=').next() == Some(name))
}

/// The content of a body in the encoding `aws-chunked`, without signatures and trailers. `None` if it is incomplete.
pub fn unchunked(mut body: &[u8]) -> Option<Vec<u8>> {
    let mut content = Vec::new();
    loop {
        let (head, rest) = body.split_at(body.iter().position(|byte| *byte == b'\n')? + 1);
        let size = usize::from_str_radix(std::str::from_utf8(head).ok()?.split([';', '\r']).next()?, 16).ok()?;
        if size == 0 {
            return Some(content);
        }
        let (chunk, rest) = rest.split_at_checked(size)?;
        content.extend_from_slice(chunk);
        body = rest.strip_prefix(b"\r\n")?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bucket_is_in_the_host_or_in_the_path() {
        let domains = ["s3.example", "dumps.s3.example", "own.example"].map(str::to_owned);
        for (host, path, body, expected) in [
            ("s3.example:9000", "/dumps/a/b", "rows", ("dumps", "a/b")),
            ("dumps.s3.example", "/a/b", "rows", ("dumps", "a/b")),
            ("s3.example", "/dumps", "<Delete/>", ("dumps", "")),
            ("own.example", "/a", "rows", ("own.example", "a")),
            ("localhost", "/", "", ("", "")),
        ] {
            assert_eq!(bucket_and_key(host, path, body.as_bytes(), &domains), expected);
        }
    }

    #[test]
    fn only_a_complete_body_is_decoded() {
        for (body, expected) in [
            ("2;chunk-signature=f\r\na\n\r\n1;chunk-signature=f\r\nb\r\n0;chunk-signature=f\r\n\r\n", Some("a\nb")),
            ("a\r\n0123456789\r\n0\r\nx-amz-checksum-crc32:AA==\r\n\r\n", Some("0123456789")),
            ("2\r\nab\r\n", None),
            ("ff\r\nab", None),
        ] {
            assert_eq!(unchunked(body.as_bytes()).as_deref(), expected.map(str::as_bytes), "{body}");
        }
    }

    #[test]
    fn a_listing_is_no_setting() {
        assert!(is_about_setting("tagging=") && !is_about_setting("list-type=2&prefix=acl"));
    }
}
