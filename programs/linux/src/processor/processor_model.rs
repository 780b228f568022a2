//! Defines the processor that programs see on every real machine: x86-64-v3 with AES, like an Intel Haswell.
//!
//! It has no features with irreproducible results, such as `rdrand` or transactional memory.

use std::arch::x86_64::{__cpuid_count, CpuidResult};

/// The result of `cpuid`: `eax`, `ebx`, `ecx` and `edx`.
type Answer = [u32; 4];

const VENDOR: &str = "GenuineIntel";
const NAME: &str = "Virtual processor @ 2.00GHz";
const FAMILY: u32 = 6;
const MODEL: u32 = 60;
const STEPPING: u32 = 1;
const CACHE_LINE: u32 = 64;
const PHYSICAL_BITS: u32 = 46;
const VIRTUAL_BITS: u32 = 48;

// The leaves of `cpuid`.
const VENDOR_LEAF: u32 = 0;
const VERSION_LEAF: u32 = 1;
const CACHE_DESCRIPTORS_LEAF: u32 = 2;
const CACHES_LEAF: u32 = 4;
const MORE_FEATURES_LEAF: u32 = 7;
const TOPOLOGY_LEAF: u32 = 0xb;
const XSAVE_LEAF: u32 = 0xd;
/// The first of the extended leaves.
const EXTENDED: u32 = 0x8000_0000;
const FIRST_NAME_LEAF: u32 = EXTENDED + 2;
const LAST_NAME_LEAF: u32 = EXTENDED + 4;
const LEVEL_2_CACHE_LEAF: u32 = EXTENDED + 6;
const ADDRESS_SIZES_LEAF: u32 = EXTENDED + 8;

#[derive(Clone, Copy)]
struct Cache {
    /// 1 for data, 2 for code, and 3 for both.
    kind: u32,
    level: u32,
    kibibytes: u32,
}

const CACHES: [Cache; 4] = [
    Cache { kind: 1, level: 1, kibibytes: 32 },
    Cache { kind: 2, level: 1, kibibytes: 32 },
    Cache { kind: 3, level: 2, kibibytes: 256 },
    Cache { kind: 3, level: 3, kibibytes: 4096 },
];
const CACHE_WAYS: u32 = 8;

/// The size and the offset of the components 2 to 7 of `xsave`. That instruction writes what the real processor has, so a program
/// must reserve room for features that it does not see.
const SAVED_COMPONENTS: [[u32; 2]; 6] =
    [[256, 576], [64, 960], [64, 1024], [64, 1088], [512, 1152], [1024, 1664]];
/// The most that `xsave` writes on any processor, which is with AMX.
const SAVED_SIZE: u32 = 11_008;

/// The feature bits in one register of a `cpuid` result, with their names in `/proc/cpuinfo`. Linux doesn't show the
/// unnamed ones.
struct Features {
    /// The leaf and the subleaf.
    leaf: (u32, u32),
    /// The index in an [`Answer`].
    register: usize,
    bits: &'static [(u32, &'static str)],
    /// Whether the real processor must have them too.
    are_real: bool,
}

#[rustfmt::skip]
const FEATURES: [Features; 9] = [
    Features { leaf: (1, 0), register: 3, are_real: true, bits: &[
        (0, "fpu"), (4, "tsc"), (8, "cx8"), (15, "cmov"), (19, "clflush"), (23, "mmx"), (24, "fxsr"), (25, "sse"), (26, "sse2"),
    ] },
    Features { leaf: (EXTENDED + 1, 0), register: 3, are_real: true, bits: &[(11, "syscall"), (20, "nx"), (27, "rdtscp"), (29, "lm")] },
    Features { leaf: (1, 0), register: 2, are_real: true, bits: &[
        (0, "pni"), (1, "pclmulqdq"), (9, "ssse3"), (12, "fma"), (13, "cx16"), (19, "sse4_1"), (20, "sse4_2"), (22, "movbe"),
        (23, "popcnt"), (25, "aes"), (26, "xsave"), (27, ""), (28, "avx"), (29, "f16c"),
    ] },
    Features { leaf: (EXTENDED + 1, 0), register: 2, are_real: true, bits: &[(0, "lahf_lm"), (5, "abm")] },
    Features { leaf: (7, 0), register: 1, are_real: true, bits: &[(3, "bmi1"), (5, "avx2"), (8, "bmi2")] },
    Features { leaf: (0xd, 1), register: 0, are_real: true, bits: &[(1, "xsavec")] },
    Features { leaf: (1, 0), register: 3, are_real: false, bits: &[(28, "ht")] },
    Features { leaf: (7, 0), register: 1, are_real: false, bits: &[(9, "erms")] },
    Features { leaf: (EXTENDED + 7, 0), register: 3, are_real: false, bits: &[(8, "constant_tsc nonstop_tsc")] },
];

#[derive(Debug)]
pub(crate) struct Model {
    cores: u32,
    /// For each row of [`FEATURES`], the bits that programs see. An old real processor lacks some.
    present: [u32; FEATURES.len()],
}

