//! Finds early that an answer has become impossible.
//!
//! An answer *needs* a state if it is possible in that state only. The state has a *source* for each operation that has
//! not taken effect and can lead to it. If a state is needed and has no source left, the system must be on its way to
//! it, and must not leave that way.
//!
//! With [`Effect::Update`](crate::Effect::Update) in the history, the way can have several steps: a text is on its way to
//! every text that starts with it. [`Model::may_lead`] describes that.

use crate::model::Model;
use crate::part::Part;
use crate::part::compact_operation::{Item, NumberedEffect, StateNumber};

/// Counts needs and sources during a search.
#[derive(Debug, Default)]
pub(crate) struct LookAhead {
    /// For each state the number of required operations that need it and have not taken effect.
    needs: Vec<u32>,
    /// For each state the number of its sources.
    sources: Vec<u32>,
    /// The optional operations that replace one state by another one, sorted by the state that they need.
    optional: Vec<Replacement>,
    /// Whether no operation can tell that the system was in this state.
    is_unread: Vec<bool>,
    /// The required items that need a state, with this state.
    needed: Vec<(u32, StateNumber)>,
    way: Way,
    /// With [`Way::Long`]: the states for which an operation that leads to a state is a source. Those of state `s` are
    /// `targets[target_starts[s]..target_starts[s + 1]]`.
    targets: Vec<StateNumber>,
    target_starts: Vec<u32>,
}

/// How many operations with an unknown outcome [`LookAhead::may_lose`] follows one after another.
const DEPTH: u32 = 16;

/// With [`Way::Long`], how many needs before and after an operation are compared with the state to which it leads. Without
/// a limit, the time would grow with the square of the length of the history.
const NEARBY_NEEDS: usize = 64;

/// How many items [`LookAhead::may_return_in_time`] looks at.
const NEARBY_ITEMS: usize = 256;

/// The most pairs of a source and a need. It bounds the memory.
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

/// How the system can come to a state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Way {
    /// With one operation that leads to it.
    #[default]
    Direct,
    /// Also with others after it, as [`Model::may_lead`] allows.
    Long,
    /// Not known.
    Unknown,
}

impl LookAhead {
    /// Prepares for a search in `part`, in which nothing has taken effect.
    pub(crate) fn start<M: Model>(&mut self, model: &M, part: &Part<M::State>) {
        let states = part.states.len();
        self.way = match (part.has_any, part.knows_any) {
            (false, _) => Way::Direct,
            (true, true) => Way::Long,
            (true, false) => Way::Unknown,
        };
        for list in [&mut self.needs, &mut self.sources] {
            list.clear();
            list.resize(states, 0);
        }
        self.is_unread.clear();
        self.is_unread.resize(states, !part.has_vague_answers && self.way != Way::Unknown);
        self.needed.clear();
        for (number, item) in (0..).zip(&part.items) {
            let Some(need) = item.effect.need() else { continue };
            self.is_unread[need as usize] = false;
            if item.is_required {
                self.needs[need as usize] += 1;
                self.needed.push((number, need));
            }
        }
        self.optional.clear();
        for (item, entry) in (0..).zip(&part.items) {
            if let NumberedEffect::Replace(from, to) = entry.effect
                && !entry.is_required
            {
                self.optional.push(Replacement { from, to, item });
            }
        }
        Replacement::sort(&mut self.optional);
        if self.way == Way::Long {
            self.find_targets(model, part);
        }
        for item in &part.items {
            if let Some(result) = item.effect.result() {
                self.count_sources(result, |count| count + 1);
            }
        }
    }

    /// Finds for each result the needs that it can be the source of: those of operations that can take effect after it, and
    /// before the state is certainly replaced again.
    fn find_targets<M: Model>(&mut self, model: &M, part: &Part<M::State>) {
        let mut pairs: Vec<(StateNumber, StateNumber)> = Vec::new();
        let mut earlier: Vec<&Item> = Vec::new();
        for (number, item) in part.items.iter().enumerate() {
            let (need, result) = (item.effect.need(), item.effect.result());
            if let Some(result) = result {
                earlier.retain(|other| item.call <= other.end);
                let mut replaced_at = u64::MAX;
                let later = part.items[number + 1..].iter().take_while(|other| {
                    if other.is_required && item.end < other.call && other.effect.result().is_some() {
                        replaced_at = replaced_at.min(other.end);
                    }
                    other.call <= replaced_at
                });
                let needs = earlier.iter().copied().chain(later).filter_map(|other| other.effect.need());
                let targets = needs.filter(|need| self.is_on_way(model, part, result, *need));
                pairs.extend(targets.map(|need| (result, need)));
            }
            if PAIRS_MAX < pairs.len() {
                self.way = Way::Unknown;
                self.is_unread.fill(false);
                return;
            }
            earlier.extend(need.map(|_| item));
        }
        pairs.sort_unstable();
        pairs.dedup();
        self.targets.clear();
        self.target_starts.clear();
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
        self.needed
            .iter()
            .all(|(_, need)| self.sources[*need as usize] > 0 || self.is_on_way(model, part, initial, *need))
    }

