//! Generates a random series of moves, timed to the server's measured speed. It does not target any particular bug.
//!
//! Each run draws a few kinds of moves, because faults mask each other (swarm testing). The gaps between them have every order of
//! magnitude, from the time of a packet to far more than any timeout.
//!
//! A cluster hides most mistakes of a single node. So the moves of a round mostly target the same node, called the
//! focus, which then often restarts. In most runs a minority is out all the time, and a round ends with a new quorum
//! that depends on the focus.

mod odds;

use super::audit::{ALL_QUORUMS, audit_quorums};
use super::parts::load::Load;
use super::parts::load::Request::{self, *};
use super::parts::outages::*;
use super::parts::{PeriodId, ScenarioBuilder};
use Move::*;
use odds::WalkOdds;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::{Ppm, Target};

#[derive(Clone, Copy, PartialEq)]
enum Move {
    /// An outage of some nodes for some time. Other moves may come before it ends.
    Out(&'static Outage),
    Command,
    /// Many updates in a row, which fill logs and buffers.
    Backlog,
    WallClock,
    LostDisk,
}

/// The kinds of moves, each with its weight.
static MOVES: [(Move, u32); 26] = [
    (Out(&POWER_LOSS), 2),
    (Out(&KILL), 3),
    (Out(&STOP), 5),
    (Out(&PAUSE), 3),
    (Out(&ISOLATION), 2),
    (Out(&CLOG), 2),
    (Out(&MUTE), 4),
    (Out(&DEAF), 4),
    (Out(&CUT_LINK), 2),
    (Out(&CUT_CLIENTS), 1),
    (Out(&RESET), 2),
    (Out(&LATE_PACKETS), 4),
    (Out(&REPEATED_PACKETS), 2),
    (Out(&HUNG_SYNC), 3),
    (Out(&FAILED_SYNC), 3),
    (Out(&FULL_DISK), 3),
    (Out(&POWER_LOSS_AT_FILE), 4),
    (Out(&KILL_AT_FILE), 4),
    (Out(&TORN_WRITE), 3),
    (Out(&INTERRUPTED_START), 2),
    (Out(&STALLS), 1),
    (Out(&SHORT_STALLS), 1),
    (Command, 12),
    (Backlog, 3),
    (WallClock, 3),
    (LostDisk, 6),
];

/// Outages that last for many rounds, and hardly mask other faults. `(outage, n)` occurs in one run in `n`.
static CONDITIONS: [(&Outage, u64); 5] =
    [(&SLOW_LINKS, 3), (&DUPLICATES, 2), (&LOST_PACKETS, 5), (&SLOW_DISK, 5), (&NARROW_LINKS, 8)];

/// The outages that leave updates in a host's cache, which only a power loss reveals.
static UNSYNCED: [&Outage; 2] = [&HUNG_SYNC, &FAILED_SYNC];

/// The ways in which a minority can be out.
static MINORITIES: [&Outage; 10] =
    [&PARTITION, &PARTITION, &PARTITION, &PARTITION, &PARTITION, &BRIDGE, &BRIDGE, &KILL, &KILL, &PAUSE];

/// The patterns of updates. Each run chooses one, and cycles through it.
const UPDATES: [&[Request]; 5] =
    [&[Write], &[Write], &[Write, WriteNewKey], &[WriteNewKey], &[WriteNewKey, WriteNewKey, Delete]];

/// How many of the first updates in a run can add a key. The number is limited because the final reads ask each node for each key.
const EARLY_UPDATES: usize = 18;

/// One run in this many leaves the system idle during a long outage.
const IDLE_RUN_PERIOD: u64 = 16;
const IDLE_RUN_PERIOD_WITHOUT_CLIENTS: u64 = 2;

/// The most rounds of a walk, multiplied by its nodes, since the cost of a round grows with the cluster. A round without
/// an election is cheaper.
const NODE_ROUNDS_MAX: u64 = 36;
const NODE_ROUNDS_MAX_IF_LEADERLESS: u64 = 60;
const ROUNDS_MAX_IF_SLOW: u64 = 5;
const ROUNDS_MAX_WITHOUT_CLIENTS: u64 = 3;

/// The choices that last for a whole walk, and the state of its current round.
struct Walk {
    odds: WalkOdds,
    /// The few kinds of moves that this walk makes, each with its weight.
    kinds: Vec<(Move, u32)>,
    /// The outages with which a round can restart its node.
    endings: Vec<&'static Outage>,
    /// The outage that keeps a minority out, if the walk has one.
    absence: Option<&'static Outage>,
    updates: &'static [Request],
    updates_made: usize,
    /// The node at which the current round aims.
    focus: Target,
    /// The nodes that are not in the minority.
    quorum: Vec<Target>,
    minority: Option<PeriodId>,
    /// The number of rounds remaining, including the current one.
    rounds_left: u64,
    /// A long outage costs as much as many other moves, so a run has at most one.
    awaits_long_outage: bool,
}

/// Writes the moves of a short run.
pub(super) fn write(builder: &mut ScenarioBuilder<'_>) {
    let has_clients = builder.system.declaration.has_clients;
    let odds = WalkOdds::of(builder);
    builder.scenario.operations.fresh_keys = Ppm::ZERO;
    // One run in 6 has a growing state, 3 use a single key, and 2 keep the keys that they drew.
    match builder.draw.below(6) {
        0 => builder.use_growing_state(),
        1..4 => builder.use_one_key(),
        _ => {}
    }
    // A power loss can tear a long value. The longer size includes a page that no later update writes again.
    if builder.scenario.operations.value_size == 0 && builder.draw.happens(odds.long_values) {
        let bytes = builder.draw.any_of(&odds::LONG_VALUE_BYTES);
        builder.use_values_of(bytes);
    }
    let idle_period = if has_clients { IDLE_RUN_PERIOD } else { IDLE_RUN_PERIOD_WITHOUT_CLIENTS };
    if builder.seed % idle_period == idle_period - 1 {
        builder.draw.take_turn(builder.seed / idle_period);
        return long_outage_of_idle_system(builder);
    }
    let start = builder.schedule.now;
    let most = rounds_max(builder);
    let rounds = builder.draw.between(most / 2, most);
    make_rounds(builder, rounds);
    if builder.can_change_members() && builder.draw.happens(odds.changes_members) {
        builder.starting_at(start, ScenarioBuilder::change_members);
    } else if has_clients && builder.draw.happens(odds.audit) {
        audit_quorums(builder, ALL_QUORUMS);
    }
}

fn rounds_max(builder: &ScenarioBuilder<'_>) -> u64 {
    if !builder.system.declaration.has_clients {
        return ROUNDS_MAX_WITHOUT_CLIENTS;
    }
    if builder.survey.calibration.starts_slowly() {
        return ROUNDS_MAX_IF_SLOW;
    }
    let node_rounds = if builder.is_leaderless() { NODE_ROUNDS_MAX_IF_LEADERLESS } else { NODE_ROUNDS_MAX };
    node_rounds / builder.scenario.cluster.nodes.clamp(3, 9)
}

/// Gives the system some work, and then leaves it idle while a node or a service is out, often together with one more
/// node. Successive idle runs cycle through the nodes and the kinds of outage.
fn long_outage_of_idle_system(builder: &mut ScenarioBuilder<'_>) {
    let odds = WalkOdds::of(builder);
    builder.is_idle = true;
    builder.load(Load::writes(4).over(builder.time_for_updates(4)));
    builder.wait_between(Span::ZERO, builder.election_timeouts(2));
    let absences = builder.allowed(&[&KILL, &STOP, &ISOLATION, &POWER_LOSS, &PAUSE]);
    if absences.is_empty() {
        return;
    }
    let mut nodes = builder.all_nodes();
    nodes.retain(|node| !builder.has_test_commands_at(*node) || builder.services().len() == 1);
    let node = if nodes.is_empty() { builder.leader } else { builder.draw.in_turn(&nodes) };
    let absence = builder.draw.in_turn(&absences);
    let length = builder.any_long_outage_length();
    let mut out =
        if builder.draw.happens(odds.idle_service_out) { builder.service_of(node) } else { vec![node] };
    nodes.retain(|other| !out.contains(other));
    let has_second_node = builder.draw.in_turn(&[false, true]);
    if has_second_node && !nodes.is_empty() {
        out.push(builder.draw.any_of(&nodes));
    }
    builder.during(absence, &out, |builder| builder.wait(length));
    builder.wait(builder.time_to_return());
    builder.load(Load::mixed(6).over(builder.time_for_updates(6)));
}

/// Draws the kinds of moves, makes the given number of rounds, and ends all their outages.
pub(super) fn make_rounds(builder: &mut ScenarioBuilder<'_>, rounds: u64) {
    let mut walk = Walk::new(builder, rounds);
    builder.load(Load::of(walk.updates, 3).over(builder.time_for_updates(3)));
    walk.change_quorum(builder);
    // Each condition begins when a random number of rounds is left, and lasts until the end of the walk.
    let mut conditions = Vec::new();
    for (outage, odds) in CONDITIONS {
        if builder.allows(outage) && builder.draw.one_in(odds) {
            conditions.push((outage, builder.draw.between(rounds.div_ceil(2), rounds)));
        }
    }
    let mut periods = Vec::new();
    while 0 < walk.rounds_left {
        for (outage, _) in conditions.iter().filter(|(_, rounds)| *rounds == walk.rounds_left) {
            periods.push(builder.begin(outage, &builder.nodes_for(outage)));
        }
        walk.round(builder);
        walk.rounds_left -= 1;
    }
    periods.into_iter().chain(walk.minority).for_each(|period| builder.end(period));
}

fn choose_kinds(builder: &mut ScenarioBuilder<'_>) -> Vec<(Move, u32)> {
    let mut rest = Vec::from_iter(MOVES.into_iter().filter(|(kind, _)| allows(builder, *kind)));
    let count = rest.len().min(builder.draw.between(3, 7) as usize);
    let mut chosen = Vec::new();
    for _ in 0..count {
        // The seed decides the first kind, so that even a short sweep tries every kind.
        let position = if chosen.is_empty() {
            builder.seed as usize % rest.len()
        } else {
            let weights = Vec::from_iter(rest.iter().map(|(_, weight)| *weight).enumerate());
            builder.draw.of(&weights)
        };
        chosen.push(rest.remove(position));
    }
    chosen
}

fn allows(builder: &ScenarioBuilder<'_>, kind: Move) -> bool {
    let system = &builder.system.declaration;
    match kind {
        Out(outage) => builder.allows(outage),
        Command => system.supports(FaultKind::Operate),
        Backlog => system.has_clients,
        WallClock => system.supports(FaultKind::WallClockBack),
        LostDisk => builder.can_lose_disk(),
    }
}

impl Walk {
    fn new(builder: &mut ScenarioBuilder<'_>, rounds: u64) -> Self {
        let odds = WalkOdds::of(builder);
        let restarts = builder.draw.happens(odds.restarts);
        let has_minority = 2 < builder.replicas().len() && builder.draw.happens(odds.minority_out);
        let kinds = choose_kinds(builder);
        let mut endings = Vec::new();
        if restarts {
            for _ in 0..2 {
                endings.extend(builder.any_allowed(&ENDINGS));
            }
        }
        let absence = builder.any_allowed(&MINORITIES);
        Self {
            odds,
            kinds,
            endings,
            absence: if has_minority { absence } else { None },
            updates: builder.draw.any_of(&UPDATES),
            updates_made: 0,
            focus: builder.leader,
            quorum: builder.all_nodes(),
            minority: None,
            rounds_left: rounds,
            awaits_long_outage: builder.draw.happens(odds.long_outage),
        }
    }

