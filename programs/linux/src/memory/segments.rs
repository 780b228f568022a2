//! Implements System V shared memory: `shmget`, `shmat`, `shmdt` and `shmctl`.

use super::map::{MappedFile, Mapping};
use super::{Address, Memory, PAGE, mapping_calls};
use crate::io::leftovers::SegmentFile;
use crate::kernel::Kernel;
use crate::machine::MEMORY_SIZE;
use crate::outcome::{Errno, Outcome, Result, unsupported};
use std::collections::BTreeMap;
use std::rc::Rc;

/// The segments that programs have referred to since the host started, by id.
pub(super) type Segments = BTreeMap<i32, Segment>;

#[derive(Clone, Debug)]
pub(super) struct Segment {
    status: SegmentFile,
    file: Rc<MappedFile>,
    /// Whether the segment was removed. It still exists for as long as it is attached.
    is_removed: bool,
}

impl Memory {
    pub(super) fn free_removed_segments(&mut self) {
        let mut segments = std::mem::take(&mut self.segments);
        segments.retain(|_, segment| !segment.is_removed || self.attachments(segment) != 0);
        self.segments = segments;
    }

    fn attachments(&self, segment: &Segment) -> u64 {
        let files = self
            .spaces
            .values()
            .flat_map(|space| space.layout.map.iter())
            .flat_map(|(_, mapping)| &mapping.file);
        files.filter(|file| file.inode == segment.file.inode).count() as u64
    }
}

fn find(kernel: &mut Kernel, id: i32) -> Result<Segment> {
    kernel.memory.free_removed_segments();
    if let Some(segment) = kernel.memory.segments.get(&id) {
        return Ok(segment.clone());
    }
    let status =
        SegmentFile::all(kernel)?.into_iter().find(|segment| segment.id == id).ok_or(Errno::INVAL)?;
    let segment = Segment { status, file: status.map(kernel)?, is_removed: false };
    kernel.memory.segments.insert(id, segment.clone());
    Ok(segment)
}

pub(crate) fn shmget(kernel: &mut Kernel, key: i32, size: u64, flags: i32) -> Outcome {
    const EXCLUSIVE: i32 = libc::IPC_CREAT | libc::IPC_EXCL;
    let is_private = key == libc::IPC_PRIVATE;
    match SegmentFile::all(kernel)?.into_iter().find(|segment| !is_private && segment.key == key) {
        Some(_) if flags & EXCLUSIVE == EXCLUSIVE => Err(Errno::EXIST.into()),
        Some(segment) if segment.size < size => Err(Errno::INVAL.into()),
        Some(segment) => Ok(segment.id as u64),
        None if !is_private && flags & libc::IPC_CREAT == 0 => Err(Errno::NOENT.into()),
        None if size == 0 => Err(Errno::INVAL.into()),
        None if MEMORY_SIZE < size || flags & libc::SHM_HUGETLB != 0 => Err(Errno::NOMEM.into()),
        None => Ok(SegmentFile::create(kernel, key, flags as u32 & 0o777, size)?.id as u64),
    }
}

pub(crate) fn shmat(kernel: &mut Kernel, id: i32, address: Address, flags: i32) -> Outcome {
    let segment = find(kernel, id)?;
    let file = Some(segment.file);
    let length = segment.status.size.next_multiple_of(PAGE);
    let address = if flags & libc::SHM_RND == 0 { address } else { address - address % PAGE };
    let placement = if address == 0 { 0 } else { libc::MAP_FIXED_NOREPLACE };
    let start =
        mapping_calls::place(&mut kernel.memory, address, length, placement).map_err(|_| Errno::INVAL)?;
    let protection = libc::PROT_READ | if flags & libc::SHM_RDONLY == 0 { libc::PROT_WRITE } else { 0 };
    kernel
        .memory
        .map(start, Mapping { end: start + length, protection, is_shared: true, file, offset: 0 })?;
    Ok(start)
}

pub(crate) fn shmdt(kernel: &mut Kernel, address: Address) -> Outcome {
    match kernel.memory.mapping_at(address) {
        Some((start, Mapping { end, file: Some(file), .. }))
            if start == address
                && kernel.memory.segments.values().any(|segment| segment.file.inode == file.inode) =>
        {
            kernel.memory.unmap(start..*end).map(|()| 0)
        }
        _ => Err(Errno::INVAL.into()),
    }
}

pub(crate) fn shmctl(kernel: &mut Kernel, id: i32, command: i32, status: Address) -> Outcome {
    let segment = find(kernel, id)?;
    let SegmentFile { key, mode, size, .. } = segment.status;
    match command {
        libc::IPC_RMID if segment.is_removed => {}
        libc::IPC_RMID => {
            segment.status.remove(kernel)?;
            let status = SegmentFile { key: libc::IPC_PRIVATE, ..segment.status };
            kernel.memory.segments.insert(id, Segment { status, is_removed: true, ..segment });
        }
        libc::IPC_STAT => {
            let [user, group] = segment.status.owner;
            let permissions = [key as u32, user, group, user, group, mode, 0, 0, 0, 0, 0, 0];
            // The zeros are three times and two process ids.
            let rest = [size, 0, 0, 0, 0, kernel.memory.attachments(&segment), 0, 0];
            kernel.memory.write(status, &permissions)?;
            kernel.memory.write(status + size_of_val(&permissions) as u64, &rest)?;
        }
        libc::IPC_SET | libc::SHM_LOCK | libc::SHM_UNLOCK => {}
        _ => return Err(unsupported(format!("the command {command}"))),
    }
    Ok(0)
}
