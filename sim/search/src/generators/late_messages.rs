//! Delays every kind of message across every change of the cluster.
//!
//! A stale read or a rolled-back snapshot usually needs just two things at once: a certain kind of message that is late, and a
//! certain change that happens in the meantime. Independent random choices leave many of these pairs out, so the seeds go through
//! them in turn. Everything else is random.
//!
//! A run has three parts: an episode in which the system sends the kind of message, the change, and an ending that exposes stale
//! state. A survey, which is a few runs of the system itself, finds out which kinds there are and which episodes cause them.

use super::language::draw::Odds::{self, Never, OneIn};
use super::language::draw::Weighted;
use super::language::episodes::Episode;
use super::language::late_arrivals::LateMessages;
use super::language::schedule::Messages;
use super::language::script::Script;
use super::language::settings::Setting::*;
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

/// How many runs the survey makes of each episode. They differ in their settings, such as PreVote.
const RUNS_PER_EPISODE: u64 = 4;

/// This is so long that no node campaigns by itself.
const ELECTION_TIMEOUT: Span = Span::millis(600);

const NODES: Weighted<u64> = &[(3, 4), (4, 2), (5, 2)];
const EARLIER_EPISODES: Weighted<u64> = &[(0, 2), (1, 2), (2, 2), (4, 2)];
const ASSUME_LEADER_IS_UNCHANGED: Odds = OneIn(2);

/// What the generator has learned from its own runs of the system.
#[derive(Default)]
struct Survey {
    /// For each kind of message, the situations in which the system has sent it.
    kinds: BTreeMap<MessageKind, BTreeSet<Sighting>>,
    /// Whether a panic, a hang or a flood of messages ended one of the runs early.
    is_incomplete: bool,
}

/// A situation in which the system has sent a kind of message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Sighting {
    episode: Episode,
    from: Role,
    to: Role,
}

/// The role of a node when an episode begins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Leader,
    Victim,
    Other,
}

/// An episode that has been added to the script, with the leader and the victim at its start.
struct PlayedEpisode {
    period: Range<Span>,
    leader: u64,
    victim: u64,
}

pub(super) fn write(script: &mut Script<'_>) {
    let episodes = Episode::all_for(script.system);
    let survey = survey_of(script.system);
    let kinds = Vec::from_iter(survey.kinds.keys().copied());
    let (change, kind) = script.pair_in_turn(&episodes, &kinds);
    let sighting = match kind {
        Some(kind) => script.draw.any_of(&Vec::from_iter(survey.kinds[&kind].iter().copied())),
        // Nothing is known about the system's messages, so all messages of one link are late.
        None => {
            let (from, to) =
                script.draw.any_of(&[(Role::Leader, Role::Victim), (Role::Victim, Role::Leader)]);
            Sighting { episode: script.draw.any_of(&episodes), from, to }
        }
    };
    script.begin_episodes();
    for _ in 0..script.draw.count_of(EARLIER_EPISODES) {
        script.any_episode(&kinds);
    }
    let origin = script.play(sighting.episode);
    let are_copies = script.draws_copies();
    if !are_copies && script.draw.happens(ASSUME_LEADER_IS_UNCHANGED) {
        // Without its late messages, the episode may not have changed the leader.
        script.make_leader(origin.leader);
    }
    let messages = Messages { kind, ..script.links_of(sighting, &origin) };
    script.late_across(change, LateMessages { messages, sent: origin.period, are_copies }, &kinds);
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
        let change = self.draw.in_turn(changes);
        let kind = if kinds.is_empty() { None } else { Some(self.draw.in_turn(kinds)) };
        (change, kind)
    }

    /// Chooses and starts a cluster whose leader changes only when the schedule says so.
    fn begin_episodes(&mut self) {
        let nodes = self.draw.of(NODES);
        self.cluster_of(nodes, ELECTION_TIMEOUT);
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

    fn play(&mut self, episode: Episode) -> PlayedEpisode {
        let start = self.schedule.now;
        let leader = self.leader;
        let victim = self.victim;
        self.episode(episode);
        self.schedule.wait(Span::millis(1));
        PlayedEpisode { period: start..self.schedule.now, leader, victim }
    }

    /// Selects the link on which a kind of message was seen, or all links of its sender, or all links of its receiver.
    fn links_of(&mut self, sighting: Sighting, origin: &PlayedEpisode) -> Messages {
        let from = origin.node_with(sighting.from);
        let to = origin.node_with(sighting.to);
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

impl PlayedEpisode {
    /// `None` for a role that several nodes may have.
    fn node_with(&self, role: Role) -> Option<u64> {
        match role {
            Role::Leader => Some(self.leader),
            Role::Victim => Some(self.victim),
            Role::Other => None,
        }
    }

    fn role_of(&self, node: u64) -> Role {
        match node {
            _ if node == self.leader => Role::Leader,
            _ if node == self.victim => Role::Victim,
            _ => Role::Other,
        }
    }
}

/// The first call makes the runs of the survey. The result is empty if the system cannot be run from here.
fn survey_of(system: &SystemDescription) -> Arc<Survey> {
    let Some(surveyor) = system.surveyor.as_ref().filter(|_| !system.is_file()) else {
        return Arc::default();
    };
    surveyor.once(("kinds of messages", 0), || {
        let mut survey = Survey::default();
        let mut any_run_finished = false;
        let episodes =
            Episode::all_for(system).into_iter().flat_map(|episode| [episode; RUNS_PER_EPISODE as usize]);
        for (seed, episode) in (0..).zip(episodes) {
            // A system that hangs in every run would cost a timeout each time, before the sweep could report anything.
            if seed == RUNS_PER_EPISODE && !any_run_finished {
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
            any_run_finished |= run.is_whole;
            survey.is_incomplete |= !run.is_whole;
            for (_, message) in run.messages.iter().filter(|(at, _)| start <= u128::from(at.0)) {
                let from = played.role_of(message.from.get());
                let to = played.role_of(message.to.get());
                survey.kinds.entry(message.kind).or_default().insert(Sighting { episode, from, to });
            }
        }
        Arc::new(survey)
    })
}

#[cfg(test)]
mod tests;
