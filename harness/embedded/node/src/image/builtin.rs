//! The built-in image recipes.

use super::base::{PATH, image};
use super::{ImageSpec, busybox, uploaders};

/// The directories in which Debian installs PostgreSQL's programs, the newest release first.
pub(super) const POSTGRES_PATH: &str = "/usr/lib/postgresql/18/bin:/usr/lib/postgresql/17/bin:\
    /usr/lib/postgresql/16/bin:/usr/lib/postgresql/15/bin";

pub fn recipes() -> Vec<ImageSpec> {
    let pause = ImageSpec {
        entrypoint: script(include_str!("entrypoints/pause.sh"), "/pause"),
        ..image(&["registry.k8s.io/pause:*"])
    };
    let redis = ImageSpec {
        entrypoint: script(include_str!("entrypoints/redis.sh"), "docker-entrypoint.sh"),
        cmd: vec!["redis-server".into()],
        working_dir: "/data".into(),
        requires: vec!["redis-server".into(), "redis-cli".into()],
        scripts: vec![
            ("/usr/local/bin/redis-server".into(), include_str!("entrypoints/redis-server.sh").into()),
            // Debian ships `redis-sentinel` in a separate package, but it is the same program as `redis-server`.
            (
                "/usr/local/bin/redis-sentinel".into(),
                "#!/bin/sh\nexec /usr/bin/redis-server \"$@\" --sentinel\n".into(),
            ),
        ],
        ..image(&["redis:*"])
    };
    let nats = ImageSpec {
        entrypoint: script(include_str!("entrypoints/nats.sh"), "docker-entrypoint.sh"),
        cmd: vec!["nats-server".into()],
        requires: vec!["nats-server".into()],
        ..image(&["nats:*"])
    };
    let postgres = ImageSpec {
        entrypoint: script(include_str!("entrypoints/postgres.sh"), "docker-entrypoint.sh"),
        cmd: vec!["postgres".into()],
        env: vec![("PATH".into(), format!("{POSTGRES_PATH}:{PATH}")), ("LANG".into(), "C.UTF-8".into())],
        // The path of `postgres` depends on the release, so check for `pg_ctlcluster`, which is installed with every
        // release.
        requires: vec!["pg_ctlcluster".into()],
        ..image(&["postgres:*"])
    };
    // Images up to release 17 declare the data directory as a volume. Later ones declare its parent instead, and
    // have a data directory for each release.
    let newer_postgres: Vec<ImageSpec> = (18..40).map(|release| versioned_postgres(&postgres, release)).collect();
    let older_postgres = ImageSpec {
        images: (9..=17).map(|release| format!("postgres:{release}*")).collect(),
        volumes: vec!["/var/lib/postgresql/data".into()],
        ..postgres.clone()
    };
    // This recipe provides only the nginx server, and not the controller that would handle Ingresses.
    let nginx = tool("nginx", "registry.k8s.io/ingress-nginx/controller:*");
    let prometheus = tool("prometheus", "quay.io/prometheus/prometheus:*");
    let alertmanager = ImageSpec {
        entrypoint: vec!["prometheus-alertmanager".into()],
        ..tool("prometheus-alertmanager", "quay.io/prometheus/alertmanager:*")
    };
    let traefik = tool("traefik", "ghcr.io/traefik/traefik:*");
    let prometheus_server = ImageSpec {
        entrypoint: script(include_str!("entrypoints/prometheus.sh"), "/bin/prometheus"),
        cmd: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]
            .map(str::to_owned)
            .to_vec(),
        working_dir: "/prometheus".into(),
        requires: vec!["prometheus".into()],
        ..image(&["prom/prometheus:*"])
    };
    let envoy = ImageSpec {
        entrypoint: script(include_str!("entrypoints/envoy.sh"), "docker-entrypoint.sh"),
        cmd: ["envoy", "-c", "/etc/envoy/envoy.yaml"].map(str::to_owned).to_vec(),
        ..tool("envoy", "envoyproxy/envoy:*")
    };
    let minio = ImageSpec {
        entrypoint: script("[ \"${1:-}\" = minio ] || set -- minio \"$@\"; exec \"$@\"", "docker-entrypoint.sh"),
        requires: vec!["minio".into()],
        ..image(&["minio/minio:*", "quay.io/minio/minio:*"])
    };
    let exporter = ImageSpec {
        entrypoint: vec!["prometheus-redis-exporter".into()],
        user: "59000:59000".into(),
        requires: vec!["prometheus-redis-exporter".into()],
        scripts: vec![("/redis_exporter".into(), "#!/bin/sh\nexec prometheus-redis-exporter \"$@\"\n".into())],
        ..image(&["oliver006/redis_exporter:*"])
    };
    let shell = ImageSpec { cmd: vec!["sh".into()], ..image(&["debian:*"]) };
    let monitoring = [prometheus, prometheus_server, alertmanager, exporter];
    newer_postgres
        .into_iter()
        .chain([pause, redis, nats, older_postgres, postgres, nginx, traefik, envoy, minio, shell, busybox::recipe()])
        .chain(monitoring)
        .chain(uploaders::recipes())
        .collect()
}

