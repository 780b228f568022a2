//! Finds out when a node's main process does its work, if that process is itself the test. It may sleep or wait for a
//! long time first.

use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use std::collections::BTreeSet;

/// The times after `since` at which such a process begins a period of work, following a pause longer than `gap`. The
/// period of its first check comes first. The earlier periods follow, because it may have generated its load in them.
/// The list is empty if no such process has checked anything.
///
/// A test is recognized by sending packets without listening. If several nodes do that, the one whose first check comes
/// last is chosen.
pub(crate) fn periods_of_work(events: &[SurveyEvent], since: Span, gap: Span) -> Vec<Span> {
    let nodes_with = |is_wanted: fn(&SurveyEventKind) -> bool| {
        BTreeSet::from_iter(events.iter().filter(|it| is_wanted(&it.kind)).map(|it| it.node))
    };
    let senders = nodes_with(|kind| matches!(kind, SurveyEventKind::PacketTo(_)));
    let listeners = nodes_with(|kind| *kind == SurveyEventKind::Listens);
    let mut testers = &senders - &listeners;
    let later = events.iter().filter(|it| since <= it.at.since_start());
    let mut latest_first_check = None;
    for event in later.clone().filter(|event| event.kind == SurveyEventKind::Check) {
        // A tester leaves the set with its first check, so that its later ones don't count.
        if testers.remove(&event.node) {
            latest_first_check = Some(event);
        }
    }
    let Some(check) = latest_first_check else { return Vec::new() };
    let is_work = |it: &&SurveyEvent| {
        it.node == check.node && it.at <= check.at && matches!(it.kind, SurveyEventKind::PacketTo(_))
    };
    let times = Vec::from_iter(later.filter(is_work).map(|it| it.at.since_start()));
    let periods = times.chunk_by(|one, next| *next <= *one + gap);
    periods.rev().map(|period| period[0]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use SurveyEventKind::*;
    use seaworthy_core::types::NodeId;
    use seaworthy_engine::base::time::Time;

    #[test]
    fn the_work_that_leads_to_the_first_check_of_a_client_counts() {
        let [server, tester] = [1, 2].map(NodeId::new);
        let events = [
            (0, server, Listens),
            (1, tester, PacketTo(server)),
            (1, server, PacketTo(tester)),
            (2, server, Check),
            (70, tester, PacketTo(server)),
            (71, tester, PacketTo(server)),
            (80, tester, Check),
            (90, tester, PacketTo(server)),
        ];
        let events =
            events.map(|(at, node, kind)| SurveyEvent { at: Time::ZERO + Span::seconds(at), node, kind });
        let periods = |events, since| periods_of_work(events, Span::seconds(since), Span::seconds(2));
        assert_eq!(periods(&events, 0), [70, 1].map(Span::seconds));
        assert_eq!(periods(&events, 2), [Span::seconds(70)]);
        assert_eq!(periods(&events[..6], 0), []);
    }
}
