//! `queue sweep` and the other commands simulate the application; `queue server …` runs it for real.

use seaworthy_examples::{queue, simulate_or_serve};

fn main() -> std::process::ExitCode {
    simulate_or_serve("queue", queue::system())
}
