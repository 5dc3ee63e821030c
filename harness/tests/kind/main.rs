//! Tests the kind provider without kind or Docker: fake programs record their calls and fail on demand. The embedded
//! cluster serves the API.
//!
//! - [`machine`]: the fake programs
//! - [`refused`], [`steps`], [`whole`], [`ended`]: runs that are refused, fail to launch, complete, or are killed or
//!   interrupted
//! - [`nodes`]: leftover node faults; [`orphans`]: unrecorded clusters

#[allow(dead_code)] // not every test uses all of it
#[path = "../support/mod.rs"]
mod support;

mod ended;
mod machine;
mod nodes;
mod orphans;
mod refused;
mod steps;
mod whole;

live_test::main_of_waiting_tests![
    ended::nodes_that_are_not_ready_hold_the_run_up_and_a_killed_run_is_cleaned_up,
    ended::clean_terminates_kind_create_of_a_killed_run,
    ended::an_interrupt_cancels_kind_create_at_once,
    ended::late_nodes_are_removed_after_an_interrupt,
    ended::late_nodes_are_removed_after_kind_fails,
    ended::clean_removes_late_nodes_of_a_killed_run,
    ended::an_interrupt_cancels_any_step_at_once,
    ended::an_interrupted_run_deletes_its_cluster,
    orphans::clusters_without_a_record_are_deleted_only_with_yes,
    orphans::unrecorded_clusters_of_local_dead_runs_are_deleted,
    orphans::clean_reports_a_damaged_journal_and_does_the_rest,
    orphans::a_docker_failure_is_reported_only_with_cluster_kind,
    nodes::clean_heals_node_faults_of_a_killed_run,
    refused::all_missing_programs_are_reported_and_nothing_is_started,
    refused::an_outdated_program_is_reported_with_the_required_version,
    refused::missing_images_are_listed_before_anything_is_started,
    refused::invalid_options_are_reported_before_anything_is_started,
    refused::a_recent_kind_is_required_only_for_pinned_images,
    steps::a_failed_step_is_reported_and_nothing_is_left,
    steps::an_invalid_kubeconfig_is_reported_and_nothing_is_left,
    steps::a_failed_deletion_is_reported_and_retried_by_clean,
    steps::node_and_agent_timeouts_are_reported_and_nothing_is_left,
    steps::deletion_falls_back_to_labels_and_reports_stuck_containers,
    steps::image_load_failures_are_reported_and_nothing_is_left,
    whole::a_whole_run_creates_loads_and_deletes,
    whole::a_retained_cluster_is_listed_and_deleted_by_name,
    whole::two_clusters_run_in_parallel_and_both_are_deleted,
    whole::three_control_planes_are_requested_and_awaited,
];