    /// An operation has taken effect, or is taken back: `change` counts down or up.
    pub(crate) fn count(&mut self, item: &Item, change: impl Fn(u32) -> u32) {
        let (need, result) = (item.effect.need(), item.effect.result());
        if let Some(need) = need
            && item.is_required
        {
            self.needs[need as usize] = change(self.needs[need as usize]);
        }
        if let Some(result) = result {
            self.count_sources(result, change);
        }
    }

    fn count_sources(&mut self, result: StateNumber, change: impl Fn(u32) -> u32) {
        let result = result as usize;
        if self.way != Way::Long {
            self.sources[result] = change(self.sources[result]);
            return;
        }
        let range = self.target_starts[result] as usize..self.target_starts[result + 1] as usize;
        for target in &self.targets[range] {
            self.sources[*target as usize] = change(self.sources[*target as usize]);
        }
    }

    /// Whether all answers remain possible when an item, which is already counted, leads from one state to another.
    /// `is_left` tells whether an item has not taken effect.
    pub(crate) fn may_move<M: Model>(
        &self,
        model: &M,
        part: &Part<M::State>,
        item: u32,
        (from, to): (StateNumber, StateNumber),
        is_left: impl Fn(u32) -> bool,
    ) -> bool {
        let is_lost = |state: StateNumber| {
            self.needs[state as usize] > 0
                && self.sources[state as usize] == 0
                && !self.is_on_way(model, part, to, state)
        };
        match self.way {
            Way::Direct => {
                from == to || self.sources[from as usize] > 0 || self.may_lose(from, to, &is_left, DEPTH)
            }
            Way::Long => {
                let first =
                    self.needed.partition_point(|(other, _)| *other < item).saturating_sub(NEARBY_NEEDS);
                !self.needed[first..].iter().take(2 * NEARBY_NEEDS).any(|(_, need)| is_lost(*need))
            }
            Way::Unknown => true,
        }
    }

    /// Whether a state that the system leaves has a source that is called before any operation that needs the state ends. `left`
    /// are the items that have not taken effect, sorted by call. Counts its work in `steps`.
    ///
    /// If values repeat, a state always has more sources later in the history. Without this check, the search would try every
    /// order of the concurrent writes before it noticed that they come too late.
    pub(crate) fn may_return_in_time<'a>(
        &self,
        state: StateNumber,
        left: impl Iterator<Item = &'a Item>,
        steps: &mut u64,
    ) -> bool {
        if self.way != Way::Direct || self.needs[state as usize] == 0 {
            return true;
        }
        let mut deadline = u64::MAX;
        for item in left.take(NEARBY_ITEMS) {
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

    /// Whether all answers remain possible after the system was in a state to which nothing can lead back. It is in `now`.
    /// Looks at most this many operations ahead.
    fn may_lose(
        &self,
        state: StateNumber,
        now: StateNumber,
        is_left: &impl Fn(u32) -> bool,
        depth: u32,
    ) -> bool {
        let start = self.optional.partition_point(|replacement| replacement.from < state);
        let mut replacements =
            self.optional[start..].iter().take_while(|replacement| replacement.from == state);
        self.needs[state as usize] == 0
            && replacements.all(|Replacement { to, item, .. }| {
                // The state to which it would lead is lost too, if there is no other way to it.
                let is_only_source = *to != now && self.sources[*to as usize] == 1 && is_left(*item);
                !is_only_source || depth == 0 || self.may_lose(*to, now, is_left, depth - 1)
            })
    }

    /// Whether a state can still be reached from another one without a source.
    fn is_on_way<M: Model>(
        &self,
        model: &M,
        part: &Part<M::State>,
        from: StateNumber,
        to: StateNumber,
    ) -> bool {
        from == to
            || match self.way {
                Way::Direct => false,
                Way::Long => model.may_lead(&part.states[from as usize], &part.states[to as usize]),
                Way::Unknown => true,
            }
    }
}
