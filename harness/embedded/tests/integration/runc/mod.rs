//! Real containers under the host's OCI runtime: needs root.
//!
//! A command that is executed in a container starts as another instance of this test program.

mod binds;
pub mod reader;
mod syncs;

use std::path::Path;

use embedded_node::image::Catalogue;
use embedded_node::runtime::session::{ExecOptions, ExecOutput, LogOptions};
use embedded_node::runtime::{
    Capabilities, ContainerConfig, ContainerRuntime, Exit, Interaction, Limits, Mount, MountKind, Processes, Runc,
    RuntimeError, Started, User,
};
use futures::StreamExt;
use tokio::sync::watch;

use crate::support::{DEADLINE, named_after};

/// A test of a new runtime, which gets the directory that the runtime keeps its files in.
fn runc_test(body: impl AsyncFnOnce(&Runc, &Path) + Send + 'static) -> live_test::Test {
    named_after(body, with_runtime)
}

#[tokio::main(flavor = "current_thread")]
async fn with_runtime(body: impl AsyncFnOnce(&Runc, &Path)) {
    let dir = tempfile::tempdir().unwrap();
    let runtime = runtime(dir.path());
    body(&runtime, dir.path()).await;
}

fn runtime(directory: &Path) -> Runc {
    live_test::require_root();
    live_test::require_program("runc");
    let cgroup = format!("gauntlet/test-{}", directory.file_name().unwrap().display());
    Runc::new(directory.join("runtime"), &cgroup).unwrap()
}

fn container(directory: &Path, id: &str, script: &str) -> ContainerConfig {
    ContainerConfig {
        pod: id.to_owned(),
        root: embedded_node::runtime::Root::Machine { volumes: vec![] },
        id: id.into(),
        cgroup: format!("pod-{id}/c"),
        args: ["sh", "-c", script].map(str::to_owned).to_vec(),
        env: vec![("PATH".into(), "/usr/local/bin:/usr/bin:/bin".into())],
        working_dir: "/".into(),
        user: User { uid: 999, gid: 999, additional_gids: vec![2000] },
        hostname: "pod-name".into(),
        netns: "/proc/self/ns/net".into(),
        processes: Processes::Own,
        mounts: Vec::new(),
        read_only_root: true,
        no_new_privileges: true,
        privileged: false,
        host_access: false,
        capabilities: Capabilities { add: vec![], drop: vec!["ALL".into()] },
        seccomp: false,
        sysctls: Vec::new(),
        limits: Limits {
            memory_bytes: Some(64 << 20),
            cpu_milli: Some(500),
            cpu_request_milli: Some(100),
            ..Limits::default()
        },
        interaction: Interaction::default(),
        log_path: directory.join("logs").join(id),
        syncs: None,
    }
}

async fn ended(mut exit: watch::Receiver<Option<Exit>>) -> Exit {
    let ended = tokio::time::timeout(DEADLINE, exit.wait_for(Option::is_some)).await;
    ended.expect("the container ends in time").unwrap().clone().unwrap()
}

/// Ends a container with a signal, and removes it.
async fn stop(runtime: &Runc, id: &str, started: Started, signal: i32) -> Exit {
    runtime.signal(id, signal).await.unwrap();
    let exit = ended(started.exit).await;
    runtime.remove(id).await.unwrap();
    exit
}

/// Runs a container to completion; returns its exit status and output.
async fn run(runtime: &Runc, config: &ContainerConfig) -> (Exit, String) {
    let started = runtime.start(config).await.unwrap();
    let exit = ended(started.exit.clone()).await;
    let options = LogOptions::default();
    let mut stream = runtime.logs(&config.log_path, &options).await.unwrap();
    let mut text = Vec::new();
    while let Some(chunk) = stream.next().await {
        text.extend_from_slice(&chunk.unwrap());
    }
    runtime.remove(&config.id).await.unwrap();
    (exit, String::from_utf8(text).unwrap())
}

