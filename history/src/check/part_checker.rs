//! Decides one part of the system: by an algorithm for special histories if one applies, and otherwise by the search.
//!
//! Every violation that this crate finds comes from here, for a recorded history as for a running system.

use crate::model::{Decision, Model};
use crate::part::Part;
use crate::part::compact_operation::NumberedEffect;
use crate::part::fields::Fields;
use crate::part::selected_operations::{Role, Selection};
use crate::part::zones::Zones;
use crate::search::{Found, Limits, Search};
use std::hash::Hash;

/// Checks parts one after another, and uses the same memory for all.
#[derive(Debug)]
pub struct PartChecker<S> {
    part: Part<S>,
    zones: Zones,
    search: Search,
    /// The items in the order that was found last.
    order: Vec<u32>,
    /// The steps of all decisions so far.
    pub steps: u64,
}

/// What comes before the items of a part.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Start {
    /// [`Selection::start`].
    State,
    /// Anything: see [`Part::start_at`].
    Checkpoint,
}

/// The steps that it counts to prepare an operation.
const LOAD_STEPS: u64 = 2;

/// The steps that it counts to prepare the fields of an operation.
const FIELD_STEPS: u64 = 32;

impl<S: Clone + Eq + Hash> PartChecker<S> {
    #[doc(hidden)]
    pub fn new() -> Self {
        Self {
            part: Part::new(),
            zones: Zones::default(),
            search: Search::default(),
            order: Vec::new(),
            steps: 0,
        }
    }

    /// Searches for an order of the selected operations. Gives up after about this many steps: with 0, if it takes a
    /// search.
    pub fn decide<M: Model<State = S>>(
        &mut self,
        selection: &Selection<M>,
        role: &dyn Fn(u32) -> Role,
        steps: u64,
    ) -> Found {
        self.part.load(selection, role);
        let found = self.decide_loaded(selection, Start::State, steps);
        if found != Found::Undecided || steps == 0 {
            return found;
        }
        // Before the search gives up at a violation, it tries every order of all earlier operations. From a checkpoint shortly
        // before it, there are far fewer.
        let checkpoints = selection.indices.iter().copied().rev().filter(|index| {
            let operation = &selection.history[*index as usize];
            operation.end < self.search.furthest_call
                && role(*index) == Role::Recorded
                && operation.is_checkpoint(selection.model)
        });
        let checkpoints: Vec<u32> = checkpoints.take(64).collect();
        let mut tried = [0, 3, 15, 63].into_iter().filter_map(|number| checkpoints.get(number));
        let has_no_order =
            tried.any(|checkpoint| self.has_no_order_since(selection, role, *checkpoint, steps / 8));
        if has_no_order { Found::NoOrder } else { Found::Undecided }
    }

    /// Whether the operations since a [checkpoint](Selection::role_since) are shown to have no order.
    pub(crate) fn has_no_order_since<M: Model<State = S>>(
        &mut self,
        selection: &Selection<M>,
        role: &dyn Fn(u32) -> Role,
        checkpoint: u32,
        steps: u64,
    ) -> bool {
        self.part.load(selection, &|index| match role(index) {
            Role::Recorded => selection.role_since(Some(checkpoint), index),
            other => other,
        });
        self.part.start_at(checkpoint);
        self.decide_loaded(selection, Start::Checkpoint, steps) == Found::NoOrder
    }

    /// The order that was found last, as indices in the history.
    pub(crate) fn order(&self) -> impl Iterator<Item = u32> {
        self.order.iter().map(|item| self.part.items[*item as usize].operation)
    }

    fn decide_loaded<M: Model<State = S>>(
        &mut self,
        selection: &Selection<M>,
        start: Start,
        steps: u64,
    ) -> Found {
        self.steps += LOAD_STEPS * selection.indices.len() as u64;
        match self.decide_without_search(selection, start) {
            Some(Decision::NoOrder) => Found::NoOrder,
            // Only the search respects positions.
            Some(Decision::Order(order)) if self.part.positions.is_empty() => {
                self.order = order;
                Found::Order
            }
            Some(Decision::Order(_)) | None if steps == 0 => Found::Undecided,
            Some(Decision::Order(_)) | None => self.search(selection, steps),
        }
    }

    fn decide_without_search<M: Model<State = S>>(
        &mut self,
        selection: &Selection<M>,
        start: Start,
    ) -> Option<Decision> {
        let (model, part) = (selection.model, &mut self.part);
        if !part.has_any {
            return self.zones.decide(&part.items, part.states.len());
        }
        if start == Start::State
            && let Some(decision) =
                model.decide(selection.start, part.items.iter().map(|item| selection.view(item)))
        {
            return Some(decision);
        }
        let fields = part.fields.insert(match start {
            Start::Checkpoint => Fields::of(selection, &part.items)?.starting_at_checkpoint()?,
            Start::State if *selection.start == model.initial() => Fields::of(selection, &part.items)?,
            // A model does not say which fields a state has.
            Start::State => return None,
        });
        self.steps += FIELD_STEPS * part.items.len() as u64;
        for item in &mut part.items {
            item.effect = if item.effect.is_read() { NumberedEffect::ReadAny } else { NumberedEffect::Any };
        }
        fields.has_field_without_order(&part.items, &mut self.zones).then_some(Decision::NoOrder)
    }

    fn search<M: Model<State = S>>(&mut self, selection: &Selection<M>, steps: u64) -> Found {
        // Optional operations with any effect lead to a new state in each of their orders, and most answers need only a few
        // of them. So orders with few are tried first.
        let optional =
            self.part.items.iter().filter(|item| !item.is_required && item.effect == NumberedEffect::Any);
        let optional = optional.count();
        let few = [1, 2, 4].into_iter().filter(|few| few + 2 < optional);
        let short = few.map(|few| Limits { steps: steps / 8, optional_in_a_row: Some(few) });
        let loaded_states = self.part.states.len();
        for limits in short.chain([Limits { steps, optional_in_a_row: None }]) {
            let found = self.search.run(selection, &mut self.part, limits);
            self.steps += self.search.steps;
            if found != Found::Undecided {
                self.order.clear();
                self.order.extend(self.search.order());
                return found;
            }
            self.part.truncate_states(loaded_states);
        }
        Found::Undecided
    }
}
