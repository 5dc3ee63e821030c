//! Declares the kinds of checks that the engine performs itself or treats specially. Every other kind is declared
//! beside the code that judges it.

use gauntlet_recording::check_kinds;

check_kinds! {
    pub ALWAYS_A_POD = "always-a-pod", "{subject} always has a ready pod{during}";
    pub PVC_USED = "pvc-used", "{subject} has files on its PVC", "{finding}";
    pub JOB_ENDS = "job-ends", "{subject} completes";
    pub MANIFESTS_ACCEPTED = "manifests-accepted", "the API accepts every object";
    pub SLOTS_SERVED = "slots-served", "all hash slots are served while the primary is down",
        "not every slot was served without {subject}: {finding}";
    pub STAYS_READY = "stays-ready", "pods of {subject} stay ready and do not restart";
    pub STEADY_STATE = "steady-state", "the system returns to its steady state{after}",
        "the system did not return to its steady state{after}: {finding}";
    pub WORKLOAD_STARTS = "workload-starts", "{subject} starts and becomes ready";
    pub SERVICE_ANSWERS = "service-answers", "the Service {subject} answers{during}",
        "the Service {subject} does not answer: {finding}";
}
