//! Provides the files that the Antithesis SDKs use: their library, and the message files in their output folder.
//!
//! Every lookup returns a new file that isn't in any listing, so one process can't spoil it for the others, for example
//! by changing its mode.

use super::inode::{Body, Inode, Location};
use crate::kernel::Kernel;
use crate::outcome::Result;
use crate::real::voidstar;
use std::rc::Rc;

/// This folder is in memory, so disk faults never affect it.
pub(crate) const SDK_FOLDER: &str = "/dev/antithesis";
pub(in crate::io) const SDK_DEVICE: u64 = 19;

/// The file that a lookup of `name` returns: an SDK file if the name is special, and otherwise the one that was
/// `found`.
pub(super) fn cover(
    kernel: &mut Kernel,
    directory: &Rc<Inode>,
    name: &[u8],
    found: Option<Rc<Inode>>,
) -> Result<Option<Rc<Inode>>> {
    if name == voidstar::NAME.as_bytes() {
        let is_usual_place = directory.path() == b"/usr/lib";
        if !is_linked_dynamically(kernel) {
            // Hide it from a static program, because an SDK gives up if the file exists but can't be loaded.
            return Ok(if is_usual_place { None } else { found });
        }
        // Replace an image's own copy of the library wherever it is, because that copy would drop all messages.
        if is_usual_place || found.is_some() {
            return library(kernel, directory).map(Some);
        }
        return Ok(None);
    }
    if directory.volume.device != SDK_DEVICE || !is_message_file(name) {
        return Ok(found);
    }
    let volume = &directory.volume;
    let inode = Inode::new(volume, volume.take_number(), libc::S_IFREG | 0o666, Body::empty_file(volume));
    inode.owner.set(kernel.credentials().owner());
    inode.place.replace(Location { directory: Some(Rc::clone(directory)), name: name.to_vec() });
    inode.names.set(1);
    Ok(Some(Rc::new(inode)))
}

/// Whether writes to a file are SDK messages. Such a file stays empty.
pub(in crate::io) fn takes_messages(inode: &Inode) -> bool {
    inode.volume.device == SDK_DEVICE && is_message_file(&inode.place.borrow().name)
}

fn is_message_file(name: &[u8]) -> bool {
    name.ends_with(b".jsonl") || name == b"sdk.json"
}

fn is_linked_dynamically(kernel: &Kernel) -> bool {
    kernel.threads.contains_key(&kernel.tid()) && !kernel.process().auxiliary.contains(&[libc::AT_BASE, 0])
}

fn library(kernel: &mut Kernel, directory: &Rc<Inode>) -> Result<Rc<Inode>> {
    // The snapshot of a linked program may map only inputs.
    kernel.io.has_used_changeable_path = true;
    let volume = &kernel.io.fixed().nameless;
    let name = voidstar::NAME.as_bytes();
    // The file is writable, because an entrypoint may copy its own library over it.
    let inode = Inode::below(directory, volume, name, libc::S_IFREG | 0o777, Body::empty_file(volume));
    inode.content()?.borrow_mut().write(0, &voidstar::file())?;
    inode.names.set(1);
    Ok(Rc::new(inode))
}
