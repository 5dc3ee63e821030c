//! The order in which a deployment is applied. A deployment consists of *inputs*: paths, or Flux or Argo CD
//! applications. Gauntlet starts to apply an input once the inputs that it depends on are up. Each input is applied in
//! phases, independently of the others. There is one phase for each Argo CD sync wave, and custom resources are applied
//! after the webhooks that admit them.

use futures::TryStreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use gauntlet_manifests::sync::{self, Step};
use gauntlet_manifests::{Manifest, custom};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use tokio_util::sync::CancellationToken;

/// Kinds that make the API server call a Service before it accepts a request.
const INTERCEPTING: [&str; 2] = ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"];

/// The tool whose ordering rules apply to an input.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rules {
    /// The rules of kubectl and Helm.
    Plain,
    /// As `Plain`, but later inputs also wait for this input's Jobs to complete.
    Flux,
    /// As `Flux`, but each sync wave also waits for the Jobs of the previous wave, and hooks are run.
    ArgoCd,
}

impl Rules {
    /// Infers the rules from annotations, for manifests that no Flux or Argo CD object declares.
    pub fn from_manifests(manifests: &[Manifest], is_chart: bool) -> Self {
        if !is_chart && manifests.iter().any(|manifest| sync::is_annotated(&manifest.object)) {
            Self::ArgoCd
        } else {
            Self::Plain
        }
    }
}

/// One source of manifests: a path on the command line, or a Flux or Argo CD application.
pub struct Input {
    objects: BTreeSet<[String; 3]>,
    rules: Rules,
    pub(crate) after: Vec<usize>,
    pub(crate) declaration: Option<Value>,
}

impl Input {
    /// `after` has the indices of the earlier inputs that must be up before this input is applied.
    pub fn new(manifests: &[Manifest], rules: Rules, after: Vec<usize>) -> Self {
        Self {
            objects: manifests.iter().map(|manifest| id(&manifest.object)).collect(),
            rules,
            after,
            declaration: None,
        }
    }

    /// Sets the Flux or Argo CD object that declares this input.
    #[must_use]
    pub fn declared_by(self, declaration: Option<Value>) -> Self {
        Self { declaration, ..self }
    }
}

fn id(object: &Value) -> [String; 3] {
    let metadata = &object["metadata"];
    [&object["kind"], &metadata["namespace"], &metadata["name"]]
        .map(|field| field.as_str().unwrap_or("default").to_owned())
}

/// The index of the first input that contains the object. `None` for objects that Gauntlet adds.
pub(crate) fn input_of(object: &Value, inputs: &[Input]) -> Option<usize> {
    let id = id(object);
    inputs.iter().position(|input| input.objects.contains(&id))
}

/// Whether an object is applied by the rules of Argo CD.
pub(crate) fn is_synced(object: &Value, inputs: &[Input]) -> bool {
    input_of(object, inputs).is_some_and(|at| inputs[at].rules == Rules::ArgoCd)
}

/// Objects that are applied together, and what happens before the next phase.
#[derive(Default)]
pub(crate) struct Phase {
    /// The indices of the earlier phases that must end before this one begins.
    after: Vec<usize>,
    pub objects: Vec<Value>,
    /// The objects of this phase that are Argo CD hooks.
    pub hooks: Vec<Value>,
    /// Whether the phase ends only when its workloads are up.
    pub is_awaited: bool,
    /// The Jobs and Pods that must succeed before the phase ends.
    pub ending: Vec<Value>,
    /// The hooks that are deleted when the phase ends.
    pub deleted: Vec<Value>,
}

impl Phase {
    fn new(objects: Vec<Value>, rules: Rules, after: Vec<usize>) -> Self {
        let ends = |object: &&Value| match object["kind"].as_str() {
            Some("Job") => rules != Rules::Plain,
            Some("Pod") => {
                rules == Rules::ArgoCd
                    && object["spec"]["restartPolicy"].as_str().is_some_and(|policy| policy != "Always")
            }
            _ => false,
        };
        let ending = objects.iter().filter(ends).cloned().collect();
        let hooks = objects.iter().filter(|object| rules == Rules::ArgoCd && sync::is_hook(object)).cloned().collect();
        Self { after, objects, hooks, is_awaited: true, ending, deleted: vec![] }
    }
}

