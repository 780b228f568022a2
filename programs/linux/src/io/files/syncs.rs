//! Calls that wait for the disk.

use super::mappings::report_mapped_writes;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Outcome, Wait};
use crate::process::scheduler::Channel;
use seaworthy_wire::host::Call;
use seaworthy_wire::host::machine::MachineChange;
use std::collections::{BTreeMap, BTreeSet};

/// What must become durable. A file is the simulator's number.
#[derive(Clone, Copy)]
pub(in crate::io) enum Scope {
    Everything,
    File(u64),
    /// A length of 0 means up to the end.
    Data {
        file: u64,
        offset: u64,
        length: u64,
    },
}

/// A scope, with the id of the description through which a program syncs it.
pub(in crate::io) type Request = (Scope, Option<u64>);

impl Scope {
    /// 0 for everything.
    fn file(self) -> u64 {
        match self {
            Self::Everything => 0,
            Self::File(file) | Self::Data { file, .. } => file,
        }
    }
}

/// Linux reports a failed write once to each description that was open, at its next sync.
struct Failure {
    /// The descriptions with higher ids were opened later.
    last_description: u64,
    told: BTreeSet<u64>,
}

#[derive(Default)]
pub(in crate::io) struct Syncs {
    last_id: u64,
    /// By the id of the sync that is under way, which is also the progress of the call.
    waiting: BTreeMap<u64, Waiting>,
    /// The last one of each file, and under 0 the last one of the disk.
    failures: BTreeMap<u64, Failure>,
}

impl Syncs {
    /// Whether a failure was waiting for this request.
    fn take_failure(&mut self, (scope, description): Request) -> bool {
        let found = self.failures.get_mut(&scope.file()).zip(description);
        found.is_some_and(|(failure, id)| id <= failure.last_description && failure.told.insert(id))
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
    /// The further syncs of the same call, the next one last.
    rest: Vec<Request>,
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

/// The outcome of a call that has begun a sync in an earlier attempt.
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
    let Some(request @ (scope, _)) = rest.pop() else { return Ok(result) };
    report_mapped_writes(kernel)?;
    kernel.io.syncs.last_id += 1;
    let id = kernel.io.syncs.last_id;
    kernel.output.call(&match scope {
        Scope::Everything => Call::Sync { file: 0, id },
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
            for file in [waiting.request.0.file(), Scope::Everything.file()] {
                kernel.io.syncs.failures.insert(
                    file,
                    Failure { last_description: kernel.io.last_description, told: BTreeSet::new() },
                );
            }
        }
    }
}
