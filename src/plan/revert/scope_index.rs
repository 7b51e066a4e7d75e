//! Finds the ACL steps whose scopes may overlap, without comparing all pairs.

use crate::model::access::{Principal, Resources, Scope};
use std::collections::{BTreeMap, BTreeSet};

type StepsByResources = BTreeMap<Resources, Vec<usize>>;

/// The indexes of steps, by their principal and their resources.
pub(super) struct ScopeIndex {
    steps: BTreeMap<Principal, StepsByResources>,
    /// Those of the prefixes among the resources.
    prefix_lengths: BTreeSet<usize>,
}

impl ScopeIndex {
    /// With `ignores_principals`, steps overlap whenever their resources do.
    pub(super) fn new<'s>(
        scopes: impl Iterator<Item = (usize, &'s Scope)>,
        ignores_principals: bool,
    ) -> Self {
        let mut index = Self { steps: BTreeMap::new(), prefix_lengths: BTreeSet::new() };
        for (step, Scope { resources, principal, .. }) in scopes {
            let principal = if ignores_principals { &Principal::Everyone } else { principal };
            let of_principal = index.steps.entry(principal.clone()).or_default();
            of_principal.entry(resources.clone()).or_default().push(step);
            if !resources.is_single {
                index.prefix_lengths.insert(resources.name.len());
            }
        }
        index
    }

    /// Removes and returns the steps that may overlap `scope`, and that `is_wanted` accepts.
    pub(super) fn take_overlapping(
        &mut self,
        scope: &Scope,
        is_wanted: &dyn Fn(usize) -> bool,
    ) -> Vec<usize> {
        let resources = &scope.resources;
        let lengths = self.prefix_lengths.range(..=resources.name.len());
        let prefixes = lengths.filter_map(|length| resources.name.get(..*length));
        let wider = Vec::from_iter(prefixes.map(|name| Resources {
            resource_type: resources.resource_type,
            name: name.into(),
            is_single: false,
        }));

        let mut taken = Vec::new();
        let mut take_from = |steps: &mut StepsByResources| {
            // A prefix sorts right before what it covers.
            let later = steps.range::<Resources, _>(resources..).map(|(key, _)| key);
            let narrower = Vec::from_iter(later.take_while(|it| resources.covers(it)).cloned());
            for key in wider.iter().chain(&narrower) {
                let Some(indexes) = steps.get_mut(key) else { continue };
                taken.extend(indexes.extract_if(.., |index| is_wanted(*index)));
                if indexes.is_empty() {
                    steps.remove(key);
                }
            }
        };
        if scope.principal == Principal::Everyone {
            self.steps.values_mut().for_each(take_from);
        } else {
            for principal in [&Principal::Everyone, &scope.principal] {
                if let Some(steps) = self.steps.get_mut(principal) {
                    take_from(steps);
                }
            }
        }
        taken
    }
}
