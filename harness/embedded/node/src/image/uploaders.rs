//! Recipes for the images that Jobs use to upload backups to S3, and for the S3 server that receives the uploads.

use super::ImageSpec;
use super::base::image;

pub fn recipes() -> Vec<ImageSpec> {
    vec![
        recipe("aws", "/aws", &["amazon/aws-cli:*", "public.ecr.aws/aws-cli/aws-cli:*"]),
        // Init containers copy `mc` and the CA bundle out of this image. The bundle can be empty: no public server is
        // reachable.
        ImageSpec {
            scripts: vec![("/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem".into(), "\n".into())],
            ..recipe("/usr/bin/mc", "/", &["minio/mc:*", "quay.io/minio/mc:*"])
        },
        rclone("rclone/rclone:*"),
        ImageSpec { is_tool: true, ..rclone("ghcr.io/rclone/rclone:*") },
    ]
}

fn rclone(name: &str) -> ImageSpec {
    let mut rclone = recipe("rclone", "/data", &[name]);
    rclone.env.push(("XDG_CONFIG_HOME".into(), "/config".into()));
    rclone
}

fn recipe(program: &str, working_dir: &str, names: &[&str]) -> ImageSpec {
    ImageSpec {
        entrypoint: vec![program.into()],
        requires: vec![program.into()],
        working_dir: working_dir.into(),
        ..image(names)
    }
}
