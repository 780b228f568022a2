//! Divides a run's trace into periods during which the same network links were cut, for explanations and the viewer.

use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::trace::{Record, TraceLine};
use serde::Serialize;
use std::collections::BTreeSet;

/// A period in which the same links were cut. Times are in nanoseconds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CutPeriod {
    pub from: u64,
    pub until: u64,
    /// The line of the trace at which the period starts.
    pub line: usize,
    /// The groups of nodes that can reach each other, such as `n1 | n2 n3`, or the cut links, such as `n1 ⇥ n2`.
    pub text: String,
    /// The cut links, as sender and receiver.
    pub links: BTreeSet<(u64, u64)>,
}

/// Finds the periods with cut links in the trace of a run that ended at `end`.
pub fn cut_periods(trace: &[TraceLine], end: Time) -> Vec<CutPeriod> {
    let nodes = trace.iter().filter_map(|line| line.node).max();
    let mut links = CutLinks::new(nodes.map_or(0, |last| last.get()));
    for (line, TraceLine { at, record, .. }) in trace.iter().enumerate() {
        match *record {
            Some(Record::Cut { from, to, owner }) => links.cut(line, *at, (from.get(), to.get()), owner),
            Some(Record::LinksHealed { owner, .. }) => links.healed(line, *at, owner),
            // This heals all links, whichever fault has cut them.
            Some(Record::Healed) => links.healed(line, *at, Owner::Timeline),
            _ => {}
        }
    }
    links.finish(end)
}

/// The periods so far, and the links that are cut now.
#[derive(Debug)]
struct CutLinks {
    nodes: u64,
    periods: Vec<CutPeriod>,
    /// The faults that are cutting each link, keyed by sender and receiver.
    cuts: SortedMap<(u64, u64), Vec<Owner>>,
    /// The time at which the current period began.
    since: Time,
    /// The trace line at which the current period began.
    line: usize,
}

impl CutLinks {
    fn new(nodes: u64) -> Self {
        Self { nodes, periods: Vec::new(), cuts: SortedMap::new(), since: Time::ZERO, line: 0 }
    }

    /// Notes that `owner` has cut a link.
    fn cut(&mut self, line: usize, at: Time, link: (u64, u64), owner: Owner) {
        self.close(line, at);
        let owners = self.cuts.get_or_default(link);
        if !owners.contains(&owner) {
            owners.push(owner);
        }
    }

    /// Notes that the cuts of `owner` are healed. The timeline heals all cuts.
    fn healed(&mut self, line: usize, at: Time, owner: Owner) {
        self.close(line, at);
        let heals = |cutter: &Owner| owner == Owner::Timeline || *cutter == owner;
        for owners in self.cuts.values_mut() {
            owners.retain(|cutter| !heals(cutter));
        }
        self.cuts.retain(|_, owners| !owners.is_empty());
    }

    /// Closes the last period at the end of the run, and returns all periods.
    fn finish(mut self, end: Time) -> Vec<CutPeriod> {
        // No further period begins, so its line does not matter.
        self.close(0, end);
        self.periods
    }

    /// Ends the current period, because the cut links change. A period without duration is left out.
    fn close(&mut self, line: usize, at: Time) {
        if !self.cuts.is_empty() {
            if at <= self.since {
                return;
            }
            let links = tree_of(self.cuts.keys().copied());
            let text = describe_cuts(&links, self.nodes);
            self.periods.push(CutPeriod { from: self.since.0, until: at.0, line: self.line, text, links });
        }
        self.since = at;
        self.line = line;
    }
}

/// Describes the cuts as a partition, such as `n1 | n2 n3`, if they form one. Otherwise lists the cut links.
fn describe_cuts(cuts: &BTreeSet<(u64, u64)>, nodes: u64) -> String {
    const LISTED_LINKS_MAX: usize = 4;
    let is_cut = |one: u64, other: u64| cuts.contains(&(one, other));
    let mut groups: Vec<Vec<u64>> = Vec::new();
    for node in 1..=nodes {
        let reaches =
            |group: &&mut Vec<u64>| group.iter().any(|other| !is_cut(node, *other) && !is_cut(*other, node));
        match groups.iter_mut().find(reaches) {
            Some(group) => group.push(node),
            None => groups.push(vec![node]),
        }
    }
    let group_of = |node: u64| groups.iter().position(|group| group.contains(&node));
    let pairs = || (1..=nodes).flat_map(|one| (1..=nodes).map(move |other| (one, other)));
    let separates_groups =
        pairs().all(|(one, other)| is_cut(one, other) == (group_of(one) != group_of(other)));
    if separates_groups {
        let names =
            |group: &Vec<u64>| group.iter().map(|node| format!("n{node}")).collect::<Vec<_>>().join(" ");
        return groups.iter().map(names).collect::<Vec<_>>().join(" | ");
    }
    let links = cuts.iter().take(LISTED_LINKS_MAX).map(|(from, to)| format!("n{from} ⇥ n{to}"));
    let mut text = links.collect::<Vec<_>>().join(", ");
    if cuts.len() > LISTED_LINKS_MAX {
        text += &format!(" and {} more", cuts.len() - LISTED_LINKS_MAX);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cuts_are_described_as_groups_if_they_separate_groups() {
        let both = |pairs: &[(u64, u64)]| pairs.iter().flat_map(|(a, b)| [(*a, *b), (*b, *a)]).collect();
        assert_eq!(describe_cuts(&both(&[(1, 2), (1, 3)]), 3), "n1 | n2 n3");
        assert_eq!(describe_cuts(&both(&[(1, 2), (1, 3), (2, 3)]), 3), "n1 | n2 | n3");
        assert_eq!(describe_cuts(&both(&[(1, 2)]), 3), "n1 ⇥ n2, n2 ⇥ n1");
        assert_eq!(describe_cuts(&BTreeSet::from([(1, 2), (1, 3)]), 3), "n1 ⇥ n2, n1 ⇥ n3");
        let bridge = both(&[(1, 4), (1, 5), (2, 4), (2, 5)]);
        assert_eq!(describe_cuts(&bridge, 5), "n1 ⇥ n4, n1 ⇥ n5, n2 ⇥ n4, n2 ⇥ n5 and 4 more");
    }

    #[test]
    fn a_link_stays_cut_until_every_owner_has_healed_it() {
        let mut links = CutLinks::new(2);
        let one = Owner::Nemesis(0);
        let other = Owner::Nemesis(1);
        links.cut(3, Time(10), (1, 2), one);
        links.cut(4, Time(10), (2, 1), one);
        links.cut(5, Time(20), (1, 2), other);
        links.healed(6, Time(30), one);
        links.healed(7, Time(40), other);
        links.cut(8, Time(50), (1, 2), one);
        links.healed(9, Time(60), Owner::Timeline);
        links.cut(10, Time(70), (2, 1), one);
        let periods: Vec<_> = links
            .finish(Time(90))
            .into_iter()
            .map(|period| (period.from, period.until, period.line, period.text))
            .collect();
        let period = |from, until, line, text: &str| (from, until, line, text.to_owned());
        assert_eq!(
            periods,
            [
                period(10, 20, 3, "n1 | n2"),
                period(20, 30, 5, "n1 | n2"),
                period(30, 40, 6, "n1 ⇥ n2"),
                period(50, 60, 8, "n1 ⇥ n2"),
                period(70, 90, 10, "n2 ⇥ n1"),
            ]
        );
    }
}
