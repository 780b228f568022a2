//! A cluster inside the simulator that advances with the wall clock: the same network, disks and checkers as in a
//! simulated run. Everything done at the prompt is recorded as the timeline of a scenario, which reproduces the
//! session.

use super::super::Result;
use super::super::cluster_status::{ServerStatus, leader, no_server};
use super::super::prompt_commands::{Fault, Target};
use crate::client::{ClientError, Failure, refusal_text};
use crate::driver::{FollowerStatus, Status};
use crate::new_file::NewFile;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::Refusal;
use seaworthy_core::types::NodeId;
use seaworthy_sim::internal::RaftReplica;
use seaworthy_sim::internal::built_in::validate;
use seaworthy_sim::internal::history::{ClientId, Completion};
use seaworthy_sim::internal::world::{Options, ReplicaWorld, Stop};
use seaworthy_sim::observation::View;
use seaworthy_sim::randomness::Randomness;
use seaworthy_sim::scenario::model::{Action, Distribution, Scenario, TimelineEvent};
use seaworthy_sim::scenario::scalar::{Ppm, Target as Role};
use seaworthy_sim::time::{Span, Time};
use std::collections::BTreeSet;
use std::io::Write as _;
use std::path::Path;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

/// The simulated client that runs the commands of the prompt.
const CLIENT: u32 = 1;

/// The most servers that a scenario file can have, see [`seaworthy_sim::scenario`]. Servers that are not members from
/// the start are spares: `ADD` can add them.
pub(in super::super) const SERVERS_MAX: u64 = 15;

/// The duration of the scenario while the session runs: ten years.
const UNLIMITED: Span = Span::seconds(10 * 365 * 86_400);

/// How long a command waits for a leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// How often a waiting command polls the simulation.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// How long a command waits at the pace of the wall clock, before virtual time starts to run ahead.
const REAL_WAIT_MAX: Duration = Duration::from_millis(700);
/// How much virtual time each poll skips after that wait.
const SKIPPED_PER_POLL: Duration = Duration::from_millis(200);

/// Actions of the prompt happen at multiples of this time.
const TICK: Span = Span::millis(1);

/// The prompt's side of a simulated cluster, which runs on a thread of its own.
pub(in super::super) struct SimulatedCluster {
    requests: Sender<Request>,
    /// How many servers the scenario has, members and spares.
    servers: u64,
    /// Servers that were removed. Their ids must not be used again.
    retired: BTreeSet<NodeId>,
}

/// How long a command has waited.
struct Wait {
    begun: Instant,
    skipped: Duration,
}

/// A request to the thread of the simulator.
enum Request {
    Execute { command: Command, reply: oneshot::Sender<std::result::Result<Answer, ClientError>> },
    Apply { actions: Vec<Action>, reply: oneshot::Sender<std::result::Result<(), String>> },
    Skip(Duration),
    Status(oneshot::Sender<Vec<ServerStatus>>),
    Scenario(oneshot::Sender<(Scenario, u64)>),
}

/// Sends the answer of a command back to the prompt.
type AnswerSender = oneshot::Sender<std::result::Result<Answer, ClientError>>;

/// Why a request gets no answer after a checker has reported a violation, or the thread has panicked.
const STOPPED: &str = "the simulation has stopped: start the program again";

impl SimulatedCluster {
    /// Starts a cluster with this number of initial members.
    pub(in super::super) fn launch(founders: u64) -> Result<Self> {
        let mut scenario = Scenario::named("session", "A recorded session runs without a violation.");
        scenario.cluster.nodes = founders;
        scenario.cluster.spares = SERVERS_MAX.saturating_sub(founders);
        scenario.duration = UNLIMITED;
        scenario.network.latency = default_latency();
        scenario.network.client_latency = default_latency();
        scenario.disk.sync = default_latency();
        // A short seed, since a user may have to type it.
        let seed = u64::from(getrandom::u32().map_err(|error| error.to_string())?);
        let servers = scenario.cluster.servers();
        let (requests, inbox) = channel();
        thread::Builder::new()
            .name("simulator".to_owned())
            .spawn(move || run_world(&scenario, seed, &inbox))?;
        Ok(Self { requests, servers, retired: BTreeSet::new() })
    }

