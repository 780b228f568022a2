//! The kernel's heap, which all real processes of a host share at the same address.
//!
//! It has no lock: the host has no threads, and its processes take turns.

use super::call;
use std::alloc::{GlobalAlloc, Layout};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};

/// Only the pages in use take memory.
const SIZE: usize = 16 << 30;
const PAGE: usize = 4096;
/// The pages of a free block of this size go back to Linux.
const LARGE: usize = 8 << 20;

/// An allocator with a list of free blocks for each power of two.
#[derive(Debug)]
pub struct SharedHeap;

/// The first page of the heap. Zeros are an empty heap.
struct Header {
    used: usize,
    /// By the logarithm of their size. The first word of a free block points to the next one.
    free: [*mut u8; 64],
}

/// Set before the first fork, so that it is the same in all processes.
static HEADER: AtomicPtr<Header> = AtomicPtr::new(null_mut());

fn header() -> *mut Header {
    if HEADER.load(Relaxed).is_null() {
        let protection = (libc::PROT_READ | libc::PROT_WRITE) as u64;
        let flags = (libc::MAP_SHARED | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE) as u64;
        // SAFETY: Linux chooses unused addresses.
        let address = unsafe { call(libc::SYS_mmap, [0, SIZE as u64, protection, flags, u64::MAX]) };
        HEADER.store(address.unwrap_or(0) as *mut Header, Relaxed);
    }
    HEADER.load(Relaxed)
}

fn block_size(size: usize, layout: Layout) -> usize {
    size.max(layout.align()).max(16).next_power_of_two()
}

// SAFETY: A block is aligned to its size or to a page, and is either in one list or handed out. One thread runs at a time.
unsafe impl GlobalAlloc for SharedHeap {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let (heap, size) = (header(), block_size(layout.size(), layout));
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
            if LARGE <= size {
                let _ = call(libc::SYS_madvise, [block as u64, size as u64, libc::MADV_REMOVE as u64]);
            }
            let list = &mut (*header()).free[size.ilog2() as usize];
            block.cast::<*mut u8>().write(std::mem::replace(list, block));
        }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        if block_size(size, layout) == block_size(layout.size(), layout) {
            return block;
        }
        // SAFETY: The caller guarantees a valid size. The two blocks differ, and each holds the copied bytes.
        unsafe {
            let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
            if !moved.is_null() {
                moved.copy_from_nonoverlapping(block, size.min(layout.size()));
                self.dealloc(block, layout);
            }
            moved
        }
    }
}