    /// Makes up to two moves, often restarts the focus, often changes the quorum, and then reads.
    fn round(&mut self, builder: &mut ScenarioBuilder<'_>) {
        if builder.draw.happens(self.odds.new_focus) {
            self.focus = builder.draw.any_of(&self.quorum);
        }
        let moves = builder.draw.of(&odds::MOVES_PER_ROUND).min(self.kinds.len());
        for _ in 0..moves {
            let kind = builder.draw.of(&self.kinds);
            self.make(builder, kind);
            if builder.draw.happens(self.odds.rejoins_between_moves) {
                builder.wait(builder.time_to_rejoin());
            }
            let new_focus = if kind == Command {
                self.odds.new_focus_after_command
            } else {
                self.odds.new_focus_after_move
            };
            if builder.draw.happens(new_focus) {
                self.focus = builder.any_node();
            }
        }
        if !self.endings.is_empty() && builder.draw.happens(self.odds.round_restarts) {
            let ending = builder.draw.any_of(&self.endings);
            self.make(builder, Out(ending));
        }
        if builder.draw.happens(self.odds.reads_focus) {
            builder.wait(builder.time_to_rejoin());
            Self::read(builder, &[self.focus], 1);
        }
        if builder.draw.happens(self.odds.changes_quorum) {
            self.change_quorum(builder);
        }
        // Without the wait below, the next round begins during the election or the recovery.
        if builder.draw.happens(self.odds.skips_recovery) {
            return builder.wait(builder.survey.calibration.restart);
        }
        // A read during an election is retried, and so is among the first that a new leader gets.
        let count = if builder.is_leaderless() { 0 } else { builder.draw.below(3) };
        let length = builder.any_failover_time() + builder.survey.calibration.restart;
        builder.load(Load::reads(count).at(&self.quorum).over(length));
        Self::read(builder, &self.quorum, 2);
        self.update(builder, &self.quorum.clone(), 1, builder.current_update_time());
    }

