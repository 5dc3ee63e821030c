//! The dependency graph of applications, which are identified by index. The graph never has a cycle.

use std::collections::BTreeSet;

/// For each application, all of its direct and indirect dependencies.
pub struct Order(Vec<BTreeSet<usize>>);

impl Order {
    pub fn new(applications: usize) -> Self {
        Self(vec![BTreeSet::new(); applications])
    }

    /// Records that `later` needs `earlier`. Returns false, and records nothing, if that would create a cycle.
    pub fn add(&mut self, later: usize, earlier: usize) -> bool {
        if later == earlier || self.0[earlier].contains(&later) {
            return false;
        }
        if !self.0[later].contains(&earlier) {
            let added: Vec<usize> = self.0[earlier].iter().copied().chain([earlier]).collect();
            let dependants = self.0.iter_mut().enumerate().filter(|(n, needs)| *n == later || needs.contains(&later));
            dependants.for_each(|(_, needs)| needs.extend(&added));
        }
        true
    }

    /// A sort key that is greater for an application than for any of its dependencies.
    pub fn rank(&self, application: usize) -> usize {
        self.0[application].len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_edge_that_closes_a_circle_is_refused() {
        let mut order = Order::new(3);
        let added = [(0, 1), (1, 2), (2, 0), (1, 1)].map(|(later, earlier)| order.add(later, earlier));
        assert_eq!(added, [true, true, false, false]);
        assert_eq!([0, 1, 2].map(|application| order.rank(application)), [2, 1, 0]);
    }
}
