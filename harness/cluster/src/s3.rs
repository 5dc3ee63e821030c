//! Reads the objects of an S3 server that runs in a pod. All requests go through port forwarding to that pod, so they
//! cannot reach any other server.

use crate::access::Access;
use crate::forward::{self, Port};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_recording::s3_signature;
use k8s_openapi::jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(60);

/// The maximum number of pages that are read when a bucket is listed. A page has up to 1000 objects.
const MAX_PAGES: usize = 100;

const ESCAPED_IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const ESCAPED_IN_PATH: &AsciiSet = &ESCAPED_IN_QUERY.remove(b'/');

/// Whether a command or a setting names S3, or one of its clients.
pub fn is_mentioned(text: &str) -> bool {
    const WORDS: [&str; 9] = ["s3", "s3api", "s3cmd", "s5cmd", "sigv4", "rclone", "mc", "mcli", "minio"];
    let text = text.to_lowercase();
    text.contains("aws_")
        || text.split(|character: char| !character.is_alphanumeric()).any(|word| WORDS.contains(&word))
}

/// Whether S3 is mentioned in a CronJob, or in a ConfigMap or Secret that a CronJob refers to.
pub fn may_be_used_by_cron_job(objects: &[Value]) -> bool {
    let text = |object: &Value| object.to_string().replace("\\n", " ");
    objects.iter().filter(|object| object["kind"] == "CronJob").map(text).any(|job| {
        let sources = objects.iter().filter(|object| object["kind"] == "ConfigMap" || object["kind"] == "Secret");
        let mut named = sources.filter(|source| job.contains(&source["metadata"]["name"].to_string()));
        is_mentioned(&job) || named.any(|source| is_mentioned(&text(source)))
    })
}

#[derive(Clone)]
pub struct Credentials {
    pub key: String,
    pub secret: String,
    pub region: String,
}

/// One version of an object.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Object {
    /// `BUCKET/KEY`
    pub path: String,
    pub size: usize,
    /// Changes when the object is written again.
    stamp: String,
}

/// An S3 server that speaks plain HTTP. A request fails if the server refuses it or does not answer in time.
#[derive(Clone)]
pub struct Server {
    pub namespace: String,
    pub pod: String,
    pub port: u16,
    pub credentials: Credentials,
}

impl Server {
    pub fn port(&self) -> Port<'_> {
        Port { namespace: &self.namespace, pod: &self.pod, number: self.port }
    }

    pub async fn buckets(&self, access: &Access) -> Result<Vec<String>, Error> {
        let listing = self.document(access, "", "", "ListAllMyBucketsResult").await?;
        elements(&listing, "Bucket").map(|bucket| text(bucket, "Name")).collect()
    }

    /// The objects of all buckets.
    pub async fn objects(&self, access: &Access) -> Result<BTreeSet<Object>, Error> {
        let mut all = BTreeSet::new();
        for bucket in self.buckets(access).await? {
            all.extend(self.objects_in(access, &bucket).await?);
        }
        Ok(all)
    }

    pub async fn read(&self, access: &Access, object: &Object) -> Result<Vec<u8>, Error> {
        let bytes = self.get(access, &object.path, "").await?;
        if bytes.len() != object.size {
            return Err(Error::harness(format!("got {} of the {} bytes of {}", bytes.len(), object.size, object.path)));
        }
        Ok(bytes)
    }

    async fn objects_in(&self, access: &Access, bucket: &str) -> Result<Vec<Object>, Error> {
        let mut all = Vec::new();
        let mut query = "list-type=2".to_owned();
        for _ in 0..MAX_PAGES {
            let page = self.document(access, bucket, &query, "ListBucketResult").await?;
            all.extend(listed(bucket, &page)?);
            if !elements(&page, "IsTruncated").any(|element| element == "true") {
                return Ok(all);
            }
            let token = text(&page, "NextContinuationToken")?;
            query = format!("continuation-token={}&list-type=2", utf8_percent_encode(&token, ESCAPED_IN_QUERY));
        }
        Err(Error::harness(format!("the bucket {bucket} has more than {} objects", all.len())))
    }

    async fn document(&self, access: &Access, path: &str, query: &str, root: &str) -> Result<String, Error> {
        let document = String::from_utf8_lossy(&self.get(access, path, query).await?).into_owned();
        let is_complete = document.trim_end().ends_with(&format!("</{root}>"));
        is_complete.then_some(document).ok_or_else(|| Error::harness(format!("{} sent no {root}", self.port())))
    }

    /// Sends a signed GET request, and returns the response's body. `query` must already be percent-encoded and sorted
    /// by name, as the signature requires.
    async fn get(&self, access: &Access, path: &str, query: &str) -> Result<Vec<u8>, Error> {
        let path = format!("/{}", utf8_percent_encode(path, ESCAPED_IN_PATH));
        let request = self.credentials.request(&path, query, Timestamp::now());
        let mut response = forward::send(access, self.port(), request, ANSWERS_WITHIN).await?;
        if response.status != 200 {
            return Err(Error::harness(format!("{} answers {} for {path}", self.port(), response.status)));
        }
        let mut body = Vec::new();
        let receive = async {
            while let Some(part) = response.next().await {
                body.extend_from_slice(&part);
            }
        };
        tokio::time::timeout(ANSWERS_WITHIN, receive).await.with_context(|| format!("cannot read {path}"))?;
        Ok(body)
    }
}