    /// Makes one move of this kind, after a few updates.
    fn make(&mut self, builder: &mut ScenarioBuilder<'_>, kind: Move) {
        // Updates are in progress when the move comes, or have just ended.
        let count = builder.draw.of(&odds::UPDATES_BEFORE_MOVE);
        let moment = builder.any_brief_time();
        let [at_focus, at_quorum, anywhere] = odds::UPDATE_TARGET_WEIGHTS;
        let nodes = builder
            .draw
            .of(&[(&[self.focus][..], at_focus), (&self.quorum, at_quorum), (&[], anywhere)])
            .to_vec();
        self.update(builder, &nodes, count, moment / 4);
        builder.wait(moment);
        let has_restarts = !self.endings.is_empty() && builder.allows(&POWER_LOSS);
        match kind {
            Out(outage)
                if has_restarts
                    && UNSYNCED.contains(&outage)
                    && builder.draw.happens(self.odds.power_loss_after_bad_sync) =>
            {
                self.lose_unsynced_updates(builder, outage)
            }
            Out(outage) => {
                let nodes = self.choose_victims(builder, outage);
                self.take_out(builder, outage, &nodes);
            }
            Command => self.give_command(builder),
            Backlog => self.write_backlog(builder),
            WallClock => builder.set_wall_clock(self.focus),
            LostDisk => {
                self.focus = builder.node_with_bad_disk();
                builder.act(Action::Wipe(self.focus));
            }
        }
    }