async fn the_security_context_holds_inside(runtime: &Runc, dir: &Path) {
    let script = "id -u; id -G; hostname; grep -E 'CapBnd|NoNewPrivs' /proc/self/status | tr -d '\\t'; \
                  touch /x 2>/dev/null || echo read-only; cat /etc/shadow 2>/dev/null || echo hidden; exit 3";
    let (exit, text) = run(runtime, &container(dir, "secure", script)).await;
    assert_eq!(exit.code, 3);
    assert_eq!(
        text.lines().collect::<Vec<_>>(),
        ["999", "999 2000", "pod-name", "CapBnd:0000000000000000", "NoNewPrivs:1", "read-only", "hidden"]
    );
}

async fn the_default_profile_refuses_system_calls_and_lets_programs_work(runtime: &Runc, dir: &Path) {
    let script = "grep Seccomp: /proc/self/status | tr -d '\\t'; unshare --user true 2>/dev/null || echo refused; \
                  ls / >/dev/null && echo works";
    for (seccomp, expected) in [(true, "Seccomp:2\nrefused\nworks\n"), (false, "Seccomp:0\nworks\n")] {
        let config = ContainerConfig { seccomp, ..container(dir, &format!("seccomp-{seccomp}"), script) };
        assert_eq!(run(runtime, &config).await.1, expected);
    }
}

async fn signals_end_a_container_and_nothing_of_it_stays(runtime: &Runc, dir: &Path) {
    let config = container(dir, "killed", "sleep 1000");
    let started = runtime.start(&config).await.unwrap();
    runtime.signal("killed", nix::libc::SIGKILL).await.unwrap();
    let exit = ended(started.exit).await;
    assert_eq!((exit.code, exit.signal), (137, Some(nix::libc::SIGKILL)));
    runtime.signal("killed", nix::libc::SIGTERM).await.unwrap();
    runtime.remove("killed").await.unwrap();
    assert!(!dir.join("runtime/bundles/killed").exists());
    assert!(!dir.join("runtime/state/killed").exists());
}

async fn volumes_and_memory_file_systems_are_mounted_as_asked(runtime: &Runc, dir: &Path) {
    let source = dir.join("volume");
    std::fs::create_dir(&source).unwrap();
    std::fs::write(source.join("file"), "content\n").unwrap();
    let mut config =
        container(dir, "mounts", "cat /data/file; touch /data/new 2>/dev/null || echo no; touch /mem/x && echo yes");
    config.mounts = vec![
        Mount { target: "/data".into(), kind: MountKind::Bind { source }, read_only: true },
        Mount {
            target: "/mem".into(),
            kind: MountKind::Tmpfs { size_bytes: Some(1 << 20), mode: 0o777 },
            read_only: false,
        },
    ];
    let (_, text) = run(runtime, &config).await;
    assert_eq!(text, "content\nno\nyes\n");
}

async fn a_container_cannot_replace_its_termination_log_with_a_symlink(runtime: &Runc, dir: &Path) {
    let source = dir.join("message");
    std::fs::write(&source, "").unwrap();
    let script =
        "rm -f /dev/termination-log; ln -sfn /etc/passwd /dev/termination-log; echo done > /dev/termination-log";
    let mut config = container(dir, "last-words", script);
    config.user = User { uid: 0, gid: 0, additional_gids: vec![] };
    let kind = MountKind::Bind { source: source.clone() };
    config.mounts = vec![Mount { target: "/dev/termination-log".into(), kind, read_only: false }];
    run(runtime, &config).await;
    assert!(std::fs::symlink_metadata(&source).unwrap().is_file(), "the kubelet would follow the link");
    assert_eq!(std::fs::read_to_string(&source).unwrap(), "done\n");
}

async fn commands_run_inside_with_their_output_and_exit_code(runtime: &Runc, dir: &Path) {
    let config = container(dir, "exec", "exec sleep 1000");
    let started = runtime.start(&config).await.unwrap();
    let command = ["sh", "-c", "read line; echo got $line; id -u; echo oops >&2; exit 7"].map(str::to_owned);
    let options =
        ExecOptions { command: command.to_vec(), stdin: true, stdout: true, stderr: true, ..ExecOptions::default() };
    let mut session = runtime.exec("exec", &options).await.unwrap();
    session.stdin.take().unwrap().send("hello\n".into()).await.unwrap();
    let mut out = Vec::new();
    let mut err = Vec::new();
    while let Some(output) = session.output.recv().await {
        match output {
            ExecOutput::Stdout(bytes) => out.extend_from_slice(&bytes),
            ExecOutput::Stderr(bytes) => err.extend_from_slice(&bytes),
        }
    }
    assert_eq!((&out[..], &err[..]), (&b"got hello\n999\n"[..], &b"oops\n"[..]));
    assert_eq!(session.exit.await.unwrap().unwrap(), 7);
    stop(runtime, "exec", started, nix::libc::SIGKILL).await;
    assert!(matches!(runtime.exec("exec", &options).await, Err(RuntimeError::NotRunning(_))));
}

