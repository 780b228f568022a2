//! Detects early that a later answer has become impossible.
//!
//! An answer *needs* a state if it is possible only in that state. A *source* of a state is an operation that
//! has not taken effect yet and can lead to it. If a state is needed and has no source left, the system must
//! be able to reach it from the current state, and the search must not make a move that prevents this.
//!
//! With [`Effect::Update`](crate::Effect::Update) in the history, reaching a state can take several steps.
//! For example, appends can lead from a text to every text that starts with it. [`Model::may_lead`] describes
//! that.

use crate::model::Model;
use crate::part::Part;
use crate::part::compact_operation::{Item, NumberedEffect, StateNumber};

/// Counts needs and sources during a search.
#[derive(Debug, Default)]
pub(crate) struct LookAhead {
    /// For each state, the number of required operations that need it and have not taken effect.
    needs: Vec<u32>,
    /// The number of sources of each state.
    sources: Vec<u32>,
    /// The optional operations that replace one state by another one, sorted by the state that they need.
    optional_replacements: Vec<Replacement>,
    /// For each state, whether no operation can tell that the system was in it.
    is_unread: Vec<bool>,
    /// The required items that need a state, each with that state.
    needing_items: Vec<(u32, StateNumber)>,
    reachability: Reachability,
    /// With [`Reachability::Indirect`], an operation that leads to state `s` is a source of all the states in
    /// `targets[target_starts[s]..target_starts[s + 1]]`.
    targets: Vec<StateNumber>,
    target_starts: Vec<u32>,
}

/// How many operations with an unknown outcome [`LookAhead::may_lose`] follows one after another.
const DEPTH_MAX: u32 = 16;

/// With [`Reachability::Indirect`], how many needs before and after an operation are compared with the state
/// to which it leads. Without a limit, the time would grow with the square of the length of the history.
const NEARBY_NEEDS: usize = 64;

/// How many items [`LookAhead::may_return_in_time`] looks at.
const NEARBY_ITEMS: usize = 256;

/// The maximum number of pairs of a source and a need, which bounds the memory.
const PAIRS_MAX: usize = 1 << 24;

/// An operation with the effect [`NumberedEffect::Replace`].
#[derive(Clone, Copy, Debug)]
struct Replacement {
    from: StateNumber,
    to: StateNumber,
    item: u32,
}

impl Replacement {
    fn sort(replacements: &mut [Self]) {
        replacements.sort_unstable_by_key(|replacement| (replacement.from, replacement.item));
    }
}

/// How the system can reach a state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Reachability {
    /// A single operation leads to the state.
    #[default]
    Direct,
    /// Updates may follow that operation, as far as [`Model::may_lead`] allows.
    Indirect,
    /// Nothing is known, so the look-ahead rules out no move.
    Unknown,
}

impl LookAhead {
    /// Prepares for a search in `part`, in which nothing has taken effect.
    pub(crate) fn start<M: Model>(&mut self, model: &M, part: &Part<M::State>) {
        let states = part.states.len();
        self.reachability = if !part.has_general_effects {
            Reachability::Direct
        } else if part.can_use_may_lead {
            Reachability::Indirect
        } else {
            Reachability::Unknown
        };
        for list in [&mut self.needs, &mut self.sources] {
            list.clear();
            list.resize(states, 0);
        }
        self.is_unread.clear();
        // A state counts as unread until an item needs it, unless there are answers that could depend on any state.
        let are_all_needs_known = !part.has_vague_answers && self.reachability != Reachability::Unknown;
        self.is_unread.resize(states, are_all_needs_known);
        self.needing_items.clear();
        for (number, item) in (0..).zip(&part.items) {
            let Some(need) = item.effect.need() else { continue };
            self.is_unread[need as usize] = false;
            if item.is_required {
                self.needs[need as usize] += 1;
                self.needing_items.push((number, need));
            }
        }
        self.optional_replacements.clear();
        for (number, item) in (0..).zip(&part.items) {
            if let NumberedEffect::Replace(from, to) = item.effect
                && !item.is_required
            {
                self.optional_replacements.push(Replacement { from, to, item: number });
            }
        }
        Replacement::sort(&mut self.optional_replacements);
        if self.reachability == Reachability::Indirect {
            self.find_targets(model, part);
        }
        for item in &part.items {
            if let Some(result) = item.effect.result() {
                self.count_sources(result, |count| count + 1);
            }
        }
    }

    /// For each state that an operation leads to, finds the needs that it can be a source of. These belong to
    /// operations that can take effect after that operation, and before the state is certainly replaced
    /// again.
    fn find_targets<M: Model>(&mut self, model: &M, part: &Part<M::State>) {
        let mut pairs: Vec<(StateNumber, StateNumber)> = Vec::new();
        // The items with a need that were called earlier, and may still be open.
        let mut earlier: Vec<&Item> = Vec::new();
        for (number, item) in part.items.iter().enumerate() {
            if let Some(result) = item.effect.result() {
                earlier.retain(|other| item.call <= other.end);
                let later = until_replaced(item, &part.items[number + 1..]);
                let needs = earlier.iter().copied().chain(later).filter_map(|other| other.effect.need());
                let targets = needs.filter(|need| self.can_reach(model, part, result, *need));
                pairs.extend(targets.map(|need| (result, need)));
            }
            if PAIRS_MAX < pairs.len() {
                self.reachability = Reachability::Unknown;
                self.is_unread.fill(false);
                return;
            }
            if item.effect.need().is_some() {
                earlier.push(item);
            }
        }
        pairs.sort_unstable();
        pairs.dedup();
        self.targets.clear();
        self.target_starts.clear();
        // The pairs are sorted by result. Resizing gives the results without targets an empty range.
        for (result, need) in pairs {
            self.is_unread[result as usize] = false;
            self.target_starts.resize(result as usize + 1, self.targets.len() as u32);
            self.targets.push(need);
        }
        self.target_starts.resize(part.states.len() + 1, self.targets.len() as u32);
    }

