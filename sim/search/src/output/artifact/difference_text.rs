//! Formats the first difference between two traces, showing the event before and now.

use super::Difference;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::trace::TraceLine;
use std::fmt;

impl fmt::Display for Difference {
    /// Writes three lines, without a trailing newline.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the traces first differ at event {}:", grouped(self.event))?;
        for (word, record) in [("before", &self.before), ("now", &self.now)] {
            match record.clone().map(TraceLine::try_from) {
                Some(Ok(line)) => write!(f, "\n  {word:6} {line}")?,
                Some(Err(reason)) => write!(f, "\n  {word:6} (unreadable: {reason})")?,
                None => write!(f, "\n  {word:6} (the trace ends)")?,
            }
        }
        Ok(())
    }
}