/// Splits the objects into phases. The first phase has the namespaces and the objects that belong to no input.
pub(crate) fn split(objects: &[Value], inputs: &[Input]) -> Vec<Phase> {
    let manifests = Manifest::rendered(objects);
    let resources = custom::active(&manifests, true);
    let mut phases = vec![Phase::default()];
    let mut manifests_by_input = vec![Vec::new(); inputs.len()];
    for manifest in &manifests {
        match input_of(&manifest.object, inputs).filter(|_| manifest.kind() != "Namespace") {
            Some(at) => manifests_by_input[at].push(manifest),
            None => phases[0].objects.push(manifest.object.clone()),
        }
    }
    let mut last_phases: Vec<usize> = Vec::new();
    for (at, input) in inputs.iter().enumerate() {
        let first = phases.len();
        let mut after: Vec<usize> =
            [0].into_iter().chain(input.after.iter().map(|earlier| last_phases[*earlier])).collect();
        for group in groups(&manifests_by_input[at], input.rules, &resources) {
            phases.push(Phase::new(group, input.rules, after));
            after = vec![phases.len() - 1];
        }
        let hooks: Vec<Value> = phases[first..].iter().flat_map(|phase| phase.hooks.clone()).collect();
        let last = phases.len() - 1;
        phases[last].is_awaited = !hooks.is_empty() || inputs.iter().any(|input| input.after.contains(&at));
        phases[last].deleted = hooks.into_iter().filter(sync::is_deleted_afterwards).collect();
        last_phases.push(last);
    }
    if let [first, only] = &mut phases[..] {
        // Only one phase follows the first, so there is no order to keep. Apply everything at once.
        only.objects.splice(..0, first.objects.drain(..));
    }
    phases
}

/// Runs `work` for each phase as soon as the phases that it depends on have ended.
///
/// # Errors
/// The first error, and the phases that had not begun by then.
pub(crate) async fn advance<'a, E>(
    phases: &'a [Phase],
    work: Vec<BoxFuture<'_, Result<(), E>>>,
) -> Result<(), (E, Vec<&'a Phase>)> {
    let ended = &Vec::from_iter(phases.iter().map(|_| CancellationToken::new()));
    let mut all = Vec::new();
    for (at, work) in work.into_iter().enumerate() {
        all.push(async move {
            for earlier in &phases[at].after {
                ended[*earlier].cancelled().await;
            }
            work.await.map(|()| ended[at].cancel())
        });
    }
    // Unlike `try_join_all`, this returns an error at once, even if earlier futures in the list are still running.
    let result = FuturesUnordered::from_iter(all).try_collect::<()>().await;
    let waits = |phase: &&Phase| phase.after.iter().any(|at| !ended[*at].is_cancelled());
    result.map_err(|error| (error, phases.iter().filter(waits).collect()))
}

/// Splits the objects of one input into groups that are applied one after the other. Returns at least one group.
fn groups(manifests: &[&Manifest], rules: Rules, resources: &[&Manifest]) -> Vec<Vec<Value>> {
    let has_webhook = manifests.iter().any(|manifest| {
        INTERCEPTING.contains(&manifest.kind()) || manifest.object["spec"]["conversion"]["strategy"] == "Webhook"
    });
    let mut groups: BTreeMap<(Step, bool), Vec<Value>> = BTreeMap::new();
    for manifest in manifests {
        let is_later = has_webhook && resources.iter().any(|resource| std::ptr::eq(*resource, *manifest));
        let steps = if rules == Rules::ArgoCd { steps(manifest, manifests) } else { [Step::default()].into() };
        for step in steps {
            groups.entry((step, is_later)).or_default().push(manifest.object.clone());
        }
    }
    if groups.is_empty() { vec![vec![]] } else { groups.into_values().collect() }
}

