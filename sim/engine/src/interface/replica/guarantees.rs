//! What a system promises its clients: linearizability, or convergence with optional guarantees about each client's
//! reads.

pub use crate::base::cluster::node_role::NodeRole;
pub use crate::base::declarations::declaration::Requests;

use super::{NoClients, Replica};
use crate::base::cluster::node_role::NodeRoles;
use crate::base::declarations::declaration::Declaration;
use seaworthy_core::Application;
use seaworthy_core::encoding::Encoding;
use serde::{Deserialize, Serialize};
use std::fmt::Debug;
use std::marker::PhantomData;

/// Decides whether a read (the first argument) reflects an acknowledged update (the second), meaning that it shows
/// either that update or a later one that overrides it. Returns `None` if the read says nothing about the update, for
/// example because it is for a different key.
pub type Reflects<A> = fn(CommandAndAnswer<'_, A>, CommandAndAnswer<'_, A>) -> Option<bool>;

/// A completed operation: a command and its answer.
pub type CommandAndAnswer<'a, A> = (&'a <A as Application>::Command, &'a <A as Application>::Answer);

type AreEqual<R> = dyn Fn([&R; 2]) -> bool;
type Contains<R, A> = dyn Fn(&R, &<A as Application>::Command, &<A as Application>::Answer) -> bool;
type UpdateId<A> = dyn Fn(CommandAndAnswer<'_, A>) -> Option<String>;

/// The consistency guarantees that a system declares in [`Replica::guarantees`]. See `docs/your-protocol.md` for a
/// guide.
#[must_use]
pub struct Guarantees<R: Replica> {
    requests: Requests,
    pub(crate) state: Option<ConvergentState<R>>,
    pub(crate) update_id: Option<Box<UpdateId<R::Application>>>,
    pub(crate) read_your_writes: Option<Reflects<R::Application>>,
    pub(crate) monotonic_reads: Option<Reflects<R::Application>>,
}

/// The functions with which the checkers compare and inspect the nodes of a convergent system.
pub(crate) struct ConvergentState<R: Replica> {
    pub(crate) are_equal: Box<AreEqual<R>>,
    pub(crate) text: Box<dyn Fn(&R) -> String>,
    pub(crate) contains: Box<Contains<R, R::Application>>,
    /// Whether a node has reported its value.
    pub(crate) shows_value: Box<dyn Fn(&R) -> bool>,
    /// Whether an answer identifies its update well enough for `contains` to detect that the update is missing.
    pub(crate) can_follow: fn(&<R::Application as Application>::Answer) -> bool,
}

impl<A: Application, R: Replica<Application = A>> Guarantees<R> {
    /// Promises that all answers are consistent with a single order of the operations. Clients send their requests [in
    /// sessions](Requests::InSessions).
    pub fn linearizability() -> Self {
        Self {
            requests: Requests::InSessions,
            state: None,
            update_id: None,
            read_your_writes: None,
            monotonic_reads: None,
        }
    }

    /// Promises that after the last fault, `value` becomes equal on all nodes, and every node `contains` every
    /// acknowledged update. Clients send each request [at most once](Requests::AtMostOnce), and the checkers see only
    /// the answers.
    ///
    /// `contains` receives a node, an update and the update's answer. It should return true if the node's state
    /// includes the effect of that update, or of a later one that overrides it. If you need a version or timestamp to
    /// decide, include it in the answer.
    ///
    /// Once `contains` is true, it must stay true as more updates arrive. Testing whether a key still has the written value
    /// would make every overwritten update look lost.
    ///
    /// | data type | the answer to an update | a node contains the update if |
    /// |---|---|---|
    /// | grow-only set | anything | its set includes the element |
    /// | counter | the answering node, and that node's count after the update | its count for that node is at least as high |
    /// | counter with decrements | the answering node, the direction, and that node's number of updates in this direction | its number for that node and direction is at least as high |
    /// | last-writer-wins map | the timestamp, and the node id that breaks ties | its timestamp for the key is higher, or both the timestamp and the value match. A deleted key must keep its timestamp. |
    /// | set with removal | the update's version, and the additions that it removes | it has seen that version, and holds none of those additions |
    /// | log of operations | the operation's id | its log includes that id |
    ///
    /// When `liveness.within` is over, an update that no node contains violates `no_lost_updates`. An update that only some
    /// nodes contain, or two different values, violate `convergence`. In half of the runs, each workload client also sends a
    /// read, an update and another read after the faults, to check that the system still answers.
    pub fn convergence<V: PartialEq + Debug + 'static>(
        value: fn(&R) -> V,
        contains: fn(&R, &A::Command, &A::Answer) -> bool,
    ) -> Self {
        let state = ConvergentState {
            are_equal: Box::new(move |[one, other]| value(one) == value(other)),
            text: Box::new(move |node| format!("{:?}", value(node))),
            contains: Box::new(contains),
            shows_value: Box::new(|_| true),
            can_follow: |_| true,
        };
        Self { requests: Requests::AtMostOnce, state: Some(state), ..Self::linearizability() }
    }

    /// Limits the convergence checks to what the system reports. `shows_value` says whether a node has reported its
    /// value, and `can_follow` says whether an answer identifies its update.
    pub fn limited_to_shown(self, shows_value: fn(&R) -> bool, can_follow: fn(&A::Answer) -> bool) -> Self {
        let shows_value = Box::new(shows_value);
        Self { state: self.state.map(|state| ConvergentState { shows_value, can_follow, ..state }), ..self }
    }

    /// Adapts these guarantees to a wrapper around this replica. `inner` returns the wrapped replica.
    pub(crate) fn of_wrapper<W: Replica<Application = A>>(self, inner: fn(&W) -> &R) -> Guarantees<W> {
        let Self { requests, state, update_id, read_your_writes, monotonic_reads } = self;
        let state = state.map(|state| ConvergentState {
            are_equal: Box::new(move |[one, other]| (state.are_equal)([inner(one), inner(other)])),
            text: Box::new(move |node| (state.text)(inner(node))),
            contains: Box::new(move |node, update, answer| (state.contains)(inner(node), update, answer)),
            shows_value: Box::new(move |node| (state.shows_value)(inner(node))),
            can_follow: state.can_follow,
        });
        Guarantees { requests, state, update_id, read_your_writes, monotonic_reads }
    }

    /// Promises that no two acknowledged updates have the same id. Return `None` for an update that has no id.
    ///
    /// This catches losses that `contains` would miss. For example, a node that loses its fifth update may reuse that
    /// number for the next one, so it appears to contain both.
    /// A repeated id violates `no_lost_updates` immediately.
    pub fn unique_ids<I: Debug + 'static>(self, id: fn(&A::Command, &A::Answer) -> Option<I>) -> Self {
        let text =
            move |(update, answer): CommandAndAnswer<'_, A>| Some(format!("{:?}", id(update, answer)?));
        Self { update_id: Some(Box::new(text)), ..self }
    }

    /// Promises that every read reflects the same client's earlier updates.
    ///
    /// Clients may contact any node. To keep this promise, route a client's requests to one node by `request.session`, or track
    /// what each client has seen. Seaworthy compares each read with the latest 1,000 acknowledged updates, and exempts reads in
    /// `stale` mode. The same holds for [`monotonic_reads`](Self::monotonic_reads).
    pub fn read_your_writes(self, reflects: Reflects<A>) -> Self {
        Self { read_your_writes: Some(reflects), ..self }
    }

    /// Promises that once a client has read an update, its later reads reflect that update too.
    pub fn monotonic_reads(self, reflects: Reflects<A>) -> Self {
        Self { monotonic_reads: Some(reflects), ..self }
    }

    /// Changes how clients send their requests.
    pub fn requests(self, requests: Requests) -> Self {
        Self { requests, ..self }
    }
}

