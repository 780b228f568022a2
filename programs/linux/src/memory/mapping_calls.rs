//! Implements the system calls that change an address space: `brk`, `mmap`, `munmap`, `mprotect`, `mremap` and
//! `madvise`.

use super::map::Mapping;
use super::spaces::{HEAP_START, refused};
use super::{Address, Memory, PAGE};
use crate::io;
use crate::kernel::Kernel;
use crate::machine::MEMORY_SIZE;
use crate::outcome::{Errno, Outcome, Result, unsupported};
use crate::real::pages::{self, MAPPABLE};
use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};
use std::ops::Range;

const PROTECTIONS: i32 = PROT_READ | PROT_WRITE | PROT_EXEC;
/// The end of Linux's address space.
const LINUX_END: Address = 1 << 47;
/// The addresses to which `brk` can move the end of the heap.
const HEAP_AREA: Range<Address> = HEAP_START..HEAP_START + (1 << 40);
/// Where Linux puts a mapping with `MAP_32BIT`.
const AREA_OF_32_BITS: Range<Address> = 1 << 30..1 << 31;

fn round_up_to_pages(length: u64) -> Result<u64> {
    if length < LINUX_END { Ok(length.next_multiple_of(PAGE)) } else { Err(Errno::NOMEM.into()) }
}

pub(super) fn pages_from(address: Address, length: u64) -> Result<Range<Address>> {
    if !address.is_multiple_of(PAGE) {
        return Err(Errno::INVAL.into());
    }
    Ok(address..address.checked_add(round_up_to_pages(length)?).ok_or(Errno::NOMEM)?)
}

/// Fails unless `RLIMIT_AS` allows `growth` more bytes.
fn check_address_limit(kernel: &Kernel, growth: u64) -> Result<()> {
    let limit = kernel.process().limits[libc::RLIMIT_AS as usize].soft;
    let exceeds = limit != libc::RLIM_INFINITY
        && 0 < growth
        && limit < kernel.mapped_size(kernel.pid()).saturating_add(growth);
    if exceeds { Err(Errno::NOMEM.into()) } else { Ok(()) }
}

pub(crate) fn brk(kernel: &mut Kernel, address: Address) -> Outcome {
    let current = kernel.memory.space().layout.heap_end;
    if !HEAP_AREA.contains(&address) || check_address_limit(kernel, address.saturating_sub(current)).is_err()
    {
        return Ok(current);
    }
    let memory = &mut kernel.memory;
    let old = round_up_to_pages(current)?;
    let new = round_up_to_pages(address)?;
    if new <= old {
        memory.unmap(new..old)?;
    } else if memory.space().layout.map.is_free(&(old..new)) {
        memory.map(old, Mapping::zeros(new, PROT_READ | PROT_WRITE))?;
    } else {
        return Ok(current);
    }
    memory.space_mut().layout.heap_end = address;
    Ok(address)
}

pub(crate) fn mmap(
    kernel: &mut Kernel,
    address: Address,
    length: u64,
    protection: i32,
    flags: i32,
    fd: i32,
    offset: u64,
) -> Outcome {
    let is_shared = match flags & libc::MAP_TYPE {
        libc::MAP_PRIVATE => false,
        libc::MAP_SHARED_VALIDATE if flags & libc::MAP_SYNC != 0 => return Err(Errno::OPNOTSUPP.into()),
        libc::MAP_SHARED | libc::MAP_SHARED_VALIDATE => true,
        _ => return Err(Errno::INVAL.into()),
    };
    if !offset.is_multiple_of(PAGE) {
        return Err(Errno::INVAL.into());
    }
    let mut file = match flags & libc::MAP_ANONYMOUS {
        0 => io::file_to_map(kernel, fd, is_shared && protection & PROT_WRITE != 0)?,
        _ => None,
    };
    if length == 0 {
        return Err(Errno::INVAL.into());
    } else if flags & libc::MAP_HUGETLB != 0 {
        return Err(Errno::NOMEM.into());
    } else if file.is_some() && offset.checked_add(length).is_none_or(|end| (i64::MAX as u64) < end) {
        return Err(Errno::OVERFLOW.into());
    }
    let length = round_up_to_pages(length)?;
    let start =
        place(&mut kernel.memory, address, length, flags).map_err(|stop| kernel.blame_sanitizer(stop))?;
    let replaced = kernel.memory.space().layout.map.within(&(start..start + length));
    let replaced_bytes: u64 =
        replaced.map(|(old_start, old)| old.end.min(start + length) - old_start.max(start)).sum();
    check_address_limit(kernel, length - replaced_bytes)?;
    let reserves_memory = file.is_none() && protection & PROT_WRITE != 0 && flags & libc::MAP_NORESERVE == 0;
    // Linux would refuse this allocation, but allow it, because a program's defaults may be meant for a larger machine.
    if reserves_memory && MEMORY_SIZE < length {
        kernel.does_without("the refusal of an allocation beyond the size of the memory");
    }
    if let Some(file) = &file
        && protection & PROT_EXEC != 0
    {
        kernel.note_library(file);
    }
    let offset = if file.is_some() { offset } else { 0 };
    if is_shared && file.is_none() {
        let zeros = kernel.memory.new_anonymous_file("/dev/zero (deleted)", length)?;
        kernel.io.files_in_memory.on_anonymous_mapping(&zeros);
        file = Some(zeros);
    }
    let protection = protection & PROTECTIONS;
    kernel.map(start, Mapping { end: start + length, protection, is_shared, file, offset })?;
    io::unlock_unmapped(kernel);
    Ok(start)
}

