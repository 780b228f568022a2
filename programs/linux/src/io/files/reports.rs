//! Reports changes to files to the simulator, which keeps the durable copy.

use super::content::Content;
use super::inode::{Body, Inode, Name, Times};
use super::volume::{Volume, VolumeKind};
use crate::kernel::Kernel;
use crate::machine::boot::HostFault;
use crate::outcome::{Result, unsupported};
use seaworthy_wire::host::machine::{FileAttributes, MachineChange};
use seaworthy_wire::host::{Call, FileKind};
use std::ops::Range;

/// Large contents are copied in parts of this size.
pub(in crate::io) const PART_SIZE: usize = 1 << 20;

impl Volume {
    pub(in crate::io) fn report(&self, kernel: &mut Kernel, call: Call) {
        if let Some(mount) = self.kept_as.get() {
            kernel.report(MachineChange::InMemory { mount: mount.into(), call: Box::new(call) });
            return;
        }
        let call = if self.reports_as_preexisting.get() {
            Call::Machine { change: MachineChange::Preexisting(Box::new(call)) }
        } else {
            call
        };
        match &mut *self.held_calls.borrow_mut() {
            Some(held) => held.push(call),
            None => kernel.output.call(&call),
        }
    }

    /// Runs `changes` and reports them as preexisting, which means that they are durable at once and no fault targets
    /// them.
    pub(in crate::io) fn as_preexisting<T>(&self, changes: impl FnOnce() -> T) -> T {
        let before = self.reports_as_preexisting.replace(true);
        let result = changes();
        self.reports_as_preexisting.set(before);
        result
    }

    /// Converts a name to the text that the simulator stores. Reports never show names from volumes in memory, so each
    /// of their bytes can simply become a character.
    pub(super) fn stored_name(&self, name: &[u8]) -> Result<String> {
        match self.kind {
            VolumeKind::Disk => String::from_utf8(name.into())
                .map_err(|_| unsupported("a name on the disk that is not UTF-8")),
            _ => Ok(name.iter().copied().map(char::from).collect()),
        }
    }

    /// The inverse of [`stored_name`](Self::stored_name).
    pub(super) fn loaded_name(&self, name: &str) -> Name {
        match self.kind {
            VolumeKind::Disk => name.into(),
            _ => name.chars().map(|character| character as u8).collect(),
        }
    }
}

/// The kind and mode that the simulator stores. The protocol has no kind for pipes and sockets, so their type stays in
/// the mode.
pub(super) fn stored_mode(inode: &Inode) -> (FileKind, u32) {
    let permissions = inode.mode.get() & !libc::S_IFMT;
    match inode.kind() {
        libc::S_IFREG => (FileKind::File, permissions),
        libc::S_IFDIR => (FileKind::Directory, permissions),
        libc::S_IFLNK => (FileKind::Symlink, permissions),
        _ => (FileKind::File, inode.mode.get()),
    }
}

pub(super) fn report_attributes(kernel: &mut Kernel, inode: &Inode) {
    let has_owners = kernel.machine.has_writable_root;
    let Some(file) = inode.stored.get() else { return };
    let keeps_attributes = has_owners || kernel.boot.keeps(HostFault::RealMachine);
    if !keeps_attributes {
        return;
    }
    let Times { accessed, modified, changed, created } = inode.times.get();
    let mut attributes = FileAttributes::default();
    attributes.inode = inode.shown_number;
    attributes.times = [accessed, modified, changed, created];
    // On a shared volume, a real file belongs to each node's own user until a program changes its owner.
    let belongs_to_each_user = inode.volume.is_shared.get()
        && inode.origin.is_some()
        && inode.owner.get() == kernel.users.first.owner();
    attributes.owner = (has_owners && !belongs_to_each_user).then(|| inode.owner.get());
    attributes.has_bytes_of_origin = inode.input().is_some();
    kernel.report(MachineChange::Attributes {
        mount: inode.volume.kept_as.get().map(Into::into),
        file,
        attributes,
    });
}

/// Reports the first read of each file on a disk.
pub(in crate::io) fn report_read(kernel: &mut Kernel, inode: &Inode) {
    if let Some(file) = inode.on_disk()
        && kernel.io.read_files.insert(file)
    {
        kernel.report(MachineChange::FirstRead { file });
    }
}

/// Reports a new name. A file that the simulator does not know gets the number from `number`, and is reported with its content.
pub(super) fn report_name(
    kernel: &mut Kernel,
    directory: u64,
    name: &[u8],
    inode: &Inode,
    number: impl FnOnce() -> u64,
) -> Result<()> {
    let volume = &inode.volume;
    let name = volume.stored_name(name)?;
    if let Some(file) = inode.stored.get() {
        volume.report(kernel, Call::Link { directory, name, file });
        return Ok(());
    }
    let file = number();
    let (kind, mode) = stored_mode(inode);
    inode.stored.set(Some(file));
    report_attributes(kernel, inode);
    volume.report(kernel, Call::Create { directory, name, file, kind, mode });
    match &inode.body {
        Body::Link(target) => volume.report(kernel, Call::Write { file, offset: 0, data: target.to_vec() }),
        Body::File(content) => report_content(kernel, inode, &content.borrow())?,
        _ => {}
    }
    Ok(())
}

/// Reports the whole content of a file that the simulator believes to be empty.
pub(super) fn report_content(kernel: &mut Kernel, inode: &Inode, content: &Content) -> Result<()> {
    let Some(file) = inode.stored.get() else { return Ok(()) };
    if content.size() == 0 {
        return Ok(());
    }
    inode.volume.report(kernel, Call::Resize { file, size: content.size() });
    let parts = content.written_parts(&(0..content.size()));
    parts.into_iter().try_for_each(|part| report_bytes(kernel, inode, content, part))
}

/// Reports the current content of a byte range.
pub(super) fn report_bytes(
    kernel: &mut Kernel,
    inode: &Inode,
    content: &Content,
    bytes: Range<u64>,
) -> Result<()> {
    let Some(file) = inode.stored.get() else { return Ok(()) };
    for offset in bytes.clone().step_by(PART_SIZE) {
        let data = content.read(offset, PART_SIZE.min((bytes.end - offset) as usize))?;
        inode.volume.report(kernel, Call::Write { file, offset, data });
    }
    Ok(())
}
