//! Local programs that replace a server with the same protocol, such as Redis in place of Dragonfly. A wrapper script
//! accepts the options, environment variables and directories of the original server, so manifests need no change.

use gauntlet_embedded::ImageSpec;
use gauntlet_model::contract::workload::NearestProgram;

/// The containers' `PATH`, which finds this machine's programs.
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// Describes how a node runs `program` in place of `image`, whatever the image's tag.
pub fn recipe(program: NearestProgram, image: &str) -> ImageSpec {
    let (script, working_dir, requires) = match program {
        NearestProgram::RedisForDragonfly => (include_str!("nearest/dragonfly.sh"), "/data", "redis-server"),
    };
    ImageSpec {
        images: vec![format!("{image}:*")],
        entrypoint: ["sh", "-c", script, "docker-entrypoint.sh"].map(str::to_owned).to_vec(),
        env: vec![("PATH".to_owned(), PATH.to_owned())],
        working_dir: working_dir.into(),
        requires: vec![requires.to_owned()],
        ..ImageSpec::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    /// The command line that the wrapper builds from these Dragonfly arguments.
    fn started(arguments: &[&str]) -> String {
        let entrypoint = recipe(NearestProgram::RedisForDragonfly, "image").entrypoint;
        let script = entrypoint[2].replace("exec redis-server", "echo server");
        let output = Command::new("sh").args(["-c", &script, "entrypoint"]).args(arguments).output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn redis_has_those_options_of_dragonfly_that_it_knows() {
        for (arguments, expected) in [
            (&["dragonfly", "--logtostderr", "--maxmemory=1536mb", "--proactor_threads=2"][..], " --maxmemory 1536mb"),
            (&["--port", "7000", "--unknown", "x", "--requirepass=a b"], " --port 7000 --requirepass a b"),
            (&["--cache_mode"], " --maxmemory-policy allkeys-lru"),
            (&[], ""),
        ] {
            assert_eq!(started(arguments), format!("server{expected} --protected-mode no\n"), "{arguments:?}");
        }
        assert_eq!(started(&["echo", "hello"]), "hello\n");
    }
}