async fn a_program_that_does_not_exist_is_refused_with_the_reason(runtime: &Runc, dir: &Path) {
    let mut config = container(dir, "absent", "");
    config.args = vec!["no-such-program".into()];
    let error = runtime.start(&config).await.unwrap_err().to_string();
    assert!(error.contains("no-such-program"), "{error}");
    assert!(!dir.join("runtime/bundles/absent").exists());
}

/// Runs a command; returns its output and exit code.
async fn exec(runtime: &Runc, id: &str, script: &str, tty: bool) -> (String, Result<i32, String>) {
    let command = ["sh", "-c", script].map(str::to_owned).to_vec();
    let options = ExecOptions { command, tty, stdout: true, stderr: true, ..ExecOptions::default() };
    let mut session = runtime.exec(id, &options).await.unwrap();
    let mut text = Vec::new();
    while let Some(ExecOutput::Stdout(bytes) | ExecOutput::Stderr(bytes)) = session.output.recv().await {
        text.extend_from_slice(&bytes);
    }
    (String::from_utf8(text).unwrap(), session.exit.await.unwrap().map_err(|status| status.message))
}

async fn commands_are_as_restricted_as_their_container(runtime: &Runc, dir: &Path) {
    let root = User { uid: 0, gid: 0, additional_gids: vec![7] };
    for (id, user, held) in
        [("user", User { uid: 999, gid: 998, additional_gids: vec![2000] }, "0"), ("root", root, "21")]
    {
        let mut config = container(dir, id, "exec sleep 1000");
        config.user = user;
        config.capabilities.add = vec!["CHOWN".into(), "KILL".into()];
        let started = runtime.start(&config).await.unwrap();
        let script = "for _ in $(seq 500); do grep -qx sleep /proc/1/comm && break; sleep 0.01; done; \
                      grep -E 'Cap|NoNewPrivs|^[UG]id|Groups' /proc/self/status; cat /proc/1/comm; hostname; pwd; \
                      grep -c gauntlet/test- /proc/self/cgroup; touch /x 2>/dev/null || echo read-only";
        let (text, exit) = exec(runtime, id, script, false).await;
        assert_eq!(exit, Ok(0));
        let User { uid, gid, additional_gids } = &config.user;
        for line in [
            format!("Uid:\t{uid}\t{uid}\t{uid}\t{uid}"),
            format!("Gid:\t{gid}\t{gid}\t{gid}\t{gid}"),
            format!("Groups:\t{} ", additional_gids[0]),
            format!("CapPrm:\t{held:0>16}"),
            format!("CapEff:\t{held:0>16}"),
            "CapBnd:\t0000000000000021".into(),
            "CapInh:\t0000000000000000".into(),
            "CapAmb:\t0000000000000000".into(),
            "NoNewPrivs:\t1".into(),
            "sleep".into(),
            "pod-name".into(),
            "/".into(),
            "read-only".into(),
        ] {
            assert!(text.lines().any(|found| found == line), "{line:?} is not in\n{text}");
        }
        assert!(!text.lines().any(|line| line == "0"), "no cgroup of the container in\n{text}");
        stop(runtime, id, started, nix::libc::SIGKILL).await;
    }
}

async fn commands_get_a_terminal_when_they_ask_for_one(runtime: &Runc, dir: &Path) {
    let config = container(dir, "tty", "exec sleep 1000");
    let started = runtime.start(&config).await.unwrap();
    let script = "tty; test -t 1 && echo terminal; : < /dev/tty && echo controlling";
    let (text, exit) = exec(runtime, "tty", script, true).await;
    assert_eq!((text.as_str(), exit), ("/dev/pts/0\r\nterminal\r\ncontrolling\r\n", Ok(0)));
    let (text, _) = exec(runtime, "tty", "test -t 0 || echo none", false).await;
    assert_eq!(text, "none\n");
    stop(runtime, "tty", started, nix::libc::SIGKILL).await;
}

