//! Lists well-known images: Docker Hub's official images, and the images that an embedded cluster can replace with a
//! program that is installed on the host (a packaged program).

use super::image::short_name;
use gauntlet_findings::suggest;

/// The images that an embedded cluster can run without pulling them. The names omit `docker.io/` and `library/`.
const BUILT_IN: [&str; 21] = [
    "postgres",
    "redis",
    "valkey/valkey",
    "nats",
    "natsio/nats-box",
    "oliver006/redis_exporter",
    "patroni",
    "quay.io/coreos/etcd",
    "gcr.io/etcd-development/etcd",
    "registry.k8s.io/etcd",
    "edoburu/pgbouncer",
    "amazon/aws-cli",
    "public.ecr.aws/aws-cli/aws-cli",
    "rclone/rclone",
    "minio/mc",
    "quay.io/minio/mc",
    "alpine",
    "busybox",
    "debian",
    "registry.k8s.io/pause",
    "registry.k8s.io/e2e-test-images/busybox",
];

/// Whether the real program is available without pulling the image.
pub fn is_available_locally(image: &str) -> bool {
    BUILT_IN.contains(&short_name(image))
}

/// Whether a packaged program can replace this image. `natsio/nats-box` is excluded, because its `nats` command would
/// be replaced by Gauntlet's own implementation, which is used only if a contract asks for it.
pub fn is_packaged(image: &str) -> bool {
    is_available_locally(image) && short_name(image) != "natsio/nats-box"
}

/// Whether this is an off-the-shelf image, such as a store's server, rather than the deployment's own.
pub fn is_official(image: &str) -> bool {
    is_available_locally(image) || OFFICIAL.contains(&short_name(image))
}

/// Well-known official images of Docker Hub. Short names and common words are left out, because the names of users' own
/// images often resemble them and would be taken for misspellings.
const OFFICIAL: [&str; 24] = [
    "alpine",
    "busybox",
    "cassandra",
    "couchdb",
    "debian",
    "elasticsearch",
    "golang",
    "haproxy",
    "httpd",
    "influxdb",
    "mariadb",
    "memcached",
    "mongo",
    "mysql",
    "nginx",
    "postgres",
    "python",
    "rabbitmq",
    "redis",
    "tomcat",
    "traefik",
    "ubuntu",
    "wordpress",
    "zookeeper",
];

/// Returns the official image of which `image` is probably a misspelling, such as `nginx` for `ngnix`. A name with
/// another registry, a namespace or a trailing digit is assumed to be a custom image, and gives `None`.
pub fn official_image_meant(image: &str) -> Option<&'static str> {
    let name = short_name(image);
    suggest::misspelt(name, &OFFICIAL).filter(|_| !name.ends_with(|last: char| last.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_official_image_is_known_by_its_whole_name() {
        for (image, at_hand, official) in [
            ("redis:7", true, true),
            ("docker.io/library/redis:7-alpine", true, true),
            ("mirror.example.com:5000/library/postgres@sha256:ab", true, true),
            ("quay.io/coreos/etcd:v3.5.15", true, true),
            ("nginx:1.27", false, true),
            ("bitnami/redis:7", false, false),
            ("localhost:5000/postgres", false, false),
            ("shop/web:1", false, false),
        ] {
            assert_eq!((is_available_locally(image), is_official(image)), (at_hand, official), "{image}");
        }
    }

    #[test]
    fn a_typo_in_an_official_image_name_is_recognised() {
        for (image, meant) in [
            ("ngnix:1.25", Some("nginx")),
            ("reddis:7", Some("redis")),
            ("postgress@sha256:ab", Some("postgres")),
            ("docker.io/library/postgress:16", Some("postgres")),
            ("nginx", None),
            ("web", None),
            ("python3", None),
            ("redis-exporter", None),
            ("shop/ngnix", None),
            ("localhost:5000/ngnix:1", None),
        ] {
            assert_eq!(official_image_meant(image), meant, "{image}");
        }
    }
}