    pub(in super::super) async fn execute(
        &self,
        command: Command,
    ) -> std::result::Result<Answer, ClientError> {
        // The client asks the leader first. Without a leader it would ask all servers in turn, the spares as well.
        let mut wait = Wait { begun: Instant::now(), skipped: Duration::ZERO };
        while leader(&self.statuses().await).is_none() && wait.begun.elapsed() + wait.skipped < LEADER_TIMEOUT
        {
            tokio::time::sleep(POLL_INTERVAL).await;
            self.skip_if_long(&mut wait);
        }
        let (reply, mut answer) = oneshot::channel();
        self.send(Request::Execute { command, reply });
        loop {
            match tokio::time::timeout(POLL_INTERVAL, &mut answer).await {
                Ok(Ok(answer)) => return answer,
                Ok(Err(_)) => return Err(ClientError::Unknown { reason: STOPPED.to_owned() }),
                Err(_) => self.skip_if_long(&mut wait),
            }
        }
    }

    /// Lets virtual time run ahead once a command has waited for long, which happens when there is no majority.
    fn skip_if_long(&self, wait: &mut Wait) {
        if REAL_WAIT_MAX < wait.begun.elapsed() {
            wait.skipped += SKIPPED_PER_POLL;
            self.send(Request::Skip(SKIPPED_PER_POLL));
        }
    }

    pub(in super::super) async fn statuses(&self) -> Vec<ServerStatus> {
        let (reply, statuses) = oneshot::channel();
        self.send(Request::Status(reply));
        statuses.await.unwrap_or_default()
    }

    /// Applies actions of a scenario now.
    pub(in super::super) async fn apply(&self, actions: Vec<Action>) -> std::result::Result<(), String> {
        let (reply, done) = oneshot::channel();
        self.send(Request::Apply { actions, reply });
        done.await.unwrap_or_else(|_| Err(STOPPED.to_owned()))
    }

    pub(in super::super) async fn snapshot(&self, node: NodeId) -> std::result::Result<(), String> {
        let node = find(&self.statuses().await, Target::Node(node))?;
        self.apply(vec![Action::TakeSnapshot(node)]).await
    }

    /// Records that a server was removed from the cluster.
    pub(in super::super) fn retire(&mut self, node: NodeId) {
        self.retired.insert(node);
    }

    /// Checks that a server exists and was never removed.
    pub(in super::super) fn check_can_be_added(&self, node: NodeId) -> std::result::Result<(), String> {
        if self.retired.contains(&node) {
            return Err(format!("{node} was removed, and its id cannot be used again: ADD a new id"));
        }
        if self.servers < node.get() {
            return Err(format!("{node} does not exist: a simulated cluster has n1 to n{}", self.servers));
        }
        Ok(())
    }

    pub(in super::super) async fn fault(&self, fault: &Fault) -> std::result::Result<(), String> {
        let statuses = self.statuses().await;
        let find = |target| find(&statuses, target);
        let actions = match fault {
            Fault::Crash(target) => vec![Action::Crash(vec![find(*target)?])],
            Fault::Restart(node) => {
                let node = find(Target::Node(*node))?;
                vec![Action::Crash(vec![node]), Action::Restart(vec![node])]
            }
            Fault::Partition(groups) => {
                let group =
                    |nodes: &Vec<NodeId>| nodes.iter().map(|node| find(Target::Node(*node))).collect();
                let groups = groups.iter().map(group).collect::<std::result::Result<_, _>>()?;
                vec![Action::Partition { groups }]
            }
            Fault::Isolate(target) => vec![Action::Isolate(find(*target)?)],
            Fault::Heal => vec![Action::Heal {}, Action::Latency(default_latency()), Action::Loss(Ppm::ZERO)],
            Fault::Delay(delay) if delay.is_zero() => vec![Action::Latency(default_latency())],
            Fault::Delay(delay) => {
                let nanos =
                    u64::try_from(delay.as_nanos()).map_err(|_| "the delay is too long".to_owned())?;
                vec![Action::Latency(Distribution::Constant(Span(nanos)))]
            }
            Fault::Loss(percent) => vec![Action::Loss(Ppm::new(percent * 10_000))],
        };
        self.apply(actions).await
    }

