//! Short runs for a server. Each goes on from a shared start, opens one kind of window, puts a few faults into it, and reads back.
//!
//! The seeds go through the kinds in turn, and each kind through its faults and roles, so that the first runs of a sweep differ as
//! much as they can. A round of seeds has one [tour](super::tour), and a few starts.

use super::episodes::Strike;
use super::faults::Move;
use super::outages::WHOLE;
use super::{STALL, START};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::base::workloads::{Kind, WorkloadExt};
use crate::scenarios::model::{Distribution, FileFault, Workload};
use crate::scenarios::scalar::Ppm;
use crate::search::generators::language::draw::Odds::OneIn;
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::script::Script;
use crate::search::generators::language::settings::Setting::SurvivingQuorum;
use Window::*;

pub(crate) const RUNS_PER_ROUND: u64 = 90;

/// A server that starts slowly has only every second one.
const STARTS_PER_ROUND: u64 = 6;

/// This start of a round has another size of the cluster, if there is any.
const UNUSUAL_START: u64 = 4;

/// These runs of a round have a fault during their first start.
const OWN_STARTS: [u64; 2] = [24, 84];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Window {
    BusyNodes,
    LongOutage,
    Pair,
    Contention,
    BriefFaults,
    File,
    TornRecord,
    GrowingFile,
    Start,
    CatchUp,
    Relay,
    Election,
    LateMessages,
    BareQuorums,
    Command,
    UnsyncedData,
    DamagedDisk,
    LostDisk,
    Members,
    WallClock,
    Rivalry,
    DiskSeries,
}

/// The order of the runs. It repeats, without the windows that a system lacks.
const ORDER: [Window; 36] = [
    BusyNodes,
    LongOutage,
    Contention,
    Pair,
    File,
    BareQuorums,
    CatchUp,
    Relay,
    BriefFaults,
    File,
    Election,
    DamagedDisk,
    LongOutage,
    TornRecord,
    Command,
    BareQuorums,
    Start,
    LateMessages,
    File,
    CatchUp,
    Contention,
    Members,
    CatchUp,
    Pair,
    UnsyncedData,
    File,
    BareQuorums,
    BriefFaults,
    Election,
    LostDisk,
    CatchUp,
    File,
    DamagedDisk,
    WallClock,
    TornRecord,
    GrowingFile,
];

/// For a cluster without a leader, every second run has one of these.
const LEADERLESS: [Window; 3] = [Rivalry, DiskSeries, Rivalry];

pub(crate) fn write(script: &mut Script<'_>) {
    script.survey.calibration =
        script.start_of_short_runs(script.seed / RUNS_PER_ROUND * STARTS_PER_ROUND).tour();
    write_after_tour(script);
}

pub(super) fn write_after_tour(script: &mut Script<'_>) {
    let (round, place) = (script.seed / RUNS_PER_ROUND, script.seed % RUNS_PER_ROUND);
    let step = if script.survey.calibration.starts_slowly() { 2 } else { 1 };
    let number = place * STARTS_PER_ROUND / RUNS_PER_ROUND / step * step;
    let start = script.start_of_short_runs(round * STARTS_PER_ROUND + number);
    script.after_start(&start, !OWN_STARTS.contains(&place), |script| script.short_run());
}

