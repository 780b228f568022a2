//! Storms: messages that keep causing more messages, without any other cause.
//!
//! A busy cluster sends many messages too, but each has a cause nearby: a timeout, a request, a sync, or an entry that is appended
//! or applied. So a storm is a second with a great many messages and few such causes. A message that has waited for a second, for
//! example behind a disk that hangs, counts as a cause too, because its own cause lies in an earlier period.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::property::{About, Violation, rule};
use crate::base::text::short_text::grouped;
use crate::base::time::{Span, Time};
use crate::checking::Observation;
use seaworthy_core::types::NodeId;

pub(crate) const PERIOD: Span = Span::seconds(1);

/// How many messages a period may have without any cause.
const MESSAGES_MAX: u64 = 100_000;

const MESSAGES_PER_CAUSE: u64 = 100;

/// A snapshot may be sent byte by byte, to several followers and more than once.
const MESSAGES_PER_BYTE: u64 = 20;

/// The most messages that snapshots can explain in one period.
const SNAPSHOT_MESSAGES_MAX: u64 = 10 * MESSAGES_MAX;

/// The counts of the current period.
#[derive(Debug, Default)]
pub(crate) struct MessageStorms {
    began: Time,
    now: Time,
    sent: u64,
    delivered: u64,
    /// The steps, the entries that were appended or applied, and the messages that waited long for a disk. All of these are causes,
    /// except for the steps that handled the `delivered` messages.
    events: u64,
    /// The messages between each pair of nodes, once the period is halfway to a storm.
    links: SortedMap<(NodeId, NodeId), u64>,
    pub(crate) largest_snapshot: u64,
}

impl MessageStorms {
    #[inline(always)]
    pub(crate) fn observe(&mut self, fact: &Observation<'_>) -> Result<(), Violation> {
        match *fact {
            Observation::Stepped { at, .. } => {
                if PERIOD <= at - self.began {
                    self.begin_period(at);
                }
                self.now = at;
                self.events += 1;
            }
            Observation::Appended { .. } | Observation::Applied { .. } => self.events += 1,
            Observation::Delivered(delivery) => {
                // Leave out a message that has waited for a whole period, so that its step counts as a cause.
                if delivery.arrived.at < delivery.sent.at + PERIOD {
                    self.delivered += 1;
                }
            }
            Observation::LongHeldMessages { at, count } => {
                // Begin a new period, so that the replies to these messages fall into the same period as their causes.
                let causes = self.events.saturating_sub(self.delivered);
                self.begin_period(at);
                self.events = causes + count;
            }
            Observation::SnapshotStored { bytes } => self.largest_snapshot = self.largest_snapshot.max(bytes),
            Observation::Released { from, to, .. } => {
                self.sent += 1;
                if MESSAGES_MAX / 2 < self.sent {
                    return self.on_heavy_traffic(from, to);
                }
            }
            _ => {}
        }
        Ok(())
    }

    #[cold]
    fn begin_period(&mut self, began: Time) {
        *self = Self { began, now: began, largest_snapshot: self.largest_snapshot, ..Self::default() };
    }

    #[cold]
    fn on_heavy_traffic(&mut self, from: NodeId, to: NodeId) -> Result<(), Violation> {
        *self.links.get_or_default((from.min(to), from.max(to))) += 1;
        let causes = self.events.saturating_sub(self.delivered);
        let for_snapshots =
            MESSAGES_PER_BYTE.saturating_mul(self.largest_snapshot).min(SNAPSHOT_MESSAGES_MAX);
        if self.sent <= MESSAGES_MAX + MESSAGES_PER_CAUSE * causes + for_snapshots {
            return Ok(());
        }
        let (&(one, other), count) =
            self.links.iter().max_by_key(|(_, count)| **count).expect("this message is counted");
        let ends =
            if one == other { format!("from {one} to itself") } else { format!("between {one} and {other}") };
        let detail = format!(
            "messages keep causing more messages: the nodes sent {} in {}, with only {} timeouts, requests, syncs and entries \
             to explain them; {} % of the later ones went {ends}",
            grouped(self.sent),
            self.now - self.began,
            grouped(causes),
            100 * count / (self.sent - MESSAGES_MAX / 2)
        );
        self.begin_period(self.now);
        Err(rule::NO_STORM.violation(None, detail.about(&[&one, &other])))
    }
}
