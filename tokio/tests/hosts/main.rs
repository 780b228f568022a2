//! Programs on simulated hosts. Each is a "bug" of one server, because each server compiles the simulator's world again.

/// Defines a program for each attempt, and `CAUSES`: their names, each with the cause for which its run is undecided.
macro_rules! undecided {
    ($($name:ident: $attempt:expr => $cause:expr,)*) => {
        $(
            pub(crate) async fn $name(_: &Host) -> Result<Transcript, Error> {
                Ok(vec![format!("{:?}", $attempt)])
            }
        )*

        const CAUSES: &[(&str, &str)] = &[$((stringify!($name), $cause)),*];
    };
}

mod suite;
mod disk;
mod runtime;
mod host_faults;
mod guards;
mod hooks;
mod waiting;
mod limits;
mod libraries;
mod workloads;
mod documentation;
#[path = "../../starter/lib.rs"]
#[allow(unreachable_pub, clippy::iter_over_hash_type, reason = "it is the crate of a user")]
mod starter;

use seaworthy_sim::report::{RunReport, Verdict};
use seaworthy_sim::{NoClients, ServerDesign, Sweep, System};
use seaworthy_tokio::server::{Error, Failure, Host, Node, Process, Server};
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Mutex;

/// What a program has seen, in order.
type Transcript = Vec<String>;

type Program = for<'a> fn(&'a Host) -> Pin<Box<dyn Future<Output = Result<Transcript, Error>> + 'a>>;

/// The transcripts of the programs that have ended, by name and node.
static TRANSCRIPTS: Mutex<BTreeMap<(&str, u64), Transcript>> = Mutex::new(BTreeMap::new());

macro_rules! programs {
    ($($module:ident::$name:ident),* $(,)?) => {
        const NAMES: &[&str] = &[$(stringify!($name)),*];
        const PROGRAMS: &[Program] = &[$(|host| Box::pin($module::$name(host))),*];
    };
}

programs! {
    suite::interpreter, disk::files_across_a_crash, disk::small_disk,
    runtime::random_choices, runtime::long_sleep, runtime::busy_wait, runtime::panicking_task, runtime::failing_start,
    runtime::graceful_stop, runtime::cores, runtime::shared_counter, runtime::panic_in_first_run,
    guards::std_socket, guards::tokio_socket, guards::std_lookup, guards::std_thread, guards::tokio_file,
    guards::std_file, guards::std_sleep, guards::subprocess, guards::c_open, guards::c_openat, guards::c_stat,
    guards::c_syscall, guards::direct_open, guards::direct_statx, guards::path_exists, guards::std_read, guards::std_list,
    guards::std_directory, guards::relative_path, guards::indirect_path, guards::simulated_file, guards::unknown_call,
    guards::real_input,
    hooks::silent_hook, hooks::exiting_hook, hooks::late_hook, hooks::default_hook, hooks::chained_hook,
    hooks::unchained_hook, hooks::hook_with_a_channel, hooks::confused_kernel,
    waiting::blocking_recv, waiting::block_on, waiting::std_channel, waiting::std_channel_with_timeout,
    waiting::condition_variable, waiting::condition_variable_with_timeout, waiting::clock_loop, waiting::sleeping_loop,
    waiting::endless_loop, waiting::block_on_in_a_task,
    limits::growing_file, limits::rewritten_file, limits::flood_of_lines, limits::huge_hole,
    libraries::health_check,
    host_faults::large_message, host_faults::used_port, host_faults::unheard_datagrams, host_faults::lease_by_timer,
    host_faults::lease_by_clock, host_faults::two_clocks, host_faults::second_attempt, host_faults::first_start_panics,
    host_faults::synced_file, host_faults::cancelled_writes,
}

#[derive(Default)]
struct Programs;