fn versioned_postgres(postgres: &ImageSpec, release: u32) -> ImageSpec {
    let mut recipe = postgres.clone();
    recipe.images = vec![format!("postgres:{release}*")];
    recipe.volumes = vec!["/var/lib/postgresql".into()];
    recipe.env.push(("PG_MAJOR".into(), release.to_string()));
    recipe.env.push(("PGDATA".into(), format!("/var/lib/postgresql/{release}/docker")));
    recipe
}

fn tool(program: &str, name: &str) -> ImageSpec {
    ImageSpec { requires: vec![program.to_owned()], is_tool: true, ..image(&[name]) }
}

/// Returns an entrypoint that runs the shell script `text`. The script gets `name` as `$0`, and the container's
/// arguments as `$@`.
pub(super) fn script(text: &str, name: &str) -> Vec<String> {
    ["sh", "-c", text, name].map(str::to_owned).to_vec()
}

#[cfg(test)]
pub(super) mod tests {
    use std::path::Path;
    use std::process::Command;

    use super::*;

    /// Runs an entrypoint with a `PATH` in which `programs` are stub scripts.
    pub fn run(entrypoint: &[String], arguments: &[&str], programs: &[(&str, &str)]) -> String {
        run_with_env(entrypoint, arguments, programs, &[])
    }

    pub fn run_with_env(
        entrypoint: &[String],
        arguments: &[&str],
        programs: &[(&str, &str)],
        env: &[(&str, &str)],
    ) -> String {
        let dir = tempfile::tempdir().unwrap();
        for (name, body) in programs {
            let path = dir.path().join(name);
            std::fs::write(&path, format!("#!/bin/sh\n{body}\n")).unwrap();
            let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
            std::fs::set_permissions(&path, mode).unwrap();
        }
        let path = format!("{}:{PATH}", dir.path().display());
        let mut command = Command::new(&entrypoint[0]);
        command.args(&entrypoint[1..]).args(arguments).envs(env.iter().copied()).env("PATH", path);
        String::from_utf8(command.output().unwrap().stdout).unwrap()
    }

    fn entrypoint(image: &str) -> Vec<String> {
        super::super::Catalogue::new(Vec::new()).find(image).unwrap().entrypoint.clone()
    }

    #[test]
    fn options_alone_mean_the_server() {
        let echo = [("redis-server", "echo server $@")];
        assert_eq!(run(&entrypoint("redis:7"), &["--port", "1"], &echo), "server --port 1\n");
        assert_eq!(run(&entrypoint("redis:7"), &["echo", "hello"], &echo), "hello\n");
    }

