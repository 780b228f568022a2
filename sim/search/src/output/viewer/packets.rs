//! The whole texts of packets, which a line of the trace shortens.

use seaworthy_engine::engine::trace::{Recording, TraceEvent};

/// The most bytes of the whole texts of packets.
const PACKET_BYTES_MAX: usize = 4 << 20;

/// The last ones, as far as the page has room.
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
