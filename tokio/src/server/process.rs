//! Adapts a tokio [`Server`] to the simulator's [`Replica`] trait. A [`Process`] is one start of a host: it passes inputs
//! to the host's tasks, and turns what they do into effects.

use super::host::{Host, MemberChange, Node, Shared, Statements};
use super::subscription::Subscriber;
use super::{Failure, Server, with_causes, workloads};
use crate::environment::{self, Ending};
use crate::event_loop::EventLoop;
use crate::kernel::SharedKernel;
use seaworthy_sim::host::{Call, HostCalls, HostEvent, Server as HostServer, host_of, runtime};
use seaworthy_sim::internal::catch_panic;
use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::{ReplyOf, Runtime};
use std::any::Any;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::task::spawn_local;

/// The revision of the server protocol that this crate implements.
const REVISION: u32 = 3;

/// The system under test that runs the server `S`, as in `System::<Process<S>>::new()`.
pub struct Process<S: Server> {
    /// The server and its runtime, or `None` if they failed to start, which ends the run.
    running: Option<Running<S>>,
    host: Host,
    /// The replies of finished client operations, until the end of the step.
    replies: Rc<RefCell<Replies<S>>>,
    subscriber: Rc<Subscriber>,
    deadline: Instant,
    leads: bool,
    state_text: Option<String>,
}

type Replies<S> = Vec<(Token, ReplyOf<Process<S>>)>;

struct Running<S> {
    event_loop: EventLoop,
    server: Rc<S>,
}

impl<S: Server> Process<S> {
    /// Looks at the server between its steps. `look` must change nothing, and make no `HashMap`: the fuzzer looks more
    /// often than a replay, and each new map changes the order of all later ones.
    pub fn inspect<T>(&self, look: impl FnOnce(&S) -> T) -> T {
        let Running { event_loop, server } = self.running.as_ref().expect("the run has not ended");
        event_loop.enter(|| look(server)).expect("the function that `inspect` calls must not wait or fail")
    }

    /// Takes one step: calls `begin` inside the runtime, runs the tasks until they all wait, and collects their effects.
    fn run(&mut self, now: Instant, effects: &mut Effects<Self>, begin: impl FnOnce(&Rc<S>, &Host)) {
        let Some(Running { event_loop, server }) = &self.running else { return };
        let next_timer = event_loop.step(Duration::from_nanos(now.0), || begin(server, &self.host));
        let next_timer = next_timer.and_then(|time| u64::try_from(time.as_nanos()).ok());
        self.deadline = next_timer.map_or(Instant::NEVER, Instant);
        let Node(host_id) = self.host.node();
        let is_node = host_id.node().is_some();
        if is_node && environment::abandoned().is_none() {
            // Do this even if the run isn't being recorded, so that both kinds of run create the same hash maps.
            (self.leads, self.state_text) =
                event_loop.enter(|| (server.leads(), server.state_text())).unwrap_or_default();
        }
        let ending = event_loop.take_ending();
        // What the step did counts even if the server panicked, but not if the simulation itself failed.
        if let None | Some(Ending::Panic(_)) = ending {
            let Statements { marks, facts } = std::mem::take(&mut *self.host.statements());
            marks.into_iter().for_each(|name| effects.mark(name));
            facts.into_iter().for_each(|(key, value)| effects.fact(key, format_args!("{value}")));
            effects.replies.append(&mut self.replies.borrow_mut());
            self.host.0.kernel.lock().calls.take().for_each(|call| effects.call(call));
        }
        if let Some(ending) = ending {
            effects.call(last_call(ending));
        }
    }
}

impl<S: Server> Running<S> {
    fn new(kernel: SharedKernel, seed: u64, now: Instant, wall_offset: i64) -> Result<Self, Ending> {
        let event_loop = catch_panic(|| EventLoop::new(kernel, seed, Duration::from_nanos(now.0)))
            .map_err(|panic| Ending::InternalError(panic.to_string()))?
            .map_err(Ending::Refusal)?;
        event_loop.set_wall_offset(wall_offset);
        match event_loop.enter(|| Rc::new(S::default())) {
            Some(server) => Ok(Self { event_loop, server }),
            None => Err(event_loop.take_ending().expect("code that does not return has an ending")),
        }
    }
}

