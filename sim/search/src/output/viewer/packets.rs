//! Collects the full texts of network packets for the viewer, since trace lines show only their beginning.

use seaworthy_engine::engine::trace::{Recording, TraceEvent};

/// The size limit for all packet texts of a page together.
const PACKET_BYTES_MAX: usize = 4 << 20;

/// Returns the most recent packets that fit the limit, each with the position of its trace line.
pub(super) fn whole_packets(recording: &Recording) -> Vec<(usize, String)> {
    let mut bytes = 0;
    let packets =
        recording.trace.iter().enumerate().rev().filter_map(|(position, line)| match line.event()? {
            TraceEvent::Packet { whole_text, .. } => Some((position, whole_text.clone()?)),
            _ => None,
        });
    let fits = |(_, text): &(usize, String)| {
        bytes += text.len();
        bytes <= PACKET_BYTES_MAX
    };
    packets.take_while(fits).collect()
}
