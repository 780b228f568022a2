//! Implements the kernel's heap, which all real processes of a host share at the same address.
//!
//! It has no lock: the host has no threads, and its processes take turns.

use super::call;
use rustix::fs::MemfdFlags;
use rustix::io::Errno;
use rustix::process::{Resource, getrlimit};
use std::alloc::{GlobalAlloc, Layout};
use std::os::fd::IntoRawFd;
use std::ptr::null_mut;
use std::sync::atomic::{AtomicI32, AtomicPtr, Ordering::Relaxed};

/// The heap's reserved size. Only the pages in use take memory.
const SIZE: usize = 16 << 30;
/// The addresses that a host needs for its heap, its own code and a small program.
const ADDRESSES_NEEDED: u64 = SIZE as u64 + (4 << 30);
const PAGE: usize = 4096;
/// When a block of at least this size is freed, its pages go back to Linux.
const RELEASED_BLOCK_SIZE_MIN: usize = 8 << 20;

/// The global allocator of a program that may become a host. Until then, it forwards to the `Usual` allocator.
#[derive(Debug)]
pub struct Heap<Usual>(Usual);

/// The allocator that falls back on `usual`.
pub const fn heap<Usual>(usual: Usual) -> Heap<Usual> {
    Heap(usual)
}

/// An allocator with a list of free blocks for each power of two.
struct SharedHeap;

/// The first page of the heap. All zeros represent an empty heap.
struct Header {
    used: usize,
    /// The free lists, indexed by the logarithm of the block size. The first word of a free block points to the next
    /// one.
    free: [*mut u8; 64],
}

/// Set before the first fork, so that it is the same in all processes.
static HEADER: AtomicPtr<Header> = AtomicPtr::new(null_mut());
/// The descriptor of the file in memory that holds the heap.
static FILE: AtomicI32 = AtomicI32::new(-1);

/// Switches all further allocations to the shared heap. An error is a message for the user.
///
/// Earlier blocks may still be freed. A block below [`PROGRAM_END`](super::PROGRAM_END) must not be read once a program
/// runs, because the program takes its place.
pub(crate) fn share() -> Result<(), String> {
    // The folder has two links plus one for each thread.
    let links = rustix::fs::stat("/proc/self/task")
        .map_err(|error| format!("the host needs /proc: {error}"))?
        .st_nlink;
    let has_other_threads = 3 < links;
    if has_other_threads || !header().is_null() {
        return Err("the host needs a process of its own, without threads".into());
    }
    // SAFETY: There is no heap yet, and no other thread.
    unsafe { create() }
        .map_err(|error| format!("the host cannot reserve the addresses of its heap: {error}"))?;
    // Make one allocation, to check that it comes from the shared heap.
    let mut block = std::hint::black_box(Box::new(0));
    if is_shared(&raw mut *block) {
        Ok(())
    } else {
        Err("the host needs `heap` as the global allocator".into())
    }
}

/// The error for the user, if `ulimit -v` leaves too few addresses for the heap.
pub(crate) fn explain_address_limit() -> Option<String> {
    let limit = getrlimit(Resource::As).current.filter(|limit| *limit < ADDRESSES_NEEDED)?;
    Some(format!(
        "`ulimit -v` allows {} KiB of address space, but a host needs about {} GiB, and uses very little of it as memory.\n\
         Raise the limit with `ulimit -v {}` or `ulimit -v unlimited`. To limit memory, use a cgroup instead.",
        limit >> 10,
        ADDRESSES_NEEDED >> 30,
        ADDRESSES_NEEDED >> 10
    ))
}

/// # Safety
/// There must be no heap yet. From now on, only one thread may use a [`Heap`].
unsafe fn create() -> Result<(), Errno> {
    let file = rustix::fs::memfd_create(c"heap", MemfdFlags::CLOEXEC)?;
    rustix::fs::ftruncate(&file, SIZE as u64)?;
    FILE.store(file.into_raw_fd(), Relaxed);
    // SAFETY: The new file is an empty heap.
    unsafe { map_again() }
}

/// Maps the file that the heap's descriptor names, in place of the heap if there is one.
///
/// # Safety
/// That file must have the bytes of the heap.
pub(super) unsafe fn map_again() -> Result<(), Errno> {
    let protection = (libc::PROT_READ | libc::PROT_WRITE) as u64;
    let flags = (libc::MAP_SHARED | if header().is_null() { 0 } else { libc::MAP_FIXED }) as u64;
    let arguments = [header() as u64, SIZE as u64, protection, flags, FILE.load(Relaxed) as u64];
    // SAFETY: Linux chooses unused addresses, or no byte changes.
    let address = unsafe { call(libc::SYS_mmap, arguments) }?;
    HEADER.store(address as *mut Header, Relaxed);
    Ok(())
}