/// The steps in which an object is applied. Argo CD applies a CRD no later than the first of its custom resources.
fn steps(manifest: &Manifest, all: &[&Manifest]) -> BTreeSet<Step> {
    let declared_steps = sync::steps(&manifest.object);
    if manifest.kind() != "CustomResourceDefinition" {
        return declared_steps;
    }
    let spec = &manifest.object["spec"];
    let resources =
        all.iter().filter(|manifest| spec["group"] == manifest.group() && spec["names"]["kind"] == manifest.kind());
    resources.flat_map(|resource| sync::steps(&resource.object)).chain(declared_steps).min().into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn object(version: &str, kind: &str, name: &str) -> Value {
        json!({"apiVersion": version, "kind": kind, "metadata": {"name": name}})
    }

    fn job(name: &str, annotations: &[(&str, &str)]) -> Value {
        let mut job = object("batch/v1", "Job", name);
        for (key, value) in annotations {
            job["metadata"]["annotations"][format!("argocd.argoproj.io/{key}")] = json!(value);
        }
        job
    }

    /// Describes each phase: its dependencies, its objects, `!` if they are awaited, and the hooks that it deletes.
    fn outline(given: &[(&[Value], &[usize])], rules: Rules) -> Vec<String> {
        let inputs =
            given.iter().map(|(objects, after)| Input::new(&Manifest::rendered(objects), rules, after.to_vec()));
        let objects: Vec<Value> = given.iter().flat_map(|(objects, _)| objects.to_vec()).collect();
        let names =
            |all: Vec<Value>| all.iter().filter_map(|object| object["metadata"]["name"].as_str()).collect::<String>();
        let phases = split(&objects, &Vec::from_iter(inputs));
        let line = |phase: Phase| {
            format!(
                "{:?}{}{}{}",
                phase.after,
                names(phase.objects),
                "!".repeat(phase.is_awaited.into()),
                names(phase.deleted)
            )
        };
        phases.into_iter().map(line).collect()
    }

    #[test]
    fn later_inputs_and_resources_behind_webhooks_wait() {
        let mut definition = object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "d");
        definition["spec"] = json!({"group": "example.com", "names": {"kind": "Db"}});
        let all = [
            definition,
            object("example.com/v1", "Db", "r"),
            object("v1", "Namespace", "n"),
            object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "w"),
        ];
        assert_eq!(outline(&[(&all[..3], &[])], Rules::Plain), ["[]", "[0]ndr"]);
        assert_eq!(outline(&[(&all[..1], &[]), (&all[1..3], &[0])], Rules::Plain), ["[]n", "[0]d!", "[0, 1]r"]);
        assert_eq!(outline(&[(&all, &[])], Rules::Plain), ["[]n", "[0]dw!", "[1]r"]);
        assert_eq!(outline(&[], Rules::Plain), ["[]"]);
    }

    #[test]
    fn an_input_waits_only_for_those_that_it_follows_also_through_an_empty_one() {
        let [a, b, c] = ["a", "b", "c"].map(|name| [job(name, &[])]);
        assert_eq!(
            outline(&[(&a, &[]), (&b, &[]), (&[], &[0]), (&c, &[2])], Rules::Flux),
            ["[]", "[0]a!", "[0]b", "[0, 1]!", "[0, 3]c"]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_phase_that_waits_holds_up_only_those_that_follow_it() {
        let phases = [vec![], vec![0], vec![], vec![2]].map(|after| Phase { after, ..Phase::default() });
        let work = [(60, Err("slow")), (0, Err("too early")), (1, Ok(())), (1, Err("independent"))];
        let work = work.map(async |(seconds, result)| {
            tokio::time::sleep(std::time::Duration::from_secs(seconds)).await;
            result
        });
        let (error, later) = advance(&phases, work.map(futures::FutureExt::boxed).into()).await.unwrap_err();
        assert_eq!((error, later.len()), ("independent", 1));
    }

    #[test]
    fn hooks_and_waves_order_only_what_argo_cd_syncs() {
        let all = [
            job("d", &[("hook", "PostSync"), ("sync-wave", "-9")]),
            job("c", &[("sync-wave", "10")]),
            job("b", &[("sync-wave", "2")]),
            job("a", &[("hook", "PreSync"), ("hook-delete-policy", "HookSucceeded")]),
        ];
        assert_eq!(outline(&[(&all, &[])], Rules::ArgoCd), ["[]", "[0]a!", "[1]b!", "[2]c!", "[3]d!a"]);
        assert_eq!(outline(&[(&all, &[])], Rules::Flux), ["[]", "[0]dcba"]);
    }
}
