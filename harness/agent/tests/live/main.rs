//! The agent as a program, against real servers and processes. One test program for all: linking takes longer than most of
//! these tests.

mod contained;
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
    contained::redis_that_is_stopped_and_started_loses_nothing,
    contained::redis_that_pauses_leaves_requests_unanswered_and_loses_nothing,
    contained::redis_that_is_killed_keeps_what_it_wrote_to_disk,
    contained::redis_that_kept_its_data_in_memory_is_found_out_when_it_is_killed,
    contained::nats_that_is_stopped_and_started_loses_nothing,
    contained::nats_that_pauses_leaves_publishes_unanswered_and_loses_nothing,
    contained::nats_that_is_killed_keeps_what_it_acknowledged,
    contained::nats_that_comes_back_without_its_stream_is_found_out,
    etcd::without_a_quorum_nothing_is_acknowledged_and_everything_is_kept,
    etcd::known_keys_have_their_revisions_again_once_restored,
    jobs::jobs_of_a_killed_worker_are_done_by_others,
    jobs::jobs_that_were_confirmed_before_the_work_are_found_lost,
    jobs::jobs_that_a_starting_worker_takes_from_others_are_found_done_twice,
    jobs::jobs_that_are_run_twice_and_end_once_are_found,
    jobs::deleted_tables_come_back_with_a_new_job_and_not_by_an_idle_worker,
    migrations::another_run_completes_what_a_killed_one_has_begun,
    migrations::half_of_a_step_that_stays_is_in_the_way_of_another_run,
    nats::death_of_the_streams_leader_loses_nothing_that_was_acknowledged,
    nats::durable_consumer_gets_every_message_though_the_streams_leader_dies,
    nats::without_quorum_nothing_is_acknowledged,
    nats::messages_of_another_client_in_the_same_stream_are_not_judged,
    nats::messages_of_a_stream_that_is_gone_are_found_lost,
    nats::message_taken_from_the_stream_is_found_lost,
    node::traffic_is_cut_counted_and_restored,
    node::what_is_started_in_a_held_container_stands_still_until_it_is_released,
    node::without_renewal_everything_is_undone,
    node::an_agent_that_was_killed_leaves_nothing_that_the_next_does_not_undo,
    node::told_to_end_it_undoes_everything_first,
    postgres::database_that_is_killed_keeps_what_it_committed,
    postgres::database_that_begins_anew_is_found_out,
    postgres::transfer_that_is_there_in_part_is_found_out,
    postgres::known_data_is_gone_once_wiped_and_the_same_once_restored,
    postgres::server_that_does_not_archive_its_log_says_so,
    redis::failover_loses_no_confirmed_write_and_shows_as_a_gap_of_one_shard,
    redis::frozen_primary_that_comes_back_takes_no_confirmed_write_with_it,
    redis::view_tells_links_timeouts_and_what_writes_come_to,
    redis::primary_that_forgets_is_found_out,
    redis::single_server_works_and_ends_on_term_with_a_summary,
    redis::keys_of_an_earlier_client_of_the_same_name_are_no_phantoms_but_a_strange_one_is,
    redis::lost_server_makes_a_final_state_that_cannot_be_read_not_a_loss,
    tools::stream_comes_back_from_its_backup_on_one_server,
    tools::stream_comes_back_from_its_backup_on_a_cluster_with_tls,
    tools::backup_of_a_stream_that_is_not_there_fails_and_says_so,
    tools::scripts_make_streams_consumers_and_buckets_and_use_them,
    tools::a_request_is_answered_through_a_context,
    tools::server_under_another_name_is_not_trusted,
    tools::bad_command_line_is_told_apart_from_failure,
    tools::workload_goes_on_and_ends_well_though_nobody_reads_its_output,
    tools::http_works_where_there_are_no_certificate_authorities,
    tools::listener_answers_http_and_grpc_health_on_every_port_until_term,
    tools::listener_in_place_of_a_job_ends_at_once,
    services::plain_stores_answer_while_they_are_there,
    services::a_sentinel_leads_to_the_primary,
];
