//! Table-driven tests of Pod Security labels, rules and messages.

use serde_json::json;

use super::policy::Version;
use super::*;

const fn latest(level: Level) -> Standard {
    Standard { level, version: Version::LATEST }
}

/// The violations of a compliant restricted pod after overriding its container's `context` and its `spec`.
fn found(standard: Standard, context: Value, spec: Value) -> String {
    let mut container = json!({"name": "c", "securityContext": {"allowPrivilegeEscalation": false,
        "capabilities": {"drop": ["ALL"]}, "runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}}});
    for (field, value) in context.as_object().unwrap() {
        container["securityContext"][field] = value.clone();
    }
    let mut pod = json!({"containers": [container]});
    for (field, value) in spec.as_object().unwrap() {
        pod[field] = value.clone();
    }
    describe(&violations(standard, &json!({}), &pod))
}

#[test]
fn a_plain_pod_violates_the_restricted_standard_as_documented() {
    let pod = json!({"containers": [{"name": "nginx", "image": "nginx"}]});
    assert_eq!(
        describe(&violations(latest(Level::Restricted), &json!({}), &pod)),
        "allowPrivilegeEscalation != false (container \"nginx\" must set \
         securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (container \"nginx\" must set \
         securityContext.capabilities.drop=[\"ALL\"]), runAsNonRoot != true (pod or container \"nginx\" must set \
         securityContext.runAsNonRoot=true), seccompProfile (pod or container \"nginx\" must set \
         securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")"
    );
    assert_eq!(violations(latest(Level::Baseline), &json!({}), &pod), []);
}

#[test]
fn baseline_rules_hold_on_both_levels() {
    for (context, spec, expected) in [
        (json!({}), json!({}), ""),
        (
            json!({"privileged": true}),
            json!({}),
            "privileged (container \"c\" must not set securityContext.privileged=true)",
        ),
        (json!({}), json!({"hostNetwork": true, "hostPID": true}), "host namespaces (hostNetwork=true, hostPID=true)"),
        (
            json!({"procMount": "Unmasked"}),
            json!({}),
            "procMount (container \"c\" must not set securityContext.procMount to \"Unmasked\")",
        ),
        (
            json!({"seLinuxOptions": {"type": "spc_t", "user": "u"}}),
            json!({}),
            "seLinuxOptions (container \"c\" set forbidden securityContext.seLinuxOptions: type \"spc_t\"; user may not be set)",
        ),
        (
            json!({"appArmorProfile": {"type": "Unconfined"}}),
            json!({}),
            "forbidden AppArmor profile (container \"c\" must not set AppArmor profile type to \"Unconfined\")",
        ),
        (
            json!({}),
            json!({"securityContext": {"sysctls": [{"name": "kernel.msgmax"}, {"name": "net.ipv4.tcp_rmem"}]}}),
            "forbidden sysctls (kernel.msgmax)",
        ),
        (
            json!({"seccompProfile": {"type": "Unconfined"}}),
            json!({"securityContext": {"seccompProfile": {"type": "Unconfined"}}}),
            "seccompProfile (pod and container \"c\" must not set securityContext.seccompProfile.type to \"Unconfined\")",
        ),
    ] {
        for level in [Level::Baseline, Level::Restricted] {
            assert_eq!(found(latest(level), context.clone(), spec.clone()), expected, "{level:?}");
        }
        assert_eq!(found(latest(Level::Privileged), context, spec), "");
    }
}

#[test]
fn stricter_rules_take_the_place_of_weaker_ones() {
    let volumes = json!({"volumes": [{"name": "v", "hostPath": {"path": "/"}}, {"name": "n", "nfs": {}}]});
    let added = json!({"capabilities": {"drop": ["ALL"], "add": ["SYS_ADMIN", "CHOWN"]}});
    for (level, context, spec, expected) in [
        (Level::Baseline, json!({}), volumes.clone(), "hostPath volumes (volume \"v\")"),
        (
            Level::Restricted,
            json!({}),
            volumes,
            "restricted volume types (volumes \"v\", \"n\" use restricted volume types \"hostPath\", \"nfs\")",
        ),
        (
            Level::Baseline,
            added.clone(),
            json!({}),
            "non-default capabilities (container \"c\" must not include \"SYS_ADMIN\" in securityContext.capabilities.add)",
        ),
        (
            Level::Restricted,
            added,
            json!({}),
            "unrestricted capabilities (container \"c\" must not include \"CHOWN\", \"SYS_ADMIN\" in \
             securityContext.capabilities.add)",
        ),
        (
            Level::Restricted,
            json!({"runAsUser": 0}),
            json!({}),
            "runAsUser=0 (container \"c\" must not set runAsUser=0)",
        ),
        (
            Level::Restricted,
            json!({"runAsNonRoot": false}),
            json!({}),
            "runAsNonRoot != true (container \"c\" must not set securityContext.runAsNonRoot=false)",
        ),
        (Level::Restricted, json!({"runAsUser": 0, "runAsNonRoot": null}), json!({"hostUsers": false}), ""),
    ] {
        assert_eq!(found(latest(level), context, spec), expected, "{level:?}");
    }
}

#[test]
fn ports_and_probes_of_all_containers_are_reported_together() {
    let port = |name: &str, port: u16| {
        json!({"name": name, "ports": [{"hostPort": port}],
        "livenessProbe": {"httpGet": {"host": "8.8.8.8"}}})
    };
    let pod = json!({"initContainers": [port("a", 80)], "containers": [port("b", 443)]});
    assert_eq!(
        describe(&violations(latest(Level::Baseline), &json!({}), &pod)),
        "hostPort (containers \"a\", \"b\" use hostPorts 443, 80), hostProbesOrHostLifecycle (containers \"a\", \"b\" \
         use hostProbeOrHostLifecycle \"8.8.8.8\")"
    );
}

#[test]
fn older_versions_omit_later_rules() {
    let keepalive = json!({"securityContext": {"sysctls": [{"name": "net.ipv4.tcp_fin_timeout"}]}});
    for (minor, expected) in [(28, "forbidden sysctls (net.ipv4.tcp_fin_timeout)"), (29, "")] {
        let standard = Standard { level: Level::Restricted, version: Version(minor) };
        assert_eq!(found(standard, json!({}), keepalive.clone()), expected, "{standard}");
    }
    let standard = Standard { level: Level::Restricted, version: Version(7) };
    assert_eq!(found(standard, json!({"allowPrivilegeEscalation": true, "runAsUser": 0}), json!({})), "");
}

#[test]
fn labels_choose_level_and_version_for_each_mode() {
    let labels = |pairs: &[(&str, &str)]| {
        pairs.iter().map(|(k, v)| (format!("pod-security.kubernetes.io/{k}"), (*v).to_owned())).collect()
    };
    let (policy, causes) =
        Policy::of(&labels(&[("enforce", "baseline"), ("enforce-version", "v1.30"), ("warn", "restricted")]));
    assert_eq!(
        [policy.enforce, policy.warn, policy.audit].map(|s| s.to_string()),
        ["baseline:v1.30", "restricted:latest", "privileged:latest"]
    );
    assert!(causes.is_empty());
    let (policy, causes) = Policy::of(&labels(&[("enforce", "strict"), ("warn", "x"), ("warn-version", "v1.01")]));
    assert_eq!([policy.enforce.level, policy.warn.level], [Level::Restricted, Level::Privileged]);
    let texts: Vec<&str> = causes.iter().map(|cause| object::str_at(cause, "/message")).collect();
    assert_eq!(
        texts,
        [
            "Invalid value: \"strict\": must be one of privileged, baseline, restricted",
            "Invalid value: \"x\": must be one of privileged, baseline, restricted",
            "Invalid value: \"v1.01\": must be \"latest\" or \"v1.x\"",
        ]
    );
}

#[test]
fn pods_that_violate_the_same_rules_share_a_warning() {
    let violation = |reason| Violation { reason, detail: "d".into() };
    let pods = [
        ("b", vec![violation("privileged")]),
        ("a", vec![violation("privileged")]),
        ("c", vec![violation("hostPort"), violation("privileged")]),
        ("d", vec![]),
    ];
    assert_eq!(
        warnings_of("ns", latest(Level::Baseline), pods.into_iter()),
        [
            "existing pods in namespace \"ns\" violate the new PodSecurity enforce level \"baseline:latest\"",
            "a (and 1 other pod): privileged",
            "c: hostPort, privileged",
        ]
    );
}

#[test]
fn each_mode_judges_by_its_own_standard() {
    let pod = json!({"spec": {"containers": [{"name": "c"}], "hostPID": true}});
    for (mode, expected) in [("audit", [true, false, false]), ("warn", [false, false, true])] {
        let labels = [(format!("pod-security.kubernetes.io/{mode}"), "baseline".to_owned())].into_iter().collect();
        assert_eq!(by_mode(&Policy::of(&labels).0, &pod).map(|text| text.is_some()), expected, "{mode}");
    }
}