impl Model {
    /// Queries the real processor, so `cpuid` must not trap yet.
    pub(crate) fn new(cores: u32) -> Self {
        let present = FEATURES.map(|Features { leaf: (leaf, subleaf), register, bits, are_real }| {
            let CpuidResult { eax, ebx, ecx, edx } = __cpuid_count(leaf, subleaf);
            let possible = if are_real { [eax, ebx, ecx, edx][register] } else { u32::MAX };
            bits.iter().map(|(bit, _)| 1 << bit).sum::<u32>() & possible
        });
        Self { cores, present }
    }

    pub(crate) fn cpuid(&self, leaf: u32, subleaf: u32) -> Answer {
        // The other leaves ignore `ecx`, so programs leave arbitrary values in it.
        let subleaf = if matches!(leaf, CACHES_LEAF | MORE_FEATURES_LEAF | TOPOLOGY_LEAF | XSAVE_LEAF) {
            subleaf
        } else {
            0
        };
        let mut answer = self.without_features(leaf, subleaf);
        for (features, bits) in FEATURES.iter().zip(self.present) {
            if features.leaf == (leaf, subleaf) {
                answer[features.register] |= bits;
            }
        }
        answer
    }

    fn without_features(&self, leaf: u32, subleaf: u32) -> Answer {
        let cores = self.cores;
        match (leaf, subleaf) {
            // The first word is the highest leaf.
            (VENDOR_LEAF, _) => [XSAVE_LEAF, word_of(VENDOR, 0), word_of(VENDOR, 2), word_of(VENDOR, 1)],
            (VERSION_LEAF, _) => [
                (MODEL >> 4) << 16 | FAMILY << 8 | (MODEL & 15) << 4 | STEPPING,
                cores << 16 | (CACHE_LINE / 8) << 8,
                0,
                0,
            ],
            // These descriptors encode `CACHES`. Referring to leaf 4 would cost glibc four times as many traps at each
            // start.
            (CACHE_DESCRIPTORS_LEAF, _) => [0x2130_2c01, 0x29, 0, 0],
            (CACHES_LEAF, 0..4) => {
                let Cache { kind, level, kibibytes } = CACHES[subleaf as usize];
                let users = if level == 3 { cores } else { 1 };
                let sets = (kibibytes << 10) / CACHE_LINE / CACHE_WAYS;
                [
                    (cores - 1) << 26 | (users - 1) << 14 | 1 << 8 | level << 5 | kind,
                    (CACHE_WAYS - 1) << 22 | (CACHE_LINE - 1),
                    sets - 1,
                    0,
                ]
            }
            // Each core has one thread, and all are in one package.
            (TOPOLOGY_LEAF, 0) => [0, 1, 0x100, 0],
            (TOPOLOGY_LEAF, 1) => [cores.next_power_of_two().ilog2(), cores, 0x201, 0],
            (XSAVE_LEAF, 0) => [0b111, SAVED_SIZE, SAVED_SIZE, 0],
            (XSAVE_LEAF, 1) => [0, SAVED_SIZE, 0, 0],
            (XSAVE_LEAF, 2..8) => {
                let [size, offset] = SAVED_COMPONENTS[subleaf as usize - 2];
                [size, offset, 0, 0]
            }
            (EXTENDED, _) => [ADDRESS_SIZES_LEAF, 0, 0, 0],
            (FIRST_NAME_LEAF..=LAST_NAME_LEAF, _) => {
                [0, 1, 2, 3].map(|register| word_of(NAME, 4 * (leaf - FIRST_NAME_LEAF) + register))
            }
            (LEVEL_2_CACHE_LEAF, _) => [0, 0, CACHES[2].kibibytes << 16 | 6 << 12 | CACHE_LINE, 0],
            (ADDRESS_SIZES_LEAF, _) => [VIRTUAL_BITS << 8 | PHYSICAL_BITS, 0, 0, 0],
            _ => [0; 4],
        }
    }

    /// The text of `/proc/cpuinfo`.
    pub(crate) fn description(&self) -> String {
        let names = FEATURES.iter().zip(self.present).flat_map(|(features, present)| {
            features
                .bits
                .iter()
                .filter(move |(bit, name)| present >> bit & 1 == 1 && !name.is_empty())
                .map(|(_, name)| *name)
        });
        let flags = Vec::from_iter(names).join(" ");
        let cores = self.cores;
        let cache = CACHES[3].kibibytes;
        let describe = |number| {
            format!(
                "processor\t: {number}\nvendor_id\t: {VENDOR}\ncpu family\t: {FAMILY}\nmodel\t\t: {MODEL}\nmodel name\t: {NAME}\n\
                 stepping\t: {STEPPING}\ncpu MHz\t\t: 2000.000\ncache size\t: {cache} KB\nphysical id\t: 0\nsiblings\t: {cores}\n\
                 core id\t\t: {number}\ncpu cores\t: {cores}\nflags\t\t: {flags}\nbogomips\t: 4000.00\nclflush size\t: {CACHE_LINE}\n\
                 cache_alignment\t: {CACHE_LINE}\naddress sizes\t: {PHYSICAL_BITS} bits physical, {VIRTUAL_BITS} bits virtual\n\n"
            )
        };
        (0..cores).map(describe).collect()
    }
}

/// The four bytes of `text` at word `index`, padded with zeros.
fn word_of(text: &str, index: u32) -> u32 {
    u32::from_le_bytes(std::array::from_fn(|byte| {
        text.as_bytes().get(4 * index as usize + byte).copied().unwrap_or(0)
    }))
}
