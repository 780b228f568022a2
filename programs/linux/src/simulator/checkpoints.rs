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

/// A checkpoint while the real processes make their images.
pub(crate) struct PendingCheckpoint {
    request: CheckpointRequest,
    spaces_left: VecDeque<SpaceId>,
    images: BTreeMap<SpaceId, Image>,
}

impl Kernel {
    pub(crate) fn on_checkpoint(&mut self, request: CheckpointRequest) {
        // Two hosts would write to the one file of a trace.
        match self.memory.spaces_to_checkpoint().filter(|_| !matches!(self.trace, Trace::File(_))) {
            Some(spaces) => {
                self.checkpoint =
                    Some(PendingCheckpoint { request, spaces_left: spaces.into(), images: BTreeMap::new() });
            }
            None => answer(&mut self.connection, Err(Errno::NOTSUP)),
        }
    }

    /// Does the part of one real process, or hands over to it.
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
        let streams = streams.map_err(|error| self.finish_checkpoint(Err(error))).ok()?;
        Some(Handover::Checkpoint { streams, group })
    }

    pub(crate) fn finish_checkpoint(&mut self, result: Result<Side, Errno>) {
        let checkpoint = self.checkpoint.take().expect("a checkpoint is under way");
        if let Ok(Side::Checkpoint) = result {
            self.memory.begin_checkpoint(checkpoint.images);
        }
        answer(&mut self.connection, result);
    }
}

/// Copies a host that has had no `start`. The simulator starts all further hosts in this way.
pub(crate) fn launch(request: &CheckpointRequest) -> Result<Side, Errno> {
    turns::copy_unstarted(&prepare(request)?, request.group)
}

/// Only the original answers.
pub(crate) fn answer(connection: &mut Connection, result: Result<Side, Errno>) {
    match result {
        Ok(Side::Checkpoint) => {}
        Ok(Side::Original { copy, bytes }) => {
            connection
                .send_value(&json!({"copied": true, "process": copy, "memory": bytes + private_bytes()}));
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
    // On other cores, the host is only slower.
    let _ = sched_setaffinity(None, &set);
    let open = |path, flags| rustix::fs::open(path, flags, Mode::empty());
    Ok([open(stdin, OFlags::RDONLY)?, open(stdout, OFlags::WRONLY)?, open(stderr, OFlags::WRONLY)?])
}

/// The resident memory of this real process that belongs to no file.
fn private_bytes() -> u64 {
    let text = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    let pages =
        |position| text.split(' ').nth(position).and_then(|word| word.parse::<u64>().ok()).unwrap_or(0);
    pages(1).saturating_sub(pages(2)) * PAGE
}
