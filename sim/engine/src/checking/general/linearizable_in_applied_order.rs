//! Linearizability of any application, in the order in which the nodes have applied the writes.
//!
//! A search for an order would be hopeless here: a state without keys makes thousands of operations one problem, and
//! each write with an unknown outcome doubles it. But the nodes show their order, so the model only runs it once:
//!
//! - A write must have been applied before it is answered, and must get the answer of the model.
//! - A write that was refused must never be applied.
//! - A read must get the answer of a state between its start and its end. That state must not be older than the state
//!   of any operation that ended before it began. Of several such states it takes the oldest, which leaves the most
//!   room to later reads.
//!
//! If all of this holds, the history is linearizable.

use super::application_checker::SeenAnswers;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::{Completion, HistoryEvent, OperationId};
use crate::base::property::{About, Property, Sentence, Violation};
use crate::base::text::short_text::short_debug;
use crate::checking::ApplicationChecker;
use crate::checking::observed::node_and_membership_text::nth_applied;
use seaworthy_core::Application;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::LogIndex;
use seaworthy_history::Model;
use seaworthy_history::internal::StateSeries;
use std::collections::{BTreeMap, VecDeque};
use std::hash::{Hash, Hasher};
use xxhash_rust::xxh3::Xxh3Default;

/// The number of old states that are kept for stale reads. Beyond them, every answer to such a read is accepted.
const KEPT_FOR_STALE_READS: usize = 10_000;

/// The states of a model, and the operations that have not ended.
pub(crate) struct LinearizableInAppliedOrder<M: Model> {
    model: M,
    /// Each [part](Model::key), by the hash of its key.
    parts: BTreeMap<u64, Part<M>>,
    /// How many states a part keeps even if no linearizable read needs them.
    kept: usize,
    open: SortedMap<OperationId, OpenOperation<M>>,
    /// The writes that ended as having no effect.
    refused: Vec<OperationId>,
    /// The newest state that a client has seen.
    seen: Seen,
    answers: SeenAnswers,
}

/// The recent states of one part.
struct Part<M: Model> {
    states: StateSeries<M::State>,
    /// The index of the write that led to the first state.
    first_index: LogIndex,
    /// The writes that led to the other states.
    writes: VecDeque<(LogIndex, M::Command)>,
}

impl<M: Model> Part<M> {
    /// The index of the write that led to the state at `place` in `states`.
    fn index_at(&self, place: usize) -> LogIndex {
        if place == 0 {
            return self.first_index;
        }
        let (index, _) = self.writes[place - 1];
        index
    }

    /// The place of the state that the part had at `index`.
    fn place_of(&self, index: LogIndex) -> usize {
        self.writes.partition_point(|(written, _)| *written <= index)
    }

    /// Forgets the states from before the index `needed`, except among the newest `kept` ones.
    fn forget(&mut self, model: &M, needed: LogIndex, kept: usize) {
        let count = self.place_of(needed).min((self.writes.len() + 1).saturating_sub(kept));
        self.first_index = self.index_at(count);
        self.states.forget_before(count, replay(model, &self.writes));
        self.writes.drain(..count);
    }
}

/// The function with which a [`StateSeries`] recomputes a state: it runs the write that follows `place` again.
fn replay<M: Model>(
    model: &M,
    writes: &VecDeque<(LogIndex, M::Command)>,
) -> impl Fn(&M::State, usize) -> Option<M::State> {
    move |state, place| {
        let (_, write) = &writes[place];
        let (_, next_state) = model.step(state, write);
        next_state
    }
}

struct OpenOperation<M: Model> {
    command: M::Command,
    /// `None` for a write.
    read_mode: Option<ReadMode>,
    /// The newest state that a client had seen when it began.
    seen: Seen,
    /// Where a write was applied, and the answer of the model.
    executed: Option<(LogIndex, M::Answer)>,
}

/// The state at an index, and the first operation whose answer showed it.
#[derive(Clone, Copy)]
struct Seen {
    index: LogIndex,
    by: OperationId,
}

impl<M: Model> LinearizableInAppliedOrder<M> {
    pub(crate) fn new(model: M, has_stale_reads: bool) -> Self {
        Self {
            model,
            parts: BTreeMap::new(),
            kept: if has_stale_reads { KEPT_FOR_STALE_READS } else { 1 },
            open: SortedMap::new(),
            refused: Vec::new(),
            seen: Seen { index: LogIndex::ZERO, by: OperationId(0) },
            answers: SeenAnswers::default(),
        }
    }

    /// The model, and the part that a command uses.
    fn part(&mut self, command: &M::Command) -> (&M, &mut Part<M>) {
        let mut key = Xxh3Default::new();
        self.model.key(command).hash(&mut key);
        let initial = || Part {
            states: StateSeries::new(self.model.initial()),
            first_index: LogIndex::ZERO,
            writes: VecDeque::new(),
        };
        (&self.model, self.parts.entry(key.finish()).or_insert_with(initial))
    }

