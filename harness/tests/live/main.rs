//! Runs as people make them, on embedded clusters: needs root. One test program for all, since they mostly wait: so they wait at the same
//! time, and the program is linked once. Those that take longest come first.

#[path = "../support/host.rs"]
mod machine;
#[allow(dead_code)] // not every function is used here
#[path = "../support/mod.rs"]
mod support;

mod diagnostics_secrets;
mod existing_cluster;
mod init;
mod manifests;
mod ordinary_user;
mod outside;
mod remarks;
mod setup_fails;

live_test::main_of_waiting_tests![
    ordinary_user::an_ordinary_user_gets_the_verdicts_of_demanding_scenarios,
    init::a_broken_guess_is_a_note_and_fails_once_it_is_confirmed,
    outside::clients_are_answered_over_every_protocol,
    outside::another_certificate_than_that_of_the_ingress_is_found,
    outside::a_route_that_its_controller_refuses_is_found_though_a_proxy_answers,
    manifests::hooks_of_a_chart_are_made_anew_by_an_upgrade,
    manifests::an_upgrade_is_judged_by_what_becomes_of_the_release_before,
    manifests::a_known_failure_fails_the_run_until_it_is_accepted,
    manifests::a_mistake_is_shown_where_it_is_made,
    manifests::what_names_no_namespace_is_put_into_the_one_that_is_given,
    manifests::a_chart_is_rendered_with_the_values_that_are_given,
    manifests::a_healthy_deployment_passes_and_what_was_made_up_is_said,
    manifests::a_reference_that_leads_nowhere_fails_the_deployment,
    manifests::a_service_that_does_not_answer_keeps_no_other_from_being_judged,
    manifests::a_misspelt_official_image_gets_no_stand_in,
    manifests::pods_write_to_this_machine_only_where_that_is_allowed,
    manifests::images_of_tools_have_what_scripts_use,
    manifests::manifests_are_taken_from_standard_input,
    existing_cluster::only_what_is_agreed_to_and_free_is_touched_and_all_of_it_goes,
    existing_cluster::what_a_killed_run_left_is_found_by_its_label,
    existing_cluster::running_clusters_are_not_dead_to_others,
    existing_cluster::kubectl_applies_lists_and_talks_to_containers_over_pipes_and_terminals,
    existing_cluster::a_role_with_all_that_is_listed_is_enough_and_a_gap_of_a_power_skips_only_who_needs_it,
    ordinary_user::an_ordinary_user_gets_a_verdict,
    diagnostics_secrets::no_planted_secret_is_in_the_run_folder_or_was_said,
    diagnostics_secrets::another_scanner_finds_no_secret_in_the_run_folder,
    init::what_cannot_be_read_is_bad_input_and_nothing_is_written,
    init::a_kustomization_that_does_not_render_is_bad_input,
    init::a_contract_that_is_there_is_replaced_only_when_told_so,
    init::an_overlay_is_referred_to,
    init::only_a_proposal_that_is_there_is_accepted,
    init::a_folder_of_manifests_gets_a_kustomization_that_refers_to_them,
    remarks::what_does_not_fit_the_contract_or_the_cluster_is_said_before_there_is_a_cluster,
    remarks::a_contract_without_promises_is_compared_with_the_manifests_too,
    setup_fails::an_overlay_that_does_not_render_is_bad_input,
    setup_fails::a_deployment_with_a_manifest_that_the_api_refuses_has_failed,
    setup_fails::an_image_that_an_embedded_cluster_does_not_have_says_nothing_of_the_deployment,
    setup_fails::a_port_that_is_taken_is_bad_input,
    setup_fails::a_user_without_subordinate_ids_is_told_what_to_do,
    setup_fails::a_folder_that_cannot_hold_reports_is_bad_input,
    setup_fails::a_full_disk_is_said,
];
