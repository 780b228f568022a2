//! Finds the end of a short word. `memchr` is faster for long texts, but its setup takes longer than scanning
//! most words.

/// The position of the first byte that is one of `wanted`. Compares eight bytes at a time.
#[inline]
pub(super) fn find_any<const N: usize>(bytes: &[u8], wanted: [u8; N]) -> Option<usize> {
    const ONES: u64 = u64::from_le_bytes([1; 8]);
    let (blocks, rest) = bytes.as_chunks();
    for (number, block) in blocks.iter().enumerate() {
        let block = u64::from_le_bytes(*block);
        // XOR turns a matching byte into 0. The first zero byte is the first one whose highest bit is newly
        // set by subtracting 1.
        let differences = wanted.map(|byte| block ^ (ONES * u64::from(byte)));
        let found =
            differences.iter().fold(0, |found, bits| found | (bits.wrapping_sub(ONES) & !bits)) & (ONES << 7);
        if found != 0 {
            return Some(8 * number + found.trailing_zeros() as usize / 8);
        }
    }
    rest.iter()
        .position(|byte| wanted.iter().any(|wanted| wanted == byte))
        .map(|position| 8 * blocks.len() + position)
}

#[test]
fn a_byte_is_found_at_each_position_among_any_others() {
    for (other, position) in (0..=255).flat_map(|other| (0..20).map(move |position| (other, position))) {
        let mut bytes = [other; 20];
        bytes[position] = b',';
        assert_eq!(find_any(&bytes, *b";,"), memchr::memchr2(b';', b',', &bytes));
    }
}
