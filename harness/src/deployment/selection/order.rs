//! Which application waits for which. The declared order always holds, also if it is wrong. Beyond it, controllers try
//! again until the suppliers of an application are there, so those come first.

use super::needs::Supplier;
use super::{dependencies, lineage, manifests_of};
use crate::deployment::repository::{Application, Tool};
use gauntlet_core::manifests::sync;
use std::collections::BTreeSet;

/// Pairs of an application and one for which it waits.
type Edges = BTreeSet<(usize, usize)>;

/// The `chosen` in their order, each with the positions in that order of those for which it waits.
pub fn ordered(all: &[Application], chosen: &[usize], suppliers: &[Vec<Supplier>]) -> Vec<(usize, Vec<usize>)> {
    let declared = chosen.iter().flat_map(|at| dependencies(all, *at).into_iter().map(|dependency| (*at, dependency)));
    let of_waves = chosen.iter().filter_map(|at| by_waves(all, *at));
    let supplied = |defines_kind: bool| -> Edges {
        let pairs = chosen.iter().flat_map(|at| suppliers[*at].iter().map(|supplier| (*at, supplier)));
        pairs
            .filter(|(_, supplier)| supplier.defines_kind == defines_kind)
            .map(|(at, supplier)| (at, supplier.at))
            .collect()
    };
    let mut edges = Edges::new();
    for mut weaker in [declared.collect(), supplied(true), of_waves.collect(), supplied(false)] {
        weaker.retain(|(from, to)| chosen.contains(from) && chosen.contains(to));
        let both = &edges | &weaker;
        // Those that need each other begin together.
        edges.extend(weaker.into_iter().filter(|(from, to)| !reached(&both, *to).contains(from)));
    }
    let mut order = chosen.to_vec();
    order.sort_by_cached_key(|at| reached(&edges, *at).len());
    let after = |at: usize| (0..order.len()).filter(|earlier| edges.contains(&(at, order[*earlier]))).collect();
    order.iter().map(|at| (*at, after(*at))).collect()
}

/// The edge between an Application and the one that declares it, if all other objects of that come earlier, or later.
fn by_waves(all: &[Application], child: usize) -> Option<(usize, usize)> {
    let parent = lineage(all, child).nth(1).filter(|_| all[child].tool == Tool::ArgoCd)?;
    let own = sync::steps(&all[child].declaration.as_ref()?.object).pop_first()?;
    let others = manifests_of(&all[parent]).iter();
    let others =
        others.filter(|manifest| manifest.kind() != "Namespace" && !gauntlet_gitops::is_of_controller(manifest));
    let steps = BTreeSet::from_iter(others.flat_map(|manifest| sync::steps(&manifest.object)));
    match (*steps.first()? < own, *steps.last()? > own) {
        (true, false) => Some((child, parent)),
        (false, true) => Some((parent, child)),
        _ => None,
    }
}

/// An application and all for which it waits, directly or not.
fn reached(edges: &Edges, from: usize) -> BTreeSet<usize> {
    let mut reached = BTreeSet::from([from]);
    let mut open = vec![from];
    while let Some(at) = open.pop() {
        open.extend(edges.range((at, 0)..=(at, usize::MAX)).map(|(_, to)| *to).filter(|to| reached.insert(*to)));
    }
    reached
}
