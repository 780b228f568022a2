//! One bare quorum after the other. Two in a row share a single node, so that all depends on what that one remembers.

use super::episodes::Strike;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Distribution};
use crate::scenarios::scalar::{Target, targets};
use crate::search::generators::language::script::Script;

/// What happens to the disk of the shared node while its first quorum commits.
#[derive(Clone, Copy)]
enum DiskTrouble {
    None,
    SlowSync,
    FailedSync,
    TornWrite,
}

impl Script<'_> {
    /// The shared node gets the `ending`, if any, between its two quorums.
    pub(super) fn bare_quorums(&mut self, ending: Option<Strike>) {
        let all = self.all_nodes();
        let trouble = match ending.filter(|_| !self.survey.start.lacks_syncs) {
            Some(Strike::PowerLoss) => self.draw.in_turn(&[
                DiskTrouble::SlowSync,
                DiskTrouble::FailedSync,
                DiskTrouble::SlowSync,
                DiskTrouble::TornWrite,
            ]),
            _ => DiskTrouble::None,
        };
        let (resets, leaves_writes) = (!self.draw.one_in(4), ending.is_none() || self.draw.one_in(3));
        let leader = if self.is_short() { self.leader } else { self.any_node() };
        let mut quorum = self.nodes_but(&[leader]);
        quorum.rotate_left(self.draw.below(all.len() as u64 - 1) as usize);
        quorum.truncate(all.len() / 2);
        quorum.push(leader);
        let most = if self.time_to_elect() < self.units(1) { 6 } else { 3 };
        let changes = if self.survey.tour.starts_slowly() { 1 } else { self.draw.between(1, most) };
        self.writes(&[leader], self.beats(1), 2);
        self.schedule.act(Action::Partition { groups: vec![targets(&quorum)] });
        for change in 0..changes + u64::from(ending.is_none()) {
            // Only the first leader is known. Mostly it is left behind.
            let shared =
                if change == 0 && !self.draw.one_in(5) { quorum[0] } else { self.draw.any_of(&quorum) };
            let left = Vec::from_iter(quorum.iter().copied().filter(|node| *node != shared));
            self.commit_with(trouble, shared, &quorum);
            if leaves_writes && !self.draw.one_in(4) {
                self.leave_writes_unfinished(shared, &left);
            }
            if let Some(ending) = ending {
                self.schedule.act(ending.action(Target::Node(shared), Span::ZERO));
                if matches!(trouble, DiskTrouble::SlowSync) {
                    self.schedule.act(Action::SlowDisk {
                        node: Target::Node(shared),
                        sync: self.scenario.disk.sync.clone(),
                    });
                }
                self.schedule.act(Action::Restart(targets(&[shared])));
            }
            quorum = self.nodes_but(&left[..(all.len() - 1) / 2]);
            self.schedule.act(Action::Heal {});
            self.schedule.act(Action::Partition { groups: vec![targets(&quorum)] });
            // TCP would wait for about as long as the link was cut.
            if resets && self.survey.start.lacks_datagrams {
                self.schedule.act(Action::ResetConnections(Target::Node(shared)));
            }
            self.schedule.wait(if ending.is_some() { self.time_to_return() } else { self.time_to_elect() });
            self.read_at(&quorum);
            self.schedule.wait(self.beats(1));
        }
        self.traffic(&all, self.beats(2), 8);
        self.schedule.act(Action::Heal {});
    }

    fn commit_with(&mut self, trouble: DiskTrouble, shared: u64, quorum: &[u64]) {
        let node = Target::Node(shared);
        match trouble {
            DiskTrouble::None => {}
            DiskTrouble::SlowSync => {
                self.schedule.act(Action::SlowDisk { node, sync: Distribution::Constant(self.beats(6)) });
            }
            DiskTrouble::FailedSync => self.schedule.act(Action::FailSync(node)),
            DiskTrouble::TornWrite => {
                self.use_values_of(600);
                self.schedule.act(Action::TearWrite { node, nth: 1, counts_all: true });
                self.writes(quorum, self.beats(3), 10);
                self.schedule.act(Action::Restart(vec![node]));
                self.schedule.wait(self.time_to_return());
            }
        }
        let count = self.draw.any_of(&[1, 2, 4, 6]);
        self.writes(quorum, self.beats(1), count);
        self.schedule.wait(self.beats(1));
        self.read_at(&self.nodes_but(quorum));
    }

    /// The nodes that are `left` take writes which reach no quorum, or only just.
    fn leave_writes_unfinished(&mut self, shared: u64, left: &[u64]) {
        let asked = self.draw.any_of(left);
        if self.draw.one_in(2) {
            self.flurry(asked)
        } else {
            self.writes(&[asked], Span::ZERO, 1)
        }
        if self.draw.one_in(2) {
            let head_start = self.any_span(Span::ZERO, Span(self.beats(1).0 / 4));
            self.schedule.wait(head_start);
        }
        self.schedule.act(Action::Isolate(Target::Node(shared)));
        self.schedule.wait(Span(self.beats(1).0 / 2));
    }
}
