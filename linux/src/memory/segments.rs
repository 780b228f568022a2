//! The shared memory of System V.

use super::map::{MappedFile, Mapping};
use super::{Address, PAGE, mapping_calls};
use crate::kernel::Kernel;
use crate::machine::{MEMORY_SIZE, USER};
use crate::outcome::{Errno, Outcome, unsupported};
use std::collections::BTreeMap;
use std::rc::Rc;

const PATH: &str = "/SYSV00000000 (deleted)";

#[derive(Debug, Default)]
pub(super) struct Segments {
    by_id: BTreeMap<i32, Segment>,
    next_id: i32,
}

#[derive(Debug)]
struct Segment {
    key: i32,
    mode: u32,
    size: u64,
    file: Rc<MappedFile>,
    /// A removed segment lasts while it is attached.
    is_removed: bool,
}

impl Segment {
    /// Only mappings share the file.
    fn attachments(&self) -> u64 {
        Rc::strong_count(&self.file) as u64 - 1
    }
}

impl Segments {
    fn get(&mut self, id: i32) -> Result<&mut Segment, Errno> {
        self.by_id.retain(|_, segment| !segment.is_removed || segment.attachments() != 0);
        self.by_id.get_mut(&id).ok_or(Errno::INVAL)
    }
}

pub(crate) fn shmget(kernel: &mut Kernel, key: i32, size: u64, flags: i32) -> Outcome {
    const EXCLUSIVE: i32 = libc::IPC_CREAT | libc::IPC_EXCL;
    let is_private = key == libc::IPC_PRIVATE;
    match kernel.memory.segments.by_id.iter().find(|(_, segment)| !is_private && segment.key == key) {
        Some(_) if flags & EXCLUSIVE == EXCLUSIVE => Err(Errno::EXIST.into()),
        Some((_, segment)) if segment.size < size => Err(Errno::INVAL.into()),
        Some((id, _)) => Ok(*id as u64),
        None if !is_private && flags & libc::IPC_CREAT == 0 => Err(Errno::NOENT.into()),
        None if size == 0 => Err(Errno::INVAL.into()),
        None if MEMORY_SIZE < size || flags & libc::SHM_HUGETLB != 0 => Err(Errno::NOMEM.into()),
        None => {
            let file = kernel.memory.new_anonymous_file(PATH, size.next_multiple_of(PAGE))?;
            let segments = &mut kernel.memory.segments;
            let segment = Segment { key, mode: flags as u32 & 0o777, size, file, is_removed: false };
            segments.by_id.insert(segments.next_id, segment);
            segments.next_id += 1;
            Ok(segments.next_id as u64 - 1)
        }
    }
}

pub(crate) fn shmat(kernel: &mut Kernel, id: i32, address: Address, flags: i32) -> Outcome {
    let segment = kernel.memory.segments.get(id)?;
    let (file, length) = (Some(segment.file.clone()), segment.size.next_multiple_of(PAGE));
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
            if start == address && file.path == PATH.as_bytes() =>
        {
            kernel.memory.unmap(start..*end).map(|()| 0)
        }
        _ => Err(Errno::INVAL.into()),
    }
}

pub(crate) fn shmctl(kernel: &mut Kernel, id: i32, command: i32, status: Address) -> Outcome {
    let segment = kernel.memory.segments.get(id)?;
    match command {
        libc::IPC_RMID => (segment.key, segment.is_removed) = (libc::IPC_PRIVATE, true),
        libc::IPC_STAT => {
            let permissions = [segment.key as u32, USER, USER, USER, USER, segment.mode, 0, 0, 0, 0, 0, 0];
            // The zeros are three times and two process ids.
            let rest = [segment.size, 0, 0, 0, 0, segment.attachments(), 0, 0];
            kernel.memory.write(status, &permissions)?;
            kernel.memory.write(status + size_of_val(&permissions) as u64, &rest)?;
        }
        libc::IPC_SET | libc::SHM_LOCK | libc::SHM_UNLOCK => {}
        _ => return Err(unsupported(format!("the command {command}"))),
    }
    Ok(0)
}
