//! Applies another node's changes to this host's copy of a shared volume. That node has already checked and reported
//! each call.
//!
//! A change to an unknown file is ignored, because the file has lost its last name or one of this host's mounts covers
//! it.

use super::content::Content;
use super::disk::{load_file, set_attributes};
use super::inode::{Body, Inode};
use super::paths::child;
use super::watches::{
    NO_COOKIE, notify_directory, notify_here, notify_lost_name, notify_rename, notify_self,
};
use crate::kernel::Kernel;
use crate::outcome::Result;
use crate::process::futex;
use seaworthy_wire::host::machine::MachineChange;
use seaworthy_wire::host::shared_volumes::{VolumeUse, first_file_of, volume_of};
use seaworthy_wire::host::{Call, StoredFile};
use std::cell::RefCell;
use std::rc::Rc;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Age {
    /// A program has just made the change.
    New,
    /// It counts as having been there before the start, so inotify doesn't report it.
    Preexisting,
}

/// Applies a call that the host `node` has reported.
pub(in crate::io) fn apply(kernel: &mut Kernel, node: u64, call: Call) -> Result<()> {
    match call {
        Call::Machine { change: MachineChange::Preexisting(call) } => {
            change_files(kernel, *call, Age::Preexisting)?
        }
        Call::Machine { change: MachineChange::Attributes { file, attributes, .. } } => {
            match known(kernel, file) {
                Some(inode) => {
                    set_attributes(kernel, &inode, &attributes);
                    if !attributes.has_bytes_of_origin {
                        leave_origin(kernel, &inode);
                    }
                }
                // A new file's attributes arrive before its creation, so keep them for `create`.
                None => kernel.io.shared_volumes.announced = Some((file, attributes)),
            }
        }
        Call::Machine { change: MachineChange::Shared { file, news } } => {
            apply_news(kernel, node, file, news)
        }
        Call::Machine { change: MachineChange::Ahead(microseconds) } => {
            kernel.clock.advance_to(kernel.step_began + microseconds * 1_000)
        }
        call => change_files(kernel, call, Age::New)?,
    }
    Ok(())
}

/// The inode for the simulator's number `file`, if this host has one.
fn known(kernel: &Kernel, file: u64) -> Option<Rc<Inode>> {
    kernel.io.shared_volumes.files.get(&file)?.upgrade()
}

fn apply_news(kernel: &mut Kernel, node: u64, file: u64, news: VolumeUse) {
    match news {
        VolumeUse::Locks(locks) => {
            let volume = volume_of(file).expect("it is a shared volume");
            kernel.io.locks.remove_of_other_node(file..first_file_of(volume + 1), node);
            locks.iter().for_each(|lock| kernel.io.locks.add_of_other_node(lock));
            kernel.scheduler.wake(kernel.io.fixed().unlocked);
        }
        VolumeUse::Watch => {
            kernel.io.shared_volumes.volume_with(file).expect("this host mounts it").is_watched = true
        }
        VolumeUse::Notice(event) => {
            if let Some(inode) = known(kernel, file) {
                notify_here(kernel, &inode, event);
            }
        }
        VolumeUse::Endpoint => {}
    }
}

fn change_files(kernel: &mut Kernel, call: Call, age: Age) -> Result<()> {
    match call {
        Call::Create { directory, name, file, kind, mode } => {
            create(kernel, directory, name.as_bytes(), &StoredFile::empty(file, kind, mode), age)?
        }
        Call::Link { directory, name, file } => {
            if let Some(directory) = directory_to_change(kernel, directory, &name)
                && let Some(inode) = known(kernel, file)
            {
                notify_self(kernel, &inode, libc::IN_ATTRIB);
                directory.attach(name.as_bytes(), &inode);
                notify_directory(kernel, &directory, name.as_bytes(), &inode, libc::IN_CREATE, NO_COOKIE);
            }
        }
        Call::Remove { directory, name } => {
            if let Some((directory, inode)) = take_name(kernel, directory, &name) {
                notify_lost_name(kernel, &inode);
                notify_directory(kernel, &directory, name.as_bytes(), &inode, libc::IN_DELETE, NO_COOKIE);
            }
        }
        Call::Rename { directory, name, to_directory, to_name } => {
            let moved = take_name(kernel, directory, &name);
            let replaced = take_name(kernel, to_directory, &to_name);
            if let Some(to) = directory_to_change(kernel, to_directory, &to_name)
                && let Some((from, inode)) = moved
            {
                to.attach(to_name.as_bytes(), &inode);
                notify_rename(kernel, [(&from, name.as_bytes()), (&to, to_name.as_bytes())], &inode);
            }
            if let Some((_, inode)) = replaced {
                notify_lost_name(kernel, &inode);
            }
        }
        Call::Write { file, offset, data } => match known(kernel, file) {
            Some(link) if link.kind() == libc::S_IFLNK => set_target(kernel, &link, data),
            _ => change_bytes(kernel, file, age, |content| content.write(offset, &data).map(drop))?,
        },
        Call::Resize { file, size } => change_bytes(kernel, file, age, |content| content.resize(size))?,
        Call::SetMode { file, mode } => {
            if let Some(inode) = known(kernel, file) {
                kernel.io.linker_names.note_change_of(&inode);
                inode.mode.set(inode.kind() | mode);
            }
        }
        _ => {}
    }
    Ok(())
}