/// Chooses the address for a new mapping.
pub(super) fn place(memory: &mut Memory, hint: Address, length: u64, flags: i32) -> Result<Address> {
    if flags & (libc::MAP_FIXED | libc::MAP_FIXED_NOREPLACE) != 0 {
        let range = pages_from(hint, length)?;
        let may_replace = flags & libc::MAP_FIXED_NOREPLACE == 0;
        if !may_replace && !memory.space().layout.map.is_free(&range) {
            return Err(Errno::EXIST.into());
        } else if may_replace
            && (MAPPABLE[0].end..LINUX_END).contains(&range.end)
            && !pages::is_mappable(&range)
        {
            return Err(unsupported(format!("a fixed mapping at {hint:#x}, where the host itself is")));
        }
        return Ok(hint);
    }
    let hint = hint - hint % PAGE;
    let wanted = hint..hint.saturating_add(length);
    if MAPPABLE[0].start <= hint
        && wanted.end <= MAPPABLE[0].end
        && memory.space().layout.map.is_free(&wanted)
    {
        Ok(hint)
    } else if flags & libc::MAP_32BIT != 0 {
        Ok(memory.space().layout.map.find_gap(AREA_OF_32_BITS, length, PAGE).ok_or(Errno::NOMEM)?)
    } else {
        memory.find_gap(length, PAGE)
    }
}

pub(crate) fn munmap(kernel: &mut Kernel, address: Address, length: u64) -> Outcome {
    match pages_from(address, length) {
        Ok(range) if !range.is_empty() && range.end < LINUX_END => kernel.memory.unmap(range)?,
        _ => return Err(Errno::INVAL.into()),
    }
    io::unlock_unmapped(kernel);
    Ok(0)
}

pub(crate) fn mprotect(kernel: &mut Kernel, address: Address, length: u64, protection: i32) -> Outcome {
    let range = pages_from(address, length)?;
    if protection & !(PROTECTIONS | libc::PROT_GROWSDOWN) != 0 {
        return Err(Errno::INVAL.into());
    }
    if !range.is_empty() {
        kernel.memory.protect(range, protection & PROTECTIONS)?;
    }
    Ok(0)
}

pub(crate) fn mremap(
    kernel: &mut Kernel,
    address: Address,
    length: u64,
    new_length: u64,
    flags: i32,
    new_address: Address,
) -> Outcome {
    let may_move = flags & libc::MREMAP_MAYMOVE != 0;
    let is_fixed = flags & libc::MREMAP_FIXED != 0;
    let has_unknown_flags = flags & !(libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED) != 0;
    if has_unknown_flags || (is_fixed && !may_move) || new_length == 0 {
        return Err(Errno::INVAL.into());
    }
    check_address_limit(kernel, new_length.saturating_sub(length))?;
    let memory = &mut kernel.memory;
    let old = pages_from(address, length)?;
    let new_length = round_up_to_pages(new_length)?;
    let (start, mapping) = memory.mapping_at(address).ok_or(Errno::FAULT)?;
    let mapping = mapping.after(address - start);
    let in_place = address..address + new_length;
    if old.is_empty() {
        return Err(if mapping.is_shared {
            unsupported("a second view of a mapping")
        } else {
            Errno::INVAL.into()
        });
    } else if !is_fixed && in_place.end <= old.end {
        return memory.unmap(in_place.end..old.end).map(|()| address);
    } else if mapping.end < old.end {
        return Err(Errno::FAULT.into());
    }
    let new = if is_fixed {
        pages_from(new_address, new_length)?
    } else if pages::is_mappable(&in_place) && memory.space().layout.map.is_free(&(old.end..in_place.end)) {
        in_place
    } else if may_move {
        memory.find_gap(new_length, PAGE).map(|start| start..start + new_length)?
    } else {
        return Err(Errno::NOMEM.into());
    };
    let overlaps_old = new.start < old.end && old.start < new.end;
    if is_fixed && overlaps_old {
        return Err(Errno::INVAL.into());
    }
    move_mapping(memory, old, new.start, Mapping { end: new.end, ..mapping }).map_err(refused)?;
    Ok(new.start)
}

