//! Asks the simulator to sync files, blocks the calling thread until it answers, and reports failed syncs as Linux
//! does.

use super::mappings::report_mapped_writes;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Outcome, Wait};
use crate::process::scheduler::Channel;
use seaworthy_wire::host::Call;
use seaworthy_wire::host::machine::MachineChange;
use std::collections::{BTreeMap, BTreeSet};

/// What a sync must make durable. Files are identified by the simulator's numbers.
#[derive(Clone, Copy)]
pub(in crate::io) enum Scope {
    Everything,
    File(u64),
    /// A byte range. A length of 0 extends it to the end of the file.
    Data {
        file: u64,
        offset: u64,
        length: u64,
    },
}

#[derive(Clone, Copy)]
pub(in crate::io) struct Request {
    pub(in crate::io) scope: Scope,
    /// The id of the description through which a program syncs.
    pub(in crate::io) description: Option<u64>,
}

/// The file number that stands for the whole disk.
const WHOLE_DISK: u64 = 0;

impl Scope {
    fn file(self) -> u64 {
        match self {
            Self::Everything => WHOLE_DISK,
            Self::File(file) | Self::Data { file, .. } => file,
        }
    }
}

/// A failed sync. Linux reports it once to each description that was open at the time, at that description's next sync.
struct Failure {
    /// The newest description at the time of the failure. Higher ids were opened later.
    last_description: u64,
    /// The descriptions that have already received the error.
    told: BTreeSet<u64>,
}

#[derive(Default)]
pub(in crate::io) struct Syncs {
    last_id: u64,
    /// The syncs in progress, by id. A call keeps this id as its progress between attempts.
    waiting: BTreeMap<u64, Waiting>,
    /// The latest failure of each file. The key [`WHOLE_DISK`] holds the latest one of any file.
    failures: BTreeMap<u64, Failure>,
}

impl Syncs {
    /// Whether an earlier failure has yet to be reported to this request's description. It then counts as reported.
    fn take_failure(&mut self, request: Request) -> bool {
        let Some(description) = request.description else { return false };
        let Some(failure) = self.failures.get_mut(&request.scope.file()) else { return false };
        let was_open = description <= failure.last_description;
        was_open && failure.told.insert(description)
    }

    pub(in crate::io) fn are_under_way(&self) -> bool {
        self.waiting.values().any(|waiting| waiting.has_failed.is_none())
    }
}

struct Waiting {
    channel: Channel,
    request: Request,
    /// `Some` once the sync has ended.
    has_failed: Option<bool>,
    /// The remaining syncs of the same call, in reverse order.
    rest: Vec<Request>,
    /// What the call returns if all its syncs succeed.
    result: u64,
}

/// Syncs one scope after the other, and then returns `result`. The next attempts of the call must begin with [`resume`].
pub(in crate::io) fn begin(
    kernel: &mut Kernel,
    requests: impl IntoIterator<Item = Request>,
    result: u64,
) -> Outcome {
    let mut rest: Vec<Request> = requests.into_iter().collect();
    rest.reverse();
    start_next(kernel, rest, result)
}

/// Continues a sync that an earlier attempt of the call began. Returns `None` if there is none.
pub(in crate::io) fn resume(kernel: &mut Kernel) -> Option<Outcome> {
    let id = kernel.attempt().progress;
    let waiting = kernel.io.syncs.waiting.get(&id)?;
    let Some(has_failed) = waiting.has_failed else {
        return Some(Err(Wait::on(waiting.channel).uninterruptible().into()));
    };
    let Waiting { request, rest, result, .. } = kernel.io.syncs.waiting.remove(&id)?;
    let has_lost_writes = kernel.io.syncs.take_failure(request);
    if has_lost_writes && !has_failed {
        kernel.report(MachineChange::SyncErrorReported);
    }
    Some(if has_failed || has_lost_writes { Err(Errno::IO.into()) } else { start_next(kernel, rest, result) })
}

fn start_next(kernel: &mut Kernel, mut rest: Vec<Request>, result: u64) -> Outcome {
    let Some(request) = rest.pop() else { return Ok(result) };
    report_mapped_writes(kernel)?;
    kernel.io.syncs.last_id += 1;
    let id = kernel.io.syncs.last_id;
    kernel.output.call(&match request.scope {
        Scope::Everything => Call::Sync { file: WHOLE_DISK, id },
        Scope::File(file) => Call::Sync { file, id },
        Scope::Data { file, offset, length } => Call::SyncData { file, id, offset, length },
    });
    let channel = kernel.scheduler.new_channel();
    kernel.io.syncs.waiting.insert(id, Waiting { channel, request, has_failed: None, rest, result });
    kernel.attempt_mut().progress = id;
    Err(Wait::on(channel).uninterruptible().into())
}

pub(in crate::io) fn on_synced(kernel: &mut Kernel, id: u64, has_failed: bool) {
    if let Some(waiting) = kernel.io.syncs.waiting.get_mut(&id) {
        waiting.has_failed = Some(has_failed);
        kernel.scheduler.wake(waiting.channel);
        if has_failed {
            for file in [waiting.request.scope.file(), WHOLE_DISK] {
                let failure = Failure { last_description: kernel.io.last_description, told: BTreeSet::new() };
                kernel.io.syncs.failures.insert(file, failure);
            }
        }
    }
}
