//! Builds the path that a failure's values took through packets, files and answers. The report lists it, and the HTML
//! page draws it.

use super::operations::Operation;
use super::trail::{CopyLife, Trail};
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
    let mut items = Vec::new();
    let mut lines = Vec::new();
    let mut add = |line: usize, value: &str, text: String, part| {
        items.push(PathItem { at: trace[line].at.0, line, value: value.to_owned(), text, part });
        lines.push(line);
    };
    let mut syncs = Vec::new();
    for trail in trails {
        let mut reached: Vec<HostId> = Vec::new();
        let stored_request = stored_request(trail);
        for (position, hop) in trail.packets.iter().enumerate().filter(|(_, hop)| hop.has_arrived) {
            let is_during = |it: &Operation| {
                hop.to.client() == Some(it.client.0) && it.began < hop.line && Some(hop.line) < it.ended
            };
            // Later requests and other answers may contain the value too, but are not part of its path.
            let matters = match (hop.from.node(), hop.to.node()) {
                (None, _) => stored_request.map_or(reached.is_empty(), |line| line == hop.line),
                (_, None) => operations.iter().any(is_during),
                _ => true,
            };
            if reached.contains(&hop.to) || !matters {
                continue;
            }
            reached.push(hop.to);
            let mut earlier = trail.packets[..position].iter().rev();
            let sending = earlier.find(|it| (it.from, it.to, it.has_arrived) == (hop.from, hop.to, false));
            let from = hop.from.to_string();
            let to = hop.to.to_string();
            let sent = trace[sending.unwrap_or(hop).line].at.0;
            let text = match trace[hop.line].event() {
                Some(TraceEvent::Packet { content, .. } | TraceEvent::ClientPacket { content, .. }) => {
                    content.clone()
                }
                _ => format!("a packet with {}", trail.name),
            };
            add(hop.line, &trail.name, text, Part::Packet { from, to, sent });
        }
        for node in trail.nodes() {
            let first = trail.at(node).next();
            let loss = trail.loss_at(node);
            let mut shown = Vec::from_iter(first.into_iter().chain(loss.or(trail.at(node).next_back())));
            shown.dedup_by_key(|copy| copy.written);
            for copy in shown {
                let (until, end) = end_of_risk(copy).unzip();
                syncs.extend(copy.synced);
                let node = node.to_string();
                let file = copy.path.to_owned();
                let until = until.map(|line| trace[line].at.0);
                add(
                    copy.written,
                    &trail.name,
                    format!("writes to {file}"),
                    Part::Write { node, file, until, end, is_value: trail.value.is_some() },
                );
            }
            if let Some((copy, gone)) = loss.and_then(|copy| Some((copy, copy.gone?))) {
                let part = Part::Loss { node: node.to_string(), file: copy.last_path.to_owned() };
                add(gone, &trail.name, trace[gone].text.clone(), part);
            }
        }
    }
    for (position, operation) in operations.iter().enumerate() {
        let Some((line, answer)) = operation.ended.zip(operation.answer.as_ref()) else { continue };
        let node = operation.node.map(|node| node.to_string());
        let client = format!("c{}", operation.client.0);
        let part = Part::Answer { node, client, is_wrong: position == 0 };
        add(line, answer, format!("{} ⇨ {answer}", operation.command), part);
    }
    items.sort_shared_by_key(|item| item.line);
    lines.extend(syncs);
    (items, lines)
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
    use crate::explanation::trail::Hop;
    use seaworthy_core::types::NodeId;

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
