//! Checks the signature of a request against the values in the deployment's Secrets. Does no I/O.
//!
//! Gauntlet does not know which value of a Secret is an access key ID and which is a secret key, so it accepts every
//! value in both roles.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use gauntlet_recording::s3_signature;
use hmac::{Hmac, KeyInit, Mac};
use http::request::Parts;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use sha1::Sha1;

const IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const IN_PATH: &AsciiSet = &IN_QUERY.remove(b'/');

/// The query parameters that a version 2 signature covers, limited to those that the server supports.
const SUBRESOURCES: [&str; 6] = ["acl", "delete", "location", "partNumber", "uploadId", "uploads"];

/// Why S3 would refuse a request. The names are those of its error codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
pub enum Refusal {
    /// The request has no signature.
    AccessDenied,
    InvalidAccessKeyId,
    SignatureDoesNotMatch,
}

/// A request exactly as its client sent it.
pub struct Signed<'a> {
    pub head: &'a Parts,
    pub body: &'a [u8],
    pub bucket: &'a str,
}

impl Signed<'_> {
    /// # Errors
    /// The request is not signed, or its access key ID or its secret key is not among the `keys`.
    pub fn verify(&self, keys: &[String]) -> Result<(), Refusal> {
        let (id, is_signature_valid) = match self.field("Credential") {
            Some(credential) => {
                let (id, scope) = credential.split_once('/').ok_or(Refusal::InvalidAccessKeyId)?;
                (id.to_owned(), self.has_version_4(scope, keys))
            }
            None => {
                let in_header = self.header("authorization");
                let in_header = in_header.strip_prefix("AWS ").and_then(|rest| rest.rsplit_once(':'));
                let in_header = in_header.map(|(id, signature)| (id.to_owned(), signature.to_owned()));
                let in_query = self.parameter("AWSAccessKeyId").zip(self.parameter("Signature"));
                let (id, signature) = in_header.or(in_query).ok_or(Refusal::AccessDenied)?;
                (id, self.has_version_2(&signature, keys))
            }
        };
        if !keys.contains(&id) {
            return Err(Refusal::InvalidAccessKeyId);
        }
        if is_signature_valid { Ok(()) } else { Err(Refusal::SignatureDoesNotMatch) }
    }

    fn has_version_4(&self, scope: &str, keys: &[String]) -> bool {
        let time = self.parameter("X-Amz-Date").unwrap_or_else(|| self.header("x-amz-date"));
        let signature = self.field("Signature").unwrap_or_default();
        let matches =
            |request: &String| keys.iter().any(|key| s3_signature::sign(key, &time, scope, request) == signature);
        self.canonical_requests().iter().any(matches)
    }

    /// The canonical requests that the client may have signed. Clients differ in whether they re-encode the path and
    /// the query, and in which payload hash they sign if no header states one.
    fn canonical_requests(&self) -> Vec<String> {
        let names = self.field("SignedHeaders").unwrap_or_default();
        let headers: String = names.split(';').map(|name| format!("{name}:{}\n", self.header(name))).collect();
        let encoded = |text: &str| utf8_percent_encode(text, IN_QUERY).to_string();
        let signed = self.parameters().into_iter().filter(|(name, _)| name != "X-Amz-Signature");
        let mut pairs: Vec<(String, String)> = signed.map(|(name, value)| (encoded(&name), encoded(&value))).collect();
        pairs.sort();
        let query = pairs.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join("&");
        let uri = &self.head.uri;
        let targets = [
            format!("{}\n{query}", utf8_percent_encode(&decoded(uri.path()), IN_PATH)),
            format!("{}\n{}", uri.path(), uri.query().unwrap_or_default()),
        ];
        let payloads = match self.header("x-amz-content-sha256") {
            stated if !stated.is_empty() => vec![stated],
            _ => vec!["UNSIGNED-PAYLOAD".to_owned(), s3_signature::digest(self.body), s3_signature::digest(b"")],
        };
        let method = &self.head.method;
        let forms = targets.iter().flat_map(|target| payloads.iter().map(move |payload| (target, payload)));
        forms.map(|(target, payload)| format!("{method}\n{target}\n{headers}\n{names}\n{payload}")).collect()
    }

    /// Whether one of the `keys` produces this version 2 signature. See the AWS documentation, "Signing and
    /// authenticating REST requests (AWS signature version 2)".
    fn has_version_2(&self, signature: &str, keys: &[String]) -> bool {
        let mut names: Vec<&str> = self.head.headers.keys().map(http::HeaderName::as_str).collect();
        names.retain(|name| name.starts_with("x-amz-"));
        names.sort_unstable();
        let headers: String = names.iter().map(|name| format!("{name}:{}\n", self.header(name))).collect();
        let date = if names.contains(&"x-amz-date") { String::new() } else { self.header("date") };
        let date = self.parameter("Expires").unwrap_or(date);
        let mut parameters = self.parameters();
        parameters.retain(|(name, _)| SUBRESOURCES.contains(&name.as_str()));
        parameters.sort();
        let parameters: Vec<String> =
            parameters.iter().map(|(name, value)| format!("{name}={value}").trim_end_matches('=').to_owned()).collect();
        let query = if parameters.is_empty() { String::new() } else { format!("?{}", parameters.join("&")) };
        let first_lines = [self.head.method.to_string(), self.header("content-md5"), self.header("content-type"), date];
        let path = self.head.uri.path();
        // The bucket is either in the path or in the host name.
        [path.to_owned(), format!("/{}{path}", self.bucket)].iter().any(|resource| {
            let statement = format!("{}\n{headers}{resource}{query}", first_lines.join("\n"));
            let mut macs = keys.iter().filter_map(|key| Hmac::<Sha1>::new_from_slice(key.as_bytes()).ok());
            macs.any(|mac| STANDARD.encode(mac.chain_update(&statement).finalize().into_bytes()) == signature)
        })
    }

    /// Returns a field of a version 4 signature, such as `Credential`, from the `Authorization` header or from the
    /// query of a presigned URL.
    fn field(&self, name: &str) -> Option<String> {
        let header = self.header("authorization");
        let in_header = header.split([' ', ',']).find_map(|part| part.strip_prefix(name)?.strip_prefix('='));
        in_header.map(str::to_owned).or_else(|| self.parameter(&format!("X-Amz-{name}")))
    }

    /// All values of a header, without repeated spaces.
    fn header(&self, name: &str) -> String {
        let values = self.head.headers.get_all(name).iter().map(|value| String::from_utf8_lossy(value.as_bytes()));
        values.map(|value| value.split_whitespace().collect::<Vec<_>>().join(" ")).collect::<Vec<_>>().join(",")
    }

    fn parameters(&self) -> Vec<(String, String)> {
        let pairs = self.head.uri.query().unwrap_or_default().split('&').filter(|pair| !pair.is_empty());
        let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        pairs.map(|(name, value)| (decoded(name), decoded(value))).collect()
    }

    fn parameter(&self, wanted: &str) -> Option<String> {
        self.parameters().into_iter().find(|(name, _)| name == wanted).map(|(_, value)| value)
    }
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The credentials and the requests are the examples in the documentation of S3.
    const ID: &str = "AKIAIOSFODNN7EXAMPLE";
    const SECRET: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

    fn examples() -> [(&'static str, http::request::Builder); 3] {
        let request = |uri: &str| http::Request::get(uri).header("host", "examplebucket.s3.amazonaws.com");
        let in_header = request("/?max-keys=2&prefix=J")
            .header("x-amz-date", "20130524T000000Z")
            .header("x-amz-content-sha256", s3_signature::digest(b""))
            .header(
                "authorization",
                format!(
                    "AWS4-HMAC-SHA256 Credential={ID}/20130524/us-east-1/s3/aws4_request,\
                     SignedHeaders=host;x-amz-content-sha256;x-amz-date,\
                     Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"
                ),
            );
        let presigned = request(&format!(
            "/test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={ID}%2F20130524%2Fus-east-1%2Fs3%2Faws4_request\
             &X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host\
             &X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404"
        ));
        let version_2 = request("/photos/puppy.jpg")
            .header("date", "Tue, 27 Mar 2007 19:36:42 +0000")
            .header("authorization", format!("AWS {ID}:bWq2s1WEIj+Ydj0vQ697zp+IXMU="));
        [("examplebucket", in_header), ("examplebucket", presigned), ("johnsmith", version_2)]
    }

    #[test]
    fn a_request_passes_only_with_a_known_id_and_a_known_secret_key() {
        let mangled = SECRET.replace('/', "%2F");
        for (keys, expected) in [
            ([ID, SECRET], Ok(())),
            ([ID, &mangled], Err(Refusal::SignatureDoesNotMatch)),
            (["other", SECRET], Err(Refusal::InvalidAccessKeyId)),
        ] {
            for (bucket, request) in examples() {
                let (head, ()) = request.body(()).unwrap().into_parts();
                let signed = Signed { head: &head, body: b"", bucket };
                assert_eq!(signed.verify(&keys.map(str::to_owned)), expected, "{}", head.uri);
            }
        }
    }

    #[test]
    fn a_request_without_a_signature_is_denied() {
        let (head, ()) = http::Request::get("/a/b").body(()).unwrap().into_parts();
        assert_eq!(Signed { head: &head, body: b"", bucket: "a" }.verify(&[]), Err(Refusal::AccessDenied));
    }
}
