//! The error that every kind of receiver returns when its channel is closed.

use std::fmt;

/// All senders of a channel were dropped, and it holds nothing new.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Closed;

impl fmt::Display for Closed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the channel is closed")
    }
}

impl std::error::Error for Closed {}
