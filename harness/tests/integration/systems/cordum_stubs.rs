//! Tests Cordum's stubs with the agent's pipeline client, on real Redis and NATS servers. Every accepted job must reach
//! a terminal state exactly once, whichever process fails.

use std::collections::BTreeMap;
use std::time::Duration;

use gauntlet_histories::checkers::{Conclusion, jobs};
use serde_json::json;
use tempfile::TempDir;
use test_servers::agent::Agent;
use test_servers::nats::Nats;
use test_servers::redis::{Cluster, Single};
use test_servers::{Process, free_port, require, strings, wait_until};

const PROGRAM: &str = env!("CARGO_BIN_EXE_gauntlet");
const AGENT: Agent = Agent(PROGRAM);

/// Gateway, safety kernel and two schedulers.
struct Cordum {
    env: Vec<(String, String)>,
    schedulers: Vec<Process>,
    others: Vec<Process>,
    /// Listening ports, by process name and variable.
    ports: BTreeMap<String, u16>,
    /// This field is declared last and so dropped last: the logs must still exist when the processes are stopped.
    directory: TempDir,
}

impl Cordum {
    fn start(mut env: Vec<(String, String)>) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let gateway = free_port();
        let kernel = free_port();
        env.push(("API_KEY".into(), "a-key".into()));
        env.push(("GATEWAY_URL".into(), format!("http://127.0.0.1:{gateway}")));
        env.push(("SAFETY_KERNEL_ADDR".into(), format!("127.0.0.1:{kernel}")));
        let mut cordum = Self { directory, env, schedulers: vec![], others: vec![], ports: BTreeMap::new() };
        let kernel = cordum.service("safety-kernel", "kernel", &[("GRPC_ADDR", kernel)]);
        let ports = [("HTTP_ADDR", gateway), ("METRICS_ADDR", free_port()), ("GRPC_ADDR", free_port())];
        let gateway = cordum.service("gateway", "gateway", &ports);
        cordum.others = vec![kernel, gateway];
        cordum.schedulers = ["scheduler-a", "scheduler-b"]
            .map(|name| cordum.service("scheduler", name, &[("METRICS_ADDR", free_port())]))
            .into();
        cordum
    }

    /// The gateway settings for a job client.
    fn pipeline(&self) -> serde_json::Value {
        let jobs = format!("http://127.0.0.1:{}/api/v1/jobs", self.ports["gateway HTTP_ADDR"]);
        let job = json!({"topic": "job.default", "payload": {"name": "{value}"}});
        let headers = json!({"Idempotency-Key": "{value}", "X-API-Key": "a-key"});
        json!({
            "submit": {"post": jobs, "headers": headers, "json": job, "id": "/id"},
            "status": {"get": format!("{jobs}/{{id}}"), "headers": {"X-API-Key": "a-key"}, "value": "/state"},
        })
    }

    fn service(&mut self, service: &str, name: &str, ports: &[(&str, u16)]) -> Process {
        let mut env = self.env.clone();
        env.push(("HOSTNAME".into(), name.into()));
        self.ports.extend(ports.iter().map(|(variable, port)| (format!("{name} {variable}"), *port)));
        env.extend(ports.iter().map(|(variable, port)| ((*variable).to_owned(), format!("127.0.0.1:{port}"))));
        Process::start(name, self.directory.path(), PROGRAM, &strings(&["stub", service]), &env)
    }
}

fn every_accepted_job_ends_once_though_redis_nats_and_a_scheduler_die() {
    require(&["redis-server", "redis-cli", "nats-server"]);
    let mut redis = Cluster::start(3, 1, true);
    let mut nats = Nats::cluster(3);
    let mut cordum = Cordum::start([redis.env(), nats.env()].concat());
    let client = AGENT.client("pipeline", &cordum.env, json!({"pipeline": cordum.pipeline(), "pause_ms": 10}));
    client.await_ok(50, Duration::from_secs(30));

    let primary = (0..6).find(|node| redis.is_primary(*node)).unwrap();
    redis.kill(primary);
    client.await_ok(50, Duration::from_secs(40));
    cordum.schedulers.remove(0).kill();
    let leader = nats.leader_of("CORDUM_JOBS");
    nats.kill(leader);
    client.await_ok(50, Duration::from_secs(40));
    nats.restart(leader);
    // A job's final state counts only once a replica has confirmed it. The shard that failed over has no replica left,
    // so restart its old primary.
    redis.restart(primary);

    let history = client.verified_history();
    let report = jobs::check(&history, 150);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
}

