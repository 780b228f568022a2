//! Makes a checkpoint: a second host in the same state, between two steps. The simulator asks for one with the input `copy`.

use super::connection::Connection;
use super::protocol::CheckpointRequest;
use crate::kernel::Kernel;
use crate::memory::{Image, PAGE, SpaceId};
use crate::real::checkpointing::Side;
use crate::real::turns::{self, Handover};
use crate::trace::Trace;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use rustix::thread::{CpuSet, sched_setaffinity};
use serde_json::json;
use std::collections::{BTreeMap, VecDeque};
use std::os::fd::OwnedFd;

/// A checkpoint in progress, while the real processes capture their images.
pub(crate) struct PendingCheckpoint {
    request: CheckpointRequest,
    spaces_left: VecDeque<SpaceId>,
    images: BTreeMap<SpaceId, Image>,
}

impl Kernel {
    pub(crate) fn on_checkpoint(&mut self, request: CheckpointRequest) {
        // Refuse if calls are traced to a file, because both hosts would write to it.
        let traces_to_file = matches!(self.trace, Trace::File(_));
        match self.memory.spaces_to_checkpoint() {
            Some(spaces) if !traces_to_file => {
                self.checkpoint =
                    Some(PendingCheckpoint { request, spaces_left: spaces.into(), images: BTreeMap::new() });
            }
            _ => answer(&mut self.connection, Err(Errno::NOTSUP)),
        }
    }

    /// Captures the next address space, or first hands over to its real process. After the last one, it asks for the
    /// fork.
    pub(crate) fn continue_checkpoint(&mut self, mut checkpoint: PendingCheckpoint) -> Option<Handover> {
        if let Some(handover) = self.memory.pass_to(checkpoint.spaces_left[0]) {
            self.checkpoint = Some(checkpoint);
            return Some(handover);
        }
        let space = checkpoint.spaces_left.pop_front().expect("the last space ends the checkpoint");
        let is_last = checkpoint.spaces_left.is_empty();
        let imaged = self.memory.take_image(is_last).map(|image| checkpoint.images.insert(space, image));
        if imaged.is_ok() && !is_last {
            self.checkpoint = Some(checkpoint);
            return None;
        }
        self.connection.free_buffers();
        self.output.free_buffers();
        let streams = imaged.and_then(|_| prepare(&checkpoint.request));
        let group = checkpoint.request.group;
        self.checkpoint = Some(checkpoint);
        match streams {
            Ok(streams) => Some(Handover::Checkpoint { streams, group }),
            Err(error) => {
                self.finish_checkpoint(Err(error));
                None
            }
        }
    }

    pub(crate) fn finish_checkpoint(&mut self, result: Result<Side, Errno>) {
        let checkpoint = self.checkpoint.take().expect("a checkpoint is under way");
        if let Ok(Side::Checkpoint) = result {
            self.memory.begin_checkpoint(checkpoint.images);
        }
        answer(&mut self.connection, result);
    }
}

/// Copies a host that hasn't received `start`. The simulator launches all further hosts this way.
pub(crate) fn launch(request: &CheckpointRequest) -> Result<Side, Errno> {
    turns::copy_unstarted(&prepare(request)?, request.group)
}

/// Tells the simulator the result of a checkpoint. Only the original host answers.
pub(crate) fn answer(connection: &mut Connection, result: Result<Side, Errno>) {
    match result {
        Ok(Side::Checkpoint) => {}
        Ok(Side::Original { copy, bytes }) => {
            let memory = bytes + private_bytes();
            connection.send_value(&json!({"copied": true, "process": copy, "memory": memory}));
        }
        Err(_) => connection.send_value(&json!({"copied": false})),
    }
}

/// Moves to the cores that the checkpoint should inherit, and opens its streams.
fn prepare(
    CheckpointRequest { stdin, stdout, stderr, cores, .. }: &CheckpointRequest,
) -> Result<[OwnedFd; 3], Errno> {
    let mut set = CpuSet::new();
    cores.iter().for_each(|core| set.set(*core));
    // A failure is harmless, because the host is only slower on other cores.
    let _ = sched_setaffinity(None, &set);
    let open = |path, flags| rustix::fs::open(path, flags, Mode::empty());
    Ok([open(stdin, OFlags::RDONLY)?, open(stdout, OFlags::WRONLY)?, open(stderr, OFlags::WRONLY)?])
}

/// The resident memory of this real process that belongs to no file.
fn private_bytes() -> u64 {
    let text = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    let pages =
        |position| text.split(' ').nth(position).and_then(|word| word.parse::<u64>().ok()).unwrap_or(0);
    let resident = pages(1);
    let shared = pages(2);
    resident.saturating_sub(shared) * PAGE
}
