//! A system that ends its process, for `tests/crashes.rs`. The number of nodes selects how, and the variable
//! `SIGNAL` replaces SIGSEGV.
//!
//! With the arguments `test FILE` it runs a `Sweep`, as a test does. Otherwise it is the command line.

use seaworthy_sim::prelude::*;
use std::hint::black_box;
use std::process::{self, Command, ExitCode};

struct Crashing;

impl Replica for Crashing {
    const SYSTEM: &'static str = "crashing";
    const CAPABILITIES: Capabilities = Capabilities::BASIC;

    type Application = Store;
    type Message = ();
    type Write = ();
    type DurableState = ();

    fn boot(boot: &Boot<'_>, _: Instant, (): &(), _: &mut Effects<Self>) -> Self {
        match boot.founders.nodes().count() {
            2 => panic!("an ordinary failure"),
            3 => process::abort(),
            4 => recurse(&[0; 256]),
            5 => process::exit(0),
            // Rust's handler for stack overflows takes the first signal.
            6 => loop {
                let signal = std::env::var("SIGNAL").unwrap_or_else(|_| "SEGV".to_owned());
                // Slim images have no program `kill`, only the shell's own.
                let kill = format!("kill -s {signal} {}", process::id());
                Command::new("sh").args(["-c", &kill]).status().expect("there is a shell");
            },
            _ => {}
        }
        Self
    }

    fn step(&mut self, _: Instant, _: InputOf<Self>, _: &mut Effects<Self>) {}

    fn deadline(&self) -> Instant {
        Instant::NEVER
    }

    fn persist((): &mut (), (): ()) {}
}

fn recurse(frame: &[u8; 256]) {
    if black_box(true) {
        recurse(&black_box(*frame));
    }
    black_box(frame);
}

fn main() -> ExitCode {
    match Vec::from_iter(std::env::args()).as_slice() {
        [_, command, file] if command == "test" => {
            Sweep::<Crashing>::file(file).seeds(7..9).assert_holds();
            ExitCode::SUCCESS
        }
        _ => seaworthy_sim::main::<Crashing>(),
    }
}