impl Credentials {
    /// Builds a GET request that is signed with AWS Signature Version 4. The signed host is `localhost`, which is the
    /// `Host` header that [`forward::send`] sets.
    fn request(&self, path: &str, query: &str, now: Timestamp) -> http::request::Builder {
        const SIGNED: &str = "host;x-amz-content-sha256;x-amz-date";
        let time = now.strftime("%Y%m%dT%H%M%SZ").to_string();
        let scope = format!("{}/{}/s3/aws4_request", now.strftime("%Y%m%d"), self.region);
        let empty_body_digest = s3_signature::digest(b"");
        let headers = format!("host:localhost\nx-amz-content-sha256:{empty_body_digest}\nx-amz-date:{time}\n");
        let canonical = ["GET", path, query, &headers, SIGNED, &empty_body_digest].join("\n");
        let signature = s3_signature::sign(&self.secret, &time, &scope, &canonical);
        let authorization = format!("Credential={}/{scope}, SignedHeaders={SIGNED}, Signature={signature}", self.key);
        http::Request::get(format!("{path}?{query}").trim_end_matches('?'))
            .header("authorization", format!("AWS4-HMAC-SHA256 {authorization}"))
            .header("x-amz-content-sha256", empty_body_digest)
            .header("x-amz-date", time)
    }
}

fn listed(bucket: &str, page: &str) -> Result<Vec<Object>, Error> {
    let object = |entry: &str| -> Result<Object, Error> {
        let path = format!("{bucket}/{}", text(entry, "Key")?);
        let size = text(entry, "Size")?.parse::<usize>().with_context(|| format!("cannot read the size of {path}"))?;
        Ok(Object { path, size, stamp: elements(entry, "LastModified").chain(elements(entry, "ETag")).collect() })
    };
    elements(page, "Contents").map(object).collect()
}

/// The contents of the XML elements with this name. In S3 listings, these elements have no attributes and are not
/// nested.
fn elements<'a>(xml: &'a str, name: &str) -> std::vec::IntoIter<&'a str> {
    let start = format!("<{name}>");
    let end = format!("</{name}>");
    Vec::from_iter(xml.split(&start).skip(1).filter_map(|rest| Some(rest.split_once(&end)?.0))).into_iter()
}

fn text(xml: &str, name: &str) -> Result<String, Error> {
    let escaped = elements(xml, name).next().ok_or_else(|| Error::harness(format!("a listing has no {name}")))?;
    Ok(quick_xml::escape::unescape(escaped).with_context(|| format!("cannot read a listing's {name}"))?.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_object_that_is_written_again_differs_in_the_listing() {
        let entry =
            |time| format!("<Contents><Key>a&amp;b</Key><LastModified>{time}</LastModified><Size>7</Size></Contents>");
        let objects = listed("dumps", &[1, 2].map(entry).concat()).unwrap();
        assert_eq!((objects[0].path.as_str(), objects[0].size), ("dumps/a&b", 7));
        assert_ne!(objects[0], objects[1]);
        assert!(listed("dumps", "<Contents><Key>a</Key></Contents>").is_err());
    }

    #[test]
    fn only_the_settings_of_a_cron_job_ask_for_a_server() {
        let job = json!({"kind": "CronJob", "spec": {"configMap": {"name": "scripts"}}});
        for (name, expected) in [("scripts", true), ("web", false)] {
            let map = json!({"kind": "ConfigMap", "metadata": {"name": name}, "data": {"run": "dump\nrclone copy"}});
            assert_eq!(may_be_used_by_cron_job(&[job.clone(), map]), expected, "{name}");
        }
    }
}