impl<S: Server> Replica for Process<S> {
    const SYSTEM: &'static str = S::NAME;
    const RUNTIME: Runtime = runtime::<Self>();
    const CAPABILITIES: Capabilities = S::CAPABILITIES;
    const BUGS: &'static [&'static str] = S::BUGS;
    const MARKS: &'static [&'static str] = S::MARKS;
    // The standard library and `rand` draw their seeds once per thread.
    const NEEDS_NEW_THREAD: bool = true;

    type Application = S::Application;
    type Message = ();
    type Write = ();
    type DurableState = ();

    fn design() -> Design {
        S::design().server(S::server_design().revision(REVISION))
    }

    fn guarantees() -> Guarantees<Self> {
        S::guarantees()
    }

    fn boot(boot: &Boot<'_>, now: Instant, (): &(), effects: &mut Effects<Self>) -> Self {
        let start = host_of(boot).expect("it is a server");
        let nodes = start.nodes.clone();
        let members = if start.members.is_empty() { &start.nodes } else { &start.members };
        let kernel = SharedKernel::new(start, nodes.clone(), Duration::from_nanos(now.0));
        let host = Host(Arc::new(Shared {
            kernel: kernel.clone(),
            node: Node(start.id),
            nodes: nodes.into_iter().map(Node).collect(),
            members: members.iter().copied().map(Node).collect(),
            joins: start.joins,
            bugs: boot.injected.to_vec(),
            is_old_version: boot.is_old_version(),
            handles_signal: false.into(),
            signal: Default::default(),
            statements: Default::default(),
        }));
        let started = catch_panic(|| kernel.lock().mount(start))
            .map_err(|panic| Ending::InternalError(panic.to_string()))
            .and_then(|()| Running::new(kernel, boot.config.seed, now, start.wall_offset));
        let running = match started {
            Ok(running) => Some(running),
            Err(ending) => {
                effects.call(last_call(ending));
                None
            }
        };
        let mut process = Self {
            running,
            host,
            replies: Rc::default(),
            subscriber: Rc::default(),
            deadline: Instant::NEVER,
            leads: false,
            state_text: None,
        };
        process.run(now, effects, |server, host| {
            // The host of a client or the operator has no main task.
            if start.id.node().is_some() {
                spawn_local(main(Rc::clone(server), host.clone()));
            }
        });
        process
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        if let Input::Timeout = input {
            self.run(now, effects, |_, _| ());
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist((): &mut (), (): ()) {}

    fn view(&self, view: &mut View) {
        view.role = if self.leads { Role::Leader } else { Role::Follower };
    }

    fn state_text(&self) -> Option<String> {
        self.state_text.clone()
    }
}

impl<S: Server> HostServer for Process<S> {
    fn on_host_events(&mut self, now: Instant, events: Vec<HostEvent>, effects: &mut Effects<Self>) {
        for event in &events {
            if let (HostEvent::WallClock { offset }, Some(running)) = (event, &self.running) {
                running.event_loop.set_wall_offset(*offset);
            }
        }
        let are_timers_late = matches!(events.first(), Some(HostEvent::LateTimers));
        self.run(now, effects, |server, host| {
            for event in events {
                match event {
                    HostEvent::Terminate if host.0.handles_signal.load(Relaxed) => _ = host.0.signal.set(()),
                    HostEvent::Terminate => host.exit("it does not handle the signal"),
                    HostEvent::Operate { command, to } => {
                        spawn_local(operate(Rc::clone(server), host.clone(), Node(to), command));
                    }
                    HostEvent::ChangeMembers { id, step, node, to, members } => {
                        let members = members.into_iter().map(Node).collect();
                        let change = MemberChange { step, node: Node(node), to: Node(to), members };
                        spawn_local(change_members(Rc::clone(server), host.clone(), id, change));
                    }
                    event => host.0.kernel.lock().handle(event),
                }
            }
            // tokio fires timers whenever it polls for I/O. Waking these tasks now lets them, and any that they wake, run first.
            if are_timers_late {
                host.0.kernel.wake_tasks();
            }
        });
    }

    fn perform(
        &mut self,
        now: Instant,
        node: NodeId,
        token: Token,
        request: Request<<S::Application as Application>::Command>,
        effects: &mut Effects<Self>,
    ) {
        let Operation::Command(command) = request.operation else { unreachable!("a server has no sessions") };
        let node = Node(node.into());
        let replies = Rc::clone(&self.replies);
        let subscriber = Rc::clone(&self.subscriber);
        self.run(now, effects, |server, host| {
            // The subscriber answers the commands about a subscription. The application is generic, so that takes downcasts.
            let workload_command = (&command as &dyn Any).downcast_ref::<workloads::Command>();
            if let Some(entries) =
                workload_command.and_then(|command| subscriber.carry_out(server, host, node, command))
            {
                spawn_local(async move {
                    let answer: Box<dyn Any> = Box::new(workloads::Answer::Entries(entries.await));
                    let answer = *answer.downcast().expect("the commands of `Workloads` have its answers");
                    replies.borrow_mut().push((token, Ok(Outcome::Answer(answer))));
                });
                return;
            }
            let server = Rc::clone(server);
            let host = host.clone();
            spawn_local(async move {
                let reply = reply_to(&*server, &host, node, command).await;
                replies.borrow_mut().push((token, reply));
            });
        });
    }
}

impl<S: Server> Drop for Process<S> {
    /// Drops the server inside its runtime, because its destructors may need tokio and the simulated clock.
    fn drop(&mut self) {
        match self.running.take() {
            Some(Running { server, .. }) if environment::abandoned().is_some() => std::mem::forget(server),
            Some(Running { event_loop, server }) => _ = event_loop.enter(|| drop(server)),
            None => {}
        }
    }
}

/// Returns the call that tells the simulator why the host has ended.
fn last_call(ending: Ending) -> Call {
    match ending {
        Ending::Panic(text) => Call::Panic { text },
        Ending::Refusal(text) => Call::Unsupported { text },
        Ending::InternalError(text) => Call::InternalError { text },
    }
}

/// The main task of a node.
async fn main<S: Server>(server: Rc<S>, host: Host) {
    match server.start(&host).await {
        Err(error) => host.exit(format_args!("`start` has failed: {}", with_causes(&error))),
        Ok(()) if host.0.signal.initialized() => host.exit("`start` has returned"),
        Ok(()) => {}
    }
}

/// Performs a client's operation, and converts the result for the simulator.
async fn reply_to<S: Server>(
    server: &S,
    host: &Host,
    node: Node,
    command: <S::Application as Application>::Command,
) -> ReplyOf<Process<S>> {
    let is_read = S::Application::is_read(&command);
    match server.perform(host, node, command).await {
        Ok(answer) => Ok(Outcome::Answer(answer)),
        Err(Failure { is_refused, text }) => {
            host.note(format_args!("its operation at {node} has failed: {text}"));
            // The simulator takes `NotLeader` to mean that the operation had no effect.
            let had_no_effect = is_refused || is_read;
            Err(if had_no_effect {
                Refusal::NotLeader { leader: None }
            } else {
                Refusal::Unknown { leader: None }
            })
        }
    }
}

async fn operate<S: Server>(server: Rc<S>, host: Host, node: Node, command: String) {
    if let Err(error) = server.operate(&host, node, &command).await {
        host.note(format_args!("{command} at {node} has failed: {}", with_causes(&error)));
    }
}

async fn change_members<S: Server>(server: Rc<S>, host: Host, id: u64, change: MemberChange) {
    let MemberChange { step, node, to, .. } = change;
    let result = server.change_members(&host, change).await;
    if let Err(error) = &result {
        host.note(format_args!("the step {step:?} for {node} at {to} has failed: {}", with_causes(error)));
    }
    host.call(Call::MembersChanged { id, done: result.is_ok() });
}
