//! Orders the applications. The order that `dependsOn` and sync waves declare is always kept, even if it is wrong.
//! Where none is declared, an application comes after those that supply the objects it refers to. This has the same
//! result as Flux and Argo CD, which retry until those objects exist.

use super::needs::Supplier;
use super::{dependencies, lineage};
use crate::deployment::repository::{Application, Tool};
use gauntlet_manifests::sync;
use std::collections::BTreeSet;

/// Pairs of application indices, in which the first application waits for the second.
type Edges = BTreeSet<(usize, usize)>;

/// Sorts the `chosen` applications. Each comes with the positions, in the sorted list, of the applications that it
/// waits for.
pub fn ordered(all: &[Application], chosen: &[usize], suppliers: &[Vec<Supplier>]) -> Vec<(usize, Vec<usize>)> {
    let declared = chosen.iter().flat_map(|at| dependencies(all, *at).into_iter().map(|dependency| (*at, dependency)));
    let wave_edges = chosen.iter().filter_map(|at| by_waves(all, *at));
    let supplied = |defines_kind: bool| -> Edges {
        let pairs = chosen.iter().flat_map(|at| suppliers[*at].iter().map(|supplier| (*at, supplier)));
        pairs
            .filter(|(_, supplier)| supplier.defines_kind == defines_kind)
            .map(|(at, supplier)| (at, supplier.at))
            .collect()
    };
    let mut edges = Edges::new();
    // Add the edges in order of priority, so that an edge of lower priority never overrides an earlier one.
    for mut new_edges in [declared.collect(), supplied(true), wave_edges.collect(), supplied(false)] {
        new_edges.retain(|(from, to)| chosen.contains(from) && chosen.contains(to));
        let both = &edges | &new_edges;
        // Skip edges that would form a cycle: applications that need each other start together.
        edges.extend(new_edges.into_iter().filter(|(from, to)| !reached(&both, *to).contains(from)));
    }
    let mut order = chosen.to_vec();
    order.sort_by_cached_key(|at| reached(&edges, *at).len());
    let after = |at: usize| (0..order.len()).filter(|earlier| edges.contains(&(at, order[*earlier]))).collect();
    order.iter().map(|at| (*at, after(*at))).collect()
}

/// Orders an Argo CD Application and its parent by sync wave. The child waits for the parent if the parent's other
/// objects are all in earlier waves, and the parent waits for the child if they are all in later waves.
fn by_waves(all: &[Application], child: usize) -> Option<(usize, usize)> {
    let parent = lineage(all, child).nth(1).filter(|_| all[child].tool == Tool::ArgoCd)?;
    let child_step = sync::steps(&all[child].declaration.as_ref()?.object).pop_first()?;
    let others = all[parent].manifests().iter();
    let others = others
        .filter(|manifest| manifest.kind() != "Namespace" && !gauntlet_manifests::gitops::is_of_controller(manifest));
    let steps = BTreeSet::from_iter(others.flat_map(|manifest| sync::steps(&manifest.object)));
    match (*steps.first()? < child_step, *steps.last()? > child_step) {
        (true, false) => Some((child, parent)),
        (false, true) => Some((parent, child)),
        _ => None,
    }
}

/// An application and all applications that it waits for, directly or indirectly.
fn reached(edges: &Edges, from: usize) -> BTreeSet<usize> {
    let mut reached = BTreeSet::from([from]);
    let mut unvisited = vec![from];
    while let Some(at) = unvisited.pop() {
        unvisited.extend(edges.range((at, 0)..=(at, usize::MAX)).map(|(_, to)| *to).filter(|to| reached.insert(*to)));
    }
    reached
}