    /// Writes the session to a new scenario file. Returns the command that reproduces it.
    pub(in super::super) async fn save(&self, path: &Path) -> std::result::Result<String, String> {
        let (reply, recorded_scenario) = oneshot::channel();
        self.send(Request::Scenario(reply));
        let (scenario, seed) = recorded_scenario.await.map_err(|_| STOPPED.to_owned())?;
        if let Err(problems) = validate(&scenario) {
            let problems: Vec<String> = problems.iter().map(|problem| problem.message.clone()).collect();
            return Err(format!("this session cannot be saved as a scenario: {}", problems.join("; ")));
        }
        let written = NewFile::create(path).and_then(|mut file| {
            write!(file.draft, "{scenario}")?;
            file.finish()
        });
        written.map_err(|error| format!("cannot create {}: {error}", path.display()))?;
        Ok(format!("seaworthy run {} --seed {seed}", path.display()))
    }

    fn send(&self, request: Request) {
        // If the thread has ended, the reply channel is dropped, and the caller reports that.
        let _ = self.requests.send(request);
    }
}

/// The name of a server in a scenario.
///
/// # Errors
/// The server is not a member, or there is no leader.
fn find(statuses: &[ServerStatus], target: Target) -> std::result::Result<Role, String> {
    match target {
        Target::Leader => match leader(statuses) {
            Some(_) => Ok(Role::Leader),
            None => Err("the cluster has no leader at the moment".to_owned()),
        },
        Target::Node(node) if statuses.iter().any(|(name, _)| *name == node.to_string()) => {
            Ok(Role::Node(node.get()))
        }
        Target::Node(node) => Err(no_server(node)),
    }
}

/// How long messages and syncs take without a fault: about as long as between processes of one machine.
fn default_latency() -> Distribution {
    Distribution::Uniform { min: Span::micros(100), max: Span::micros(300) }
}

/// Runs the simulation until the prompt has ended.
fn run_world(scenario: &Scenario, seed: u64, inbox: &Receiver<Request>) {
    let mut random = Randomness::seeded(seed);
    let options = Options { record: false, check: true, max_steps: u64::MAX, ..Options::default() };
    let mut real_time_world = RealTimeWorld {
        world: ReplicaWorld::new(scenario, &mut random, options),
        scenario,
        seed,
        begun: Instant::now(),
        skipped: Duration::ZERO,
        tick: Time::ZERO,
        timeline: Vec::new(),
        waiting: None,
        end_reason: None,
    };
    loop {
        real_time_world.catch_up();
        match inbox.recv_timeout(real_time_world.time_to_next_event()) {
            Ok(request) => real_time_world.on_request(request),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
    }
}

/// A simulated world whose virtual time follows the wall clock.
///
/// All events before `tick` have been processed. At or after it, only the prompt's actions have been, so they come
/// first at their instant, just as the events of a timeline do.
struct RealTimeWorld<'a> {
    world: ReplicaWorld<'a, RaftReplica>,
    scenario: &'a Scenario,
    seed: u64,
    begun: Instant,
    /// How far virtual time is ahead of the wall clock.
    skipped: Duration,
    /// The virtual time at which the next action of the prompt happens.
    tick: Time,
    timeline: Vec<TimelineEvent>,
    /// Receives the answer of the operation in progress, if there is one.
    waiting: Option<AnswerSender>,
    /// Why the simulation has stopped, such as a violation; `None` while it runs.
    end_reason: Option<String>,
}

