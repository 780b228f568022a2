//! Properties that a user writes, and the cluster as they see it.

pub use super::faults::{ActiveFault, Faults};

use crate::base::node_role::NodeRole;
use crate::base::observation::View;
use crate::base::property::{Property, Sentence, Violation};
use crate::base::time::Time;
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;
use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

/// A cluster at one moment of a run.
pub struct Cluster<'a, A: Application> {
    pub(crate) now: Time,
    pub(crate) nodes: Vec<RunningNode<'a, A>>,
    pub(crate) answered: &'a [(A::Command, A::Answer)],
    pub(crate) faults: &'a Faults,
}

impl<'a, A: Application> Cluster<'a, A> {
    /// The virtual time.
    pub fn now(&self) -> Time {
        self.now
    }

    /// The nodes that are not down, by ascending id. Some may be far behind the others.
    pub fn nodes(&self) -> impl Iterator<Item = &RunningNode<'a, A>> + Clone {
        self.nodes.iter()
    }

    /// Those of them that must converge: without spares, removed members, roles without state, and nodes that have lost
    /// their disk.
    pub fn members(&self) -> impl Iterator<Item = &RunningNode<'a, A>> + Clone {
        let newest = self.nodes().max_by_key(|node| (node.view.applied, node.view.last));
        self.nodes().filter(move |node| {
            node.role.has_state
                && !node.has_lost_disk
                && newest.is_some_and(|newest| newest.view.membership.contains(node.id()))
        })
    }

    /// The nodes that have applied entries or have started since the last step. An `always` property about each single
    /// application is many times faster with these, and misses nothing. For other properties these are all nodes.
    pub fn nodes_that_applied(&self) -> impl Iterator<Item = &RunningNode<'a, A>> + Clone {
        self.nodes().filter(|node| node.has_applied)
    }

    /// All commands whose clients have an answer, in the order in which the answers arrived. Further commands may have
    /// taken effect, since answers can be lost.
    pub fn answered(&self) -> &'a [(A::Command, A::Answer)] {
        self.answered
    }

    /// The faults that are in force, and when the others ended.
    pub fn faults(&self) -> &'a Faults {
        self.faults
    }

    /// How long there has been no fault at all; zero while one is in force.
    pub fn healthy_for(&self) -> Duration {
        self.faults.healthy_since().map_or(Duration::ZERO, |since| (self.now - since).into())
    }
}

/// A node that is not down.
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

    /// Role, term, applied index and so on, as far as the system shows them.
    pub fn view(&self) -> &'a View {
        self.view
    }

    /// Its copy of the application.
    ///
    /// # Panics
    /// If the replica does not show it.
    #[track_caller]
    pub fn application(&self) -> &'a A {
        self.application.expect("the replica implements `Replica::service` or `Replica::application`")
    }

    /// The commands that have led to its state, in order: without reads and retries, with those in its snapshot.
    pub fn commands(&self) -> &'a [A::Command] {
        self.commands
    }

    /// The [`Replica`](crate::interface::replica::Replica) itself.
    ///
    /// # Panics
    /// If `R` is not its type.
    #[track_caller]
    pub fn replica<R: 'static>(&self) -> &'a R {
        self.replica.downcast_ref().expect("`R` is the replica under test")
    }
}

/// The result of a property: a `bool`, or a `Result<(), String>` whose error says what is wrong.
pub trait PropertyResult {
    /// `None` if the property holds, otherwise the text for the report.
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
pub(crate) struct CustomCheckers<A: Application>(Vec<(Property, When, Check<A>)>);

impl<A: Application> CustomCheckers<A> {
    pub(crate) fn new<'a>(properties: impl Iterator<Item = &'a CustomProperty<A>>) -> Self {
        Self(properties.map(|custom| (custom.property, custom.when, (custom.copy)())).collect())
    }

    pub(crate) fn has(&self, when: When) -> bool {
        self.0.iter().any(|(_, other, _)| *other == when)
    }

    /// Checks the properties of one kind, and returns the first violation. Those that had to hold once are removed if they
    /// do.
    pub(crate) fn check(&mut self, when: When, cluster: &Cluster<'_, A>) -> Result<(), Violation> {
        let mut first = None;
        self.0.retain_mut(|(property, other, check)| {
            if *other != when {
                return true;
            }
            let Some(detail) = check(cluster) else { return when != When::Eventually };
            first.get_or_insert(Violation::new(*property, Sentence::quoted(detail)));
            true
        });
        first.map_or(Ok(()), Err)
    }
}
