//! What every reader of a user's file needs: text encodings, durations, dates and places in a file.
//!
//! The readers of whole histories are in the crate `seaworthy-history-files`.

pub(crate) mod encoding;
mod duration;
pub(crate) mod date;
mod quotation;

#[doc(hidden)]
pub use date::nanoseconds_since_1970;
#[doc(hidden)]
pub use duration::parse_duration;
pub use encoding::{EncodingError, decode_text};
pub use quotation::{Place, Quotation};
