//! Recognises, in the logs of S3 clients, upload failures that show no defect of the deployment. Does no I/O.

use gauntlet_findings::{Finding, findings};

findings! {
    NeedsCloudIdentity = "needs-cloud-identity"
        => "the job has no access key, and may rely on an identity that only its cloud can give it\n\
            hint: let a contract name an overlay, or values, that set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; \
            on an embedded cluster any value will do:\n    \
            overlays:\n      \
            with-keys: {path: DIRECTORY, values: [FILE]}  # `values` only for a chart";
    BucketNotTrusted = "bucket-not-trusted"
        => "the job does not trust the certificate of the S3 server that answers for its endpoint\n\
            hint: let its client read SSL_CERT_FILE, or give it an http:// endpoint in the overlay under test";
    BucketNotPrepared = "bucket-not-prepared"
        => "the job expects a bucket or a repository that the deployment does not create\n\
            hint: let the job create it if it is missing";
    BucketLacksFeature = "bucket-lacks-feature"
        => "the S3 server that answers for the job's endpoint could not serve one of its requests";
    pub UnsignedRequest = "unsigned-request"
        => "the job called its S3 endpoint without an access key, and only the real bucket can tell whether that is \
            allowed";
}

/// Log phrases of clients that have found no credentials.
const NO_IDENTITY: [&str; 7] = [
    "unable to locate credentials",
    "nocredentialproviders",
    "no ec2 imds role",
    "failed to refresh cached credentials",
    "could not load credentials",
    "could not find default credentials",
    "do not currently have an active account",
];

/// Log phrases of clients whose bucket or repository does not exist.
const NOT_PREPARED: [&str; 4] =
    ["nosuchbucket", "bucket does not exist", "is there a repository at", "repository not initialized"];

/// Log phrases of S3 clients that distrust a certificate. The phrases are chosen not to match the certificate errors of
/// database clients, such as "certificate verify failed" from `pg_dump`.
const NOT_TRUSTED: [&str; 4] =
    ["ssl validation failed for", "certificate_verify_failed", "curl: (60)", "pkix path building failed"];

/// Returns a reason if the log shows that the Job failed because of the test environment, for example for lack of a
/// cloud identity. `is_diverted` says whether Gauntlet's S3 server answered in place of the Job's endpoint.
pub fn in_log(log: &str, is_diverted: bool) -> Option<Finding> {
    let log = log.to_lowercase();
    let has = |signs: &[&str]| signs.iter().any(|sign| log.contains(sign));
    let has_line = |signs: [&str; 2]| log.lines().any(|line| signs.iter().all(|sign| line.contains(sign)));
    if has(&NO_IDENTITY) {
        Some(NeedsCloudIdentity.into())
    } else if has(&NOT_PREPARED) || has_line(["bucket `", "does not exist"]) {
        Some(BucketNotPrepared.into())
    } else if is_diverted && (has(&NOT_TRUSTED) || has_line(["https://", "signed by unknown authority"])) {
        Some(BucketNotTrusted.into())
    } else {
        (is_diverted && has(&["notimplemented", "internalerror"])).then(|| BucketLacksFeature.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_the_test_cluster_lacks_makes_a_job_inconclusive() {
        let cases: [(&str, bool, Option<Finding>); 6] = [
            ("upload failed: Unable to locate credentials", false, Some(NeedsCloudIdentity.into())),
            ("SSL validation failed for https://a.example", true, Some(BucketNotTrusted.into())),
            ("SSL validation failed for https://minio", false, None),
            ("pg_dump: error: SSL error: certificate verify failed", true, None),
            ("Connect timeout on endpoint URL", true, None),
            ("The user-provided path /a does not exist", true, None),
        ];
        for (log, is_diverted, expected) in cases {
            assert_eq!(in_log(log, is_diverted), expected, "{log}");
        }
    }
}
