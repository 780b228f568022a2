//! The second pass of an inspection, which repeats the run and lets a [`Tool`] act on it.

use super::Run;
use super::outline::Outline;
use super::targets::Target;
use crate::frontend::cli::{Error, Exit};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_process::connection::Connection;
use seaworthy_process::debugger::set_least_timeout;
use seaworthy_server_run::inspection::{Arrival, Cluster, Inspector, inspect};
use seaworthy_shared_types::HostId;
use seaworthy_wire::inspection::{Observed, Order, Purpose};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

/// A way to inspect a run: gdb, a command on a node, or an export.
pub(super) trait Tool {
    /// The processes that must halt, and why.
    fn halts(&self) -> &[(Target, Purpose)] {
        &[]
    }

    /// An extra order to give each host when it starts.
    fn order_at_start(&self) -> Option<Order> {
        None
    }

    /// Called once, when the run reaches the chosen moment.
    fn at_moment(&self, _cluster: &mut dyn Cluster) {}

    /// Called before each event, and at the end of the run.
    fn between_events(&self, _cluster: &mut dyn Cluster, _event: u64, _is_end: bool) {}

    fn on_observed(&self, now: Time, host: HostId, observed: Observed);

    fn on_arrival(&self, _now: Time, _arrival: &Arrival<'_>) {}

    /// See [`Inspector::has_left_run`].
    fn has_left_run(&self) -> bool {
        false
    }

    /// Called after the run. If it returns an exit code, the command ends with that code instead of printing a report.
    fn finish(&self, recording: &Recording) -> Result<Option<Exit>, Error>;
}

struct Repetition {
    tool: Rc<dyn Tool>,
    runs_left: Cell<u32>,
    /// The event that follows the moment.
    moment: u64,
    event: Cell<u64>,
    now: Cell<Time>,
}

pub(super) fn repeat(outline: &Outline, moment: u64, tool: Rc<dyn Tool>, run: &dyn Fn() -> Run) -> Run {
    let repetition = Repetition {
        tool,
        runs_left: Cell::new(outline.runs),
        moment,
        event: Cell::new(0),
        now: Cell::new(Time::ZERO),
    };
    inspect(Rc::new(repetition), run)
}

/// Sends an order to a node's host. Returns `false` if the node is down, or if its host has exited.
pub(super) fn give_order(cluster: &dyn Cluster, node: NodeId, order: &Order) -> bool {
    cluster.is_running(node) && give_last_host_order(cluster, node, order)
}

/// Like [`give_order`], but also reaches a node that is down, whose real process lives on until the node's next start.
pub(super) fn give_last_host_order(cluster: &dyn Cluster, node: NodeId, order: &Order) -> bool {
    let connection: &Rc<RefCell<Connection>> =
        cluster.connection().downcast_ref().expect("a system file has processes");
    connection.borrow_mut().order(node, order)
}

fn order_to_halt((target, purpose): &(Target, Purpose)) -> Order {
    if let Purpose::Debug(_) = purpose {
        set_least_timeout(Duration::MAX);
    }
    Order::Halt(target.halt(purpose.clone()))
}

impl Inspector for Repetition {
    fn begin_run(&self) -> bool {
        // Only the last run is inspected.
        let runs_left = self.runs_left.get();
        self.runs_left.set(runs_left.saturating_sub(1));
        runs_left == 1
    }

    fn between_events(&self, cluster: &mut dyn Cluster, next: Option<Time>) {
        let event = self.event.get() + 1;
        self.event.set(event);
        self.now.set(next.unwrap_or(cluster.time()));
        for halt @ (target, _) in self.tool.halts() {
            // A host that hasn't started yet gets its order in `before_start`.
            if target.start < event && target.event == event {
                give_order(cluster, target.node, &order_to_halt(halt));
            }
        }
        if event == self.moment {
            self.tool.at_moment(cluster);
        }
        self.tool.between_events(cluster, event, next.is_none());
    }

    fn before_start(&self, host: HostId) -> Vec<Order> {
        let is_due = |target: &Target| {
            host == target.node.into() && target.start == self.event.get() && target.event <= target.start
        };
        let halts = self.tool.halts().iter().filter(|(target, _)| is_due(target));
        halts.map(order_to_halt).chain(self.tool.order_at_start()).collect()
    }

    fn on_observed(&self, host: HostId, observed: Observed) {
        self.tool.on_observed(self.now.get(), host, observed);
    }

    fn on_arrival(&self, arrival: &Arrival<'_>) {
        self.tool.on_arrival(self.now.get(), arrival);
    }

    fn has_left_run(&self) -> bool {
        self.tool.has_left_run()
    }
}
