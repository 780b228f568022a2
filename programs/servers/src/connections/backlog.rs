//! The order in which a process reads what has arrived during its pause.
//!
//! Linux keeps the order within a stream, but none between streams: a program finds all its sockets readable, and gets to them one
//! after the other. So it may handle a new request before old messages, and those before the news that makes both stale.

use seaworthy_wire::host::HostEvent;

/// Takes the first events of one stream, with all that belong to none. If each draw is 0, that is all of the oldest stream.
pub(crate) fn take_part(
    inbox: &mut Vec<HostEvent>,
    is_of_client: &dyn Fn(u64) -> bool,
    draw: &mut dyn FnMut(u64) -> u64,
) -> Vec<HostEvent> {
    let streams = streams_of(inbox);
    // The newest request before all news is the hardest order for a node.
    let request = inbox.iter().rev().filter_map(stream_of).find(|stream| is_of_client(*stream));
    let chosen = request
        .filter(|_| draw(3) != 0)
        .or_else(|| streams.get(draw(streams.len().max(1) as u64) as usize).copied());
    let mut count = inbox.iter().filter(|event| stream_of(event) == chosen).count() as u64;
    if draw(2) == 1 {
        count -= draw(count.max(1));
    }
    let is_taken = |event: &mut HostEvent| match stream_of(event) {
        None => true,
        stream => stream == chosen && count.checked_sub(1).map(|left| count = left).is_some(),
    };
    inbox.extract_if(.., is_taken).collect()
}

/// Takes the events that belong to no stream.
pub(crate) fn take_without_stream(inbox: &mut Vec<HostEvent>) -> Vec<HostEvent> {
    inbox.extract_if(.., |event| stream_of(event).is_none()).collect()
}

/// In the order of their first events.
pub(crate) fn streams_of(inbox: &[HostEvent]) -> Vec<u64> {
    let mut streams = Vec::new();
    for stream in inbox.iter().filter_map(stream_of) {
        if !streams.contains(&stream) {
            streams.push(stream);
        }
    }
    streams
}

/// `None` also for a new connection, because those wait in one queue.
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
    use seaworthy_terms::HostId;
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
