//! The names of assertions and marks, which users write in system files, on the command line and in `known.txt`.

/// The rule for the name of an assertion or a mark, as error messages state it.
pub const NAME_RULE: &str = "a name is one line of 1 to 100 bytes";

const NAME_BYTES_MAX: usize = 100;

/// How much of a long message is kept, so that there is room for the ellipsis and the hash.
const KEPT_BYTES_MAX: usize = NAME_BYTES_MAX - "... 01234567".len();

/// Whether a name follows the [`NAME_RULE`].
pub fn is_name(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control)
}

/// Turns a message from an SDK into a name. A message that isn't a valid name is shortened, and ends with a
/// hash of the whole message.
pub fn name_of_message(message: &str) -> String {
    if is_name(message) {
        return message.to_owned();
    }
    // This is FNV-1a. Users commit these names, so it must not change.
    let hash =
        message.bytes().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    let kept = message[..message.floor_char_boundary(KEPT_BYTES_MAX)].replace(char::is_control, " ");
    format!("{kept}... {hash:08x}")
}