    #[test]
    fn prometheus_watches_itself_where_it_has_no_settings() {
        let dir = tempfile::tempdir().unwrap();
        let settings = dir.path().join("etc/prometheus.yml").display().to_string();
        let mut entrypoint = entrypoint("prom/prometheus:v2");
        entrypoint[2] = entrypoint[2].replace("/etc/prometheus/prometheus.yml", &settings);
        let fake = [("prometheus", "echo prometheus $@")];
        assert_eq!(run(&entrypoint, &["--web.enable-lifecycle"], &fake), "prometheus --web.enable-lifecycle\n");
        assert!(std::fs::read_to_string(&settings).unwrap().contains("localhost:9090"));
        std::fs::write(&settings, "mine").unwrap();
        assert_eq!(run(&entrypoint, &["prometheus", "a"], &fake), "prometheus a\n");
        assert_eq!(std::fs::read_to_string(&settings).unwrap(), "mine");
    }

    #[test]
    fn postgres_has_the_group_of_the_official_image() {
        let data = tempfile::tempdir().unwrap();
        std::fs::write(data.path().join("PG_VERSION"), "15").unwrap();
        let mut entrypoint = entrypoint("postgres:15");
        entrypoint[2] = format!("PGDATA={}\n{}", data.path().display(), entrypoint[2]);
        let printed = run(&entrypoint, &["postgres"], &[("id", "echo 0"), ("chown", ""), ("setpriv", "echo $@")]);
        assert!(printed.contains("--groups=999,"), "{printed}");
    }

    #[test]
    fn envoy_does_not_stay_root() {
        let as_root = [("envoy", "echo envoy $@"), ("id", "echo 0"), ("setpriv", "echo $@")];
        let left = "--reuid=101 --regid=101 --clear-groups envoy --config-path a\n";
        assert_eq!(run(&entrypoint("envoyproxy/envoy:v1"), &["--config-path", "a"], &as_root), left);
        let as_non_root = [("envoy", "echo envoy $@"), ("id", "echo 10001")];
        assert_eq!(run(&entrypoint("envoyproxy/envoy:v1"), &["-c", "a"], &as_non_root), "envoy -c a\n");
    }

    #[test]
    fn redis_serves_other_pods_without_a_password_unless_its_settings_say_otherwise() {
        let script = include_str!("entrypoints/redis-server.sh").replace("/usr/bin/redis-server", "fake");
        let entrypoint = ["sh", "-c", &script, "redis-server"].map(str::to_owned);
        let config = tempfile::NamedTempFile::new().unwrap();
        let path = config.path().to_str().unwrap();
        let fake = [("fake", "echo \"$@\"")];
        let off = "--protected-mode no";
        assert_eq!(run(&entrypoint, &[], &fake), format!("{off}\n"));
        assert_eq!(run(&entrypoint, &[path, "--port", "1"], &fake), format!("{path} --port 1 {off}\n"));
        assert_eq!(run(&entrypoint, &["--version"], &fake), "--version\n");
        assert_eq!(run(&entrypoint, &["--protected-mode", "yes"], &fake), "--protected-mode yes\n");
        std::fs::write(config.path(), "protected-mode yes\n").unwrap();
        assert_eq!(run(&entrypoint, &[path], &fake), format!("{path}\n"));
    }

    #[test]
    fn a_setting_that_an_old_nats_server_refuses_is_left_out() {
        let config = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(config.path(), "jetstream {\n  store_dir: /data\n  sync_interval: \"1s\"\n}\n").unwrap();
        let old = r#"for last; do :; done
            if [ "$1" = -t ]; then grep -q sync_interval "$last" && echo 'unknown field "sync_interval"'; exit; fi
            cat "$last""#;
        let path = config.path().to_str().unwrap();
        let text = run(&entrypoint("nats:2.10"), &["-c", path], &[("nats-server", old)]);
        assert_eq!(text, "jetstream {\n  store_dir: /data\n}\n");
        let _ = std::fs::remove_file(Path::new("/dev/shm/nats.conf"));
    }
}