fn move_mapping(
    memory: &mut Memory,
    old: Range<Address>,
    start: Address,
    mapping: Mapping,
) -> rustix::io::Result<()> {
    let new = start..mapping.end;
    memory.find_used_pages_in(&old);
    memory.space_mut().layout.breakpoints.release(&old);
    memory.space_mut().layout.breakpoints.before_change(&new, mapping.protection);
    memory.space_mut().spare.forget(&old);
    memory.space_mut().spare.forget(&new);
    if start == old.start {
        // Make room to grow in place, because spare zeros may be mapped there.
        pages::unmap(&(old.end..new.end))?;
    }
    // Linux moves only a single real mapping, and a watched file's written pages split theirs, so rejoin them.
    pages::protect(&old, mapping.real_protection())?;
    match pages::remap(&old, &new, mapping.protection) {
        // A mapping that was assembled from another program's remains is split too, so copy its pages instead.
        Err(Errno::FAULT) => {
            let image = memory.image_of([(old.clone(), &mapping)].into_iter(), usize::MAX)?;
            let moved = image.into_iter().map(|(page, bytes)| (page - old.start + start, bytes)).collect();
            pages::unmap(&old)?;
            memory.space_mut().spare.map_with(start, &mapping, &moved)?;
        }
        result => result?,
    }
    let layout = &mut memory.space_mut().layout;
    layout.map.remove(&old);
    layout.used.relocate(&old, &new);
    layout.changes.remove(old);
    layout.map.insert(start, mapping);
    memory.note_change(&new);
    Ok(())
}

pub(crate) fn madvise(kernel: &mut Kernel, address: Address, length: u64, advice: i32) -> Outcome {
    let range = pages_from(address, length).map_err(|_| Errno::INVAL)?;
    let map = &kernel.memory.space().layout.map;
    let real_advice = match advice {
        // Free the pages at once for `MADV_FREE` too, because Linux's timing would depend on the real machine.
        libc::MADV_DONTNEED | libc::MADV_FREE => Some(libc::MADV_DONTNEED),
        libc::MADV_REMOVE if map.within(&range).any(|(_, mapping)| mapping.is_watched()) => {
            return Err(Errno::OPNOTSUPP.into());
        }
        libc::MADV_REMOVE | libc::MADV_WIPEONFORK | libc::MADV_KEEPONFORK => Some(advice),
        libc::MADV_NORMAL..=libc::MADV_WILLNEED | libc::MADV_DONTFORK..=libc::MADV_PAGEOUT => None,
        _ => return Err(Errno::INVAL.into()),
    };
    if !range.is_empty() && !map.covers(&range) {
        return Err(Errno::NOMEM.into());
    }
    if let Some(advice) = real_advice
        && !range.is_empty()
    {
        kernel.memory.space_mut().layout.breakpoints.release(&range);
        kernel.memory.note_change(&range);
        kernel.memory.space_mut().spare.forget(&range);
        pages::advise(&range, advice).map_err(refused)?;
        if advice == libc::MADV_DONTNEED {
            kernel.memory.space_mut().layout.used.remove(&range);
        }
        kernel.memory.space_mut().layout.is_wiped_on_fork |= advice == libc::MADV_WIPEONFORK;
    }
    Ok(0)
}

/// No page is ever swapped out, so locking and unlocking only check their range.
pub(crate) fn mlock(kernel: &mut Kernel, address: Address, length: u64) -> Outcome {
    let range = pages_from(address - address % PAGE, length.saturating_add(address % PAGE))?;
    if kernel.memory.space().layout.map.covers(&range) { Ok(0) } else { Err(Errno::NOMEM.into()) }
}

/// Reports every page as resident.
pub(crate) fn mincore(kernel: &mut Kernel, address: Address, length: u64, vector: Address) -> Outcome {
    let range = pages_from(address, length)?;
    if !kernel.memory.space().layout.map.covers(&range) {
        return Err(Errno::NOMEM.into());
    }
    kernel.memory.write_bytes(vector, &vec![1; ((range.end - range.start) / PAGE) as usize])?;
    Ok(0)
}
