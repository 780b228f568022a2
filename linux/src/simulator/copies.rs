//! The input `copy`, which makes a second host in the same state, between two steps.

use super::protocol::CopyRequest;
use crate::kernel::Kernel;
use crate::memory::{Image, PAGE, SpaceId};
use crate::real::copying::Side;
use crate::real::turns::Handover;
use crate::trace::Trace;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use rustix::thread::{CpuSet, sched_setaffinity};
use serde_json::json;
use std::collections::{BTreeMap, VecDeque};
use std::os::fd::OwnedFd;

/// A copy while the real processes make their images.
pub(crate) struct PendingCopy {
    request: CopyRequest,
    spaces_left: VecDeque<SpaceId>,
    images: BTreeMap<SpaceId, Image>,
}

impl Kernel {
    pub(crate) fn on_copy(&mut self, request: CopyRequest) {
        // Two hosts would write to the one file of a trace.
        match self.memory.spaces_to_copy().filter(|_| !matches!(self.trace, Trace::File(_))) {
            Some(spaces) => {
                self.copy =
                    Some(PendingCopy { request, spaces_left: spaces.into(), images: BTreeMap::new() });
            }
            None => self.connection.send_value(&json!({"copied": false})),
        }
    }

    /// Does the part of one real process, or hands over to it.
    pub(crate) fn continue_copy(&mut self, mut copy: PendingCopy) -> Option<Handover> {
        if let Some(handover) = self.memory.pass_to(copy.spaces_left[0]) {
            self.copy = Some(copy);
            return Some(handover);
        }
        let space = copy.spaces_left.pop_front().expect("the last space ends the copy");
        let is_last = copy.spaces_left.is_empty();
        let imaged = self.memory.take_image(is_last).map(|image| copy.images.insert(space, image));
        if imaged.is_ok() && !is_last {
            self.copy = Some(copy);
            return None;
        }
        move_to(&copy.request.cores);
        self.connection.free_buffers();
        self.output.free_buffers();
        let streams = imaged.and_then(|_| open_streams(&copy.request));
        let group = copy.request.group;
        self.copy = Some(copy);
        let streams = streams.map_err(|error| self.finish_copy(Err(error))).ok()?;
        Some(Handover::Copy { streams, group })
    }

    pub(crate) fn finish_copy(&mut self, result: Result<Side, Errno>) {
        let copy = self.copy.take().expect("a copy is under way");
        match result {
            Ok(Side::Copy) => self.memory.begin_copy(copy.images),
            Ok(Side::Original(of_files)) => {
                self.connection.send_value(&json!({"copied": true, "memory": of_files + private_bytes()}));
            }
            Err(_) => self.connection.send_value(&json!({"copied": false})),
        }
    }
}

/// A copy inherits the cores of the real process that makes it.
fn move_to(cores: &[usize]) {
    let mut set = CpuSet::new();
    cores.iter().for_each(|core| set.set(*core));
    // On other cores, the host is only slower.
    let _ = sched_setaffinity(None, &set);
}

fn open_streams(CopyRequest { stdin, stdout, stderr, .. }: &CopyRequest) -> Result<[OwnedFd; 3], Errno> {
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
