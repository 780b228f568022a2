//! The results of a survey, which measures a server in runs without faults. The default values describe a server that
//! was not surveyed.

use crate::scenarios::suite::{Suite, TestCommand};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::TimelineEvent;
use seaworthy_engine::scenarios::scalar::Target;

#[derive(Clone, Debug, Default)]
pub(crate) struct Survey {
    pub(crate) start: ReadyCluster,
    pub(crate) calibration: Calibration,
    /// This list is empty unless the generator needs it.
    pub(crate) triggers: Vec<Trigger>,
}

/// Something that makes one node transfer data to another, apart from an absence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trigger {
    /// The operator's command at this position.
    Command(usize),
    LostDisk,
}

/// The cluster at the end of one start.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReadyCluster {
    /// How much longer than usual the start takes. The whole schedule is postponed by this time.
    pub(crate) delay: Span,
    /// How long the start goes on under light load once the cluster is ready. The schedule waits for that, so it is no part of `delay`.
    pub(crate) age: Span,
    /// The nodes by number. The leader, or else the busiest node, comes first. The others follow by how much they talk
    /// to it.
    pub(crate) ranking: Vec<u64>,
    /// Whether a node has said that it leads.
    pub(crate) has_leader: bool,
    /// Whether every node that has clients answers them, rather than being a standby.
    pub(crate) do_all_answer: bool,
    pub(crate) lacks_packets: bool,
    pub(crate) lacks_datagrams: bool,
    pub(crate) lacks_syncs: bool,
    /// Whether a node has test commands, or has said `ready`.
    pub(crate) shows_suite: bool,
    pub(crate) suite: Option<ReadySuite>,
}

/// How long a started system can idle, and what it does meanwhile.
#[derive(Clone, Debug)]
pub(crate) struct Aging {
    /// See [`ReadyCluster::age`]. It is zero if the system ends too soon.
    pub(crate) age: Span,
    /// Whether reaching that age costs little more than an ordinary run.
    pub(crate) is_cheap: bool,
    pub(crate) chores: Vec<Chore>,
}

/// Work on files that nodes do by themselves, such as a periodic checkpoint.
#[derive(Clone, Debug)]
pub(crate) struct Chore {
    /// The time since the run began.
    pub(crate) at: Span,
    pub(crate) length: Span,
    pub(crate) nodes: Vec<Target>,
    /// The most file operations, and the most syncs, that a `file_fault` can count on one node.
    pub(crate) operations: u32,
    pub(crate) syncs: u32,
}

/// The system's own tests at the end of one start.
#[derive(Clone, Debug)]
pub(crate) struct ReadySuite {
    pub(crate) suite: Suite,
    pub(crate) template: String,
    /// The events that start the template's `first_` command, or the trial run of an ordinary suite.
    pub(crate) first: Vec<TimelineEvent>,
    /// The time at which those commands and the setup are over.
    pub(crate) end: Span,
    /// The commands of the template that drive the system.
    pub(crate) drivers: Vec<(TestCommand, Pace)>,
    /// The exchanges that the drivers cause. Each driver's writes come first.
    pub(crate) exchanges: Vec<ExchangePoint>,
    /// How many more exchanges did not fit into that list.
    pub(crate) unlisted_exchanges: usize,
    /// The exchanges that also happen while no test runs. The `delay` of each is the interval at which it repeats.
    pub(crate) polls: Vec<ExchangePoint>,
    pub(crate) moments: Vec<Moment>,
    pub(crate) first_start: FirstStart,
}

/// A moment at which the end of a service can split the work that a driver causes.
#[derive(Clone, Debug)]
pub(crate) struct Moment {
    /// The driver's index in `ReadySuite::drivers`.
    pub(crate) driver: usize,
    pub(crate) nodes: Vec<Target>,
    /// The `nth` of a `file_fault` that counts all operations. `None` if only its time identifies the moment.
    pub(crate) file_operation: Option<u32>,
    /// The time from the start of the driver.
    pub(crate) delay: Span,
}

/// The writes that services make before the first test, such as migrations. They are counted from the beginning of the run,
/// and listed in the order in which to interrupt them.
#[derive(Clone, Debug, Default)]
pub(crate) struct FirstStart {
    pub(crate) length: Span,
    pub(crate) exchanges: Vec<ExchangePoint>,
    pub(crate) moments: Vec<Moment>,
}

/// An exchange that a driver causes, in the terms of the action `interrupt_exchange`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ExchangePoint {
    /// The driver's index in `ReadySuite::drivers`.
    pub(crate) driver: usize,
    pub(crate) callers: Vec<Target>,
    pub(crate) callees: Vec<Target>,
    pub(crate) request: String,
    pub(crate) previous: String,
    pub(crate) text: String,
    pub(crate) min_reply_bytes: Option<u32>,
    pub(crate) nth: u32,
    pub(crate) has_reply: bool,
    /// Whether the caller makes the exchange on its own, as a worker does, and not while it handles a request.
    pub(crate) is_background_work: bool,
    /// The time from the start of the driver.
    pub(crate) delay: Span,
    pub(crate) urgency: Urgency,
    /// Whether the same request makes another write before this exchange, and another one after it.
    pub(crate) follows_write: bool,
    pub(crate) precedes_write: bool,
    /// How many listed writes the same kind of request makes before it.
    pub(crate) depth: usize,
}

impl ExchangePoint {
    /// Whether both are the same call, perhaps at different times.
    pub(crate) fn is_same_call(&self, other: &Self) -> bool {
        (&self.callers, &self.callees) == (&other.callers, &other.callees)
            && (&self.request, &self.previous, &self.text) == (&other.request, &other.previous, &other.text)
    }
}

/// How soon an exchange is interrupted, from first to last.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Urgency {
    /// A commit, or a write outside a transaction.
    #[default]
    Write,
    /// A write that many kinds of requests make, such as the time of the last login.
    CommonWrite,
    /// The exchange's protocol is unknown, so it may be a write.
    Unknown,
    /// The exchange changes nothing by itself, or repeats one that comes earlier in the list.
    Other,
}

/// What a burst of one command does in a run without faults.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pace {
    /// The time until the first copy has ended; `None` if the survey has not seen that.
    pub(crate) length: Option<Span>,
    /// The time of each packet since the burst began, with its two nodes.
    pub(crate) packets: Vec<(Span, [u64; 2])>,
}

/// The cluster's measured speed, and its file operations on each [`IoTrigger`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Calibration {
    /// The time of one update.
    pub(crate) update: Option<Span>,
    /// The time from the loss of the leader to the next update.
    pub(crate) failover: Option<Span>,
    /// The time from a restart until the node uses the network. Each system call adds to it.
    pub(crate) restart: Span,
    /// The time from a restart until the node answers. A server may listen long before that.
    pub(crate) recovery: Span,
    /// The file operations of each trigger, or `None` if they were not counted.
    pub(crate) files: Option<Vec<FileWork>>,
}

/// What makes a node work on its files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IoTrigger {
    Writes,
    /// The operator's command at this position.
    Command(usize),
    Stop,
    /// A start of the node, which in a cluster includes catching up.
    Start,
}

/// What a `file_fault` can count on one trigger.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FileWork {
    pub(crate) trigger: IoTrigger,
    pub(crate) operations: u32,
    pub(crate) syncs: u32,
}

impl Calibration {
    /// Whether a restart costs about as much as a short run.
    pub(crate) fn starts_slowly(&self) -> bool {
        Span::millis(100) < self.restart
    }
}
