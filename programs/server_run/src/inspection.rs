//! The interface through which `replay` looks into a server's run. An [`Inspector`] applies to the recorded runs that
//! its thread makes.

pub use crate::connections::arrivals::{Arrival, Content};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Time;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::StoredFile;
use seaworthy_wire::inspection::{Observed, Order};
use std::any::Any;
use std::cell::RefCell;
use std::rc::Rc;

/// Observes a run. Its methods are also called while it advances a [`Cluster`] itself.
pub trait Inspector {
    /// Returns whether the inspector wants to see this run. One result may take several runs, and the last one counts.
    fn begin_run(&self) -> bool;

    /// Is called before each event with that event's time, and with `None` when the report is made.
    fn between_events(&self, cluster: &mut dyn Cluster, next: Option<Time>);

    /// Is called before a node takes the step with this number.
    fn before_step(&self, _step: u64, _node: NodeId) {}

    /// The orders that a host gets before it starts.
    fn before_start(&self, host: HostId) -> Vec<Order>;

    fn on_observed(&self, host: HostId, observed: Observed);

    fn on_arrival(&self, _arrival: &Arrival<'_>) {}

    /// Whether the inspector has called [`Cluster::leave_run`]. After that, nothing is checked and the report is
    /// meaningless.
    fn has_left_run(&self) -> bool {
        false
    }
}

/// The simulated cluster, as an inspector sees it between two events.
pub trait Cluster {
    fn time(&self) -> Time;

    /// The number of the last step.
    fn last_step(&self) -> u64;

    fn node_ids(&self) -> Vec<NodeId>;

    fn is_running(&self, node: NodeId) -> bool;

    /// The disk of a node, as a process would see it.
    fn disk(&self, node: NodeId) -> Vec<StoredFile>;

    /// The connection to the processes of the hosts.
    fn connection(&self) -> &dyn Any;

    /// Ends the scenario at this time, so that no further fault or operation begins, and no fault ends. Call this
    /// before the methods below.
    fn leave_run(&mut self, at: Time);

    /// Gives a node a new host, with the same disk.
    fn replace_host(&mut self, node: NodeId);

    /// Lets a node take a step. Returns whether that has ended its pause.
    fn wake(&mut self, node: NodeId) -> bool;

    /// Handles the next event of a host, a disk or the network. Returns `false` if there is none.
    ///
    /// # Errors
    /// Returns the reason as a sentence if a host cannot go on.
    fn advance_hosts(&mut self) -> Result<bool, String>;
}

thread_local! {
    static REQUESTED: RefCell<Option<Rc<dyn Inspector>>> = const { RefCell::new(None) };
    static OF_THIS_RUN: RefCell<Option<Rc<dyn Inspector>>> = const { RefCell::new(None) };
}

/// Shows an inspector the runs that `run` makes.
pub fn inspect<T>(inspector: Rc<dyn Inspector>, run: impl FnOnce() -> T) -> T {
    struct Removal;
    impl Drop for Removal {
        fn drop(&mut self) {
            REQUESTED.set(None);
            OF_THIS_RUN.set(None);
        }
    }
    let _removal = Removal;
    REQUESTED.set(Some(inspector));
    run()
}

/// Decides whether the requested inspector watches the run that is beginning, and returns it if so.
pub(crate) fn begin_run(is_recorded: bool) -> Option<Rc<dyn Inspector>> {
    let requested = REQUESTED.with_borrow(Clone::clone);
    OF_THIS_RUN.set(requested.filter(|inspector| is_recorded && inspector.begin_run()));
    current()
}

pub fn current() -> Option<Rc<dyn Inspector>> {
    OF_THIS_RUN.with_borrow(Clone::clone)
}
