//! `lock sweep` and the other commands simulate the application; `lock server …` runs it for real.

use seaworthy_examples::{lock, simulate_or_serve};

fn main() -> std::process::ExitCode {
    simulate_or_serve("lock", lock::system())
}