impl Script<'_> {
    fn start_of_short_runs(&self, seed: u64) -> Self {
        let mut start = Self::new(seed, self.system);
        let mut sizes = start.server_sizes();
        let usual = sizes[0].0;
        sizes.retain(|(size, _)| *size != usual && seed % STARTS_PER_ROUND == UNUSUAL_START);
        let nodes = if sizes.is_empty() { usual } else { start.draw.of(&sizes) };
        start.server_cluster_of(nodes);
        start.hosts_as_hard_as_linux();
        if self.system.declaration.has_clients {
            start.background_clients();
        }
        start.survey_start("short run");
        start
    }

    /// Whether a client holds something between its operations. Only those of the workload then go on from there.
    fn has_holding_clients(&self) -> bool {
        let is_plain = |kind| matches!(kind, Kind::Register | Kind::Counter | Kind::Transactions);
        !self.system.declaration.workloads().iter().all(|workload| is_plain(workload.kind()))
    }

    fn background_clients(&mut self) {
        self.scenario.operations.skips_backlog = !self.system.declaration.workloads().is_empty();
        let unit = self.election_timeouts(1).0;
        let (clients, pause) = if self.has_holding_clients() { (3, unit / 5) } else { (2, unit / 2) };
        self.scenario.workload = Some(Workload {
            clients,
            think_time: Distribution::Uniform { min: Span::ZERO, max: whole_micros(Span(pause)) },
            // With the longest, an update waits for the end of an election.
            attempt_timeout: whole_micros(Span(unit / [2, 4, 1][self.seed as usize % 3])),
            operation_timeout: self.election_timeouts(2),
            misdirected: Ppm::new(300_000),
            keys: 2,
            ..Workload::default()
        });
    }

    fn short_run(&mut self) {
        self.await_start_and_recovery();
        self.fault_points_at_random();
        self.scenario.fault_points.retain(|rule| rule.name != STALL);
        self.hosts_as_hard_as_linux();
        if self.strikes_a_service() {
            return;
        }
        let window = self.take_turn();
        self.cast_roles(window);
        // A node that refuses its disk stays down.
        self.scenario.liveness.check = window != DamagedDisk;
        self.choose_operations();
        // Other writes can hide a loss, and an idle cluster has bugs of its own.
        let stop = (!self.has_holding_clients() && (LEADERLESS.contains(&window) || self.draw.one_in(2)))
            .then(|| self.election_timeouts(START));
        self.scenario.workload.iter_mut().for_each(|workload| workload.stop = stop);
        self.schedule.now = self.election_timeouts(START);
        self.open(window);
        let odds = match window {
            File | TornRecord | Start => 1,
            BusyNodes | CatchUp | Command => 2,
            LongOutage | Pair | Relay | BareQuorums | Election => 5,
            _ => 0,
        };
        if odds != 0 && self.draw.one_in(odds * if self.survey.calibration.starts_slowly() { 4 } else { 1 }) {
            self.write_and_restart();
        }
        self.end_at(whole_micros(self.schedule.last_time() + self.beats(1)));
        self.many_stalls_without_clients();
        // Any node may serve a client, so one that is stuck shows only if the quorum needs it.
        self.choose(&[SurvivingQuorum(OneIn(4).only_if(self.scenario.liveness.check))]);
    }

    /// Chooses the leader and the victim, and how far to trust the tour.
    fn cast_roles(&mut self, window: Window) {
        let mut ranking = self.survey.start.ranking.clone();
        if ranking.is_empty() {
            ranking = self.all_nodes();
        }
        // The busiest node need not be the leader, and the tour may then have missed the election.
        let is_doubted =
            !self.survey.start.has_leader && !LEADERLESS.contains(&window) && self.draw.one_in(4);
        if is_doubted {
            ranking.swap(0, self.draw.below(self.scenario.cluster.nodes) as usize);
        }
        if is_doubted || self.survey.start.has_leader {
            self.survey.calibration.failover =
                self.survey.calibration.failover.max(Some(self.election_timeouts(1)));
        }
        let followers = &ranking[1.min(ranking.len() - 1)..];
        self.leader = ranking[0];
        self.victim = if self.draw.one_in(2) { followers[0] } else { self.draw.any_of(followers) };
    }

    /// The window of this seed. A sweep can begin with any round, so each begins with the first turns, which find most. Its other
    /// turns go on from those of the round before.
    fn take_turn(&mut self) -> Window {
        let pairs =
            ORDER.into_iter().filter(|window| self.has_window(*window)).zip(LEADERLESS.into_iter().cycle());
        let order =
            Vec::from_iter(pairs.flat_map(<[Window; 2]>::from).filter(|window| self.has_window(*window)));
        let (round, place) = (self.seed / RUNS_PER_ROUND, self.seed % RUNS_PER_ROUND);
        let window = order[place as usize % order.len()];
        let among =
            |runs: u64| order.iter().cycle().take(runs as usize).filter(|it| **it == window).count() as u64;
        let first_pass = order.len() as u64;
        let earlier =
            if place < first_pass { 0 } else { round * (among(RUNS_PER_ROUND) - among(first_pass)) };
        self.draw.take_turn(earlier + among(place));
        window
    }

    fn has_window(&self, window: Window) -> bool {
        let can_end = !self.allowed_strikes(&Strike::ENDINGS).is_empty();
        let can_lose_a_peer = self.has_peers() && !self.allowed_strikes(&Strike::ALL).is_empty();
        match window {
            Contention => true,
            BriefFaults => self.system.declaration.has_clients || self.has_peers(),
            BusyNodes => can_end,
            LongOutage => self.allows_long_outage(),
            Pair | Election => self.has_peers() && !self.possible(&WHOLE).is_empty(),
            File => !self.file_faults().is_empty(),
            TornRecord => self.works_on_files() && self.system.supports(FaultKind::TearWrite),
            GrowingFile => {
                self.system.declaration.has_machine()
                    && self.system.declaration.has_clients
                    && self.works_on_files()
                    && self.system.supports(FileFault::Crash.kind())
            }
            Start => can_end && self.works_on_files() && !self.start_faults().is_empty(),
            CatchUp => can_lose_a_peer,
            Relay => can_lose_a_peer && 2 < self.peers().len(),
            LateMessages => self.has_peers() && self.allows_late_messages(),
            BareQuorums => {
                self.has_peers()
                    && 2 < self.scenario.cluster.nodes
                    && self.system.supports(FaultKind::Partition)
            }
            Rivalry => self.is_leaderless() && self.has_window(BareQuorums) && self.tolerates_node_loss(),
            DiskSeries => can_end && self.has_window(Rivalry) && self.works_on_files(),
            Command => can_end && self.system.supports(FaultKind::Operate),
            UnsyncedData => !self.survey.start.lacks_syncs && self.allows(Move::KillThenPowerLoss),
            DamagedDisk => self.works_on_files() && self.allows(Move::DamagedDisk),
            LostDisk => self.allows(Move::LostDisk),
            Members => self.can_change_members(),
            WallClock => self.system.supports(FaultKind::WallClockBack),
        }
    }

    fn open(&mut self, window: Window) {
        let strike =
            |script: &mut Self, of: &[Strike]| script.strike_in_turn(of).expect("the system has this window");
        match window {
            BusyNodes => {
                let ending = strike(self, &Strike::ENDINGS);
                self.strikes(ending);
            }
            LongOutage => self.long_outage(),
            Pair => self.pair_of_outages(),
            Contention => self.contention(),
            BriefFaults => self.brief_faults(),
            File => {
                let faults = Vec::from_iter(self.file_faults().into_iter().map(|(row, _)| row));
                let (fault, strike) = self.draw.in_turn(&faults);
                self.fault_at_a_file(fault, strike);
            }
            TornRecord => self.torn_record(),
            GrowingFile => self.growing_file(),
            Start => self.interrupted_start(),
            CatchUp => {
                let backlog = if self.draw.one_in(6) { self.affordable(200) } else { 0 };
                let absence = self.any_strike(&Strike::ALL).expect("the system has this window");
                self.absence_and_return(absence, backlog);
            }
            Relay => self.absences_of_several(),
            Election => self.disturbed_election(),
            LateMessages => self.late_messages(),
            BareQuorums => {
                let endings =
                    [Some(Strike::PowerLoss), None, Some(Strike::PowerLoss), None, Some(Strike::Kill)];
                let ending = self.draw.in_turn(&endings).filter(|ending| self.allows_strike(*ending));
                if self.draw.one_in(2) {
                    self.use_one_key();
                }
                self.bare_quorums(ending);
            }
            Command => {
                let ending = strike(self, &Strike::ENDINGS);
                self.interrupted_commands(ending);
            }
            UnsyncedData => self.kills_and_power_losses(),
            DamagedDisk => {
                self.writes(&self.all_nodes(), self.beats(4), 16);
                self.damaged_disk();
            }
            Rivalry => self.rivalry(),
            DiskSeries => self.series_of_disk_troubles(),
            LostDisk => self.lost_disk(),
            Members => self.change_members(),
            WallClock => self.wrong_clock_and_outage(),
        }
    }
}
