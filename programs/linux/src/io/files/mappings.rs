//! Maps files into programs' memory, and reports the pages that programs write through these mappings.

use super::changes::check_data_limit;
use super::content::BLOCK;
use super::inode::Inode;
use super::reports::report_bytes;
use super::volume::VolumeKind;
use crate::kernel::Kernel;
use crate::memory::MappedFile;
use crate::outcome::{Errno, Result};
use rangemap::RangeSet;
use seaworthy_wire::host::machine::MachineChange;
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};

/// The mapped files that the simulator stores, by inode id. A mapping keeps a removed file alive.
#[derive(Default)]
pub(in crate::io) struct Mappings {
    by_id: BTreeMap<u64, MappedInode>,
}

struct MappedInode {
    inode: Rc<Inode>,
    users: Vec<Weak<MappedFile>>,
}

impl Mappings {
    /// The simulator's number for a mapped file on the disk, and the id of the description that mapped it.
    pub(in crate::io) fn origin(&self, file: &Rc<MappedFile>) -> Option<(u64, Option<u64>)> {
        Some((self.by_id.get(&file.inode)?.inode.on_disk()?, file.description))
    }
}

pub(in crate::io) fn map(
    kernel: &mut Kernel,
    inode: &Rc<Inode>,
    description: Option<u64>,
    is_read_only: bool,
) -> Result<Rc<MappedFile>> {
    let real = match inode.input() {
        Some(input) => input.open(kernel)?,
        None => inode.content().or(Err(Errno::NODEV))?.borrow_mut().memory_to_map()?,
    };
    let is_input = inode.input().is_some();
    let watches_writes = !is_input && (inode.volume.kind == VolumeKind::Disk || inode.stored.get().is_some());
    let file = Rc::new(MappedFile {
        real,
        path: inode.path(),
        inode: inode.id(),
        is_input,
        watches_writes,
        description,
        is_read_only,
        marked: None,
    });
    kernel.io.files_in_memory.on_mapping(&file, inode);
    if watches_writes {
        let entry = kernel.io.mappings.by_id.entry(inode.id());
        let mapped = entry.or_insert_with(|| MappedInode { inode: Rc::clone(inode), users: Vec::new() });
        mapped.users.push(Rc::downgrade(&file));
    }
    Ok(file)
}

/// Reports the pages that have been written through mappings, as one change.
pub(in crate::io) fn report_mapped_writes(kernel: &mut Kernel) -> Result<()> {
    if kernel.io.mappings.by_id.is_empty() {
        return Ok(());
    }
    let mut written: BTreeMap<u64, RangeSet<u64>> = BTreeMap::new();
    for (file, offset) in kernel.memory.take_written_pages() {
        written.entry(file.inode).or_default().insert(offset..offset + BLOCK);
    }
    let with_inode = |(id, pages)| Some((Rc::clone(&kernel.io.mappings.by_id.get(&id)?.inode), pages));
    let mut files = Vec::from_iter(written.into_iter().filter_map(with_inode));
    // Report shared volumes first. A power loss can tear a write to the node's own disk, and a shared volume that
    // outlives the node must have all its pages by then.
    files.sort_by_key(|(inode, _)| !inode.volume.is_shared.get());
    if !files.is_empty() {
        kernel.report(MachineChange::StartOfStores);
        let result = files.into_iter().try_for_each(|(inode, pages)| report_pages(kernel, &inode, pages));
        kernel.report(MachineChange::EndOfStores);
        result?;
    }
    kernel.io.mappings.by_id.retain(|_, MappedInode { users, .. }| {
        users.retain(|user| user.strong_count() > 0);
        !users.is_empty()
    });
    Ok(())
}

fn report_pages(kernel: &mut Kernel, inode: &Inode, pages: RangeSet<u64>) -> Result<()> {
    let mut content = inode.content()?.borrow_mut();
    let size = content.size();
    inode.touch(kernel);
    let within_file = pages.into_iter().map(|bytes| bytes.start..bytes.end.min(size));
    for bytes in within_file.filter(|bytes| !bytes.is_empty()) {
        content.mark_written(&bytes);
        check_data_limit(kernel, inode)?;
        report_bytes(kernel, inode, &content, bytes)?;
    }
    Ok(())
}
