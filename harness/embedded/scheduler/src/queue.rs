//! The scheduling queue: pods in order of priority, then of arrival. Unschedulable pods are set aside until a change
//! could help them, and keep their position.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use crate::pod::PodInfo;

type QueuePosition = (Reverse<i64>, u64);

#[derive(Default)]
pub struct Queue {
    line: BTreeMap<QueuePosition, Arc<PodInfo>>,
    aside: BTreeMap<QueuePosition, Arc<PodInfo>>,
    positions: HashMap<String, QueuePosition>,
    arrivals: u64,
}

impl Queue {
    /// Enqueues a pod, at its previous position if it had one.
    pub fn add(&mut self, pod: Arc<PodInfo>) {
        let arrival = self.positions.get(pod.uid()).map(|(_, arrival)| *arrival).unwrap_or_else(|| {
            self.arrivals += 1;
            self.arrivals
        });
        self.unlist(pod.uid());
        let position = (Reverse(pod.priority), arrival);
        self.positions.insert(pod.uid().to_owned(), position);
        self.line.insert(position, pod);
    }

    /// Takes the next pod. It keeps its place for [`Queue::set_aside`] or [`Queue::add`].
    pub fn pop(&mut self) -> Option<Arc<PodInfo>> {
        self.line.pop_first().map(|(_, pod)| pod)
    }

    /// Parks an unschedulable pod until [`Queue::recall`].
    pub fn set_aside(&mut self, pod: Arc<PodInfo>) {
        if let Some(position) = self.positions.get(pod.uid()) {
            self.aside.insert(*position, pod);
        }
    }

    /// Requeues all pods that were set aside.
    pub fn recall(&mut self) {
        self.line.append(&mut self.aside);
    }

    pub fn remove(&mut self, uid: &str) {
        self.unlist(uid);
        self.positions.remove(uid);
    }

    /// Replaces a queued pod with its newer version, in place. False if it is not queued.
    pub fn refresh(&mut self, pod: &Arc<PodInfo>) -> bool {
        let Some(position) = self.positions.get(pod.uid()) else { return false };
        let listed = self.line.get_mut(position).or_else(|| self.aside.get_mut(position));
        listed.map(|listed| *listed = pod.clone()).is_some()
    }

    fn unlist(&mut self, uid: &str) {
        if let Some(position) = self.positions.get(uid) {
            self.line.remove(position);
            self.aside.remove(position);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use embedded_apimachinery::Object;
    use serde_json::json;

    fn pod(uid: &str, priority: i64) -> Arc<PodInfo> {
        Arc::new(PodInfo::new(Object::new(json!({"metadata": {"uid": uid}, "spec": {"priority": priority}}))))
    }

    fn order(queue: &mut Queue) -> Vec<String> {
        std::iter::from_fn(|| queue.pop()).map(|p| p.uid().to_owned()).collect()
    }

    #[test]
    fn priority_comes_before_arrival() {
        let mut queue = Queue::default();
        for (uid, priority) in [("a", 0), ("b", 0), ("high", 10), ("c", 0)] {
            queue.add(pod(uid, priority));
        }
        assert_eq!(order(&mut queue), ["high", "a", "b", "c"]);
    }

    #[test]
    fn unschedulable_pods_keep_their_position() {
        let mut queue = Queue::default();
        queue.add(pod("a", 0));
        let a = queue.pop().unwrap();
        queue.set_aside(a);
        queue.add(pod("b", 0));
        assert_eq!(order(&mut queue), ["b"]);
        queue.add(pod("b", 0));
        queue.recall();
        assert_eq!(order(&mut queue), ["a", "b"]);
    }

    #[test]
    fn a_pod_that_is_gone_is_not_offered() {
        let mut queue = Queue::default();
        queue.add(pod("a", 0));
        queue.remove("a");
        assert_eq!(order(&mut queue), [""; 0]);
    }
}
