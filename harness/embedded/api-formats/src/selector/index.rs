//! Indexes that match many selectors with many pods, without comparing each selector with each pod. Both return
//! positions in the list from which they were built, in ascending order.

use super::{LabelSelector, Labels};
use std::collections::BTreeMap;

/// Positions by namespace, or by a label in a namespace.
type Positions = BTreeMap<String, Vec<usize>>;

/// The key of a label in [`Positions`]. Two labels with the same key only add a candidate.
fn label_key(namespace: &str, key: &str, value: &str) -> String {
    [namespace, "/", key, "=", value].concat()
}

fn positions<'p>(all: &'p Positions, key: &str) -> &'p [usize] {
    all.get(key).map_or(&[], Vec::as_slice)
}

/// Finds the pods that a selector matches.
#[derive(Debug, Default)]
pub struct LabelIndex {
    pods: Vec<(String, Labels)>,
    by_namespace: Positions,
    by_label: Positions,
}

impl LabelIndex {
    /// `pods` has the namespace and the labels of each pod.
    pub fn new<'a>(pods: impl IntoIterator<Item = (&'a str, BTreeMap<&'a str, &'a str>)>) -> Self {
        let mut index = Self::default();
        for (at, (namespace, labels)) in pods.into_iter().enumerate() {
            index.by_namespace.entry(namespace.to_owned()).or_default().push(at);
            for (key, value) in &labels {
                index.by_label.entry(label_key(namespace, key, value)).or_default().push(at);
            }
            let labels = labels.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned()));
            index.pods.push((namespace.to_owned(), labels.collect()));
        }
        index
    }

    pub fn in_namespace(&self, namespace: &str) -> &[usize] {
        positions(&self.by_namespace, namespace)
    }

    /// The pods of the namespace that the selector matches. `None` matches no pod.
    pub fn selected(&self, namespace: &str, selector: Option<&LabelSelector>) -> Vec<usize> {
        let Some(selector) = selector else { return vec![] };
        let with_values = |(key, values): (&str, &[String])| -> Vec<&[usize]> {
            values.iter().map(|value| positions(&self.by_label, &label_key(namespace, key, value))).collect()
        };
        let fewest =
            selector.required().map(with_values).min_by_key(|lists| lists.iter().map(|list| list.len()).sum::<usize>());
        let mut found = fewest.unwrap_or_else(|| vec![self.in_namespace(namespace)]).concat();
        found.sort_unstable();
        found.dedup();
        found.retain(|at| self.pods[*at].0 == namespace && selector.matches(&self.pods[*at].1));
        found
    }
}

/// Finds the selectors that match a pod.
#[derive(Debug, Default)]
pub struct SelectorIndex {
    selectors: Vec<(String, Option<LabelSelector>)>,
    /// The selectors that require no label to have a value.
    by_namespace: Positions,
    /// Each other selector, under the one of its labels that the fewest selectors require.
    by_label: Positions,
}

impl SelectorIndex {
    /// `selectors` has the namespace of each selector. `None` matches no pod.
    pub fn new<'a>(selectors: impl IntoIterator<Item = (&'a str, Option<LabelSelector>)>) -> Self {
        let selectors: Vec<_> =
            selectors.into_iter().map(|(namespace, selector)| (namespace.to_owned(), selector)).collect();
        let keys = |namespace: &str, (key, values): (&str, &[String])| -> Vec<String> {
            values.iter().map(|value| label_key(namespace, key, value)).collect()
        };
        let valid = || {
            let numbered = selectors.iter().enumerate();
            numbered.filter_map(|(at, (namespace, selector))| Some((at, namespace, selector.as_ref()?)))
        };
        let mut uses: BTreeMap<String, usize> = BTreeMap::new();
        for (_, namespace, selector) in valid() {
            for key in selector.required().flat_map(|required| keys(namespace, required)) {
                *uses.entry(key).or_default() += 1;
            }
        }
        let mut index = Self::default();
        for (at, namespace, selector) in valid() {
            let choices = selector.required().map(|required| keys(namespace, required));
            match choices.min_by_key(|keys| keys.iter().map(|key| uses[key]).sum::<usize>()) {
                Some(keys) => keys.into_iter().for_each(|key| index.by_label.entry(key).or_default().push(at)),
                None => index.by_namespace.entry(namespace.clone()).or_default().push(at),
            }
        }
        Self { selectors, ..index }
    }

    /// The selectors of the namespace that match a pod with these labels.
    pub fn matching(&self, namespace: &str, labels: &BTreeMap<&str, &str>) -> Vec<usize> {
        let mut found = positions(&self.by_namespace, namespace).to_vec();
        for (key, value) in labels {
            found.extend_from_slice(positions(&self.by_label, &label_key(namespace, key, value)));
        }
        found.sort_unstable();
        found.dedup();
        found.retain(|at| {
            let (own_namespace, selector) = &self.selectors[*at];
            own_namespace == namespace && selector.as_ref().is_some_and(|selector| selector.matches(labels))
        });
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_indexes_agree_with_comparing_every_selector_with_every_pod() {
        let terms = ["", "a=1", "a=2", "b=1", "a in (1,2)", "a in (2,2)", "a!=1", "b", "!b", "c=3", "b notin (2)"];
        let mut selectors = vec![("shop", None)];
        let mut pods = Vec::new();
        for namespace in ["shop", "mail"] {
            for (first, second) in terms.iter().flat_map(|first| terms.iter().map(move |second| (first, second))) {
                let text = format!("{first},{second}");
                selectors.push((namespace, Some(LabelSelector::parse(text.trim_matches(',')).unwrap())));
            }
            for (first, second) in ["", "1", "2"].into_iter().flat_map(|a| ["", "1", "2"].map(|b| (a, b))) {
                let labels = [("a", first), ("b", second)].into_iter().filter(|(_, value)| !value.is_empty());
                pods.push((namespace, labels.collect::<BTreeMap<_, _>>()));
            }
        }
        let matches = |selector: usize, pod: usize| {
            let (namespace, selector) = &selectors[selector];
            *namespace == pods[pod].0 && selector.as_ref().is_some_and(|selector| selector.matches(&pods[pod].1))
        };
        let by_labels = LabelIndex::new(pods.clone());
        for (at, (namespace, selector)) in selectors.iter().enumerate() {
            let expected = Vec::from_iter((0..pods.len()).filter(|pod| matches(at, *pod)));
            assert_eq!(by_labels.selected(namespace, selector.as_ref()), expected, "{selector:?}");
        }
        let by_selectors = SelectorIndex::new(selectors.clone());
        for (at, (namespace, labels)) in pods.iter().enumerate() {
            let expected = Vec::from_iter((0..selectors.len()).filter(|selector| matches(*selector, at)));
            assert_eq!(by_selectors.matching(namespace, labels), expected, "{labels:?}");
        }
    }
}
