//! The second of the two runs, in which a tool acts.

use super::Run;
use super::outline::Outline;
use super::targets::Target;
use crate::frontend::cli::{Error, Exit};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_process::connection::Connection;
use seaworthy_process::debugger::set_least_timeout;
use seaworthy_servers::inspection::{Arrival, Cluster, Inspector, inspect};
use seaworthy_terms::HostId;
use seaworthy_wire::inspection::{Observed, Order, Purpose};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

/// What the user does with a run.
pub(super) trait Tool {
    /// The processes that must halt, and why.
    fn halts(&self) -> &[(Target, Purpose)] {
        &[]
    }

    /// A further order for each host that starts.
    fn order_at_start(&self) -> Option<Order> {
        None
    }

    fn at_moment(&self, _cluster: &mut dyn Cluster) {}

    /// Comes before each event, and at the end.
    fn between_events(&self, _cluster: &mut dyn Cluster, _event: u64, _is_end: bool) {}

    fn on_observed(&self, now: Time, host: HostId, observed: Observed);

    fn on_arrival(&self, _now: Time, _arrival: &Arrival<'_>) {}

    /// See [`Inspector::has_left_run`].
    fn has_left_run(&self) -> bool {
        false
    }

    /// Comes after the run. An exit code takes the place of the report.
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
    let (runs_left, event, now) = (Cell::new(outline.runs), Cell::new(0), Cell::new(Time::ZERO));
    inspect(Rc::new(Repetition { tool, runs_left, moment, event, now }), run)
}

/// Returns `false` if the node is down, or if its host has ended.
pub(super) fn give_order(cluster: &dyn Cluster, node: NodeId, order: &Order) -> bool {
    cluster.is_running(node) && give_last_host_order(cluster, node, order)
}

/// The real process of a node that is down lasts until its next start.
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
        self.runs_left.replace(self.runs_left.get().saturating_sub(1)) == 1
    }

    fn between_events(&self, cluster: &mut dyn Cluster, next: Option<Time>) {
        let event = self.event.get() + 1;
        self.event.set(event);
        self.now.set(next.unwrap_or(cluster.time()));
        for halt in self.tool.halts().iter().filter(|(it, _)| it.start < event && it.event == event) {
            give_order(cluster, halt.0.node, &order_to_halt(halt));
        }
        if event == self.moment {
            self.tool.at_moment(cluster);
        }
        self.tool.between_events(cluster, event, next.is_none());
    }

    fn before_start(&self, host: HostId) -> Vec<Order> {
        let is_due =
            |it: &Target| host == it.node.into() && it.start == self.event.get() && it.event <= it.start;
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
