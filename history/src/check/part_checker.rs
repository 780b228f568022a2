//! Checks one part of the system. It uses a specialized algorithm if one applies, and the general search
//! otherwise.
//!
//! Every linearizability violation that this crate finds comes from here, whether the history is recorded or
//! live.

use crate::model::{Decision, Model};
use crate::part::Part;
use crate::part::compact_operation::{Item, NumberedEffect};
use crate::part::fields::Fields;
use crate::part::selected_operations::{Role, Selection};
use crate::part::zones::Zones;
use crate::search::{Found, Limits, Search};
use std::hash::Hash;

/// Checks parts one after another, and reuses its buffers.
#[derive(Debug)]
pub struct PartChecker<S> {
    part: Part<S>,
    zones: Zones,
    search: Search,
    /// The items of the most recent valid order.
    order: Vec<u32>,
    /// The total number of steps that all checks have used so far.
    pub steps: u64,
}

/// Where the items of a part begin.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Start {
    /// They begin in the state [`Selection::start`].
    State,
    /// They begin at a checkpoint, and the state before it is unknown. See [`Part::start_at`].
    Checkpoint,
}

/// The cost of loading an operation, in steps.
const LOAD_STEPS: u64 = 2;

/// The cost of preparing an operation's fields, in steps.
const FIELD_STEPS: u64 = 32;

/// When the search gives up, it is repeated from these checkpoints, counted backwards from where it got
/// stuck.
const CHECKPOINT_DISTANCES: [usize; 4] = [0, 3, 15, 63];

/// The first searches allow only this many optional items in a row.
const OPTIONAL_IN_A_ROW_LIMITS: [usize; 3] = [1, 2, 4];

/// Such a search is skipped unless the part's optional updates exceed its limit by more than this.
const OPTIONAL_UPDATES_MARGIN: usize = 2;

/// A search from a checkpoint, or with few optional items, gets the steps of the full search divided by this.
const SHORT_SEARCH_DIVISOR: u64 = 8;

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

    /// Searches for an order of the selected operations, and gives up after about `steps` steps. If `steps`
    /// is 0, only the algorithms that need no search are tried.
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
        // To prove a violation, the search must try every order of all earlier operations. There are far
        // fewer orders if it starts from a checkpoint shortly before the violation.
        let stuck_at = self.search.furthest_call;
        let checkpoints = selection.indices.iter().copied().rev().filter(|index| {
            let operation = &selection.history[*index as usize];
            operation.end < stuck_at
                && role(*index) == Role::Recorded
                && operation.is_checkpoint(selection.model)
        });
        let [.., distance_max] = CHECKPOINT_DISTANCES;
        let checkpoints: Vec<u32> = checkpoints.take(distance_max + 1).collect();
        for distance in CHECKPOINT_DISTANCES {
            if let Some(checkpoint) = checkpoints.get(distance)
                && self.has_no_order_since(selection, role, *checkpoint, steps / SHORT_SEARCH_DIVISOR)
            {
                return Found::NoOrder;
            }
        }
        Found::Undecided
    }

    /// Returns true if it can prove that the operations since a [checkpoint](Selection::role_since) cannot be
    /// ordered.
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

    /// The most recent valid order, as indices in the history.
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

    /// Tries the zones, then the model's own algorithm, and then each field as a register. The last of these also
    /// prepares the fields for the search.
    fn decide_without_search<M: Model<State = S>>(
        &mut self,
        selection: &Selection<M>,
        start: Start,
    ) -> Option<Decision> {
        let model = selection.model;
        let part = &mut self.part;
        if !part.has_general_effects {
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
            // The model cannot tell us the field values of any other start state.
            Start::State => return None,
        });
        self.steps += FIELD_STEPS * part.items.len() as u64;
        // From here on the fields describe the state, so the items only say whether they change it.
        for item in &mut part.items {
            item.effect = if item.effect.is_read() { NumberedEffect::ReadAny } else { NumberedEffect::Any };
        }
        fields.has_field_without_order(&part.items, &mut self.zones).then_some(Decision::NoOrder)
    }

    fn search<M: Model<State = S>>(&mut self, selection: &Selection<M>, steps: u64) -> Found {
        // Optional operations with an arbitrary effect lead to a new state in each of their orders, and most
        // answers need only a few of them. So we first try orders that use few.
        let is_optional_update = |item: &&Item| !item.is_required && item.effect == NumberedEffect::Any;
        let optional_updates = self.part.items.iter().filter(is_optional_update).count();
        let short_searches = OPTIONAL_IN_A_ROW_LIMITS
            .into_iter()
            .filter(|limit| limit + OPTIONAL_UPDATES_MARGIN < optional_updates)
            .map(|limit| Limits { steps: steps / SHORT_SEARCH_DIVISOR, optional_in_a_row: Some(limit) });
        let full_search = Limits { steps, optional_in_a_row: None };
        let loaded_states = self.part.states.len();
        for limits in short_searches.chain([full_search]) {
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
