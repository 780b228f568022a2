//! What the sentences of all formats share.

use crate::base::short_text::grouped;

/// Text from a file is cut after this number of characters.
pub(crate) const LINE_MAX: usize = 1_000;

/// `1 run`, `1,247 runs`, `3 searches`
pub(crate) fn counted(number: u64, noun: &str) -> String {
    let ending = match number {
        1 => "",
        _ if noun.ends_with("ch") => "es",
        _ if noun == "history" => return format!("{} histories", grouped(number)),
        _ => "s",
    };
    format!("{} {noun}{ending}", grouped(number))
}