fn frozen_redis_primary_delays_jobs_and_loses_none() {
    require(&["redis-server", "redis-cli", "nats-server"]);
    let redis = Cluster::start(3, 1, true);
    let nats = Nats::single();
    let cordum = Cordum::start([redis.env(), nats.env()].concat());
    let client = AGENT.client("pipeline", &cordum.env, json!({"pipeline": cordum.pipeline(), "pause_ms": 10}));
    client.await_ok(50, Duration::from_secs(30));
    let primary = (0..6).find(|node| redis.is_primary(*node)).unwrap();
    redis.nodes[primary].process.freeze();
    // Keep the primary frozen until its replica has taken over and the shard answers again.
    wait_until("the frozen primary's replica took over", Duration::from_secs(20), || {
        let other = (primary + 1) % 6;
        let nodes = redis.cli(other, &["CLUSTER", "NODES"]);
        if nodes.contains("master,fail ") && redis.cli(other, &["CLUSTER", "INFO"]).contains("cluster_state:ok") {
            Ok(())
        } else {
            Err(nodes)
        }
    });
    client.await_ok(100, Duration::from_secs(30));
    redis.nodes[primary].process.thaw();
    let report = jobs::check(&client.verified_history(), 150);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
}

fn base_overlay_works_and_a_job_deleted_from_redis_is_found_lost() {
    require(&["redis-server", "redis-cli", "nats-server"]);
    let redis = Single::start();
    let nats = Nats::single();
    let cordum = Cordum::start([redis.env(), nats.env()].concat());
    let client =
        AGENT.client("pipeline", &cordum.env, json!({"pipeline": cordum.pipeline(), "verify_timeout_ms": 8000}));
    client.await_ok(50, Duration::from_secs(30));
    let report = jobs::check(&client.verified_history(), 50);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");

    let key = || {
        let keys = redis.cli(&["KEYS", "job:*"]);
        keys.lines().find(|key| key.ends_with('}') && key.contains('-')).map(str::to_owned)
    };
    let victim = key().expect("jobs were done, so there are keys");
    assert_eq!(redis.cli(&["DEL", &victim]).trim(), "1");
    let report = jobs::check(&client.verified_history(), 50);
    assert_eq!(report.accepted.lost, 1, "{report:?}");
}

fn every_service_answers_on_its_ports_and_ends_on_term() {
    require(&["redis-server", "nats-server"]);
    let redis = Single::start();
    let nats = Nats::single();
    let mut cordum = Cordum::start([redis.env(), nats.env()].concat());
    let dashboard = free_port();
    let workflow = free_port();
    let context = free_port();
    let more = [
        cordum.service("dashboard", "dashboard", &[("HTTP_ADDR", dashboard)]),
        cordum.service("workflow-engine", "workflow", &[("HTTP_ADDR", workflow)]),
        cordum.service("context-engine", "context", &[("GRPC_ADDR", context)]),
    ];
    cordum.others.extend(more);

    // Submit the job through the dashboard, to test that it proxies the request and adds the API key.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let ended = wait_until("a job handed to the dashboard ends", Duration::from_secs(20), || {
        runtime.block_on(job_through(dashboard)).map_err(|error| error.to_string())
    });
    assert_eq!(ended, "SUCCEEDED");
    let metric = |port: u16, wanted: &str| {
        wait_until(wanted, Duration::from_secs(10), || {
            let text = test_servers::http_get(port, "/metrics").map_err(|error| error.to_string())?;
            if text.contains(wanted) { Ok(()) } else { Err(text) }
        });
    };
    metric(
        cordum.ports["gateway METRICS_ADDR"],
        "cordum_http_requests_total{method=\"POST\",path=\"/api/v1/jobs\",status=\"202\"}",
    );
    metric(cordum.ports["gateway METRICS_ADDR"], "cordum_safety_evaluations_total{decision=\"allow\"}");
    metric(workflow, "cordum_workflow_job_ends_total{} 1");
    for port in [cordum.ports["gateway HTTP_ADDR"], workflow, dashboard] {
        assert!(test_servers::http_get(port, "/health").unwrap().starts_with("HTTP/1.0 200"), "port {port}");
    }
    for port in [cordum.ports["gateway GRPC_ADDR"], cordum.ports["kernel GRPC_ADDR"], context] {
        wait_until("the gRPC port is open", Duration::from_secs(20), || {
            std::net::TcpStream::connect(("127.0.0.1", port)).map_err(|error| error.to_string())
        });
        assert!(test_servers::grpc_serving(port), "gRPC on port {port}");
    }
    for process in cordum.schedulers.iter_mut().chain(&mut cordum.others) {
        assert_eq!(process.terminate(), Some(0), "{}", process.log());
    }
}

fn http_client() -> reqwest::Client {
    reqwest::Client::builder().no_proxy().build().unwrap()
}

