//! Builds the path that a failure's values took through packets, files and answers. The report lists it, and the HTML
//! page draws it.

use super::operations::Operation;
use super::trail::{CopyLife, Hop, Trail};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::engine::trace::{TraceEvent, TraceLine};
use seaworthy_search::output::explanation::{Part, PathItem};
use seaworthy_shared_types::HostId;

/// Returns the path's items in chronological order, and the trace lines that show its packets, writes, syncs and
/// losses.
pub(super) fn data_path(
    trace: &[TraceLine],
    trails: &[Trail],
    operations: &[Operation],
) -> (Vec<PathItem>, Vec<usize>) {
    let mut path = DataPath { trace, items: Vec::new(), syncs: Vec::new() };
    for trail in trails {
        path.add_packets(trail, operations);
        for node in trail.nodes() {
            path.add_copies(trail, node);
        }
    }
    path.add_answers(operations);
    let DataPath { mut items, syncs, .. } = path;
    let lines = items.iter().map(|item| item.line).chain(syncs).collect();
    items.sort_shared_by_key(|item| item.line);
    (items, lines)
}

/// The path so far.
struct DataPath<'a> {
    trace: &'a [TraceLine],
    items: Vec<PathItem>,
    /// The lines at which the copies among the items were synced.
    syncs: Vec<usize>,
}

impl DataPath<'_> {
    fn add(&mut self, line: usize, value: &str, text: String, part: Part) {
        self.items.push(PathItem { at: self.trace[line].at.0, line, value: value.to_owned(), text, part });
    }

    /// Adds the first packet that brought the value to each host.
    fn add_packets(&mut self, trail: &Trail, operations: &[Operation]) {
        let mut reached: Vec<HostId> = Vec::new();
        let stored_request = stored_request(trail);
        for (position, hop) in trail.packets.iter().enumerate().filter(|(_, hop)| hop.has_arrived) {
            let is_answer_to = |operation: &Operation| {
                hop.to.client() == Some(operation.client.0)
                    && operation.began < hop.line
                    && Some(hop.line) < operation.ended
            };
            // Later requests and other answers may contain the value too, but are not part of its path.
            let is_on_path = if hop.from.node().is_none() {
                stored_request.map_or(reached.is_empty(), |line| line == hop.line)
            } else {
                hop.to.node().is_some() || operations.iter().any(is_answer_to)
            };
            if reached.contains(&hop.to) || !is_on_path {
                continue;
            }
            reached.push(hop.to);
            let is_departure =
                |other: &&Hop| !other.has_arrived && other.from == hop.from && other.to == hop.to;
            let departure = trail.packets[..position].iter().rfind(is_departure).unwrap_or(hop);
            let sent = self.trace[departure.line].at.0;
            let text = match self.trace[hop.line].event() {
                Some(TraceEvent::Packet { content, .. } | TraceEvent::ClientPacket { content, .. }) => {
                    content.clone()
                }
                _ => format!("a packet with {}", trail.name),
            };
            let part = Part::Packet { from: hop.from.to_string(), to: hop.to.to_string(), sent };
            self.add(hop.line, &trail.name, text, part);
        }
    }

    /// Adds the first and the last copy that `node` had in its files, and the loss of the last one.
    fn add_copies(&mut self, trail: &Trail, node: NodeId) {
        let first = trail.at(node).next();
        let lost = trail.loss_at(node);
        let last = lost.or(trail.at(node).next_back());
        let mut shown = Vec::from_iter(first.into_iter().chain(last));
        shown.dedup_by_key(|copy| copy.written);
        for copy in shown {
            self.syncs.extend(copy.synced);
            let (end_line, end) = end_of_risk(copy).unzip();
            let until = end_line.map(|line| self.trace[line].at.0);
            let file = copy.path.to_owned();
            let text = format!("writes to {file}");
            let part =
                Part::Write { node: node.to_string(), file, until, end, is_value: trail.value.is_some() };
            self.add(copy.written, &trail.name, text, part);
        }
        if let Some(copy) = lost
            && let Some(gone) = copy.gone
        {
            let part = Part::Loss { node: node.to_string(), file: copy.last_path.to_owned() };
            self.add(gone, &trail.name, self.trace[gone].text.clone(), part);
        }
    }

    /// Adds the answers to the `operations`, of which the first is the wrong one.
    fn add_answers(&mut self, operations: &[Operation]) {
        for (position, operation) in operations.iter().enumerate() {
            let Some((line, answer)) = operation.ended.zip(operation.answer.as_ref()) else { continue };
            let node = operation.node.map(|node| node.to_string());
            let client = format!("c{}", operation.client.0);
            let part = Part::Answer { node, client, is_wrong: position == 0 };
            self.add(line, answer, format!("{} ⇨ {answer}", operation.command), part);
        }
    }
}

/// The line of the request whose node was the first to store the value. Other nodes may have refused it before.
fn stored_request(trail: &Trail) -> Option<usize> {
    let copy = trail.copies.first()?;
    let mut requests = trail.packets.iter().filter(|hop| hop.has_arrived && hop.from.node().is_none());
    requests.find(|hop| hop.to.node() == Some(copy.node) && hop.line < copy.written).map(|hop| hop.line)
}

/// The trace line at which a copy was synced, or else spared by a power loss, or else destroyed, with a word for that
/// outcome.
fn end_of_risk(copy: &CopyLife) -> Option<(usize, &'static str)> {
    let ends = [(copy.synced, "synced"), (copy.spared, "spared"), (copy.gone, "lost")];
    ends.into_iter().find_map(|(line, end)| Some((line?, end)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_request_that_matters_is_the_one_whose_node_stores_the_value() {
        let stored = |asked: &[(usize, u64)]| {
            let request = |&(line, node): &(usize, u64)| Hop {
                from: HostId::of_client(1),
                to: NodeId::new(node).into(),
                has_arrived: true,
                line,
            };
            let copy = CopyLife {
                node: NodeId::new(1),
                path: "log",
                last_path: "log",
                written: 30,
                synced: None,
                spared: None,
                gone: None,
                back: None,
            };
            let packets = asked.iter().map(request).collect();
            stored_request(&Trail { name: "7".into(), value: Some(7), packets, copies: vec![copy] })
        };
        assert_eq!(stored(&[(10, 3), (20, 1)]), Some(20), "n3 has refused it");
        assert_eq!(stored(&[(10, 3), (40, 1)]), None, "n3 has passed it on");
    }
}