impl RealTimeWorld<'_> {
    /// Processes all events that are due by the wall clock.
    fn catch_up(&mut self) {
        let elapsed = u64::try_from((self.begun.elapsed() + self.skipped).as_nanos()).unwrap_or(u64::MAX);
        // Round up, so that the world has started (at time 0) before the first action.
        self.tick = Time(elapsed - elapsed % TICK.0) + TICK;
        while self.end_reason.is_none() && self.world.next_event_at() < self.tick {
            let stepped = self.world.step();
            self.check_result(stepped);
        }
        if self.world.open_operations() == 0 || self.end_reason.is_some() {
            self.answer();
        }
    }

    fn check_result(&mut self, stepped: std::result::Result<(), Stop>) {
        self.end_reason = match stepped {
            Ok(()) => return,
            Err(Stop::Violation(violation)) => {
                Some(format!("VIOLATION {}: {}", violation.property, violation.text()))
            }
            Err(Stop::Missed(_) | Stop::Ended | Stop::Cutoff(_)) => Some(STOPPED.to_owned()),
        };
    }

    fn answer(&mut self) {
        let Some(waiting) = self.waiting.take() else { return };
        let timed_out = || "no server answered in time".to_owned();
        let result = match (&self.end_reason, self.world.last_completion(ClientId(CLIENT))) {
            (Some(end_reason), _) => Err(ClientError::Unknown { reason: end_reason.clone() }),
            (None, Some(Completion::Ok(answer))) => Ok(answer.clone()),
            (None, Some(Completion::Unknown)) => Err(ClientError::Unknown { reason: timed_out() }),
            (None, Some(Completion::Failed)) if self.world.clients.was_too_large(ClientId(CLIENT)) => {
                Err(ClientError::Refused { reason: refusal_text(Refusal::TooLarge) })
            }
            (None, Some(Completion::Failed) | None) => Err(ClientError::Unavailable { reason: timed_out() }),
        };
        // The prompt may have stopped waiting.
        let _ = waiting.send(result);
    }

    /// Wall-clock time until the next event is due, at most a second.
    fn time_to_next_event(&self) -> Duration {
        if self.end_reason.is_some() {
            return Duration::from_secs(1);
        }
        let due = Duration::from_nanos(self.world.next_event_at().0);
        due.saturating_sub(self.begun.elapsed() + self.skipped).min(Duration::from_secs(1))
    }

    fn on_request(&mut self, request: Request) {
        self.catch_up();
        // A reply fails only if the prompt has stopped waiting for it.
        match request {
            Request::Execute { command, reply } => {
                self.waiting = Some(reply);
                let command = command.to_string();
                let node = Some(Role::Leader);
                self.apply(vec![Action::Invoke { client: CLIENT, command, node, stay: false, read: None }]);
            }
            Request::Apply { actions, reply } => {
                self.apply(actions);
                let _ = reply.send(self.end_reason.clone().map_or(Ok(()), Err));
            }
            Request::Skip(time) => self.skipped += time,
            Request::Status(reply) => drop(reply.send(self.statuses())),
            Request::Scenario(reply) => drop(reply.send((self.recorded_scenario(), self.seed))),
        }
    }

    fn apply(&mut self, actions: Vec<Action>) {
        for action in actions {
            if self.end_reason.is_some() {
                return;
            }
            let acted = self.world.apply_action_at(self.tick, &action);
            self.timeline.push(TimelineEvent { at: self.tick - Time::ZERO, action });
            self.check_result(acted);
        }
    }

    /// The status of all members of the cluster.
    fn statuses(&self) -> Vec<ServerStatus> {
        let cluster = &self.scenario.cluster;
        let nodes = (1..=cluster.servers()).map(NodeId::new);
        let views: Vec<(bool, &View)> = nodes.map(|node| self.world.node(node)).collect();
        let members = views.iter().filter(|(up, view)| *up && view.snapshot.is_some());
        let newest = members.max_by_key(|(_, view)| (view.term, view.membership_index));
        let is_member = |node: NodeId| match newest {
            Some((_, view)) => view.membership.contains(node),
            None => node.get() <= cluster.nodes,
        };
        let members = views.iter().filter(|(_, view)| is_member(view.node));
        members
            .map(|(up, view)| {
                let down = || Failure::Unreachable("down".to_owned());
                (view.node.to_string(), if *up { Ok(status(view)) } else { Err(down()) })
            })
            .collect()
    }

    /// The session so far, as a scenario.
    fn recorded_scenario(&self) -> Scenario {
        let duration = self.tick + Span::seconds(1) - Time::ZERO;
        Scenario { duration, timeline: self.timeline.clone(), ..self.scenario.clone() }
    }
}

fn status(view: &View) -> Status {
    let followers = view.followers.iter();
    let followers =
        followers.map(|follower| FollowerStatus { node: follower.node, matched: follower.matched });
    Status {
        id: view.node,
        role: view.role,
        term: view.term,
        leader: view.leader,
        commit: view.commit,
        applied: view.applied,
        last: view.last,
        snapshot: view.snapshot,
        state_hash: view.state_hash,
        keys: None,
        differs_from: Vec::new(),
        membership: (*view.membership).clone(),
        followers: followers.collect(),
    }
}