    /// The index of the state that an answer shows, or why the answer is wrong.
    fn index_shown_by(&mut self, open: &OpenOperation<M>, answer: &M::Answer) -> Result<LogIndex, Sentence> {
        let (model, part) = self.part(&open.command);
        let Some(mode) = open.read_mode else {
            return match &open.executed {
                Some((index, right)) if model.fits(answer, right) => Ok(*index),
                Some((index, right)) => Err(format!(
                    "it ran as {}, where the right answer is {}",
                    nth_applied(*index),
                    short_debug(right)
                )
                .into()),
                None => Err("no node has applied it".into()),
            };
        };
        let answer_in = |state: &M::State| model.step(state, &open.command).0;
        let fits = |state: &M::State| model.fits(answer, &answer_in(state));
        let step = replay(model, &part.writes);
        if mode == ReadMode::Stale {
            // A stale read constrains no later read, so it counts as showing the initial state.
            let has_forgotten_states = LogIndex::ZERO < part.first_index;
            let is_possible = has_forgotten_states || part.states.any(step, fits);
            return if is_possible {
                Ok(LogIndex::ZERO)
            } else {
                Err("no state so far gives this answer".into())
            };
        }
        let Seen { index, by } = open.seen;
        let oldest = part.place_of(index);
        let found = part.states.find(oldest..part.writes.len() + 1, &step, fits);
        found.map(|place| part.index_at(place)).ok_or_else(|| {
            let right = short_debug(&answer_in(&part.states.at(oldest, &step)));
            let state = match index {
                LogIndex::ZERO => "the initial state".into(),
                _ => format!(
                    "operation {} had seen the state after {} before it began; that state",
                    by.0,
                    nth_applied(index)
                )
                .about(&[&by]),
            };
            format!("{state} gives {right}, and no later one gives this answer").about(&[&state])
        })
    }
}

impl<A: Application, M> ApplicationChecker<A> for LinearizableInAppliedOrder<M>
where
    M: Model<Command: From<A::Command>, Answer: From<A::Answer>>,
{
    fn on_client(&mut self, event: &HistoryEvent<A::Command, A::Answer>) -> Result<(), Violation> {
        let (operation, client, completion) = match event {
            HistoryEvent::Invoked { operation, command, mode, .. } => {
                let read_mode = A::is_read(command).then_some(*mode);
                let command = command.clone().into();
                self.open.insert(
                    *operation,
                    OpenOperation { command, read_mode, seen: self.seen, executed: None },
                );
                return Ok(());
            }
            HistoryEvent::Completed { operation, client, completion, .. } => {
                (*operation, client.0, completion)
            }
        };
        let open = self.open.remove(&operation).expect("an operation ends once, after it has begun");
        let is_stale = open.read_mode == Some(ReadMode::Stale);
        let is_write = open.read_mode.is_none();
        let finding = match (completion, &open.executed) {
            (Completion::Ok(answer), _) => match self.index_shown_by(&open, &answer.clone().into()) {
                Ok(index) => {
                    // Even the answer to a plain write checks something here, because a node must have applied the write.
                    self.answers.stale |= is_stale;
                    self.answers.depends_on_state |= !is_stale;
                    if self.seen.index < index {
                        self.seen = Seen { index, by: operation };
                    }
                    return Ok(());
                }
                Err(why) => format!("answered {}, but {why}", short_debug(answer)).about(&[&why]),
            },
            (Completion::Failed, Some((index, _))) => {
                format!("was refused, but ran as {}", nth_applied(*index)).into()
            }
            (Completion::Failed, None) if is_write => {
                self.refused.push(operation);
                return Ok(());
            }
            (Completion::Failed | Completion::Unknown, _) => return Ok(()),
        };
        let property = if is_stale { Property::StaleReads } else { Property::Linearizability };
        let number = operation.0;
        let command = short_debug(&open.command);
        Err(Violation::new(
            property,
            format!("operation {number} of client {client}: {command} {finding}")
                .about(&[&operation, &finding]),
        ))
    }

    fn on_executed(
        &mut self,
        index: LogIndex,
        operation: OperationId,
        command: &A::Command,
    ) -> Result<(), Violation> {
        let write = M::Command::from(command.clone());
        // No open or future linearizable read may show a state before this index.
        let needed = self.open.values().map(|open| open.seen.index).fold(self.seen.index, Ord::min);
        let kept = self.kept;
        let (model, part) = self.part(&write);
        let (answer, next) = model.step(part.states.last(), &write);
        if let Some(state) = next {
            part.states.push(state);
            part.writes.push_back((index, write));
        }
        part.forget(model, needed, kept);
        if let Some(open) = self.open.get_mut(&operation) {
            open.executed = Some((index, answer));
        } else if self.refused.contains(&operation) {
            let number = operation.0;
            let command = short_debug(&M::Command::from(command.clone()));
            let detail =
                format!("operation {number}: {command} was refused, but ran as {}", nth_applied(index))
                    .about(&[&operation]);
            return Err(Violation::new(Property::Linearizability, detail));
        }
        Ok(())
    }

    fn was_exercised(&self, property: Property) -> bool {
        self.answers.have_exercised(property)
    }

    fn needs_executions(&self) -> bool {
        true
    }
}
