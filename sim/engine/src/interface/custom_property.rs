//! User-defined properties, and the view of the cluster that they receive.

pub use super::faults::{ActiveFault, Faults};

use crate::base::cluster::node_role::NodeRole;
use crate::base::observation::View;
use crate::base::property::{Property, Sentence, Violation};
use crate::base::time::Time;
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;
use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

/// The state of the cluster at one moment in a run, as passed to your properties.
pub struct Cluster<'a, A: Application> {
    pub(crate) now: Time,
    pub(crate) nodes: Vec<RunningNode<'a, A>>,
    pub(crate) answered: &'a [(A::Command, A::Answer)],
    pub(crate) faults: &'a Faults,
}

impl<'a, A: Application> Cluster<'a, A> {
    /// Returns the current virtual time.
    pub fn now(&self) -> Time {
        self.now
    }

    /// Returns the running nodes, in order of id. Some of them may be far behind the others.
    pub fn nodes(&self) -> impl Iterator<Item = &RunningNode<'a, A>> + Clone {
        self.nodes.iter()
    }

    /// Returns the running nodes that are required to converge. This excludes spares, removed members, stateless roles,
    /// and nodes that have lost their disk.
    pub fn members(&self) -> impl Iterator<Item = &RunningNode<'a, A>> + Clone {
        let newest = self.nodes().max_by_key(|node| (node.view.applied, node.view.last));
        self.nodes().filter(move |node| {
            node.role.has_state
                && !node.has_lost_disk
                && newest.is_some_and(|newest| newest.view.membership.contains(node.id()))
        })
    }

    /// Returns the nodes that have applied entries or restarted since the previous step.
    ///
    /// If an `always` property examines each node's application separately, checking only these nodes is many times
    /// faster and misses nothing. For other kinds of properties, this returns every running node.
    pub fn nodes_that_applied(&self) -> impl Iterator<Item = &RunningNode<'a, A>> + Clone {
        self.nodes().filter(|node| node.has_applied)
    }

    /// Returns every command that has been answered, in the order in which the answers reached the clients. Other
    /// commands may have taken effect too, because answers can be lost.
    pub fn answered(&self) -> &'a [(A::Command, A::Answer)] {
        self.answered
    }

    /// Returns the active faults, and the times at which earlier ones ended.
    pub fn faults(&self) -> &'a Faults {
        self.faults
    }

    /// Returns how long the cluster has been free of faults, or zero if a fault is active.
    pub fn healthy_for(&self) -> Duration {
        self.faults.healthy_since().map_or(Duration::ZERO, |since| (self.now - since).into())
    }
}

/// A node that is currently running.
pub struct RunningNode<'a, A: Application> {
    pub(crate) has_applied: bool,
    pub(crate) has_lost_disk: bool,
    pub(crate) role: NodeRole,
    pub(crate) view: &'a View,
    pub(crate) application: Option<&'a A>,
    pub(crate) commands: &'a [A::Command],
    pub(crate) replica: &'a dyn Any,
}

impl<'a, A: Application> RunningNode<'a, A> {
    /// The id of the node.
    pub fn id(&self) -> NodeId {
        self.view.node
    }

    /// Returns the node's role, term, applied index and so on, to the extent that the system reports them.
    pub fn view(&self) -> &'a View {
        self.view
    }

    /// Returns the node's copy of the application.
    ///
    /// # Panics
    /// Panics if the replica implements neither `Replica::service` nor `Replica::application`.
    #[track_caller]
    pub fn application(&self) -> &'a A {
        self.application.expect("the replica implements `Replica::service` or `Replica::application`")
    }

    /// Returns the commands that produced the node's state, in order. This includes the commands covered by its
    /// snapshot, but not reads or retries.
    pub fn commands(&self) -> &'a [A::Command] {
        self.commands
    }

    /// Returns the [`Replica`](crate::interface::replica::Replica) itself, so that a property can inspect its fields.
    ///
    /// # Panics
    /// Panics if `R` isn't the replica's type.
    #[track_caller]
    pub fn replica<R: 'static>(&self) -> &'a R {
        self.replica.downcast_ref().expect("`R` is the replica under test")
    }
}

/// The return type of a property: either a `bool`, or a `Result<(), String>` whose error explains what went wrong.
pub trait PropertyResult {
    /// Returns the message for the report, or `None` if the property holds.
    fn into_failure(self) -> Option<String>;
}

impl PropertyResult for bool {
    fn into_failure(self) -> Option<String> {
        (!self).then(|| "the property does not hold".into())
    }
}

impl PropertyResult for Result<(), String> {
    fn into_failure(self) -> Option<String> {
        self.err()
    }
}

/// When a property must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum When {
    Always,
    Eventually,
    EventuallyAlways,
    AtEnd,
}

type Check<A> = Box<dyn FnMut(&Cluster<'_, A>) -> Option<String>>;

/// The definition of a property.
#[derive(Clone)]
pub struct CustomProperty<A: Application> {
    pub property: Property,
    pub when: When,
    /// Makes a copy of the closure for one run, so that runs share no state.
    copy: Arc<dyn Fn() -> Check<A> + Send + Sync>,
}

impl<A: Application> CustomProperty<A> {
    pub fn new<T: PropertyResult>(
        name: &str,
        when: When,
        check: impl FnMut(&Cluster<'_, A>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        let copy = move || -> Check<A> {
            let mut check = check.clone();
            Box::new(move |cluster| check(cluster).into_failure())
        };
        Self { property: Property::custom(name), when, copy: Arc::new(copy) }
    }
}

/// The properties that one run still has to check.
pub(crate) struct CustomCheckers<A: Application>(Vec<CustomChecker<A>>);

/// A property, with this run's own copy of its closure.
struct CustomChecker<A: Application> {
    property: Property,
    when: When,
    check: Check<A>,
}

impl<A: Application> CustomCheckers<A> {
    pub(crate) fn new<'a>(properties: impl Iterator<Item = &'a CustomProperty<A>>) -> Self {
        Self(
            properties
                .map(|custom| CustomChecker {
                    property: custom.property,
                    when: custom.when,
                    check: (custom.copy)(),
                })
                .collect(),
        )
    }

    pub(crate) fn has(&self, when: When) -> bool {
        self.0.iter().any(|checker| checker.when == when)
    }

    /// Checks the properties of one kind, and returns the first violation. An `eventually` property is removed as soon
    /// as it holds.
    pub(crate) fn check(&mut self, when: When, cluster: &Cluster<'_, A>) -> Result<(), Violation> {
        let mut first = None;
        self.0.retain_mut(|checker| {
            if checker.when != when {
                return true;
            }
            let failure = (checker.check)(cluster);
            let is_fulfilled = failure.is_none() && when == When::Eventually;
            if let Some(detail) = failure {
                first.get_or_insert(Violation::new(checker.property, Sentence::quoted(detail)));
            }
            !is_fulfilled
        });
        first.map_or(Ok(()), Err)
    }
}
