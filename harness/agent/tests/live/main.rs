//! Tests the agent binary against real servers and processes. All tests share one binary, since linking takes longer
//! than most of them.

mod etcd;
mod jobs;
mod migrations;
mod nats;
mod node;
mod postgres;
mod redis;
mod services;
mod tools;

use test_servers::agent::Agent;

const PROGRAM: &str = env!("CARGO_BIN_EXE_gauntlet-agent");
const AGENT: Agent = Agent(PROGRAM);

live_test::main_of_waiting_tests![
    etcd::without_a_quorum_nothing_is_acknowledged_and_everything_is_kept,
    etcd::known_keys_have_their_revisions_again_once_restored,
    jobs::jobs_of_a_killed_worker_are_done_by_others,
    jobs::jobs_that_were_confirmed_before_the_work_are_found_lost,
    jobs::jobs_that_a_starting_worker_takes_from_others_are_found_done_twice,
    jobs::jobs_that_are_run_twice_and_end_once_are_found,
    jobs::deleted_tables_come_back_with_a_new_job_and_not_by_an_idle_worker,
    migrations::another_run_completes_what_a_killed_one_has_begun,
    migrations::half_applied_step_fails_the_next_run,
    nats::death_of_the_streams_leader_loses_nothing_that_was_acknowledged,
    nats::durable_consumer_gets_every_message_though_the_streams_leader_dies,
    nats::consumer_with_a_backlog_is_drained_to_the_end,
    nats::without_quorum_nothing_is_acknowledged,
    nats::messages_of_another_client_in_the_same_stream_are_not_judged,
    nats::messages_of_a_stream_that_is_gone_are_found_lost,
    nats::message_taken_from_the_stream_is_found_lost,
    node::traffic_is_cut_counted_and_restored,
    node::restarted_container_is_stopped_until_released,
    node::lease_expiry_heals_all_faults,
    node::next_agent_heals_the_faults_of_a_killed_one,
    node::sigterm_heals_all_faults_before_exit,
    postgres::killed_database_keeps_committed_writes,
    postgres::reinitialized_database_is_detected,
    postgres::partial_transfer_is_detected,
    postgres::dataset_is_wiped_and_restored_unchanged,
    postgres::disabled_wal_archiving_is_reported,
    redis::failover_loses_no_confirmed_write_and_shows_as_a_gap_of_one_shard,
    redis::thawed_primary_loses_no_confirmed_write,
    redis::view_reports_links_timeouts_and_writable_slots,
    redis::data_loss_on_primary_is_detected,
    redis::single_server_workload_exits_on_sigterm_with_a_summary,
    redis::keys_of_an_earlier_client_are_not_phantoms_but_unknown_keys_are,
    redis::unreadable_final_state_is_not_data_loss,
    tools::stream_comes_back_from_its_backup_on_one_server,
    tools::stream_comes_back_from_its_backup_on_a_cluster_with_tls,
    tools::backup_of_a_missing_stream_fails_with_a_message,
    tools::scripts_make_streams_consumers_and_buckets_and_use_them,
    tools::a_request_is_answered_through_a_context,
    tools::server_under_another_name_is_not_trusted,
    tools::usage_errors_and_failures_have_different_exit_codes,
    tools::workload_survives_closed_stdout,
    tools::http_works_where_there_are_no_certificate_authorities,
    tools::listener_answers_http_and_grpc_health_on_every_port_until_term,
    tools::listener_in_place_of_a_job_exits_immediately,
    services::plain_stores_respond_while_running,
    services::a_sentinel_leads_to_the_primary,
];
