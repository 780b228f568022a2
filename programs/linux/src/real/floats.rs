//! Stores a thread's floating-point and vector registers in the standard `xsave` format, and normalizes them so that
//! they look the same on every processor.

use std::arch::x86_64::{__cpuid_count, _xgetbv};
use std::ops::Range;
use std::sync::LazyLock;

/// The components that a program can use: x87, SSE, AVX, the three of AVX-512, and APX.
pub(super) const COMPONENTS: u32 = 0b1110_0111 | 1 << 19;
/// The last of these components ends here.
pub(crate) const SIZE: usize = 2688;

/// The components of the simulated processor: x87, SSE and AVX.
const UP_TO_AVX: u64 = 0b111;

/// Processors differ in what they store here and in [`CONTROL_MASK`].
const LAST_X87_INSTRUCTION: Range<usize> = 6..24;
const CONTROL: Range<usize> = 24..28;
const CONTROL_MASK: Range<usize> = 28..32;
/// The legacy area has registers up to here. Linux describes its signal frame in the rest.
const LEGACY_END: usize = 416;
/// The first word of the header has a bit for each component that is not in its initial state.
const HEADER: Range<usize> = 512..576;

// The control words of x87 and SSE in a new program.
const INITIAL_X87_CONTROL: u16 = 0x37f;
const INITIAL_SSE_CONTROL: u32 = 0x1f80;

struct Layout {
    /// A bit for each component that this processor has.
    present: u64,
    /// The byte range of each component. It is empty unless the component is present and comes after the header.
    places: [Range<usize>; 20],
}

/// This processor's layout. It doesn't point into the shared heap.
static LAYOUT: LazyLock<Layout> = LazyLock::new(|| {
    // SAFETY: `confinement` has checked that the processor has `xsave`.
    let present = unsafe { _xgetbv(0) } & u64::from(COMPONENTS);
    let place = |component: usize| {
        if component < 2 || present >> component & 1 == 0 {
            return 0..0;
        }
        let answer = __cpuid_count(0xd, component as u32);
        answer.ebx as usize..(answer.ebx + answer.eax) as usize
    };
    Layout { present, places: std::array::from_fn(place) }
});

/// Queries the processor for [`LAYOUT`]. It must be called before `cpuid` traps.
pub(super) fn learn_layout() {
    LazyLock::force(&LAYOUT);
}

/// An `xsave` area that is always valid for `xrstor`.
#[derive(Clone)]
#[repr(C, align(64))]
pub(crate) struct Floats(pub(super) [u8; SIZE]);

impl Floats {
    /// The state of a new program, and of a signal handler.
    pub(crate) fn initial() -> Self {
        let mut bytes = [0; SIZE];
        bytes[..2].copy_from_slice(&INITIAL_X87_CONTROL.to_le_bytes());
        bytes[CONTROL].copy_from_slice(&INITIAL_SSE_CONTROL.to_le_bytes());
        Self(bytes)
    }

    /// Takes bytes that a program may have changed, and clears what `xrstor` would refuse.
    pub(crate) fn from_bytes(bytes: [u8; SIZE]) -> Self {
        let mut floats = Self(bytes);
        let in_use = floats.in_use() & LAYOUT.present;
        floats.0[CONTROL][2..].fill(0);
        floats.0[HEADER].fill(0);
        floats.0[HEADER][..8].copy_from_slice(&in_use.to_le_bytes());
        floats
    }

    /// Encodes the registers identically on every processor. `xsave` itself may or may not skip a component that is all
    /// zeros.
    pub(crate) fn to_bytes(&self) -> [u8; SIZE] {
        let mut bytes = [0; SIZE];
        let mut shown = UP_TO_AVX;
        bytes[..LEGACY_END].copy_from_slice(&self.0[..LEGACY_END]);
        bytes[LAST_X87_INSTRUCTION].fill(0);
        bytes[CONTROL_MASK].copy_from_slice(&0xffff_u32.to_le_bytes());
        for (component, place) in LAYOUT.places.iter().enumerate() {
            if self.in_use() >> component & 1 == 1 && self.0[place.clone()] != bytes[place.clone()] {
                bytes[place.clone()].copy_from_slice(&self.0[place.clone()]);
                shown |= 1 << component;
            }
        }
        bytes[HEADER][..8].copy_from_slice(&shown.to_le_bytes());
        bytes
    }

    fn in_use(&self) -> u64 {
        bytemuck::pod_read_unaligned(&self.0[HEADER][..8])
    }
}
