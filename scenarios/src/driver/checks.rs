//! The checks and findings that the scenarios of several kinds of stores share.

use gauntlet_core::words::list;
use gauntlet_core::{check_kinds, findings};

check_kinds! {
    pub MEMBERS_AGREE = "members-agree", "all members of {subject} form one cluster with one leader";
    pub MEMBERS_CATCH_UP = "members-catch-up", "all members of {subject} have caught up{after}";
    pub ONE_PRIMARY = "one-primary", "{subject} has one primary at a time",
        "{subject} was split between several primaries, which accept different writes{after}: {finding}";
    pub PRIMARY_REJOINS = "primary-rejoins", "the old primary rejoins as a replica in sync",
        "{subject} did not become an in-sync replica once it could start again: {finding}";
    pub REPLICAS_IN_SYNC = "replicas-in-sync", "every replica is in sync with its primary";
    pub REPLICA_TAKEOVER = "replica-takeover", "a replica takes over from the lost primary",
        "no replica took over from {subject} in time: {finding}";
    pub SURVIVORS_KEEP_RUNNING = "survivors-keep-running", "no other container restarts{during}";
}

findings! {
    pub Primaries { members: Vec<String> } = "primaries" => match &members[..] {
        [one] => format!("{one} alone"),
        all => format!("{} at the same time", list(all)),
    };
    pub TakenOver { by: String } = "taken-over" => format!("{by} took over");
    pub NoMemberAnswered = "no-member-answered" => "no other node reported its view of the cluster";
    pub NoStore { store_type: &'static str } = "no-store"
        => format!("this overlay has no {store_type} that clients use");
    pub NoFailover { store_type: &'static str } = "no-failover"
        => format!("this overlay has no {store_type} that is meant to survive the loss of a member");
    pub NoCli { store: String } = "no-cli" => format!("the contract does not say how to query {store} (`cli`)");
    pub NoWorkload { store: String } = "no-workload" => format!("this overlay has no workload for {store}");
}