async fn attach_works_with_and_without_a_terminal(runtime: &Runc, dir: &Path) {
    for (id, tty, script, expected) in [
        ("pipe", false, "printf '> '; cat; test -t 0 || echo none", "> hello\nnone\n"),
        ("terminal", true, "printf '> '; read line; tty; echo got $line", "> hello\r\n/dev/pts/0\r\ngot hello\r\n"),
    ] {
        let interaction = Interaction { stdin: true, stdin_once: true, tty };
        let config = ContainerConfig { interaction, ..container(dir, id, script) };
        let started = runtime.start(&config).await.unwrap();
        let mut session = runtime.attach(id, &ExecOptions { stdin: true, tty, ..ExecOptions::default() }).unwrap();
        let mut transcript = String::new();
        while let Some(ExecOutput::Stdout(bytes) | ExecOutput::Stderr(bytes)) = session.output.recv().await {
            transcript.push_str(&String::from_utf8_lossy(&bytes));
            if let Some(stdin) = session.stdin.take_if(|_| transcript == "> ") {
                stdin.send("hello\n".into()).await.unwrap();
            }
        }
        assert_eq!(transcript, expected);
        ended(started.exit).await;
        runtime.remove(id).await.unwrap();
    }
}

async fn commands_that_cannot_start_say_why_and_abandoned_ones_end(runtime: &Runc, dir: &Path) {
    let config = container(dir, "refused", "exec sleep 1000");
    let started = runtime.start(&config).await.unwrap();
    let options = |command: &[&str]| ExecOptions {
        command: command.iter().map(|word| (*word).to_owned()).collect(),
        stdout: true,
        ..ExecOptions::default()
    };
    for (command, why) in [
        (["nosuch"].as_slice(), "exec: \"nosuch\": executable file not found in $PATH"),
        (&["/etc"], "exec: \"/etc\": permission denied"),
        (&[], "no command was given"),
    ] {
        let session = runtime.exec("refused", &options(command)).await.unwrap();
        let refusal = session.exit.await.unwrap().unwrap_err().message;
        assert!(refusal.contains(why), "{refusal}");
    }
    let mut abandoned = runtime.exec("refused", &options(&["sh", "-c", "echo $$; exec sleep 1000"])).await.unwrap();
    let Some(ExecOutput::Stdout(pid)) = abandoned.output.recv().await else { panic!("no process id") };
    drop(abandoned);
    let gone = format!("while kill -0 {}; do sleep 0.01; done", std::str::from_utf8(&pid).unwrap().trim());
    let waited = tokio::time::timeout(DEADLINE, exec(runtime, "refused", &gone, false)).await;
    assert_eq!(waited.expect("an abandoned command ends").1, Ok(0));
    stop(runtime, "refused", started, nix::libc::SIGKILL).await;
}

/// A server's container with a volume of its own at `/data`.
fn server(directory: &Path, program: &str, arguments: &[&str]) -> ContainerConfig {
    live_test::require_program(program);
    let source = directory.join("data");
    std::fs::create_dir(&source).unwrap();
    std::os::unix::fs::chown(&source, Some(999), Some(999)).unwrap();
    let mut config = container(directory, program, "");
    config.env = vec![("PATH".into(), "/usr/local/bin:/usr/bin:/usr/sbin:/bin".into())];
    config.args = [program].iter().chain(arguments).map(|word| (*word).to_owned()).collect();
    config.mounts = vec![Mount { target: "/data".into(), kind: MountKind::Bind { source }, read_only: false }];
    config.seccomp = true;
    config
}

