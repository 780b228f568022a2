//! Every kind of message, late, across every change of the cluster.
//!
//! A stale read or a rolled-back snapshot usually needs just two things at once: a certain kind of message that is late, and a
//! certain change that happens in the meantime. Independent random choices leave many of these pairs out, so the seeds go through
//! them in turn. Everything else is random.
//!
//! A run has three parts: an episode in which the system sends the kind, the change, and an ending that exposes stale state. Which
//! kinds there are, and which episodes cause them, is learned from a few runs of the system itself.

use super::language::draw::Odds::{Never, OneIn};
use super::language::episodes::Episode;
use super::language::late_arrivals::LateMessages;
use super::language::schedule::Messages;
use super::language::script::Script;
use super::language::settings::Setting::*;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenarios::SystemDescription;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

/// The runs of the survey for each episode. They differ in their settings, such as PreVote.
const SAMPLES: u64 = 4;

/// For each kind of message, the situations in which the system has sent it.
type Kinds = BTreeMap<MessageKind, BTreeSet<Sighting>>;

/// What the generator has learned from its own runs of the system.
#[derive(Default)]
struct Survey {
    kinds: Kinds,
    /// Whether a panic, a hang or a flood of messages ended one of the runs early.
    is_incomplete: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Sighting {
    episode: Episode,
    from: Party,
    to: Party,
}

/// A node's part when an episode begins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Party {
    Leader,
    Victim,
    Other,
}

/// An episode that has been written: its period, and the nodes that had a part when it began.
struct Played {
    period: Range<Span>,
    leader: u64,
    victim: u64,
}

pub(super) fn write(script: &mut Script<'_>) {
    let (episodes, survey) = (Episode::all_for(script.system), survey_of(script.system));
    let names = Vec::from_iter(survey.kinds.keys().copied());
    let (change, kind) = script.pair_in_turn(&episodes, &names);
    let sighting = match kind {
        Some(kind) => script.draw.any_of(&Vec::from_iter(survey.kinds[&kind].iter().copied())),
        // Nothing is known about the system's messages, so all of a link are late.
        None => {
            let parties = [Party::Leader, Party::Victim];
            let [from, to] = script.draw.any_of(&[parties, [parties[1], parties[0]]]);
            Sighting { episode: script.draw.any_of(&episodes), from, to }
        }
    };
    script.begin_episodes();
    for _ in 0..script.draw.count_of(&[(0, 2), (1, 2), (2, 2), (4, 2)]) {
        script.any_episode(&names);
    }
    let origin = script.play(sighting.episode);
    let are_copies = script.draws_copies();
    if !are_copies && script.draw.one_in(2) {
        // Without its late messages, the episode may not have changed the leader.
        script.make_leader(origin.leader);
    }
    let messages = Messages { kind, ..script.links_of(sighting, &origin) };
    script.late_across(change, LateMessages { messages, sent: origin.period, are_copies }, &names);
}

/// How many seeds it takes to try each kind of message across each change.
pub(crate) fn pairs(system: &SystemDescription) -> u64 {
    (Episode::all_for(system).len() * survey_of(system).kinds.len().max(1)) as u64
}

/// Whether the system may send kinds of messages that the generator could not learn.
pub fn may_miss_kinds(system: &SystemDescription) -> bool {
    survey_of(system).is_incomplete
}

impl Script<'_> {
    /// The change and the kind of message whose turn it is with this seed.
    fn pair_in_turn(&mut self, changes: &[Episode], kinds: &[MessageKind]) -> (Episode, Option<MessageKind>) {
        self.draw.take_turn(self.seed);
        (self.draw.in_turn(changes), (!kinds.is_empty()).then(|| self.draw.in_turn(kinds)))
    }

    /// A cluster whose timeouts are so long that its leader changes only when the schedule says so.
    fn begin_episodes(&mut self) {
        let nodes = self.draw.of(&[(3, 4), (4, 2), (5, 2)]);
        self.cluster_of(nodes, 600);
        self.choose(&[
            HeartbeatMillis(&[(30, 1), (75, 2), (120, 1)]),
            Spares(&[(0, 1), (1, 1)]),
            ChunkBytes(&[(16, 1), (1 << 20, 2)]),
            Leases(OneIn(2)),
        ]);
        self.prepare_moves();
        // The endings cut off nodes themselves.
        self.choose(&[SurvivingQuorum(Never)]);
        self.start();
        self.settle();
    }

    fn play(&mut self, episode: Episode) -> Played {
        let (start, leader, victim) = (self.schedule.now, self.leader, self.victim);
        self.episode(episode);
        self.schedule.wait(Span::millis(1));
        Played { period: start..self.schedule.now, leader, victim }
    }

    /// The links on which a kind was seen, or more of them: all of its sender, or all of its receiver.
    fn links_of(&mut self, sighting: Sighting, origin: &Played) -> Messages {
        let [from, to] = [sighting.from, sighting.to].map(|party| match party {
            Party::Leader => Some(origin.leader),
            Party::Victim => Some(origin.victim),
            Party::Other => None,
        });
        let (from, to) = match (from, to) {
            (Some(_), Some(_)) if from != to => {
                self.draw.of(&[((from, to), 2), ((from, None), 1), ((None, to), 1)])
            }
            (Some(_), _) => (from, None),
            _ => (from, to),
        };
        Messages { from, to, kind: None, within: None }
    }
}

impl Played {
    fn party(&self, node: u64) -> Party {
        match node {
            _ if node == self.leader => Party::Leader,
            _ if node == self.victim => Party::Victim,
            _ => Party::Other,
        }
    }
}

/// Empty if the system cannot be run from here. The first call makes the runs of the survey.
fn survey_of(system: &SystemDescription) -> Arc<Survey> {
    let Some(surveyor) = system.surveyor.as_ref().filter(|_| !system.is_file()) else {
        return Arc::default();
    };
    surveyor.once(("kinds of messages", 0), || {
        let (mut survey, mut any_is_whole) = (Survey::default(), false);
        let samples = Episode::all_for(system).into_iter().flat_map(|it| [it; SAMPLES as usize]);
        for (seed, episode) in (0..).zip(samples) {
            // A system that hangs in every run would cost a timeout each time, before the sweep could report anything.
            if seed == SAMPLES && !any_is_whole {
                break;
            }
            let mut script = Script::new(seed, system);
            script.begin_episodes();
            let played = script.play(episode);
            let timeout = script.timeouts(1);
            let mut scenario = script.finish("survey");
            scenario.liveness.check = false;
            // A design with other timeouts stretches the whole scenario.
            let stretched = u128::from(scenario.cluster.election_timeout_min.0);
            let start = u128::from(played.period.start.0) * stretched / u128::from(timeout.0);
            let run = surveyor.run(&scenario);
            any_is_whole |= run.is_whole;
            survey.is_incomplete |= !run.is_whole;
            for (_, message) in run.messages.iter().filter(|(at, _)| start <= u128::from(at.0)) {
                let (from, to) = (played.party(message.from.get()), played.party(message.to.get()));
                survey.kinds.entry(message.kind).or_default().insert(Sighting { episode, from, to });
            }
        }
        Arc::new(survey)
    })
}

#[cfg(test)]
mod tests;
