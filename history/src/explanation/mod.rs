//! Explains why a history isn't linearizable, by finding a few operations that contradict each other.

mod shortest_prefix;
mod reduction;
mod counting;
mod failed_orders;

pub use failed_orders::FailedOrder;
pub(crate) use shortest_prefix::Suspect;

use crate::check::part_checker::PartChecker;
use crate::check::split_by_key::Parts;
use crate::check::{Budget, Violation};
use crate::model::Model;
use crate::operation::{Operation, Outcome};
use crate::part::selected_operations::{Role, Selection};
use crate::search::Found;
use crate::sentence::{Sentence, sentence};
use counting::Shortage;
use shortest_prefix::{End, InFlight};

/// A small set of operations that shows why a history isn't linearizable. Operations are identified by their index in
/// the history.
///
/// The searches that build an explanation have a small budget. If it runs out, the explanation is still correct, but
/// longer than necessary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The time at which the history first stops being linearizable.
    pub prefix_end: u64,
    /// The first operation whose answer is impossible. It ends before `prefix_end` if that became clear only with the
    /// outcome of another operation that was under way.
    pub last: usize,
    /// A set of operations that can't be ordered, including `last`, sorted by call time. Adding or removing any other
    /// operation of the history wouldn't help, as long as the ones in `counted` remain.
    pub operations: Vec<usize>,
    /// For a violation that comes down to counting, such as a lock that was acquired a hundred times but released less
    /// often, the operations that together contradict `last`. `operations` then includes only the most recent of them.
    /// Empty for other violations.
    pub counted: Vec<usize>,
    /// Some of the orders that come closest to working. Empty if the budget ran out before one was found.
    pub orders: Vec<FailedOrder>,
    /// The operations that contradict `last`.
    contradicting: Vec<usize>,
    /// The operations that could explain the answer of `last` on their own, such as the write of the value
    /// that it read.
    origin: Vec<usize>,
    /// The reason for a violation that comes down to counting.
    shortage: Option<Shortage>,
}

/// The maximum number of operations that a sentence lists.
const NAMES_MAX: usize = 5;

impl Violation {
    /// Explains the earliest violation in `history`.
    ///
    /// # Panics
    /// May panic if you pass a different model or history from the one that was checked.
    pub fn explain<M: Model>(&self, model: &M, history: &[Operation<M::Command, M::Answer>]) -> Explanation {
        let parts = Parts::new(model, history).expect("the history was checked");
        let start = &model.initial();
        let others = (0..parts.len()).filter(|part| *part != self.part);
        let suspects = [self.part].into_iter().chain(others).map(|part| Suspect {
            selection: Selection { model, history, indices: parts.get(part), start },
            checkpoint: None,
        });
        let (_, explanation) = explain_earliest(suspects, self.budget);
        explanation
    }
}

/// Finds the part with the earliest violation, and explains it. The first suspect must be known to have a
/// violation.
pub(crate) fn explain_earliest<'a, M: Model>(
    mut suspects: impl Iterator<Item = Suspect<'a, M>>,
    budget: Budget,
) -> (Suspect<'a, M>, Explanation) {
    let checker = &mut PartChecker::new();
    let mut earliest = suspects.next().expect("some part has no order");
    let mut end = earliest.shortest_prefix(End::LATEST, InFlight::Unknown, checker, budget);
    for suspect in suspects {
        if suspect.has_no_order_until(end, InFlight::Unknown, checker, budget) {
            end = suspect.shortest_prefix(end, InFlight::Unknown, checker, budget);
            earliest = suspect;
        }
    }
    // The wrong answer may have come earlier, and only become impossible when an operation in flight ended.
    let last = earliest.shortest_prefix(end, InFlight::AsRecorded, checker, budget);
    let explanation = reduction::reduce(&earliest, end.time, last, checker, budget);
    (earliest, explanation)
}

/// [`Explanation::of_known`] looks for failed orders only in parts with at most this many operations.
const ORDERED_MAX: usize = 2_000;

/// The budget for finding those orders.
const ORDER_STEPS: u64 = 2_000_000;

