//! AWS Signature Version 4 for requests to S3 (AWS documentation, "Create a signed AWS API request"). The harness uses
//! it to sign its own requests, and the agent's S3 gateway uses it to verify the requests of backup jobs.

use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};

/// The SHA-256 digest of a payload, in hexadecimal digits.
pub fn digest(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes))
}

/// The signature of a canonical request. `time` is as in `20130524T000000Z`, and `scope` as in
/// `20130524/us-east-1/s3/aws4_request`.
pub fn sign(secret_key: &str, time: &str, scope: &str, canonical_request: &str) -> String {
    let statement = format!("AWS4-HMAC-SHA256\n{time}\n{scope}\n{}", digest(canonical_request.as_bytes()));
    let step = |key: Vec<u8>, part: &str| {
        let mac = Hmac::<Sha256>::new_from_slice(&key).expect("HMAC takes keys of any length");
        mac.chain_update(part).finalize().into_bytes().to_vec()
    };
    hex(&scope.split('/').chain([statement.as_str()]).fold(format!("AWS4{secret_key}").into_bytes(), step))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
