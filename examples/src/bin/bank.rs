//! `bank sweep` and the other commands simulate the application; `bank server …` runs it for real.

use seaworthy_examples::{bank, simulate_or_serve};

fn main() -> std::process::ExitCode {
    simulate_or_serve("bank", bank::system())
}
