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
    let (change, kind) = script.change_and_kind_of_seed(&episodes, &kinds);
    let sighting = match kind {
        Some(kind) => script.draw.any_of(&Vec::from_iter(survey.kinds[&kind].iter().copied())),
        // Nothing is known about the system's messages, so all messages of one link are late.
        None => {
            let (from, to) =
                script.draw.any_of(&[(Role::Leader, Role::Victim), (Role::Victim, Role::Leader)]);
            Sighting { episode: script.draw.any_of(&episodes), from, to }
        }
    };
    script.start_cluster_for_episodes();
    for _ in 0..script.draw.count_of(EARLIER_EPISODES) {
        script.any_episode(&kinds);
    }
    let sending_episode = script.play(sighting.episode);
    let are_copies = script.draws_copies();
    if !are_copies && script.draw.happens(ASSUME_LEADER_IS_UNCHANGED) {
        // Go back to the earlier leader: the episode may have failed to replace it, because its messages have not arrived yet.
        script.assume_leader_is(sending_episode.leader);
    }
    let messages = Messages { kind, ..script.links_of(sighting, &sending_episode) };
    script.late_across(change, LateMessages { messages, sent: sending_episode.period, are_copies }, &kinds);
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
    fn change_and_kind_of_seed(
        &mut self,
        changes: &[Episode],
        kinds: &[MessageKind],
    ) -> (Episode, Option<MessageKind>) {
        self.draw.take_turn(self.seed);
        let change = self.draw.in_turn(changes);
        let kind = if kinds.is_empty() { None } else { Some(self.draw.in_turn(kinds)) };
        (change, kind)
    }

    /// Chooses and starts a cluster whose leader changes only when the schedule says so.
    fn start_cluster_for_episodes(&mut self) {
        let nodes = self.draw.of(NODES);
        self.cluster_of(nodes, ELECTION_TIMEOUT);
        self.choose(&[
            HeartbeatMillis(&[(30, 1), (75, 2), (120, 1)]),
            Spares(&[(0, 1), (1, 1)]),
            ChunkBytes(&[(16, 1), (1 << 20, 2)]),
            Leases(OneIn(2)),
        ]);
        self.choose_victim_and_speeds();
        // All nodes are repaired at the end, because the endings cut off nodes themselves.
        self.choose(&[SurvivingQuorum(Never)]);
        self.start_first_election();
        self.wait_until_settled();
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
    fn links_of(&mut self, sighting: Sighting, sending_episode: &PlayedEpisode) -> Messages {
        let from = sending_episode.node_with(sighting.from);
        let to = sending_episode.node_with(sighting.to);
        match (from, to) {
            (Some(from), Some(to)) if from != to => self.draw.of(&[
                (Messages::of_link(from, to), 2),
                (Messages::from(from), 1),
                (Messages::to(to), 1),
            ]),
            (Some(from), _) => Messages::from(from),
            (None, to) => Messages { from: None, to, kind: None, within: None },
        }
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
    let Some(surveyor) = &system.surveyor else { return Arc::default() };
    if system.is_file() {
        return Arc::default();
    }
    surveyor.once(("kinds of messages", 0), || {
        let mut survey = Survey::default();
        let mut any_run_finished = false;
        let episodes =
            Episode::all_for(system).into_iter().flat_map(|episode| [episode; RUNS_PER_EPISODE as usize]);
        for (seed, episode) in (0..).zip(episodes) {
            // Give up if no run of the first episode has finished. A system that always hangs would cost a timeout for each
            // further run, before the sweep could report anything.
            if seed == RUNS_PER_EPISODE && !any_run_finished {
                break;
            }
            let mut script = Script::new(seed, system);
            script.start_cluster_for_episodes();
            let played = script.play(episode);
            let timeout = script.timeouts(1);
            let mut scenario = script.finish("survey");
            scenario.liveness.check = false;
            // A design with other timeouts has scaled the whole scenario, so the start of the episode is scaled in the same way.
            let scaled_timeout = u128::from(scenario.cluster.election_timeout_min.0);
            let start = u128::from(played.period.start.0) * scaled_timeout / u128::from(timeout.0);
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