/// Submits a job to this port and returns its last state.
async fn job_through(port: u16) -> Result<String, reqwest::Error> {
    let url = format!("http://127.0.0.1:{port}/api/v1/jobs");
    let client = http_client();
    let accepted = client.post(&url).json(&json!({"topic": "job.default"})).send().await?.error_for_status()?;
    let accepted: serde_json::Value = accepted.json().await?;
    let url = format!("{url}/{}", accepted["id"].as_str().unwrap_or_default());
    let until = std::time::Instant::now() + Duration::from_secs(30);
    loop {
        let job: serde_json::Value = client.get(&url).send().await?.json().await?;
        let state = job["state"].as_str().unwrap_or_default();
        if state == "SUCCEEDED" || std::time::Instant::now() >= until {
            return Ok(state.to_owned());
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

fn job_that_policy_forbids_is_refused_and_a_stranger_is_not_let_in() {
    require(&["redis-server", "nats-server"]);
    let redis = Single::start();
    let nats = Nats::single();
    let directory = tempfile::tempdir().unwrap();
    let policy = directory.path().join("safety.yaml");
    std::fs::write(&policy, "rules: [{topic: job.forbidden, decision: deny}]").unwrap();
    let setting = ("SAFETY_FILE".to_owned(), policy.display().to_string());
    let cordum = Cordum::start([redis.env(), nats.env(), vec![setting]].concat());
    let url = format!("http://127.0.0.1:{}/api/v1/jobs", cordum.ports["gateway HTTP_ADDR"]);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let post = |key: &str, topic: &str| {
        let request = http_client().post(&url).header("authorization", format!("Bearer {key}"));
        let request = request.json(&json!({"topic": topic}));
        runtime.block_on(async { request.send().await.map(|answer| answer.status().as_u16()) })
    };
    // The gateway answers 503 until the safety kernel listens.
    wait_until("a job is accepted", Duration::from_secs(20), || match post("a-key", "job.fine") {
        Ok(202) => Ok(()),
        other => Err(format!("{other:?}")),
    });
    assert_eq!(post("a-key", "job.forbidden").unwrap(), 403);
    assert_eq!(post("a-key", "sys.job.ended").unwrap(), 400);
    assert_eq!(post("another-key", "job.fine").unwrap(), 401);
}

fn gateway_without_key_ends_at_once_and_says_why() {
    let directory = tempfile::tempdir().unwrap();
    let env = [("API_KEY".to_owned(), String::new())];
    let mut gateway = Process::start("gateway", directory.path(), PROGRAM, &strings(&["stub", "gateway"]), &env);
    wait_until("the gateway complains", Duration::from_secs(5), || {
        let log = gateway.log();
        if log.contains("API_KEY is not set") { Ok(()) } else { Err(log) }
    });
    assert_eq!(gateway.exit_code(), Some(1));
}

fn scheduler_that_cannot_reach_redis_ends_and_says_why() {
    let directory = tempfile::tempdir().unwrap();
    let env = [
        ("REDIS_URL".to_owned(), format!("redis://127.0.0.1:{}", free_port())),
        ("STARTUP_DEADLINE_MS".to_owned(), "500".to_owned()),
    ];
    let mut scheduler = Process::start("scheduler", directory.path(), PROGRAM, &strings(&["stub", "scheduler"]), &env);
    assert_eq!(scheduler.exit_code(), Some(1));
    assert!(scheduler.log().contains("redis could not be reached within 500ms"), "{}", scheduler.log());
}

fn dashboard_starts_where_there_are_no_certificate_authorities() {
    let directory = tempfile::tempdir().unwrap();
    let port = free_port();
    let nowhere = directory.path().join("none").display().to_string();
    let env = [
        ("SSL_CERT_FILE", nowhere.clone()),
        ("SSL_CERT_DIR", nowhere),
        ("API_KEY", "key".to_owned()),
        ("HTTP_ADDR", format!("127.0.0.1:{port}")),
    ];
    let env = env.map(|(name, value)| (name.to_owned(), value));
    let arguments = strings(&["stub", "dashboard"]);
    let mut dashboard = Process::start("dashboard", directory.path(), PROGRAM, &arguments, &env);
    wait_until("the dashboard listens", Duration::from_secs(10), || {
        dashboard.assert_running();
        std::net::TcpStream::connect(("127.0.0.1", port)).map(drop).map_err(|error| error.to_string())
    });
}

fn unknown_service_is_a_usage_error_with_a_suggestion() {
    crate::support::finish(std::process::Command::new(PROGRAM).args(["stub", "gatway"])).assert_stderr(2, &["gateway"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        every_accepted_job_ends_once_though_redis_nats_and_a_scheduler_die,
        #[slow]
        frozen_redis_primary_delays_jobs_and_loses_none,
        base_overlay_works_and_a_job_deleted_from_redis_is_found_lost,
        every_service_answers_on_its_ports_and_ends_on_term,
        job_that_policy_forbids_is_refused_and_a_stranger_is_not_let_in,
        gateway_without_key_ends_at_once_and_says_why,
        scheduler_that_cannot_reach_redis_ends_and_says_why,
        dashboard_starts_where_there_are_no_certificate_authorities,
        unknown_service_is_a_usage_error_with_a_suggestion,
    ]
}