/// The directory in which a name is about to change. `None` if a mount of this host covers the name.
fn directory_to_change(kernel: &mut Kernel, directory: u64, name: impl AsRef<[u8]>) -> Option<Rc<Inode>> {
    let directory = known(kernel, directory)?;
    kernel.io.linker_names.note_change(&directory, name.as_ref());
    let is_covered = entry(&directory, name.as_ref()).is_some_and(|inode| inode.mounted.get().is_some());
    (!is_covered).then_some(directory)
}

fn entry(directory: &Inode, name: &[u8]) -> Option<Rc<Inode>> {
    directory.directory().ok()?.entries.borrow().get(name).cloned()
}

/// Removes a name, and returns its directory and the file that had it.
fn take_name(kernel: &mut Kernel, directory: u64, name: &str) -> Option<(Rc<Inode>, Rc<Inode>)> {
    let directory = directory_to_change(kernel, directory, name)?;
    let inode = entry(&directory, name.as_bytes())?;
    directory.detach(name.as_bytes());
    Some((directory, inode))
}

fn create(kernel: &mut Kernel, directory: u64, name: &[u8], stored: &StoredFile, age: Age) -> Result<()> {
    let mounted = kernel.io.shared_volumes.volume_with(stored.file).expect("this host mounts it");
    mounted.top.volume.next_number.update(|next| next.max(stored.file + 1));
    let Some(directory) = directory_to_change(kernel, directory, name) else { return Ok(()) };
    let inode = match child(kernel, &directory, name) {
        // The other node has stored a file of the layer, which this host finds there too.
        Some(inode) if age == Age::Preexisting => inode,
        _ => {
            let inode = Rc::new(load_file(kernel, &directory.volume, stored)?);
            directory.attach(name, &inode);
            inode
        }
    };
    inode.stored.set(Some(stored.file));
    kernel.io.shared_volumes.add(stored.file, &inode);
    if let Some((_, attributes)) =
        kernel.io.shared_volumes.announced.take_if(|(file, _)| *file == stored.file)
    {
        set_attributes(kernel, &inode, &attributes);
    }
    if age == Age::New {
        notify_directory(kernel, &directory, name, &inode, libc::IN_CREATE, NO_COOKIE);
    }
    Ok(())
}

/// Replaces a new, empty symbolic link with one that has its target. The target arrives right after the creation,
/// before any program runs.
fn set_target(kernel: &mut Kernel, empty: &Rc<Inode>, target: Vec<u8>) {
    if empty.origin.is_some() {
        return;
    }
    let link = Rc::new(Inode::new(&empty.volume, empty.number, empty.mode.get(), Body::Link(target)));
    link.stored.set(Some(link.number));
    link.owner.set(empty.owner.get());
    link.times.set(empty.times.get());
    kernel.io.shared_volumes.add(link.number, &link);
    empty.parent().attach(&empty.place.borrow().name, &link);
}

/// Detaches a file from its layer's bytes. It starts empty, because the other node reports all its bytes.
fn leave_origin(kernel: &mut Kernel, inode: &Inode) {
    if let Some(input) = inode.input() {
        kernel.io.linker_names.note_change_of(inode);
        input.copy.get_or_init(|| RefCell::new(Content::new(&inode.volume.usage)));
    }
}

fn change_bytes(
    kernel: &mut Kernel,
    file: u64,
    age: Age,
    change: impl FnOnce(&mut Content) -> Result<()>,
) -> Result<()> {
    let Some(inode) = known(kernel, file) else { return Ok(()) };
    leave_origin(kernel, &inode);
    change(&mut inode.content()?.borrow_mut())?;
    futex::wake_all_in(kernel, inode.id());
    if age == Age::New {
        notify_here(kernel, &inode, libc::IN_MODIFY);
    }
    Ok(())
}
