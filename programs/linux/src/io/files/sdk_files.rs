//! The files through which the SDKs of Antithesis speak: their library, and the files of messages in their folder.
//!
//! Each lookup gets a new file, which no directory lists. So no process can spoil one for the others, as by changing its mode.

use super::inode::{Body, Inode};
use crate::kernel::Kernel;
use crate::outcome::Result;
use crate::real::voidstar;
use std::rc::Rc;

/// This folder is in memory, so disk faults never affect it.
pub(crate) const SDK_FOLDER: &str = "/dev/antithesis";
pub(in crate::io) const SDK_DEVICE: u64 = 19;

/// The file that a program gets for a name, in place of the one that is `found` there.
pub(super) fn cover(
    kernel: &mut Kernel,
    directory: &Rc<Inode>,
    name: &[u8],
    found: Option<Rc<Inode>>,
) -> Result<Option<Rc<Inode>>> {
    if name == voidstar::NAME.as_bytes() {
        // An image may have a library of its own anywhere, which would drop all messages.
        return match (is_linked_dynamically(kernel), directory.path() == b"/usr/lib") {
            (true, is_usual) if is_usual || found.is_some() => library(kernel, directory).map(Some),
            // An SDK gives up if the file exists and cannot be loaded.
            (false, true) => Ok(None),
            _ => Ok(found),
        };
    }
    if directory.volume.device != SDK_DEVICE || !is_name_of_messages(name) {
        return Ok(found);
    }
    let volume = &directory.volume;
    let inode = Inode::new(volume, volume.take_number(), libc::S_IFREG | 0o666, Body::empty_file(volume));
    inode.owner.set(kernel.credentials().owner());
    inode.place.replace((Some(Rc::clone(directory)), name.to_vec()));
    inode.names.set(1);
    Ok(Some(Rc::new(inode)))
}

/// Whether what is written to a file is messages. Such a file stays empty.
pub(in crate::io) fn takes_messages(inode: &Inode) -> bool {
    inode.volume.device == SDK_DEVICE && is_name_of_messages(&inode.place.borrow().1)
}

fn is_name_of_messages(name: &[u8]) -> bool {
    name.ends_with(b".jsonl") || name == b"sdk.json"
}

fn is_linked_dynamically(kernel: &Kernel) -> bool {
    kernel.threads.contains_key(&kernel.tid()) && !kernel.process().auxiliary.contains(&[libc::AT_BASE, 0])
}

fn library(kernel: &mut Kernel, directory: &Rc<Inode>) -> Result<Rc<Inode>> {
    // The snapshot of a linked program may map only inputs.
    kernel.io.has_used_changeable_path = true;
    let (volume, name) = (&kernel.io.fixed().nameless, voidstar::NAME.as_bytes());
    // An entrypoint may copy its own library over it.
    let inode = Inode::below(directory, volume, name, libc::S_IFREG | 0o777, Body::empty_file(volume));
    inode.content()?.borrow_mut().write(0, &voidstar::file())?;
    inode.names.set(1);
    Ok(Rc::new(inode))
}
