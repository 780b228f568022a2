//! The report section on a sweep's cost: its speed, where its CPU time went, and what to change if one part took most of it.
#![allow(clippy::float_arithmetic, reason = "no run sees these times")]

use crate::frontend::cli::description::{Block, Section, rate, short_duration, short_number};
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_search::simulator::cpu_part::{CpuPart, CpuSeconds};
use seaworthy_search::sweep::Summary;

/// Builds the section. It is the only one whose content depends on the machine.
pub(crate) fn of_sweep(Summary { speed, tally, cpu_seconds, .. }: &Summary) -> Section {
    let speed = format!(
        "{} in {:.1}s: {} times real time, {} steps/s",
        short_duration(tally.virtual_time),
        speed.wall_seconds,
        rate(speed.virtual_per_wall, grouped),
        rate(speed.steps_per_second, short_number),
    );
    let mut section = cpu_time(cpu_seconds);
    section.blocks.push(Block::text(speed).label("simulated"));
    section
}

pub(crate) fn cpu_time(seconds: &CpuSeconds) -> Section {
    let total: f64 = seconds.values().sum();
    let share = |(part, part_seconds): (&CpuPart, &f64)| {
        let (name, _) = name_and_advice(*part);
        format!("{name} {:.0}%", 100.0 * part_seconds / total)
    };
    let shares = Vec::from_iter(seconds.iter().filter(|(_, part_seconds)| 0.0 < **part_seconds).map(share));
    let more_than_half = seconds.iter().find(|(_, part_seconds)| total < 2.0 * **part_seconds);
    let advice = more_than_half.map(|(largest, _)| {
        let (name, advice) = name_and_advice(*largest);
        Block::prose(advice).label(format!("{name} take the most:"))
    });
    let shares = Block::group(shares.join(", "), advice).label(format!("CPU time {total:.1}s:"));
    Section::new("cost", "Cost", [shares])
}

/// The name of a part, and advice on how to reduce it. The advice is empty if the user can't.
fn name_and_advice(part: CpuPart) -> (&'static str, &'static str) {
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
