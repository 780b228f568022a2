//! The [`Server`] trait, which a replica implements in order to use sockets and files, and the effects of its steps.

use crate::features::StepFeatures;
use seaworthy_core::Application;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::state_machine::Request;
use seaworthy_core::types::{Instant, NodeId, Token};
use seaworthy_engine::base::property::{Property, Violation};
use seaworthy_engine::engine::erased::Erased;
use seaworthy_engine::interface::replica::{Boot, Effects, Input, Replica};
use seaworthy_wire::host::{Call, HostEvent, HostStart};

/// A [`Replica`] that uses the sockets and files of a simulated host.
///
/// It must also declare `Design::server`, and set [`Replica::RUNTIME`] to [`runtime`](crate::run::runtime).
pub trait Server: Replica {
    /// Handles the events that have occurred on the server's host since its last step.
    fn on_host_events(&mut self, now: Instant, events: Vec<HostEvent>, effects: &mut Effects<Self>);

    /// Starts sending a request to `node`. This is called on the hosts of clients, and a later step should
    /// [reply](Effects::reply) to `token`.
    fn perform(
        &mut self,
        now: Instant,
        _node: NodeId,
        token: Token,
        request: Request<<Self::Application as Application>::Command>,
        effects: &mut Effects<Self>,
    ) {
        self.step(now, Input::Request { token, request, mode: ReadMode::Leader }, effects);
    }
}

/// Returns the host and the files that a server starts with, or `None` for any other system.
pub fn host_of<'a>(boot: &Boot<'a>) -> Option<&'a HostStart> {
    boot.attachment?.downcast_ref()
}

/// Lets a server add calls to the [`Effects`] of its step.
pub trait HostCalls {
    /// Makes a call to the server's host.
    fn call(&mut self, call: Call);
}

impl<R: Replica> HostCalls for Effects<R> {
    fn call(&mut self, call: Call) {
        let Call::InternalError { text } = call else { return ServerEffects::of(self).calls.push(call) };
        // The violation only stops the run, which gets no report.
        self.violation = Some(Violation::new(Property::NoPanic, text.clone()));
        ServerEffects::of(self).internal_error.get_or_insert(text);
    }
}

/// The effects that only the step of a server has.
#[derive(Clone, Debug, Default)]
pub struct ServerEffects {
    /// The calls to the host, in the order in which the program made them.
    pub calls: Vec<Call>,
    /// The coverage that this step reported, which is `None` for most steps.
    pub features: Option<Box<StepFeatures>>,
    /// The text of a [`Call::InternalError`].
    pub(crate) internal_error: Option<String>,
}

impl ServerEffects {
    pub fn of<R: Replica>(effects: &mut Effects<R>) -> &mut Self {
        effects.attachment.get_or_default()
    }
}

type Perform<R> = fn(
    &mut R,
    Instant,
    NodeId,
    Token,
    Request<<<R as Replica>::Application as Application>::Command>,
    &mut Effects<R>,
);

/// The methods of a [`Server`] as data, so that all servers of one application can share the code of a world.
pub(crate) struct Program<R: Replica> {
    pub(crate) on_host_events: fn(&mut R, Instant, Vec<HostEvent>, &mut Effects<R>),
    pub(crate) perform: Perform<R>,
}

impl<S: Server> Program<S> {
    pub(crate) const OWN: Self = Self { on_host_events: S::on_host_events, perform: S::perform };

    pub(crate) const ERASED: Program<Erased<S::Application>> = Program {
        on_host_events: |erased, now, events, effects| {
            erased.step_with(events, effects, |server: &mut S, events, effects| {
                server.on_host_events(now, events, effects)
            });
        },
        perform: |erased, now, node, token, request, effects| {
            erased.step_with(request, effects, |server: &mut S, request, effects| {
                server.perform(now, node, token, request, effects);
            });
        },
    };
}