    /// Whether no operation can tell that the system was in this state.
    pub(crate) fn is_unread(&self, state: StateNumber) -> bool {
        self.is_unread[state as usize]
    }

    /// Whether every needed state can be reached from the initial one.
    pub(crate) fn is_possible<M: Model>(
        &self,
        model: &M,
        part: &Part<M::State>,
        initial: StateNumber,
    ) -> bool {
        self.needing_items
            .iter()
            .all(|(_, need)| self.sources[*need as usize] > 0 || self.can_reach(model, part, initial, *need))
    }

    /// Updates the counts for an item. `change` counts down when the item takes effect, and up when it is
    /// undone.
    pub(crate) fn count(&mut self, item: &Item, change: impl Fn(u32) -> u32) {
        if let Some(need) = item.effect.need()
            && item.is_required
        {
            self.needs[need as usize] = change(self.needs[need as usize]);
        }
        if let Some(result) = item.effect.result() {
            self.count_sources(result, change);
        }
    }

    fn count_sources(&mut self, result: StateNumber, change: impl Fn(u32) -> u32) {
        let result = result as usize;
        if self.reachability != Reachability::Indirect {
            self.sources[result] = change(self.sources[result]);
            return;
        }
        let range = self.target_starts[result] as usize..self.target_starts[result + 1] as usize;
        for target in &self.targets[range] {
            self.sources[*target as usize] = change(self.sources[*target as usize]);
        }
    }

    /// Whether all answers remain possible when an item, which is already counted, leads from one state to another.
    /// `is_remaining` tells whether an item has yet to take effect.
    pub(crate) fn may_move<M: Model>(
        &self,
        model: &M,
        part: &Part<M::State>,
        item: u32,
        from: StateNumber,
        to: StateNumber,
        is_remaining: impl Fn(u32) -> bool,
    ) -> bool {
        let is_lost = |state: StateNumber| {
            self.needs[state as usize] > 0
                && self.sources[state as usize] == 0
                && !self.can_reach(model, part, to, state)
        };
        match self.reachability {
            Reachability::Direct => {
                from == to
                    || self.sources[from as usize] > 0
                    || self.may_lose(from, to, &is_remaining, DEPTH_MAX)
            }
            Reachability::Indirect => {
                let first = self
                    .needing_items
                    .partition_point(|(other, _)| *other < item)
                    .saturating_sub(NEARBY_NEEDS);
                !self.needing_items[first..].iter().take(2 * NEARBY_NEEDS).any(|(_, need)| is_lost(*need))
            }
            Reachability::Unknown => true,
        }
    }

    /// Whether a state that the system leaves has a source that is called before any operation that needs the
    /// state ends. `remaining` yields the items that have not taken effect, sorted by call. Counts its work
    /// in `steps`.
    ///
    /// If values repeat, a state always has more sources later in the history. Without this check, the search would try every
    /// order of the concurrent writes before it noticed that they come too late.
    pub(crate) fn may_return_in_time<'a>(
        &self,
        state: StateNumber,
        remaining: impl Iterator<Item = &'a Item>,
        steps: &mut u64,
    ) -> bool {
        if self.reachability != Reachability::Direct || self.needs[state as usize] == 0 {
            return true;
        }
        let mut deadline = u64::MAX;
        for item in remaining.take(NEARBY_ITEMS) {
            *steps += 1;
            if deadline < item.call {
                return false;
            }
            if item.effect.result() == Some(state) {
                break;
            }
            if item.is_required && item.effect.need() == Some(state) {
                deadline = deadline.min(item.end);
            }
        }
        true
    }

    /// Whether all answers remain possible if nothing can lead back to `state`, given that the system is in
    /// the state `now`. This looks at most `depth` operations ahead.
    fn may_lose(
        &self,
        state: StateNumber,
        now: StateNumber,
        is_remaining: &impl Fn(u32) -> bool,
        depth: u32,
    ) -> bool {
        if 0 < self.needs[state as usize] {
            return false;
        }
        let start = self.optional_replacements.partition_point(|replacement| replacement.from < state);
        let mut replacements =
            self.optional_replacements[start..].iter().take_while(|replacement| replacement.from == state);
        replacements.all(|Replacement { to, item, .. }| {
            // The state that the replacement leads to is lost too, unless it has another source.
            let is_only_source = *to != now && self.sources[*to as usize] == 1 && is_remaining(*item);
            !is_only_source || depth == 0 || self.may_lose(*to, now, is_remaining, depth - 1)
        })
    }

    /// Whether a state can still be reached from another one without a source.
    fn can_reach<M: Model>(
        &self,
        model: &M,
        part: &Part<M::State>,
        from: StateNumber,
        to: StateNumber,
    ) -> bool {
        from == to
            || match self.reachability {
                Reachability::Direct => false,
                Reachability::Indirect => {
                    model.may_lead(&part.states[from as usize], &part.states[to as usize])
                }
                Reachability::Unknown => true,
            }
    }
}

/// The `later` items that are called before the result of `item` has certainly been replaced.
fn until_replaced<'a>(item: &'a Item, later: &'a [Item]) -> impl Iterator<Item = &'a Item> {
    let mut replaced_at = u64::MAX;
    later.iter().take_while(move |other| {
        let certainly_replaces =
            other.is_required && item.end < other.call && other.effect.result().is_some();
        if certainly_replaces {
            replaced_at = replaced_at.min(other.end);
        }
        other.call <= replaced_at
    })
}
