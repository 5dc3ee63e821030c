//! Implements `UploadPartCopy`, with which clients copy large objects, as a download and an upload.
//!
//! Rules: docs.aws.amazon.com/AmazonS3/latest/API/API_UploadPartCopy.html.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use axum::response::Response;
use http::{HeaderMap, StatusCode, header};

use super::{refusal, relayed, xml};

/// The header that names the object to copy, as `BUCKET/KEY`, percent-encoded.
pub const SOURCE: &str = "x-amz-copy-source";

/// Copies the range of the object that `headers` name into the part at `url`.
pub async fn part(client: &reqwest::Client, server: SocketAddr, headers: &HeaderMap, url: &str) -> Result<Response> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    // The server keeps one version of each object, so `?versionId=` is left out.
    let source = text(SOURCE).unwrap_or_default().split('?').next().unwrap_or_default().trim_start_matches('/');
    let mut download = client.get(format!("http://{server}/{source}"));
    if let Some(range) = text("x-amz-copy-source-range") {
        download = download.header(header::RANGE, range);
    }
    let object = download.send().await.context("the S3 server does not answer")?;
    if !object.status().is_success() {
        return Ok(relayed(object));
    }
    if text("x-amz-copy-source-if-match").is_some_and(|expected| expected.trim_matches('"') != tag(&object)) {
        return Ok(refusal(StatusCode::PRECONDITION_FAILED, "PreconditionFailed"));
    }
    let content = object.bytes().await.context("cannot read the object to copy")?;
    let upload = client.put(url).header(header::CONTENT_LENGTH, content.len()).body(content);
    let uploaded = upload.send().await.context("the S3 server does not answer")?;
    if !uploaded.status().is_success() {
        return Ok(relayed(uploaded));
    }
    Ok(xml(StatusCode::OK, format!("<CopyPartResult><ETag>\"{}\"</ETag></CopyPartResult>", tag(&uploaded))))
}

/// The entity tag of a response, without its quotes.
fn tag(response: &reqwest::Response) -> &str {
    response.headers().get(header::ETAG).and_then(|tag| tag.to_str().ok()).unwrap_or_default().trim_matches('"')
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::Router;
    use axum::body::to_bytes;
    use axum::routing::{get, put};

    #[tokio::test]
    async fn a_part_is_the_range_of_an_unchanged_source() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        // The source's content is the range that was asked for, and a part's tag is its content.
        let source = async |headers: HeaderMap| ([("etag", "\"v1\"")], headers["range"].as_bytes().to_vec());
        let router = Router::new()
            .route("/dumps/a%20b", get(source))
            .route("/dumps/latest", put(async |content: String| [("etag", content)]));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let server = tokio::spawn(axum::serve(listener, router).into_future());
        let client = crate::http_client::plain(|builder| builder).unwrap();
        for (source, expected_tag, status, text) in [
            ("dumps/a%20b", "\"v1\"", 200, "<ETag>\"bytes=5-9\"</ETag>"),
            ("/dumps/a%20b?versionId=null", "v1", 200, "<ETag>\"bytes=5-9\"</ETag>"),
            ("dumps/a%20b", "\"v0\"", 412, "PreconditionFailed"),
            ("dumps/gone", "\"v1\"", 404, ""),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(SOURCE, source.parse().unwrap());
            headers.insert("x-amz-copy-source-range", "bytes=5-9".parse().unwrap());
            headers.insert("x-amz-copy-source-if-match", expected_tag.parse().unwrap());
            let answer = part(&client, address, &headers, &format!("http://{address}/dumps/latest")).await.unwrap();
            assert_eq!(answer.status(), status, "{source}");
            let body = to_bytes(answer.into_body(), 1024).await.unwrap();
            assert!(String::from_utf8_lossy(&body).contains(text), "{source}: {body:?}");
        }
        server.abort();
    }
}
