//! Decides the order in which a process reads the data that arrived while it was paused.
//!
//! Linux keeps the order within a stream, but not between streams: a program finds all its sockets readable, and gets
//! to them one after another. So it may handle a new request before old messages, and those before the news that makes
//! both stale.

use seaworthy_wire::host::HostEvent;

/// One time in this many, a random stream is read next although a client's request is waiting.
const RANDOM_STREAM_ODDS: u64 = 3;

/// Takes the first events of one stream from the `inbox`, together with all events that belong to no stream. If every
/// draw is 0, that is the whole of the oldest stream.
pub(crate) fn take_part(
    inbox: &mut Vec<HostEvent>,
    is_of_client: &dyn Fn(u64) -> bool,
    draw: &mut dyn FnMut(u64) -> u64,
) -> Vec<HostEvent> {
    let streams = streams_of(inbox);
    // Reading the newest request before any other news is the hardest order for a node.
    let request = inbox.iter().rev().filter_map(stream_of).find(|stream| is_of_client(*stream));
    let chosen = request
        .filter(|_| draw(RANDOM_STREAM_ODDS) != 0)
        .or_else(|| streams.get(draw(streams.len().max(1) as u64) as usize).copied());
    let mut count = inbox.iter().filter(|event| stream_of(event) == chosen).count() as u64;
    // Half of the time, the stream may be read only in part.
    if draw(2) == 1 {
        count -= draw(count.max(1));
    }
    let is_taken = |event: &mut HostEvent| match stream_of(event) {
        None => true,
        stream if stream == chosen && 0 < count => {
            count -= 1;
            true
        }
        Some(_) => false,
    };
    inbox.extract_if(.., is_taken).collect()
}

/// Takes the events that belong to no stream.
pub(crate) fn take_without_stream(inbox: &mut Vec<HostEvent>) -> Vec<HostEvent> {
    inbox.extract_if(.., |event| stream_of(event).is_none()).collect()
}

/// The streams that have events in the `inbox`, in the order of their first events.
pub(crate) fn streams_of(inbox: &[HostEvent]) -> Vec<u64> {
    let mut streams = Vec::new();
    for stream in inbox.iter().filter_map(stream_of) {
        if !streams.contains(&stream) {
            streams.push(stream);
        }
    }
    streams
}

/// The stream that an event belongs to. A new connection belongs to none, because those all wait in one queue.
fn stream_of(event: &HostEvent) -> Option<u64> {
    match *event {
        HostEvent::Connected { stream }
        | HostEvent::Received { stream, .. }
        | HostEvent::Ended { stream }
        | HostEvent::Failed { stream, .. }
        | HostEvent::Writable { stream, .. } => Some(stream),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::base::randomness::{Randomness, Stream};
    use seaworthy_shared_types::HostId;
    use std::collections::BTreeSet;

    #[test]
    fn streams_are_read_in_every_order_but_each_keeps_its_own() {
        let data = |stream, byte| HostEvent::Received { stream, data: vec![byte] };
        let accepted = HostEvent::Accepted { stream: 2, port: 1, from: HostId::of_client(1), from_port: 1 };
        let mut orders = BTreeSet::new();
        for seed in 0..2_000 {
            let mut random = Randomness::seeded(seed);
            let mut inbox =
                vec![data(1, b'a'), data(1, b'b'), accepted.clone(), data(2, b'X'), data(2, b'Y')];
            let mut order = String::new();
            while !inbox.is_empty() {
                let part = take_part(&mut inbox, &|stream| stream == 2, &mut |bound| {
                    random.below(Stream::Timeline, bound)
                });
                assert!(!part.is_empty());
                assert_eq!(part.contains(&accepted), order.is_empty());
                order.extend(part.iter().filter_map(|event| match event {
                    HostEvent::Received { data, .. } => Some(char::from(data[0])),
                    _ => None,
                }));
            }
            orders.insert(order);
        }
        assert_eq!(Vec::from_iter(orders), ["XYab", "XaYb", "XabY", "aXYb", "aXbY", "abXY"]);
    }
}