impl Explanation {
    /// Builds an explanation from operations that are known to contradict each other. The first of them
    /// becomes [`last`](Self::last).
    #[doc(hidden)]
    pub fn of_known<M: Model>(selection: Selection<'_, M>, mut operations: Vec<usize>) -> Self {
        let history = selection.history;
        let last = operations[0];
        let certain = operations
            .iter()
            .map(|index| &history[*index])
            .filter(|operation| operation.outcome.is_certain());
        let prefix_end = certain.map(|operation| operation.end).max().unwrap_or(history[last].call);
        operations.sort_by_key(|index| (history[*index].call, *index));
        let suspect = Suspect { selection, checkpoint: None };
        let end = End { time: history[last].end, operation: last as u32 };
        let prefix = suspect.called_until(end.time);
        let role = |index| suspect.role(index, end, InFlight::AsRecorded);
        let role_with_last_open = |index| if index == end.operation { Role::Open } else { role(index) };
        let mut checker = PartChecker::new();
        let mut orders = Vec::new();
        if prefix.indices.len() <= ORDERED_MAX
            && checker.decide(&prefix, &role_with_last_open, ORDER_STEPS) == Found::Order
        {
            let roles: Vec<Role> = (0..history.len() as u32).map(role).collect();
            let order: Vec<usize> = checker.order().map(|index| index as usize).collect();
            orders = failed_orders::failed_orders(&prefix, &roles, &order, last);
        }
        Self {
            prefix_end,
            last,
            operations,
            counted: Vec::new(),
            orders,
            contradicting: Vec::new(),
            origin: Vec::new(),
            shortage: None,
        }
    }

    /// Describes the contradiction in one sentence. `name` formats an operation, for example with [`Model::describe`].
    pub fn reason<C, A>(
        &self,
        history: &[Operation<C, A>],
        name: impl Fn(&Operation<C, A>) -> String,
    ) -> String {
        self.sentence(history).text(&|index| name(&history[index]))
    }

    /// Whether no operation of the history leads to the impossible answer, as for a value that was never written.
    pub fn has_no_origin(&self) -> bool {
        self.shortage.is_none() && self.contradicting.is_empty()
    }

    /// Like [`reason`](Self::reason), but with placeholders for the operations.
    pub(crate) fn sentence<C, A>(&self, history: &[Operation<C, A>]) -> Sentence {
        let all_end_before = |indices: &[usize], later: usize| {
            indices.iter().map(|index| &history[*index]).all(|operation| {
                let has_ended = !matches!(operation.outcome, Outcome::Unknown);
                has_ended && operation.end < history[later].call
            })
        };
        let answer = sentence!("{} is impossible", Sentence::operation(self.last));
        if let Some(shortage) = &self.shortage {
            return sentence!("{}: {}", answer, shortage.reason());
        }
        let Some(first) = self.contradicting.first() else {
            return sentence!("{}: no operation that began before its end leads to this answer", answer);
        };
        let others = name_list(&self.contradicting);
        if self.depends_on_positions(history) {
            let has_higher_revision = history[self.last].position < history[*first].position;
            if self.contradicting.len() == 1
                && has_higher_revision
                && all_end_before(&self.contradicting, self.last)
            {
                return sentence!("{}: {} ended before it began, but has a higher revision", answer, others);
            }
            return sentence!(
                "{}: no order that follows the revisions gives this answer and the answers of {}",
                answer,
                others
            );
        }
        if !all_end_before(&self.contradicting, self.last) {
            return sentence!(
                "{}: no order of the operations gives this answer and the answers of {}",
                answer,
                others
            );
        }
        let events = if !self.origin.is_empty() && all_end_before(&self.origin, *first) {
            sentence!("{} came first, then {}", name_list(&self.origin), others)
        } else {
            sentence!("{} ended before it began", others)
        };
        sentence!("{}: {}, and nothing since then leads to this answer", answer, events)
    }

    /// Whether the [positions](Operation::position) of the contradicting operations require an order that
    /// their times do not. If not, the history would be a violation even without positions.
    #[doc(hidden)]
    pub fn depends_on_positions<C, A>(&self, history: &[Operation<C, A>]) -> bool {
        let operations = self.contradicting.iter().chain([&self.last]).map(|index| &history[*index]);
        let positioned: Vec<_> = operations.filter(|operation| operation.position.is_some()).collect();
        positioned.iter().any(|earlier| {
            positioned.iter().any(|later| earlier.position < later.position && later.call <= earlier.end)
        })
    }
}

/// Lists operations as "a, b and c". A long list names only its first operation.
fn name_list(indices: &[usize]) -> Sentence {
    let name = Sentence::operation;
    match indices {
        [] => Sentence::default(),
        [only] => name(*only),
        [first, others @ ..] if NAMES_MAX < indices.len() => {
            sentence!("{} and {} other operations", name(*first), others.len())
        }
        [first, middle @ .., last] => {
            let list =
                middle.iter().fold(name(*first), |list, index| sentence!("{}, {}", list, name(*index)));
            sentence!("{} and {}", list, name(*last))
        }
    }
}
