//! The names of assertions and marks, which users write in system files, on the command line and in `known.txt`.

/// What the simulator demands of the name of an assertion or a mark.
pub const NAME_RULE: &str = "a name is one line of 1 to 100 bytes";

/// Whether a name keeps the [`NAME_RULE`].
pub fn is_name(name: &str) -> bool {
    (1..=100).contains(&name.len()) && !name.contains(char::is_control)
}

/// The name for a message of an SDK. One that is no valid name is cut, and ends with a hash of the whole.
pub fn name_of_message(message: &str) -> String {
    if is_name(message) {
        return message.to_owned();
    }
    // FNV-1a. Users commit these names, so it must not change.
    let hash =
        message.bytes().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    format!("{}... {hash:08x}", message[..message.floor_char_boundary(88)].replace(char::is_control, " "))
}