impl Server for Programs {
    const NAME: &'static str = "programs";
    const BUGS: &'static [&'static str] = NAMES;

    type Application = NoClients;

    fn server_design() -> ServerDesign {
        let design = ServerDesign::new().disk_size(16 << 20).operator_command("greet");
        if std::env::var_os(host_faults::DECLARES).is_some() {
            design.supervised().survives_lost_disk()
        } else {
            design
        }
    }

    async fn start(&self, host: &Host) -> Result<(), Error> {
        let (name, program) = NAMES.iter().zip(PROGRAMS).find(|(name, _)| host.has_bug(name)).unwrap();
        host.fact("the program", name);
        let transcript = program(host).await?;
        TRANSCRIPTS.lock().unwrap().insert((name, host.node().id()), transcript);
        Ok(())
    }

    async fn perform(&self, _: &Host, _: Node, (): ()) -> Result<(), Failure> {
        unreachable!("it has no clients")
    }

    async fn operate(&self, _: &Host, node: Node, command: &str) -> Result<(), Error> {
        let socket = seaworthy_tokio::net::UdpSocket::bind("0.0.0.0:0").await?;
        socket.send_to(command.as_bytes(), node.address(7)).await?;
        Ok(())
    }
}

/// Two nodes run a program for two hours. `timeline` has the events.
fn scenario(program: &str, timeline: &str) -> String {
    format!(
        r#"{{"name": "test", "claim": "A test.", "duration": "7200s", "cluster": {{"nodes": 2}}, "injected": ["{program}"],
            "liveness": {{"check": false}}, "timeline": [{timeline}]}}"#
    )
}

fn run(program: &str, seed: u64) -> RunReport {
    let simulator = System::<Process<Programs>>::new().simulator();
    simulator.run(&simulator.system().parse("test", &scenario(program, "")).unwrap().0, seed)
}

/// Returns the report as text. Its place must be the program, or a line of these tests.
#[track_caller]
fn assert_undecided(program: &str, cause: &str) -> String {
    let report = run(program, 0);
    let text = format!("{report:?}");
    assert_eq!(report.verdict, Verdict::Cutoff, "{program}: {text}");
    assert!(text.contains(&format!("needs what cannot be simulated: {cause}")), "{program}: {text}");
    assert!(text.contains(&format!("::{program}")) || text.contains("tests/hosts/"), "{program}: {text}");
    text
}

/// Runs the current test in a new process with these variables, and calls `body` only there.
fn in_own_process(variables: &[(&str, &str)], body: impl FnOnce()) {
    const IS_CHILD: &str = "TEST_IN_OWN_PROCESS";
    if std::env::var_os(IS_CHILD).is_some() {
        return body();
    }
    let mut command = std::process::Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", std::thread::current().name().unwrap()]);
    let out = tempfile::tempdir().unwrap();
    command.envs(variables.iter().copied()).env(IS_CHILD, "1").env("SEAWORTHY_OUT", out.path());
    let output = command.output().unwrap();
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success() && text.contains("1 passed"), "{}\n{text}", output.status);
}

fn take_transcripts(program: &'static str) -> [Transcript; 2] {
    let transcripts = [1, 2].map(|node| TRANSCRIPTS.lock().unwrap().remove(&(program, node)));
    transcripts.map(|transcript| transcript.expect("the program has ended"))
}

/// Runs a program, asserts that the run passes, and returns both nodes' transcripts.
fn transcripts(program: &'static str, seed: u64) -> [Transcript; 2] {
    let report = run(program, seed);
    assert_eq!(report.verdict, Verdict::Ok, "{report:?}");
    take_transcripts(program)
}

/// Like `transcripts`, with a timeline, which may include events that only a server has.
fn transcripts_with(program: &'static str, timeline: &str) -> [Transcript; 2] {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("test.json");
    std::fs::write(&file, scenario(program, timeline)).unwrap();
    Sweep::<Process<Programs>>::file(file).seeds(0..1).assert_holds();
    take_transcripts(program)
}
