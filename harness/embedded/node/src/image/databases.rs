//! Image recipes for Valkey and MariaDB, and for the parts of a PostgreSQL cluster: Patroni, the etcd that holds
//! Patroni's leases, and PgBouncer.

use std::path::PathBuf;

use super::ImageSpec;
use super::base::{PATH, image};
use super::builtin::{POSTGRES_PATH, script};

pub fn recipes() -> Vec<ImageSpec> {
    let patroni = ImageSpec {
        entrypoint: script(include_str!("entrypoints/patroni.sh"), "docker-entrypoint.sh"),
        env: vec![("PATH".into(), format!("{POSTGRES_PATH}:{PATH}")), ("LANG".into(), "C.UTF-8".into())],
        // The user of the official PostgreSQL image, on which this image is based.
        user: "999:999".into(),
        requires: vec!["patroni".into(), "pg_ctlcluster".into()],
        ..image(&["patroni:*"])
    };
    let programs = [
        ("/usr/local/bin/etcd", include_str!("entrypoints/etcd.sh")),
        ("/usr/local/bin/etcdctl", "#!/bin/sh\nexec /usr/bin/etcdctl \"$@\"\n"),
    ];
    let etcd = ImageSpec {
        cmd: vec!["/usr/local/bin/etcd".into()],
        requires: vec!["etcd".into(), "etcdctl".into()],
        scripts: programs.map(|(path, text)| (PathBuf::from(path), text.to_owned())).to_vec(),
        ..image(&["quay.io/coreos/etcd:*", "gcr.io/etcd-development/etcd:*", "registry.k8s.io/etcd:*"])
    };
    let pgbouncer = ImageSpec {
        entrypoint: script(include_str!("entrypoints/pgbouncer.sh"), "entrypoint.sh"),
        // The program refuses to run as root.
        user: "70:70".into(),
        requires: vec!["pgbouncer".into()],
        ..image(&["edoburu/pgbouncer:*"])
    };
    // This recipe provides only the programs. Unlike the real image, it has no entrypoint that initialises a database.
    let mariadb = ImageSpec {
        cmd: vec!["mariadbd".into()],
        requires: vec!["mariadbd".into(), "mariadb-dump".into()],
        ..image(&["mariadb:*"])
    };
    vec![patroni, etcd, pgbouncer, mariadb, valkey()]
}

/// The recipe for Valkey, which starts like Redis and also has its programs under the Redis names.
fn valkey() -> ImageSpec {
    let renamed = |text: &str| text.replace("redis-server", "valkey-server");
    let programs = [
        ("server", renamed(include_str!("entrypoints/redis-server.sh"))),
        ("sentinel", "#!/bin/sh\nexec /usr/bin/valkey-server \"$@\" --sentinel\n".to_owned()),
        ("cli", "#!/bin/sh\nexec /usr/bin/valkey-cli \"$@\"\n".to_owned()),
    ];
    let with_both_names = |(program, text): (&str, String)| {
        ["valkey", "redis"].map(|name| (PathBuf::from(format!("/usr/local/bin/{name}-{program}")), text.clone()))
    };
    ImageSpec {
        entrypoint: script(&renamed(include_str!("entrypoints/redis.sh")), "docker-entrypoint.sh"),
        cmd: vec!["valkey-server".into()],
        working_dir: "/data".into(),
        requires: vec!["/usr/bin/valkey-server".into(), "/usr/bin/valkey-cli".into()],
        scripts: programs.into_iter().flat_map(with_both_names).collect(),
        ..image(&["valkey/valkey:*"])
    }
}

#[cfg(test)]
mod tests {
    use super::super::builtin::{self, tests::run_with_env};

    /// Runs a script with a stub `program` that prints its arguments, or the configuration file that it was given.
    fn run(script: &str, program: &str, arguments: &[&str], env: &[(&str, &str)]) -> String {
        let body = r#"if [ -f "$1" ]; then cat "$1"; rm "$1"; else echo "$@"; fi"#;
        run_with_env(&builtin::script(script, "entrypoint.sh"), arguments, &[(program, body)], env)
    }

    #[test]
    fn an_older_etcd_runs_without_the_options_that_it_does_not_know() {
        let fake = "if [ \"$1\" = --help ]; then printf '  --name x\\n  --data-dir y\\n'; else echo \"$@\"; fi";
        let etcd = builtin::script(&include_str!("entrypoints/etcd.sh").replace("/usr/bin/etcd", "fake"), "etcd");
        for (arguments, expected) in [
            (&["--name=a", "--data-dir", "/d"][..], "--name=a --data-dir /d\n"),
            (&["-name", "a", "--new=1", "--data-dir=/d"], "-name a --data-dir=/d\n"),
            (&["--new", "1", "--name=a"], "--name=a\n"),
            (&["--name=a", "--new"], "--name=a\n"),
            (&["--new", "--name=a b"], "--name=a b\n"),
        ] {
            assert_eq!(run_with_env(&etcd, arguments, &[("fake", fake)], &[]), expected, "{arguments:?}");
        }
    }

    #[test]
    fn patroni_generates_its_config_only_without_arguments() {
        let script = include_str!("entrypoints/patroni.sh");
        assert_eq!(run(script, "patroni", &["patroni", "/no/such.yml"], &[]), "/no/such.yml\n");
        let text = run(script, "patroni", &[], &[("POD_IP", "10.0.0.7"), ("PATRONI_SCOPE", "shop")]);
        assert!(text.contains("scope: shop\n") && text.contains("connect_address: 10.0.0.7:5432\n"), "{text}");
    }

    #[test]
    fn pgbouncer_proxies_to_the_database_in_its_environment() {
        // Avoid the usual path: it exists on machines that have PgBouncer installed.
        let usual = "/etc/pgbouncer/pgbouncer.ini";
        let none = "/no/such/pgbouncer.ini";
        let script = &include_str!("entrypoints/pgbouncer.sh").replace(usual, none);
        for (env, expected) in [
            (&[("DB_HOST", "db"), ("DB_PORT", "6000")][..], "* = host=db port=6000\n"),
            (&[("DATABASE_URL", "postgres://me:a@b@db/shop?sslmode=disable")], "shop = host=db port=5432\n"),
            (&[("DATABASE_URL", "postgres://db:7000/")], "* = host=db port=7000\n"),
        ] {
            let text = run(script, "pgbouncer", &["/usr/bin/pgbouncer", none], env);
            assert!(text.contains(expected), "{env:?}: {text}");
        }
        assert_eq!(run(script, "pgbouncer", &["echo", "hello"], &[]), "hello\n");
        assert_eq!(run(script, "pgbouncer", &[], &[]), "", "without a server there is nothing to proxy to");
    }
}