async fn redis_works_without_privileges_on_a_read_only_root(runtime: &Runc, dir: &Path) {
    let arguments = ["--port", "0", "--unixsocket", "/data/socket", "--dir", "/data", "--appendonly", "yes"];
    let config = server(dir, "redis-server", &arguments);
    let started = runtime.start(&config).await.unwrap();
    let script = "until redis-cli -s /data/socket ping >/dev/null 2>&1; do sleep 0.02; done; \
                  redis-cli -s /data/socket set a b; redis-cli -s /data/socket get a; \
                  grep -E '^(Uid|CapBnd|NoNewPrivs|Seccomp):' /proc/1/status | tr -s '\\t' ' '";
    let answer = tokio::time::timeout(DEADLINE, exec(runtime, "redis-server", script, false)).await;
    let (text, exit) = answer.expect("redis answers in time");
    assert_eq!(exit, Ok(0));
    let expected = ["OK", "b", "Uid: 999 999 999 999", "CapBnd: 0000000000000000", "NoNewPrivs: 1", "Seccomp: 2"];
    assert_eq!(text.lines().collect::<Vec<_>>(), expected);
    assert_eq!(stop(runtime, "redis-server", started, nix::libc::SIGTERM).await.code, 0, "redis obeys SIGTERM");
    assert!(dir.join("data/appendonlydir").is_dir());
}

async fn jetstream_works_without_privileges_on_a_read_only_root(runtime: &Runc, dir: &Path) {
    let arguments = ["--addr", "127.0.0.1", "--port", "-1", "-js", "--store_dir", "/data"];
    let config = server(dir, "nats-server", &arguments);
    let started = runtime.start(&config).await.unwrap();
    let options = LogOptions { follow: true, ..LogOptions::default() };
    let mut log = runtime.logs(&config.log_path, &options).await.unwrap();
    let mut text = Vec::new();
    let ready = async {
        while !String::from_utf8_lossy(&text).contains("Server is ready") {
            text.extend_from_slice(&log.next().await.expect("the server goes on printing").unwrap());
        }
    };
    tokio::time::timeout(DEADLINE, ready).await.expect("the server is ready in time");
    assert!(dir.join("data/jetstream").is_dir());
    stop(runtime, "nats-server", started, nix::libc::SIGTERM).await;
}

async fn postgresql_creates_its_database_on_first_start_as_any_user(runtime: &Runc, dir: &Path) {
    live_test::require_program("pg_ctlcluster");
    let catalogue = Catalogue::new(vec![]);
    let recipe = catalogue.find("postgres:15").unwrap();
    for uid in [0, 999] {
        let id = format!("postgres-{uid}");
        let settings = [("POSTGRES_PASSWORD", "secret"), ("POSTGRES_USER", "shop"), ("POSTGRES_DB", "orders")];
        let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let config = ContainerConfig {
            args: [recipe.entrypoint.clone(), recipe.cmd.clone()].concat(),
            env: [recipe.env.clone(), settings.to_vec()].concat(),
            user: User { uid, gid: uid, ..User::default() },
            read_only_root: false,
            capabilities: Capabilities::default(),
            limits: Limits::default(),
            ..container(dir, &id, "")
        };
        let started = runtime.start(&config).await.unwrap();
        let script = "until pg_isready --host=127.0.0.1 > /dev/null; do sleep 0.1; done; \
                      PGPASSWORD=secret psql --host=127.0.0.1 --username=shop --tuples-only --no-align \
                      --command='select current_database()' orders";
        let answer = tokio::time::timeout(DEADLINE, exec(runtime, &id, script, false)).await;
        assert_eq!(answer.expect("PostgreSQL answers in time"), ("orders\n".to_owned(), Ok(0)));
        assert_eq!(stop(runtime, &id, started, nix::libc::SIGTERM).await.code, 0, "PostgreSQL obeys SIGTERM");
    }
}

async fn a_starting_command_has_nothing_that_its_container_could_read(runtime: &Runc, dir: &Path) {
    // Only this test process and the reader know the secret, and the reader does not search its own memory. If the
    // reader finds the secret, it has read a command that was forked from this process.
    let secret =
        format!("secret-{}", std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap().as_nanos());
    let mut config = container(dir, "reader", "");
    config.user = User::default();
    config.limits = Limits::default();
    config.args = ["/reader", reader::ARGUMENT, &secret].map(str::to_owned).to_vec();
    // A long `PATH` slows down the search for the command's program, so that the reader has time to see the process
    // before it calls exec.
    config.env = vec![("PATH".into(), "/x:".repeat(10_000) + "/usr/bin:/bin")];
    let program = MountKind::Bind { source: std::env::current_exe().unwrap() };
    config.mounts = vec![Mount { target: "/reader".into(), kind: program, read_only: true }];
    let started = runtime.start(&config).await.unwrap();
    let options = ExecOptions { command: vec!["true".into()], ..ExecOptions::default() };
    let commands = async {
        while let Ok(session) = runtime.exec("reader", &options).await {
            let _ = session.exit.await;
        }
        std::future::pending().await
    };
    let exit = tokio::select! {
        exit = ended(started.exit) => exit,
        () = commands => unreachable!(),
    };
    assert_eq!(exit.code, reader::REFUSED, "1: the secret was found in the memory of a command");
    runtime.remove("reader").await.unwrap();
}

