//! Programs on simulated hosts. Each is a "bug" of one server, because each server compiles the simulator's world again.

mod like_tokio;
mod runtime;
mod guards;
mod libraries;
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

/// Those of the programs that have ended, by their name and node.
static TRANSCRIPTS: Mutex<BTreeMap<(&str, u64), Transcript>> = Mutex::new(BTreeMap::new());

macro_rules! programs {
    ($($module:ident::$name:ident),* $(,)?) => {
        const NAMES: &[&str] = &[$(stringify!($name)),*];
        const PROGRAMS: &[Program] = &[$(|host| Box::pin($module::$name(host))),*];
    };
}

programs! {
    like_tokio::random_files, like_tokio::tcp_on_loopback, like_tokio::tcp_between_hosts, like_tokio::udp_on_loopback,
    like_tokio::files_across_a_crash, like_tokio::small_disk,
    runtime::random_choices, runtime::long_sleep, runtime::busy_wait, runtime::panicking_task, runtime::failing_start,
    runtime::graceful_stop,
    guards::std_socket, guards::tokio_socket, guards::std_lookup, guards::std_thread, guards::tokio_file,
    guards::std_file, guards::std_sleep, guards::subprocess,
    libraries::health_check,
}

#[derive(Default)]
struct Programs;

impl Server for Programs {
    const NAME: &'static str = "programs";
    const BUGS: &'static [&'static str] = NAMES;

    type Application = NoClients;

    fn server_design() -> ServerDesign {
        ServerDesign::new().disk_size(16 << 20).operator_command("greet")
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

fn take_transcripts(program: &'static str) -> [Transcript; 2] {
    let transcripts = [1, 2].map(|node| TRANSCRIPTS.lock().unwrap().remove(&(program, node)));
    transcripts.map(|transcript| transcript.expect("the program has ended"))
}

/// Those of both nodes, after a run that passes.
fn transcripts(program: &'static str, seed: u64) -> [Transcript; 2] {
    let report = run(program, seed);
    assert_eq!(report.verdict, Verdict::Ok, "{report:?}");
    take_transcripts(program)
}

/// The same with events, which may be those that only a server has.
fn transcripts_with(program: &'static str, timeline: &str) -> [Transcript; 2] {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("test.json");
    std::fs::write(&file, scenario(program, timeline)).unwrap();
    Sweep::<Process<Programs>>::file(file).seeds(0..1).assert_holds();
    take_transcripts(program)
}
