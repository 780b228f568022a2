//! Finds the requests that add to a counter in the packets of a server.
//!
//! An addition has no unique value to search for. So this takes the part of the client's own request that spans the key
//! and the amount, such as `v + 3 WHERE name = 'countera`, and searches for that. It shows up between nodes only if the
//! server passes the request on unchanged.

use seaworthy_engine::base::history::{ClientId, CommandText};
use seaworthy_engine::base::workloads::Command;
use seaworthy_shared_types::HostId;
use std::collections::BTreeMap;
use std::ops::Range;

/// The key and the amount.
type Addition = (String, i64);

/// The farthest that the amount may be from the key.
const DISTANCE_MAX: usize = 200;

/// A shorter text would turn up by chance in binary data, so it is extended with the bytes before it.
const TEXT_MIN: usize = 6;

#[derive(Debug, Default)]
pub(super) struct KnownAdditions {
    /// The addition that each client is working on.
    open: BTreeMap<HostId, Addition>,
    /// The known texts of additions, indexed by their first bytes.
    texts: BTreeMap<[u8; TEXT_MIN], BTreeMap<Vec<u8>, Addition>>,
}

impl KnownAdditions {
    pub(super) fn on_command(&mut self, client: ClientId, command: &CommandText) {
        let host = HostId::of_client(client.0);
        match serde_json::from_str(&command.text) {
            Ok(Command::Add { key, value }) => self.open.insert(host, (key, value)),
            _ => self.open.remove(&host),
        };
    }

    /// The additions in a packet. If it comes from a client, this also learns how that client's addition looks.
    pub(super) fn find(&mut self, from: HostId, data: &[u8]) -> Vec<Addition> {
        if let Some(addition) = self.open.get(&from)
            && let Some(text) = text_of(addition, data)
            && let Some(start) = text.first_chunk()
        {
            self.texts.entry(*start).or_default().insert(text.to_vec(), addition.clone());
        }
        let mut found = Vec::new();
        if self.texts.is_empty() {
            return found;
        }
        for (place, start) in data.array_windows().enumerate() {
            let texts = self.texts.get(start).into_iter().flatten();
            found.extend(texts.filter(|(text, _)| data[place..].starts_with(text)).map(|(_, it)| it.clone()));
        }
        found.sort();
        found.dedup();
        found
    }
}

/// The shortest part of a request that contains both the key and the amount.
fn text_of<'a>((key, amount): &Addition, request: &'a [u8]) -> Option<&'a [u8]> {
    let keys = words(request, key);
    let amounts = words(request, &amount.to_string());
    // In Redis's protocol, `$1` announces a length, and may stand right before the key.
    let amounts = amounts.iter().filter(|amount| !request[..amount.start].ends_with(b"$"));
    let spans = amounts
        .flat_map(|amount| keys.iter().map(|key| key.start.min(amount.start)..key.end.max(amount.end)));
    let span = spans.min_by_key(Range::len).filter(|span| span.len() <= DISTANCE_MAX)?;
    Some(&request[span.start.min(span.end.checked_sub(TEXT_MIN)?)..span.end])
}

/// The places where `word` stands on its own.
fn words(data: &[u8], word: &str) -> Vec<Range<usize>> {
    let is_boundary =
        |place: Option<usize>| !place.and_then(|it| data.get(it)).is_some_and(u8::is_ascii_alphanumeric);
    let places = (0..data.len()).filter(|start| data[*start..].starts_with(word.as_bytes()));
    let places = places.map(|start| start..start + word.len());
    places.filter(|place| is_boundary(place.start.checked_sub(1)) && is_boundary(Some(place.end))).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_text_of_an_addition_spans_its_key_and_its_amount() {
        for (request, text) in [
            ("*3\r\n$6\r\nINCRBY\r\n$1\r\nx\r\n$1\r\n1\r\n", Some("x\r\n$1\r\n1")),
            ("POST /db HTTP/1.1\r\n\r\nUPDATE t SET v = v + 1 WHERE k = 'x'", Some("1 WHERE k = 'x")),
            ("INCRBY x 1\n", Some("BY x 1")),
            ("INCRBY xy 12\n", None),
        ] {
            assert_eq!(super::text_of(&("x".into(), 1), request.as_bytes()), text.map(str::as_bytes));
        }
    }
}
