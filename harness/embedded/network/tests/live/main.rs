//! The network with real namespaces: needs root and `nft`.

mod basics;
mod cluster;
mod faults;
mod policies;
mod probe;
#[path = "../support/mod.rs"]
mod support;

live_test::main_of_waiting_tests![
    basics::pods_reach_each_other_and_see_the_true_source,
    basics::traffic_within_a_node_passes_the_forward_hook,
    basics::services_lead_to_ready_endpoints_and_refuse_without,
    basics::an_update_of_service_rules_that_was_held_up_is_recorded_as_late,
    basics::a_pod_reaches_itself_through_its_service,
    basics::dns_answers_pods_through_its_service,
    basics::clusters_with_equal_addresses_do_not_meet,
    basics::the_host_is_not_changed_and_a_sweep_leaves_nothing,
    basics::a_detached_pod_is_out_of_reach_and_its_address_is_not_given_to_the_next,
    faults::a_cut_affects_only_the_named_parties_until_it_is_healed,
    faults::a_connection_that_a_service_sent_to_a_lost_pod_stays_with_it,
    faults::a_cut_may_be_one_way_and_of_some_ports_only,
    faults::nodes_are_cut_with_their_pods_and_only_then_with_probes,
    faults::a_cut_follows_a_pod_that_comes_back_with_another_address,
    faults::loss_drops_its_share_and_a_rate_limit_drops_the_excess,
    faults::a_delay_affects_only_the_named_parties_until_it_is_healed,
    faults::delayed_packets_are_filtered_like_others,
    policies::connections_match_a_naive_reading_of_random_policies,
    policies::a_pod_that_starts_is_never_briefly_open,
    policies::changes_of_policies_and_labels_take_effect,
    policies::a_policy_change_cuts_established_connections,
    policies::policies_see_the_pods_behind_services_and_dns_as_a_pod,
    policies::a_new_pod_is_refused_until_it_is_known_as_a_peer,
];