async fn containers_of_a_pod_share_its_limit_of_processes(runtime: &Runc, dir: &Path) {
    let limited = |id: &str| {
        // The script prints `ready` once all its processes have started.
        let script = "for n in $(seq 40); do sleep 1000 & done; echo ready; wait";
        let mut config = container(dir, id, script);
        config.cgroup = format!("pod/{id}");
        config.limits = Limits { pod_processes: Some(70), ..Limits::default() };
        config
    };
    let first = limited("first");
    let started = runtime.start(&first).await.unwrap();
    let options = LogOptions { follow: true, ..LogOptions::default() };
    let mut log = runtime.logs(&first.log_path, &options).await.unwrap();
    assert_eq!(&tokio::time::timeout(DEADLINE, log.next()).await.unwrap().unwrap().unwrap()[..], b"ready\n");
    let (_, text) = run(runtime, &limited("second")).await;
    assert!(text.contains("Cannot fork"), "{text:?}");
    stop(runtime, "first", started, nix::libc::SIGKILL).await;
}

async fn privileged_containers_reach_the_host_only_with_host_access(runtime: &Runc, dir: &Path) {
    let script = "mount -t tmpfs none /mnt 2>/dev/null && echo mounts; test -w /proc/sys/kernel/core_pattern && echo \
                  settings; mknod /tmp/kmsg c 1 11; (: < /tmp/kmsg) 2>/dev/null && echo devices; echo end";
    for (host_access, expected) in [(false, "end\n"), (true, "mounts\nsettings\ndevices\nend\n")] {
        let mut config = container(dir, &format!("privileged-{host_access}"), script);
        (config.user, config.privileged, config.host_access) = (User::default(), true, host_access);
        (config.capabilities, config.read_only_root) = (Capabilities::default(), false);
        assert_eq!(run(runtime, &config).await.1, expected, "{host_access}");
    }
}

async fn containers_use_none_of_the_kernels_key_quota(runtime: &Runc, dir: &Path) {
    let started = runtime.start(&container(dir, "keyless", "exec sleep 60")).await.unwrap();
    // A kernel without keyrings has neither this file nor a quota.
    let keys = std::fs::read_to_string("/proc/keys").unwrap_or_default();
    stop(runtime, "keyless", started, nix::libc::SIGKILL).await;
    assert!(!keys.contains("_ses.keyless"), "{keys}");
}

pub fn tests() -> Vec<live_test::Test> {
    let own = vec![
        runc_test(the_security_context_holds_inside),
        runc_test(the_default_profile_refuses_system_calls_and_lets_programs_work),
        runc_test(a_container_cannot_replace_its_termination_log_with_a_symlink),
        runc_test(signals_end_a_container_and_nothing_of_it_stays),
        runc_test(volumes_and_memory_file_systems_are_mounted_as_asked),
        runc_test(commands_run_inside_with_their_output_and_exit_code),
        runc_test(a_program_that_does_not_exist_is_refused_with_the_reason),
        runc_test(commands_are_as_restricted_as_their_container),
        runc_test(commands_get_a_terminal_when_they_ask_for_one),
        runc_test(attach_works_with_and_without_a_terminal),
        runc_test(commands_that_cannot_start_say_why_and_abandoned_ones_end),
        runc_test(redis_works_without_privileges_on_a_read_only_root),
        runc_test(jetstream_works_without_privileges_on_a_read_only_root),
        runc_test(postgresql_creates_its_database_on_first_start_as_any_user),
        runc_test(a_starting_command_has_nothing_that_its_container_could_read).busy(),
        runc_test(containers_of_a_pod_share_its_limit_of_processes),
        runc_test(containers_use_none_of_the_kernels_key_quota),
        runc_test(privileged_containers_reach_the_host_only_with_host_access),
    ];
    live_test::concat([own, binds::tests(), syncs::tests()])
}
