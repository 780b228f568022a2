//! Finds early that an answer has become impossible.
//!
//! An answer *needs* a state if it is possible in that state only. The state has a *source* for each operation that has
//! not taken effect and can lead to it. If a state is needed and has no source left, the system must be on its way to
//! it, and must not leave that way.
//!
//! With [`Effect::Update`](crate::Effect::Update) in the history, the way can have several steps: a text is on its way to
//! every text that starts with it. [`Model::may_lead`] describes that.

use crate::model::Model;
use crate::part::{Item, NumberedEffect, Part, StateNumber};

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
    /// The states that some required operation needs.
    needed: Vec<StateNumber>,
    way: Way,
    /// With [`Way::Long`]: the states for which an operation that leads to a state is a source. Those of state `s` are
    /// `targets[target_starts[s]..target_starts[s + 1]]`.
    targets: Vec<StateNumber>,
    target_starts: Vec<u32>,
}

/// How many operations with an unknown outcome [`LookAhead::may_lose`] follows one after another.
const DEPTH: u32 = 16;

/// An operation with the effect [`NumberedEffect::Replace`].
#[derive(Clone, Copy, Debug)]
struct Replacement {
    from: StateNumber,
    to: StateNumber,
    item: u32,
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
        for item in &part.items {
            let (need, _) = need_and_result(item);
            let Some(need) = need.map(|need| need as usize) else { continue };
            self.is_unread[need] = false;
            self.needs[need] += u32::from(item.is_required);
        }
        self.optional.clear();
        for (item, entry) in (0..).zip(&part.items) {
            if let NumberedEffect::Replace(from, to) = entry.effect
                && !entry.is_required
            {
                self.optional.push(Replacement { from, to, item });
            }
        }
        self.optional.sort_unstable_by_key(|replacement| (replacement.from, replacement.item));
        self.needed.clear();
        self.needed.extend((0..states as u32).filter(|state| self.needs[*state as usize] > 0));
        if self.way == Way::Long {
            self.find_targets(model, part);
        }
        for item in &part.items {
            if let (_, Some(result)) = need_and_result(item) {
                self.count_sources(result, |count| count + 1);
            }
        }
    }

    fn find_targets<M: Model>(&mut self, model: &M, part: &Part<M::State>) {
        let mut is_result = vec![false; part.states.len()];
        for item in &part.items {
            if let (_, Some(result)) = need_and_result(item) {
                is_result[result as usize] = true;
            }
        }
        let read: Vec<StateNumber> =
            (0..part.states.len() as u32).filter(|state| !self.is_unread[*state as usize]).collect();
        self.targets.clear();
        self.target_starts.clear();
        for (number, state) in part.states.iter().enumerate() {
            self.target_starts.push(self.targets.len() as u32);
            if !is_result[number] {
                continue;
            }
            let leads = |to: &StateNumber| {
                *to as usize == number || model.may_lead(state, &part.states[*to as usize])
            };
            self.targets.extend(read.iter().copied().filter(leads));
            self.is_unread[number] &= self.targets.len() == self.target_starts[number] as usize;
        }
        self.target_starts.push(self.targets.len() as u32);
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
            .all(|need| self.sources[*need as usize] > 0 || self.is_on_way(model, part, initial, *need))
    }

    /// An operation has taken effect, or is taken back: `change` counts down or up.
    pub(crate) fn count(&mut self, item: &Item, change: impl Fn(u32) -> u32) {
        let (need, result) = need_and_result(item);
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

    /// Whether all answers remain possible when an operation, which is already counted, leads from one state to another.
    /// `is_left` tells whether an item has not taken effect.
    pub(crate) fn may_move<M: Model>(
        &self,
        model: &M,
        part: &Part<M::State>,
        from: StateNumber,
        to: StateNumber,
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
            Way::Long => !self.needed.iter().any(|need| is_lost(*need)),
            Way::Unknown => true,
        }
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

/// The only state in which an operation is possible, and the only state to which it leads, if there are such.
pub(crate) fn need_and_result(item: &Item) -> (Option<StateNumber>, Option<StateNumber>) {
    match item.effect {
        NumberedEffect::Read(state) => (Some(state), None),
        NumberedEffect::Write(state) => (None, Some(state)),
        NumberedEffect::Replace(from, to) => (Some(from), Some(to)),
        NumberedEffect::ReadOther(_) | NumberedEffect::ReadAny | NumberedEffect::Any => (None, None),
    }
}
