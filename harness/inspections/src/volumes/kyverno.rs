//! Evaluates a Kyverno policy for a pod with `kyverno apply`, on clusters where Kyverno does not run.
//! This shows what the policy says, and not that a cluster enforces it.

use gauntlet_cluster::host::programs;
use gauntlet_confinement::Confined;
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use gauntlet_core::manifests::list;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

/// How a refusal begins.
pub const DENIED: &str = "the Kyverno CLI denies the pod";

/// The CLI with a policy.
pub struct Kyverno<'a> {
    policy: &'a Value,
}

impl<'a> Kyverno<'a> {
    /// `None` if the policy is not Kyverno's, or the CLI is not installed.
    pub fn for_policy(policy: &'a Value) -> Option<Self> {
        let is_its = policy["apiVersion"].as_str().is_some_and(|version| version.starts_with("kyverno.io/"));
        (is_its && programs::find("kyverno").is_some()).then_some(Self { policy })
    }

    /// Why Kyverno would refuse the pod; `None` if it would admit it.
    ///
    /// # Errors
    /// The CLI does not run, or prints no report.
    pub async fn refusal(&self, pod: &Pod) -> Result<Option<String>, Error> {
        let kyverno = Confined::new("kyverno")?;
        kyverno.write("policy.yaml", self.policy.to_string())?;
        kyverno.write("pod.yaml", json!(pod).to_string())?;
        // A rule that only audits refuses nothing: `--audit-warn` reports it as a warning.
        let arguments = "apply policy.yaml --resource pod.yaml --audit-warn --policy-report --output-format json";
        let output = kyverno.output(arguments.split(' ')).await?.with_context(|| "cannot run kyverno")?;
        let text = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
        refusal_in(&text, output.status.success())
    }
}

/// The refusal in the CLI's output. Where no rule matches the pod, it succeeds without a report.
fn refusal_in(output: &str, has_succeeded: bool) -> Result<Option<String>, Error> {
    let reports: Vec<Value> = output.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
    let failed = reports.iter().flat_map(|report| list(report, "results")).find(|result| result["result"] == "fail");
    match failed {
        Some(result) => Ok(Some(format!("{DENIED}: {}", result["message"].as_str().unwrap_or_default()))),
        None if has_succeeded => Ok(None),
        None => Err(Error::harness(format!("kyverno cannot evaluate the policy: {}", output.trim()))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_failed_rule_refuses_a_pod() {
        let report = |result: &str| json!({"results": [{"result": result, "message": "not yours"}]}).to_string();
        for (output, has_succeeded, expected) in [
            (report("fail"), false, Some(Some(format!("{DENIED}: not yours")))),
            (report("pass"), true, Some(None)),
            (report("warn"), true, Some(None)),
            (String::new(), true, Some(None)),
            (report("error"), false, None),
            ("Error: unknown flag".to_owned(), false, None),
        ] {
            assert_eq!(refusal_in(&output, has_succeeded).ok(), expected, "{output}");
        }
    }
}
