//! Request bodies.

use bytes::Bytes;
use embedded_apimachinery::{Result, Status};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::body::Incoming;
use serde_json::Value;

use crate::protobuf;

/// Larger bodies are refused (k8s.io/apiserver, `MaxRequestBodyBytes`).
const LIMIT: usize = 3 * 1024 * 1024;

pub async fn read(body: Incoming) -> Result<Bytes> {
    match Limited::new(body, LIMIT).collect().await {
        Ok(collected) => Ok(collected.to_bytes()),
        Err(error) if error.is::<LengthLimitError>() => {
            Err(Status::new(413, "RequestEntityTooLarge", format!("Request entity too large: limit is {LIMIT}")))
        }
        Err(error) => Err(Status::bad_request(format!("reading the body failed: {error}"))),
    }
}

/// Parses a body in any encoding: protobuf is detected by its magic bytes, and JSON is parsed as YAML.
pub fn parse(body: &[u8]) -> Result<Value> {
    if protobuf::is(body) { protobuf::decode(body) } else { yaml(body).map_err(Status::bad_request) }
}

/// YAML (of which JSON is a part) to a value. Kubernetes reads YAML 1.1: `yes` is a boolean, and `0755` is octal.
pub fn yaml(body: &[u8]) -> Result<Value, String> {
    let text = std::str::from_utf8(body).map_err(|error| error.to_string())?;
    let options = serde_saphyr::options! { legacy_octal_numbers: true };
    serde_saphyr::from_str_with_options(text, options)
        .map_err(|error| format!("error converting YAML to JSON: yaml: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn numbers_that_begin_with_zero_are_octal() {
        assert_eq!(yaml(b"defaultMode: 0755").unwrap(), json!({"defaultMode": 493}));
        assert_eq!(yaml(b"{a: 0, b: 0.5, c: '0755', d: 10}").unwrap(), json!({"a": 0, "b": 0.5, "c": "0755", "d": 10}));
    }
}
