//! Notices a queue that delivers one message again and again in the final reads. No take finds it empty, so the checker of the history
//! would never miss the other messages.
//!
//! [`Drain`] counts the deliveries of each message, and remembers when a message has last come for the first time. A message blocks
//! the queue if it has come too often while others were due, and no new one has come within the time limit of the final reads.

use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::property::{PropertyRule, Violation};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_history::workloads::Rule;
use seaworthy_log_parsers::printable;

/// The most characters of a message in a violation.
const MESSAGE_MAX: usize = 40;

/// Fewer deliveries of a message may follow from confirms that have failed.
const DELIVERIES_MAX: u32 = 5;

#[derive(Default)]
pub(crate) struct Drain {
    deliveries: SortedMap<String, u32>,
    /// When the latest new message came, or `None` if that was just now.
    news_at: Option<Time>,
    /// The message that has come too often since then, while others were due.
    repeated: Option<String>,
}

impl Drain {
    pub(crate) fn note_delivery(&mut self, message: &str, are_others_due: bool) {
        let count = self.deliveries.get_or_default(message.to_owned());
        *count += 1;
        if *count == 1 {
            self.news_at = None;
        }
        self.repeated = (DELIVERIES_MAX < *count && are_others_due).then(|| message.to_owned());
    }

    /// The violation, if one message has kept all others back for `time_limit`. Call it after each delivery.
    pub(crate) fn violation(&mut self, now: Time, time_limit: Span) -> Option<Violation> {
        let since = *self.news_at.get_or_insert(now);
        let message = self.repeated.as_deref().filter(|_| since + time_limit <= now)?;
        let detail = format!(
            "for {time_limit} after the last fault, takes returned no new message, only {} again and again. Acknowledged messages were \
             never delivered",
            printable(message, MESSAGE_MAX)
        );
        PropertyRule::named(Rule::QueueLost.name()).ok().map(|rule| rule.violation(None, detail))
    }
}