    fn give_command(&self, builder: &mut ScenarioBuilder<'_>) {
        let running = builder.running_nodes();
        let focus = [if running.contains(&self.focus) { self.focus } else { Target::Any }];
        let [at_focus, at_leader, at_all] = odds::COMMAND_TARGET_WEIGHTS;
        let targets = [(&focus[..], at_focus), (&[Target::Leader], at_leader), (&running, at_all)];
        let nodes = builder.draw.of(&targets);
        builder.give_any_command(nodes);
    }

    /// Sends the leader 4 to 32 updates. The first quarter follows the walk's pattern, and the rest adds no keys.
    fn write_backlog(&self, builder: &mut ScenarioBuilder<'_>) {
        let count = builder.draw.any_magnitude(3) * 4;
        let count = builder.fewer_if_costly(count);
        let clients = builder.draw.any_of(&odds::BACKLOG_CLIENTS);
        let length = builder.time_for_updates(count) / builder.draw.any_of(&odds::BACKLOG_SPEEDS);
        for load in [Load::of(self.updates, count / 4), Load::of(&[Write], count - count / 4)] {
            builder.load(load.at(&[Target::Leader]).by_clients(clients).over(length / 2));
        }
    }

    /// Makes an update during the `outage`, and cuts the power before the outage ends.
    fn lose_unsynced_updates(&mut self, builder: &mut ScenarioBuilder<'_>, outage: &'static Outage) {
        let node = [self.focus_for(builder, &POWER_LOSS)];
        let update = builder.current_update_time();
        builder.begin_for(outage, &node, update * 4);
        self.update(builder, &self.quorum.clone(), 1, Span::ZERO);
        builder.wait(update * 3);
        builder.during(&POWER_LOSS, &node, |builder| builder.wait(update));
    }

    /// Begins an outage of `nodes`. Unless it overlaps with the next move, the quorum gets updates while it lasts.
    fn take_out(&mut self, builder: &mut ScenarioBuilder<'_>, outage: &'static Outage, nodes: &[Target]) {
        let has_clients = builder.system.declaration.has_clients;
        // The long outage gets likelier with each round, and is certain in the last one.
        let is_long = self.awaits_long_outage && outage != &RESET && builder.draw.one_in(self.rounds_left);
        let outlasts_failover = match outage.process {
            Process::Ends => self.odds.ending_outlasts_failover,
            Process::GoesOn | Process::MayEnd => self.odds.outage_outlasts_failover,
        };
        let length = if is_long {
            builder.any_long_outage_length()
        } else if outage.process == Process::MayEnd && has_clients {
            // The fault has no effect unless some updates happen meanwhile.
            builder.current_update_time() * 4
        } else if builder.draw.happens(outlasts_failover) {
            builder.any_failover_time()
        } else {
            builder.any_brief_time()
        };
        self.awaits_long_outage &= !is_long;
        builder.begin_for(outage, nodes, length);
        let overlaps = nodes.len() == 1
            && outage.process != Process::MayEnd
            && builder.draw.happens(self.odds.outages_overlap);
        if is_long || !overlaps {
            let count =
                if length < builder.current_update_time() * 3 { 0 } else { builder.draw.between(1, 3) };
            self.update(builder, &self.quorum.clone(), count, length / 2);
            builder.wait(length / 2);
            if builder.time_to_elect() <= length {
                builder.read_on_return(nodes);
            }
        }
    }

