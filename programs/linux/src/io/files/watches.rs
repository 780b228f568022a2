//! Keeps the inotify watches, and adds an event to their queues whenever a watched file changes.

use super::inode::{Inode, Location, Name};
use super::shared_volumes::report_notice;
use crate::io::wait_queue::{READABLE, WaitQueue};
use crate::kernel::Kernel;
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

const QUEUED_MAX: usize = 16384;
/// The cookie of all events but those of a rename.
pub(super) const NO_COOKIE: u32 = 0;

#[derive(Default)]
pub(in crate::io) struct Watches {
    /// The watches on each file, by inode id.
    pub(in crate::io) by_file: BTreeMap<u64, Vec<Watch>>,
    /// The most recent cookie, a number that connects the two events of a rename.
    last_cookie: u32,
}

pub(in crate::io) struct Watch {
    pub(in crate::io) notices: Rc<Notices>,
    pub(in crate::io) number: i32,
    pub(in crate::io) mask: u32,
}

/// The queue of one inotify instance.
pub(in crate::io) struct Notices {
    pub(in crate::io) queued: RefCell<VecDeque<Notice>>,
    pub(in crate::io) queue: WaitQueue,
}

#[derive(PartialEq, Eq)]
pub(in crate::io) struct Notice {
    pub(in crate::io) watch: i32,
    pub(in crate::io) mask: u32,
    pub(in crate::io) cookie: u32,
    pub(in crate::io) name: Name,
}

impl Notices {
    fn push(&self, kernel: &mut Kernel, mut notice: Notice) {
        let mut queued = self.queued.borrow_mut();
        if QUEUED_MAX <= queued.len() {
            notice = Notice { watch: -1, mask: libc::IN_Q_OVERFLOW, cookie: 0, name: Name::new() };
        }
        if queued.back() != Some(&notice) {
            queued.push_back(notice);
            drop(queued);
            self.queue.wake(kernel, READABLE);
        }
    }
}

impl Watch {
    /// Tells its instance that the watch is gone.
    pub(in crate::io) fn end(self, kernel: &mut Kernel) {
        let notice = Notice { watch: self.number, mask: libc::IN_IGNORED, cookie: 0, name: Name::new() };
        self.notices.push(kernel, notice);
    }
}

/// Reports an event of a file to its own watches, and to those of its directory.
pub(in crate::io) fn notify(kernel: &mut Kernel, inode: &Inode, event: u32) {
    report_notice(kernel, inode, event);
    notify_here(kernel, inode, event);
}

/// Like [`notify`], but only for the watches of this host.
pub(super) fn notify_here(kernel: &mut Kernel, inode: &Inode, event: u32) {
    if kernel.io.watches.by_file.is_empty() {
        return;
    }
    if let Location { directory: Some(directory), name } = &*inode.place.borrow() {
        notify_directory(kernel, directory, name, inode, event, NO_COOKIE);
    }
    deliver(kernel, inode, event | directory_bit(inode), NO_COOKIE, b"");
}

/// Reports an event to the watches of the file alone.
pub(in crate::io) fn notify_self(kernel: &mut Kernel, inode: &Inode, event: u32) {
    deliver(kernel, inode, event, NO_COOKIE, b"");
}

pub(in crate::io) fn notify_directory(
    kernel: &mut Kernel,
    directory: &Inode,
    name: &[u8],
    child: &Inode,
    event: u32,
    cookie: u32,
) {
    deliver(kernel, directory, event | directory_bit(child), cookie, name);
}

/// Reports a rename. `places` contains the old directory and name, followed by the new ones.
pub(super) fn notify_rename(kernel: &mut Kernel, places: [(&Inode, &[u8]); 2], inode: &Inode) {
    let cookie = kernel.io.watches.last_cookie.wrapping_add(1);
    kernel.io.watches.last_cookie = cookie;
    for ((directory, name), event) in places.into_iter().zip([libc::IN_MOVED_FROM, libc::IN_MOVED_TO]) {
        notify_directory(kernel, directory, name, inode, event, cookie);
    }
    notify_self(kernel, inode, libc::IN_MOVE_SELF);
}

/// Tells the watches of a file that it has lost a name, and perhaps its last one.
pub(super) fn notify_lost_name(kernel: &mut Kernel, inode: &Inode) {
    if !inode.is_directory() {
        notify_self(kernel, inode, libc::IN_ATTRIB);
    }
    if inode.names.get() == 0 {
        notify_self(kernel, inode, libc::IN_DELETE_SELF);
    }
}

fn directory_bit(inode: &Inode) -> u32 {
    if inode.is_directory() { libc::IN_ISDIR } else { 0 }
}

fn deliver(kernel: &mut Kernel, inode: &Inode, mask: u32, cookie: u32, name: &[u8]) {
    for watch in kernel.io.watches.by_file.remove(&inode.id()).unwrap_or_default() {
        let is_wanted = watch.mask & mask & libc::IN_ALL_EVENTS != 0;
        if is_wanted {
            watch.notices.push(kernel, Notice { watch: watch.number, mask, cookie, name: name.to_vec() });
        }
        let is_file_gone = mask & libc::IN_DELETE_SELF != 0;
        let is_used_up = is_wanted && watch.mask & libc::IN_ONESHOT != 0;
        if is_file_gone || is_used_up {
            watch.end(kernel);
        } else {
            kernel.io.watches.by_file.entry(inode.id()).or_default().push(watch);
        }
    }
}
