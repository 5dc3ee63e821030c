//! End-to-end runs on embedded clusters; needs root. The tests mostly wait, so they share one test binary: they run
//! concurrently and are linked once. The slowest come first.

#[path = "../support/host.rs"]
mod machine;
#[allow(dead_code)] // not every function is used here
#[path = "../support/mod.rs"]
mod support;

mod claims;
mod diagnostics_secrets;
mod existing_cluster;
mod images;
mod init;
mod manifests;
mod operators;
mod ordinary_user;
mod outside;
mod procedures;
mod remarks;
mod setup_fails;

live_test::main_of_waiting_tests![
    ordinary_user::an_ordinary_user_gets_the_verdicts_of_demanding_scenarios,
    operators::what_an_operator_creates_is_drained_and_requested_through_the_deployments_traefik,
    operators::a_webhook_that_must_admit_its_only_pod_fails_the_drain,
    operators::a_budget_that_an_operator_never_releases_fails_the_drain,
    operators::helm_installs_a_chart_whose_rule_and_webhooks_are_enforced,
    operators::a_release_is_qualified_on_each_version_in_one_report,
    operators::a_resource_for_which_nothing_is_created_is_named_and_inconclusive,
    operators::lint_judges_rules_of_definitions_unless_it_has_no_api_server,
    init::a_broken_unconfirmed_promise_fails_only_once_confirmed,
    existing_cluster::a_run_needs_confirmation_spares_foreign_namespaces_and_cleans_up,
    procedures::commands_are_shown_first_and_keep_to_the_namespaces_of_the_run,
    images::verdicts::an_image_that_crashes_fails_with_its_log,
    images::verdicts::an_image_that_exceeds_its_memory_limit_fails_with_that_cause,
    images::verdicts::an_image_that_cannot_be_had_is_inconclusive,
    images::verdicts::a_program_that_needs_a_host_outside_is_inconclusive_until_it_may_reach_it,
    images::containers::a_container_is_what_its_image_says,
    images::containers::an_ordinary_user_runs_an_image,
    claims::a_promise_about_what_is_not_deployed_is_broken,
    claims::a_promised_expectation_about_what_is_not_deployed_is_broken,
    claims::a_port_that_policies_close_is_not_reported_to_answer,
    claims::no_stand_in_is_reported_to_have_run_without_a_cluster,
    existing_cluster::without_an_image_for_the_agent_nothing_is_created,
    manifests::an_upgrade_is_judged_against_the_previous_release,
    manifests::a_healthy_deployment_passes_and_generated_secrets_are_reported,
    existing_cluster::the_listed_permissions_suffice_and_a_missing_one_skips_only_its_scenarios,
    manifests::pods_write_to_this_machine_only_where_that_is_allowed,
    ordinary_user::an_ordinary_user_gets_a_verdict,
    manifests::a_pod_that_exits_until_a_cached_nxdomain_expires_has_started,
    outside::clients_are_answered_over_every_protocol,
    outside::another_certificate_than_that_of_the_ingress_is_found,
    outside::a_promise_with_endpoints_that_have_no_address_is_partly_judged,
    outside::a_route_that_its_controller_refuses_is_found_though_a_proxy_answers,
    diagnostics_secrets::no_planted_secret_is_in_the_run_folder_or_output,
    manifests::an_upgrade_recreates_chart_hooks,
    manifests::a_failed_test_of_a_dependency_is_named_with_its_log_and_without_its_secret,
    manifests::a_known_failure_fails_the_run_until_it_is_accepted,
    manifests::a_mistake_is_reported_at_its_source_line,
    manifests::objects_without_a_namespace_get_the_given_one,
    manifests::a_chart_is_rendered_with_the_values_that_are_given,
    manifests::a_dangling_reference_fails_the_deployment,
    manifests::a_service_that_does_not_answer_keeps_no_other_from_being_judged,
    manifests::warnings_of_the_api_are_reported_with_their_objects,
    manifests::a_failure_to_start_is_reported_under_deployment_ready_whichever_scenario_was_selected,
    manifests::a_failure_with_an_invented_value_names_it_and_is_inconclusive,
    manifests::scenarios_without_a_cluster_need_no_programs,
    manifests::a_misspelt_official_image_gets_no_stand_in,
    manifests::images_of_tools_have_what_scripts_use,
    manifests::manifests_are_taken_from_standard_input,
    existing_cluster::orphans_of_a_killed_run_are_found_by_label,
    existing_cluster::other_users_do_not_list_running_clusters_as_dead,
    existing_cluster::kubectl_applies_lists_and_talks_to_containers_over_pipes_and_terminals,
    diagnostics_secrets::another_scanner_finds_no_secret_in_the_run_folder,
    images::registries::an_image_is_pulled_by_tag_by_digest_for_this_platform_and_from_a_mirror,
    images::registries::a_tag_that_does_not_exist_fails_with_the_words_of_the_registry,
    images::registries::a_password_comes_from_a_pull_secret_or_from_docker_and_reaches_no_report,
    images::registries::a_token_is_fetched_from_the_service_that_the_registry_names,
    images::registries::a_private_authority_and_plain_http_are_used_only_where_they_are_allowed,
    images::registries::a_download_that_breaks_off_or_lies_leaves_nothing_and_a_slow_one_shows_progress,
    images::cache::two_runs_pull_at_once_and_a_third_needs_no_registry,
    images::cache::the_cache_keeps_its_limit_and_can_be_emptied,
    images::hostile::a_hostile_layer_is_invalid_input_and_touches_nothing,
    images::hostile::a_layer_with_other_content_than_its_digest_is_refused,
    init::unreadable_manifests_are_invalid_input_and_nothing_is_written,
    init::a_kustomization_that_does_not_render_is_invalid_input,
    init::an_existing_contract_is_replaced_only_with_force,
    init::an_overlay_is_referred_to,
    init::accept_requires_an_existing_proposal,
    init::a_folder_of_manifests_gets_a_kustomization_that_refers_to_them,
    remarks::mismatches_with_contract_or_cluster_are_reported_before_a_cluster_starts,
    remarks::an_omitted_field_has_the_default_of_the_api_server,
    remarks::a_contract_without_promises_is_compared_with_the_manifests_too,
    setup_fails::a_failure_to_start_names_the_policy_the_port_the_name_and_the_request,
    setup_fails::an_overlay_that_does_not_render_is_invalid_input,
    setup_fails::a_deployment_with_a_manifest_that_the_api_refuses_has_failed,
    setup_fails::an_image_missing_from_the_embedded_cluster_is_an_error_not_a_failure,
    setup_fails::a_port_in_use_is_invalid_input,
    setup_fails::a_user_without_subordinate_ids_gets_a_hint,
    setup_fails::an_unwritable_report_folder_is_invalid_input,
    setup_fails::a_full_disk_is_reported,
];