    /// The minority that is out returns, and another one leaves at the same moment.
    fn change_quorum(&mut self, builder: &mut ScenarioBuilder<'_>) {
        let Some(absence) = self.absence else { return };
        let was_out = builder.nodes_but(&self.quorum);
        if let Some(period) = self.minority.take() {
            builder.end(period);
        }
        // Reset the connections of the returning nodes. Otherwise TCP would wait for about as long as the link was cut.
        if builder.survey.start.lacks_datagrams
            && absence == &PARTITION
            && builder.draw.happens(self.odds.resets_on_return)
        {
            was_out.iter().for_each(|node| builder.act(Action::ResetConnections(*node)));
        }
        let mut nodes = builder.shuffled(builder.replicas());
        if absence == &BRIDGE {
            self.focus = nodes[0];
            self.minority = Some(builder.begin(absence, &nodes[..1]));
            return;
        }
        // The minority is taken from the front, so the nodes that should be in the quorum go to the back.
        let staying_focus = builder.draw.happens(self.odds.focus_stays_in_quorum).then_some(self.focus);
        nodes.sort_shared_by_key(|node| (was_out.contains(node), Some(*node) == staying_focus));
        let minority_size =
            if builder.draw.happens(self.odds.all_together) { 0 } else { (nodes.len() - 1) / 2 };
        nodes.truncate(minority_size);
        self.quorum = builder.nodes_but(&nodes);
        self.minority = Some(builder.begin(absence, &nodes));
        // A node that has left takes updates which reach no quorum.
        if !nodes.is_empty() && builder.draw.happens(self.odds.updates_outside_quorum) {
            let sends_only_one = builder.is_leaderless() || builder.survey.calibration.starts_slowly();
            let count = if sends_only_one { 1 } else { builder.draw.any_of(&odds::UPDATES_OUTSIDE_QUORUM) };
            builder.load(Load::of(&[Write], count.into()).at(&nodes[..1]).by_clients(count));
        }
        // The next round often targets a node that is catching up.
        self.focus = builder.draw.any_of(if was_out.is_empty() { &self.quorum } else { &was_out });
    }

    /// Draws the nodes of an outage. That is usually one node, and otherwise two, a whole service, or all. If a
    /// minority is already out, the larger choices are three times rarer.
    fn choose_victims(&mut self, builder: &mut ScenarioBuilder<'_>, outage: &Outage) -> Vec<Target> {
        let node = self.focus_for(builder, outage);
        let possible = builder.nodes_for(outage);
        let can_follow_leader = outage.process == Process::Ends || outage == &PAUSE || outage == &HUNG_SYNC;
        let outcomes = if self.absence.is_some() { 24 } else { 8 };
        let mut nodes = match builder.draw.below(outcomes) {
            0 if can_follow_leader && builder.survey.start.has_leader => return vec![Target::Leader],
            1 | 2 => vec![node, builder.draw.any_of(&possible)],
            3 => builder.service_of(node),
            4 if outage.process != Process::GoesOn => possible,
            _ => vec![node],
        };
        nodes.dedup();
        nodes
    }

    /// Returns the focus, after redrawing it if it is exempt from the outage. The node that runs the tests is not under
    /// test itself, so it is seldom chosen.
    fn focus_for(&mut self, builder: &mut ScenarioBuilder<'_>, outage: &Outage) -> Target {
        let possible = builder.nodes_for(outage);
        if !possible.contains(&self.focus) || builder.has_test_commands_at(self.focus) {
            self.focus = builder.draw.any_of(&possible);
        }
        self.focus
    }

    fn read(builder: &mut ScenarioBuilder<'_>, nodes: &[Target], count: u64) {
        builder.load(Load::reads(count).at(nodes).over(builder.current_update_time() / 2));
        builder.wait(builder.current_update_time() * 2);
    }

    /// Lets `length` pass, during which `count` updates begin.
    fn update(&mut self, builder: &mut ScenarioBuilder<'_>, nodes: &[Target], count: u64, length: Span) {
        for _ in 0..count {
            let updates = if self.updates_made < EARLY_UPDATES { self.updates } else { &[Write] };
            let place = self.updates_made % updates.len();
            builder.starting_at(builder.schedule.now, |builder| {
                builder.load(Load::of(&updates[place..], 1).at(nodes).over(length))
            });
            self.updates_made += 1;
        }
        builder.wait(length);
    }
}