impl Declaration {
    /// Collects the declarations of a system that runs in this process. Panics if its roles or its design are invalid.
    pub fn of<R: Replica>() -> Self {
        let guarantees = R::guarantees();
        let declared = Self {
            converges: guarantees.state.is_some(),
            read_your_writes: guarantees.read_your_writes.is_some(),
            monotonic_reads: guarantees.monotonic_reads.is_some(),
            requests: guarantees.requests,
            has_clients: !NoClients::is::<R::Application>(),
            roles: NodeRoles(R::ROLES),
            is_linked: true,
            ..Self::new(R::CAPABILITIES)
        };
        declared
            .completed()
            .unwrap_or_else(|mistake| panic!("the `ROLES` of {} are not valid: {mistake}", R::SYSTEM))
            .with_design(R::design())
            .unwrap_or_else(|mistake| panic!("the design of {} is not valid: {mistake}", R::SYSTEM))
    }
}

/// A command for a system that isn't a sequential state machine. See [`WithoutModel`].
///
/// Derive `Clone`, `Debug`, `Serialize` and `Deserialize` for both the command and its answer, and `Arbitrary` for the
/// command.
pub trait ClientCommand: Clone + Debug + Encoding + Send + Sync + 'static {
    /// The result of a command.
    type Answer: Clone + Debug + Encoding + Send + Sync + 'static;

    /// Returns whether the command leaves the state unchanged. Every other command counts as an update.
    fn is_read(&self) -> bool;
}

/// The `Application` for a system that accepts commands of type `C`, but has no sequential model to check their answers
/// against.
#[derive(Clone, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct WithoutModel<C>(PhantomData<C>);

impl<C> Default for WithoutModel<C> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<C> PartialEq for WithoutModel<C> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<C: ClientCommand> Application for WithoutModel<C> {
    type Command = C;
    type Answer = C::Answer;

    fn apply(&mut self, _: &C) -> C::Answer {
        panic!("linearizability needs a model: declare `Guarantees::convergence`, or implement `Application`")
    }

    fn is_read(command: &C) -> bool {
        command.is_read()
    }
}
