//! The entry point of a host process. It answers the simulator's `hello`, and connects a new kernel to the driver when
//! it receives `start`. After `reset`, it waits for the next `start`.

use crate::blocks::describe_code;
use crate::driver::{Driver, Launch};
use crate::emulator;
use crate::io;
use crate::kernel::{Kernel, Lasting};
use crate::outcome::Stop;
use crate::real::checkpointing::Side;
use crate::real::turns::Handover;
use crate::real::{confinement, heap, turns, vdso};
use crate::simulator::checkpoints;
use crate::simulator::connection::Connection;
use crate::simulator::output::Ending;
use crate::simulator::protocol::{CheckpointRequest, Input, InputKind, Inspect, Start};
use rustix::io::Errno;
use seaworthy_wire::inspection::Order;
use seaworthy_wire::platform::{EXPLAINED_FAILURE, rejection};
use serde_json::json;
use std::process::ExitCode;

const STARTED: &str = "the turns begin after `start`";

/// Runs the host until the simulator closes its input. It fails in a process with threads, or with another allocator.
///
/// Call it first in `main`, because programs replace the memory at low addresses, where a static may have allocated.
pub fn main() -> ExitCode {
    if let Err(error) = heap::share() {
        return match heap::explain_address_limit() {
            Some(explanation) => fail(&explanation),
            None => reject_machine(error),
        };
    }
    confinement::leave_addresses_of_programs();
    let launch = match Launch::of_this_process() {
        Ok(launch) => launch,
        Err(error) => return fail(&error),
    };
    // Do this before `hello`, so that a machine that can't run programs fails at once instead of in every run.
    if let Err(error) = confinement::confine() {
        return reject_machine(error);
    }
    let clock = match vdso::install() {
        Ok(clock) => clock,
        Err(error) => return fail(&format!("the host cannot map its clock: {error}")),
    };
    std::panic::set_hook(Box::new(|panic| {
        let text = format!("the Linux host has {panic}\n{}", std::backtrace::Backtrace::capture());
        turns::abandon(format!("{}\n", json!({"internal_error": text})).as_bytes());
    }));
    let mut lasting = Lasting::new(clock);
    let preparation = await_start(&launch, &mut lasting.connection, true);
    let mut host = Box::new(Host { driver: Box::leak(Box::default()), kernel: None });
    host.start(launch, preparation, lasting);
    turns::take_turns(host, Host::run)
}

struct Host {
    driver: &'static Driver,
    /// `None` until `start`.
    kernel: Option<Kernel>,
}

/// Everything that the simulator sends up to and including `start`.
struct Preparation {
    start: Start,
    orders: Vec<Order>,
    script: Option<String>,
    simulator_traps: bool,
}

impl Host {
    fn run(&mut self, mut checkpointed: Option<Result<Side, Errno>>) -> Handover {
        loop {
            if let Some(handover) = self.kernel.as_mut().expect(STARTED).run(checkpointed.take()) {
                return handover;
            }
            let mut lasting = self.kernel.take().expect(STARTED).end();
            self.driver.reset();
            lasting.connection.send_value(&json!({}));
            let launch = Launch::of_this_process().expect("it has been read before");
            let preparation = await_start(&launch, &mut lasting.connection, false);
            self.start(launch, preparation, lasting);
        }
    }

    fn start(&mut self, launch: Launch, preparation: Preparation, lasting: Lasting) {
        let Preparation { mut start, orders, script, simulator_traps } = preparation;
        // The simulator also names a role for clients, but only nodes have one.
        if crate::machine::OPERATOR <= start.node {
            start.role.clear();
        }
        let machine = launch.machine(&start);
        let stall_points = launch.commands.stall_points(launch.commands.role_of_host(start.node));
        let kernel = self.kernel.insert(Kernel::new(&start, machine, stall_points, self.driver, lasting));
        if simulator_traps {
            kernel.processor.trap_cpuid();
        }
        orders.into_iter().for_each(|order| kernel.on_inspect(order));
        kernel.meet_faults_of_start(&start);
        kernel.prepare_memory_limit();
        let started = io::locate_inputs(kernel, &launch.commands)
            .and_then(|()| io::start(kernel, &start, &launch.commands));
        match started {
            Ok(()) => self.driver.start(kernel, &start, launch.commands, script),
            Err(_) if kernel.output.has_ended() => {}
            Err(Stop::Unsupported(text)) => kernel.output.end(Ending::Unsupported(text)),
            Err(stop) => kernel.output.end(Ending::Unsupported(format!("the host cannot start: {stop:?}"))),
        }
    }
}

/// Answers the simulator's messages until `start` arrives. `is_blank` means that the host has never started, so it can
/// be checkpointed without a kernel.
fn await_start(launch: &Launch, connection: &mut Connection, is_blank: bool) -> Preparation {
    let mut orders = Vec::new();
    let mut script = None;
    let mut simulator_traps = false;
    loop {
        connection.receive();
        match connection.parse::<Input>().kind {
            InputKind::Start => {
                return Preparation { start: connection.parse(), orders, script, simulator_traps };
            }
            InputKind::Hello => connection.send_value(&launch.hello),
            InputKind::Inspect => {
                match connection.parse::<Inspect>().order {
                    Order::Command(text) => script = Some(text),
                    order => orders.push(order),
                }
                connection.accept_order();
            }
            InputKind::DescribeCode => connection.send_value(&match describe_code(&connection.parse()) {
                Ok(()) => json!({}),
                Err(error) => json!({"error": error.to_string()}),
            }),
            InputKind::Checkpoint if is_blank => {
                let request: CheckpointRequest = connection.parse();
                simulator_traps = request.simulator_traps;
                let result = checkpoints::launch(&request);
                checkpoints::answer(connection, result);
            }
            InputKind::Checkpoint => checkpoints::answer(connection, Err(Errno::NOTSUP)),
            InputKind::Request | InputKind::Reset | InputKind::Other => connection.send_value(&json!({})),
        }
    }
}

/// Under an emulator, whichever check fails first is only a symptom, so the user is told about the emulator instead.
fn reject_machine(error: String) -> ExitCode {
    fail(&rejection(&emulator::explanation().unwrap_or(error)))
}

fn fail(error: &str) -> ExitCode {
    eprintln!("error: {error}");
    ExitCode::from(EXPLAINED_FAILURE)
}
