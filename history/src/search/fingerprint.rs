//! Hashes for fingerprints. The fingerprint of a set is the XOR of the hashes of its members.

/// The kinds of numbers in a fingerprint. Equal numbers of different kinds must not cancel each other.
#[derive(Clone, Copy)]
pub(super) enum Numbered {
    Item,
    State,
    FieldValue,
}

/// Hashes a number to 128 bits, using SplitMix64 twice with different seeds.
#[inline]
pub(super) fn scatter(kind: Numbered, number: u32) -> u128 {
    let number = u64::from(number) << 2 | kind as u64;
    let mix = |seed: u64| {
        let mut mixed = number.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ seed;
        mixed = (mixed ^ mixed >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ mixed >> 31
    };
    u128::from(mix(0x243f_6a88_85a3_08d3)) << 64 | u128::from(mix(0x1319_8a2e_0370_7344))
}