#[inline]
fn header() -> *mut Header {
    HEADER.load(Relaxed)
}

fn is_shared(block: *mut u8) -> bool {
    !header().is_null() && (block as usize).wrapping_sub(header() as usize) < SIZE
}

// SAFETY: Each block goes back to the allocator that has made it, which its address shows, or to none.
unsafe impl<Usual: GlobalAlloc> GlobalAlloc for Heap<Usual> {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: Both allocators have the same contract, here and below.
        unsafe { if header().is_null() { self.0.alloc(layout) } else { SharedHeap.alloc(layout) } }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: See `alloc`.
        unsafe {
            if header().is_null() { self.0.alloc_zeroed(layout) } else { SharedHeap.alloc_zeroed(layout) }
        }
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: See `alloc`.
        unsafe {
            // A block from before `share` is leaked, because a program may have overwritten it or its allocator's
            // state.
            if header().is_null() {
                self.0.dealloc(block, layout)
            } else if is_shared(block) {
                SharedHeap.dealloc(block, layout)
            }
        }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: See `alloc`.
        unsafe {
            if header().is_null() {
                self.0.realloc(block, layout, size)
            } else {
                SharedHeap.realloc(block, layout, size)
            }
        }
    }
}

fn block_size(size: usize, layout: Layout) -> usize {
    const BLOCK_SIZE_MIN: usize = 16;
    size.max(layout.align()).max(BLOCK_SIZE_MIN).next_power_of_two()
}

// SAFETY: A block is aligned to its size or to a page, and is either in one list or handed out. One thread runs at a time.
unsafe impl GlobalAlloc for SharedHeap {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let heap = header();
        let size = block_size(layout.size(), layout);
        // SAFETY: The header is mapped if it is not null, and no other reference to it exists.
        let Some(header) = (unsafe { heap.as_mut() }).filter(|_| layout.align() <= PAGE) else {
            return null_mut();
        };
        let list = &mut header.free[size.ilog2() as usize];
        if !list.is_null() {
            // SAFETY: `dealloc` has stored the pointer.
            return std::mem::replace(list, unsafe { list.cast::<*mut u8>().read() });
        }
        let start = header.used.max(PAGE).next_multiple_of(size.min(PAGE));
        if SIZE - start < size {
            return null_mut();
        }
        header.used = start + size;
        heap.cast::<u8>().wrapping_add(start)
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        let size = block_size(layout.size(), layout);
        // SAFETY: The caller gives the block up. It has room for a pointer, and the header exists since `alloc`.
        unsafe {
            if RELEASED_BLOCK_SIZE_MIN <= size {
                let _ = call(libc::SYS_madvise, [block as u64, size as u64, libc::MADV_REMOVE as u64]);
            }
            let list = &mut (*header()).free[size.ilog2() as usize];
            block.cast::<*mut u8>().write(std::mem::replace(list, block));
        }
    }

    /// Also accepts a block from another allocator, which is copied but not freed.
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        let is_own = is_shared(block);
        if is_own && block_size(size, layout) == block_size(layout.size(), layout) {
            return block;
        }
        // SAFETY: The caller guarantees a valid size. The two blocks differ, and each holds the copied bytes.
        unsafe {
            let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
            if !moved.is_null() {
                moved.copy_from_nonoverlapping(block, size.min(layout.size()));
                if is_own {
                    self.dealloc(block, layout);
                }
            }
            moved
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::alloc::System;

    #[test]
    fn a_process_with_threads_is_refused() {
        let error = std::thread::spawn(share).join().unwrap().unwrap_err();
        assert!(error.ends_with("without threads"), "{error}");
    }

    #[test]
    fn a_block_from_before_the_shared_heap_never_enters_it() {
        let allocator = heap(System);
        let layout = Layout::new::<[u8; 20]>();
        // SAFETY: No other test makes or uses a heap. Each block is used within its size, and given up once.
        unsafe {
            let [freed, grown] = [(); 2].map(|()| allocator.alloc(layout));
            grown.write(7);
            create().unwrap();
            allocator.dealloc(freed, layout);
            let moved = allocator.realloc(grown, layout, 30);
            assert!(is_shared(moved) && moved.read() == 7);
            assert!(is_shared(allocator.alloc(layout)));
        }
    }
}
