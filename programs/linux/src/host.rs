//! Starts a host. It answers `hello`, and connects a kernel to a driver when it receives `start`.

use crate::blocks::describe_code;
use crate::driver::{Driver, Launch};
use crate::emulator;
use crate::io;
use crate::kernel::Kernel;
use crate::outcome::Stop;
use crate::real::{confinement, heap, turns, vdso};
use crate::simulator::checkpoints;
use crate::simulator::connection::Connection;
use crate::simulator::output::Ending;
use crate::simulator::protocol::{CheckpointRequest, Input, InputKind, Inspect, Start};
use seaworthy_wire::inspection::Order;
use seaworthy_wire::platform::{EXPLAINED_FAILURE, rejection};
use serde_json::json;
use std::process::ExitCode;

/// Runs the host until the simulator closes its input. It refuses a process with threads, or with another allocator.
///
/// Call it first in `main`: programs replace the memory at low addresses, where a static may have put its blocks.
pub fn main() -> ExitCode {
    if let Err(error) = heap::share() {
        return match heap::explain_address_limit() {
            Some(explanation) => fail(&explanation),
            None => reject_machine(error),
        };
    }
    confinement::leave_addresses_of_programs();
    let launch = match Launch::of(std::env::args_os().skip(1).collect()) {
        Ok(launch) => launch,
        Err(error) => return fail(&error),
    };
    // Before `hello`, so that a machine which cannot run programs fails at once and not in each run.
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
    let mut connection = Connection::default();
    let (mut orders, mut script, mut simulator_traps) = (Vec::new(), None, false);
    let mut start: Start = loop {
        connection.receive();
        match connection.parse::<Input>().kind {
            InputKind::Start => break connection.parse(),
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
            InputKind::Checkpoint => {
                let request: CheckpointRequest = connection.parse();
                simulator_traps = request.simulator_traps;
                let result = checkpoints::launch(&request);
                checkpoints::answer(&mut connection, result);
            }
            InputKind::Request | InputKind::Other => connection.send_value(&json!({})),
        }
    };
    // The simulator names a role for a client too.
    if crate::machine::OPERATOR <= start.node {
        start.role.clear();
    }
    let driver: &Driver = Box::leak(Box::default());
    let (machine, stall_points) =
        (launch.machine(&start), launch.commands.stall_points(launch.commands.role_of_host(start.node)));
    let mut kernel = Box::new(Kernel::new(&start, machine, stall_points, driver, clock, connection));
    if simulator_traps {
        kernel.processor.trap_cpuid();
    }
    orders.into_iter().for_each(|order| kernel.on_inspect(order));
    kernel.meet_faults_of_start(&start);
    match io::locate_inputs(&mut kernel, &launch.commands)
        .and_then(|()| io::start(&mut kernel, &start, &launch.commands))
    {
        Ok(()) => driver.start(&mut kernel, &start, launch.commands, script),
        Err(_) if kernel.output.has_ended() => {}
        Err(Stop::Unsupported(text)) => kernel.output.end(Ending::Unsupported(text)),
        Err(stop) => kernel.output.end(Ending::Unsupported(format!("the host cannot start: {stop:?}"))),
    }
    drop(start);
    turns::take_turns(kernel, Kernel::run)
}

/// Under an emulator, whichever check fails first is only a symptom, so the user is told about the emulator instead.
fn reject_machine(error: String) -> ExitCode {
    fail(&rejection(&emulator::explanation().unwrap_or(error)))
}

fn fail(error: &str) -> ExitCode {
    eprintln!("error: {error}");
    ExitCode::from(EXPLAINED_FAILURE)
}
