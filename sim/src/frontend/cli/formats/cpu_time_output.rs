//! Where the CPU time of a sweep went, and what to change if one part has taken most of it.
#![allow(clippy::float_arithmetic, reason = "no run sees these times")]

use super::rows::wrapped_row;
use crate::frontend::cli::terminal::output::{FAINT, Output, note};
use crate::simulator::cpu_part::{CpuPart, CpuSeconds};
use std::io;

pub(crate) fn print(output: &mut Output, seconds: &CpuSeconds) -> io::Result<()> {
    rows(seconds).iter().try_for_each(|(title, parts)| wrapped_row(output, FAINT, title, parts.iter()))
}

/// Like `print`, but writes to stderr, for use with a machine-readable format.
pub(crate) fn print_as_note(seconds: &CpuSeconds) {
    rows(seconds).iter().for_each(|(title, parts)| note(format_args!("{title} {}", parts.join(" "))));
}

/// Each as its title, and the parts between which a line may break.
pub(super) fn rows(seconds: &CpuSeconds) -> Vec<(String, Vec<String>)> {
    let total: f64 = seconds.values().sum();
    let share = |(part, own): (&CpuPart, &f64)| format!("{} {:.0}%,", words(*part).0, 100.0 * own / total);
    let mut shares = Vec::from_iter(seconds.iter().filter(|(_, own)| 0.0 < **own).map(share));
    let Some(last) = shares.last_mut() else { return Vec::new() };
    last.pop();
    let advice = seconds.iter().find(|(_, own)| total < 2.0 * **own).and_then(|(largest, _)| {
        let (name, advice) = words(*largest);
        (!advice.is_empty())
            .then(|| (format!("  {name} take the most:"), advice.split(' ').map(str::to_owned).collect()))
    });
    [(format!("CPU time {total:.1}s:"), shares)].into_iter().chain(advice).collect()
}

/// The name of a part, and how to make it smaller, if the user can.
fn words(part: CpuPart) -> (&'static str, &'static str) {
    match part {
        CpuPart::Nodes => (
            "nodes",
            "this is the server's own work. Shorten its timeouts along with `timeouts`, and switch off its metrics, debug logs \
             and busy waiting.",
        ),
        CpuPart::Starts => (
            "starts",
            "a longer sweep shares each start among more runs. Give your own scenarios a `shared_start`, and let `install` \
             copy prepared files.",
        ),
        CpuPart::Restarts => (
            "restarts",
            "move work from `start` to `install`, make the server's caches and preallocated files smaller, and give a JVM a \
             class data sharing archive.",
        ),
        CpuPart::Clients => ("clients", ""),
        CpuPart::Commands => (
            "clients",
            "replace commands in `operations` with requests (see `explain programs`), or with a `client` that starts quickly and keeps \
             its connections.",
        ),
        CpuPart::Probes => (
            "probes",
            "use programs that start quickly in `value` and `properties`. If `leads` is a command, write it as a request \
             (see `explain programs`).",
        ),
        CpuPart::Reruns => (
            "reruns",
            "Seaworthy repeats runs to explain failures and to check determinism. To search longer, rule out a known failure with `unsupported_faults` \
             or --without, and leave out --verify-determinism.",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frontend::cli::terminal::output::tests::printed;

    #[test]
    fn only_a_part_with_more_than_half_gets_advice() {
        let text =
            |part, seconds| printed(|output| print(output, &[(CpuPart::Nodes, 1.0), (part, seconds)].into()));
        assert_eq!(text(CpuPart::Commands, 1.0), "CPU time 2.0s: nodes 50%, clients 50%\n");
        assert_eq!(text(CpuPart::Clients, 3.0), "CPU time 4.0s: nodes 25%, clients 75%\n");
        assert!(
            text(CpuPart::Commands, 3.0).contains("clients 75%\n  clients take the most: replace commands")
        );
    }
}
