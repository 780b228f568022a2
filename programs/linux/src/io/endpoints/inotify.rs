//! Implements `inotify`, a descriptor from which a program reads notifications about changed files.

use crate::io::buffers::Buffers;
use crate::io::description::{Description, Endpoint};
use crate::io::descriptors::{description, install, table};
use crate::io::errors::{only_flags, require};
use crate::io::files::paths::find;
use crate::io::files::shared_volumes::report_watch;
use crate::io::files::watches::{Notice, Notices, Watch};
use crate::io::wait_queue::{Events, READABLE, WaitQueue, events_if};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result};
use std::cell::{Cell, RefCell};
use std::rc::Rc;

/// The size of an `inotify_event` without its name, which is padded to a multiple of it.
const HEADER_SIZE: usize = 16;

struct Inotify {
    notices: Rc<Notices>,
    last_watch: Cell<i32>,
}

pub(crate) fn inotify_init(kernel: &mut Kernel) -> Outcome {
    inotify_init1(kernel, 0)
}

pub(crate) fn inotify_init1(kernel: &mut Kernel, flags: i32) -> Outcome {
    only_flags(flags, libc::IN_CLOEXEC | libc::IN_NONBLOCK)?;
    let notices = Rc::new(Notices { queued: RefCell::default(), queue: WaitQueue::new(kernel) });
    let description =
        Description::anonymous(kernel, "inotify", Inotify { notices, last_watch: Cell::new(0) }, flags);
    install(kernel, description, flags)
}

pub(crate) fn inotify_add_watch(kernel: &mut Kernel, fd: i32, path: Address, mask: u32) -> Outcome {
    require(mask != 0, Errno::INVAL)?;
    let inotify = description(kernel, fd)?.endpoint_as::<Inotify>().ok_or(Errno::INVAL)?;
    let path = kernel.memory.read_path(path)?;
    let start = Rc::clone(&table(kernel).directory);
    let inode = find(kernel, start, &path, mask & libc::IN_DONT_FOLLOW == 0)?;
    require(mask & libc::IN_ONLYDIR == 0 || inode.is_directory(), Errno::NOTDIR)?;
    inode.check_access(kernel.credentials(), libc::R_OK)?;
    report_watch(kernel, &inode);
    let watches = kernel.io.watches.by_file.entry(inode.id()).or_default();
    if let Some(watch) = watches.iter_mut().find(|watch| inotify.owns(watch)) {
        require(mask & libc::IN_MASK_CREATE == 0, Errno::EXIST)?;
        watch.mask = if mask & libc::IN_MASK_ADD == 0 { mask } else { mask | watch.mask };
        return Ok(watch.number as u64);
    }
    inotify.last_watch.update(|number| number + 1);
    watches.push(Watch { notices: Rc::clone(&inotify.notices), number: inotify.last_watch.get(), mask });
    Ok(inotify.last_watch.get() as u64)
}

pub(crate) fn inotify_rm_watch(kernel: &mut Kernel, fd: i32, number: i32) -> Outcome {
    let inotify = description(kernel, fd)?.endpoint_as::<Inotify>().ok_or(Errno::INVAL)?;
    inotify.remove_watches(kernel, Some(number)).pop().ok_or(Errno::INVAL)?.end(kernel);
    Ok(0)
}

impl Inotify {
    fn owns(&self, watch: &Watch) -> bool {
        Rc::ptr_eq(&watch.notices, &self.notices)
    }

    /// Removes the watch with this number, or all of this instance's watches if it is `None`.
    fn remove_watches(&self, kernel: &mut Kernel, number: Option<i32>) -> Vec<Watch> {
        let mut removed = Vec::new();
        kernel.io.watches.by_file.retain(|_, watches| {
            let is_wanted =
                |watch: &mut Watch| self.owns(watch) && number.is_none_or(|number| number == watch.number);
            removed.extend(watches.extract_if(.., is_wanted));
            !watches.is_empty()
        });
        removed
    }
}

fn encode(notice: &Notice) -> Vec<u8> {
    let length =
        if notice.name.is_empty() { 0 } else { (notice.name.len() + 1).next_multiple_of(HEADER_SIZE) };
    let header = [notice.watch as u32, notice.mask, notice.cookie, length as u32];
    let mut bytes = [bytemuck::bytes_of(&header), &notice.name].concat();
    bytes.resize(HEADER_SIZE + length, 0);
    bytes
}

impl Endpoint for Inotify {
    fn read(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        let mut queued = self.notices.queued.borrow_mut();
        require(!queued.is_empty(), Errno::AGAIN)?;
        while let Some(bytes) = queued.front().map(encode).filter(|bytes| bytes.len() <= buffers.left()) {
            buffers.fill(kernel, &bytes)?;
            queued.pop_front();
        }
        require(buffers.done() > 0, Errno::INVAL)
    }

    fn readiness(&self, _: &mut Kernel) -> Events {
        events_if(!self.notices.queued.borrow().is_empty(), READABLE)
    }

    fn queue(&self) -> Option<&WaitQueue> {
        Some(&self.notices.queue)
    }

    fn unread_bytes(&self) -> Result<usize> {
        Ok(self.notices.queued.borrow().iter().map(|notice| encode(notice).len()).sum())
    }

    fn close(&self, kernel: &mut Kernel) {
        self.remove_watches(kernel, None);
    }
}
