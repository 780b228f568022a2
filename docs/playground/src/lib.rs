//! Runs the simulator for the web page in `site/`, which sends it JSON requests and receives JSON responses.
//!
//! No state is kept between requests, so the page can terminate its worker at any time, either to cancel a run or after
//! a panic. Seeds are passed as strings, because JavaScript numbers can't represent all of them.

// Not `forbid`: Rust counts the declarations of exports and imports as unsafe code.
#![deny(unsafe_code)]

#[cfg(target_family = "wasm")]
mod exports;

use seaworthy_sim::bug_catalogue;
use seaworthy_sim::internal::Link;
use seaworthy_sim::internal::built_in;
use seaworthy_sim::internal::report::{Fingerprint, headline, run_identity};
use seaworthy_sim::internal::{output, shrink, world};
use seaworthy_sim::randomness::Randomness;
use seaworthy_sim::report::{Cutoff, Verdict};
use seaworthy_sim::run::Simulator;
use seaworthy_sim::scenario::{Scenario, SystemDescription};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::error::Error;
use std::num::NonZeroUsize;

/// The name of the scenario in diagnostics.
const FILE: &str = "scenario.json";

/// The recording of a longer run could use up the memory of a browser's tab.
const DRAWN_STEPS_MAX: u64 = 250_000;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Request {
    /// The schema and the injected bugs.
    Catalogue {},
    /// The scenario that the swarm draws for a seed.
    Swarm { seed: String },
    /// The errors and warnings of a scenario.
    Check { scenario: String },
    /// A scenario in the layout of the command line.
    Format { scenario: String },
    /// Whether a run fails, and its fingerprint.
    Judge(Run),
    /// A run as data for the viewer.
    Draw(Run),
    /// The smallest run with the same failure.
    Shrink(Run),
    /// The fragment of a link to a run.
    WriteLink(Run),
    /// The run in a link.
    ReadLink { address: String },
}

#[derive(Serialize, Deserialize)]
struct Run {
    scenario: String,
    seed: String,
    fingerprint: Option<Fingerprint>,
}

/// Answers a request. Long work calls `progress` with a line for the user.
///
/// # Errors
/// If the input is not valid. The message is for the user.
pub fn answer(request: &str, progress: fn(&str)) -> Result<String> {
    let answer = match serde_json::from_str(request)? {
        Request::Catalogue {} => catalogue(),
        Request::Swarm { seed } => json!(built_in::generate("swarm", parse_seed(&seed)?).to_short_json()),
        Request::Check { scenario } => check(&scenario),
        Request::Format { scenario } => json!(built_in::parse(FILE, &scenario)?.to_short_json()),
        Request::Judge(run) => run.judge()?,
        // Too large to be built as a `Value` first.
        Request::Draw(run) => return run.draw(),
        Request::Shrink(run) => run.shrink(progress)?,
        Request::WriteLink(Run { scenario, seed, fingerprint }) => {
            json!(Link { scenario, seed: parse_seed(&seed)?, fingerprint }.fragment())
        }
        Request::ReadLink { address } => {
            let Link { scenario, seed, fingerprint } = Link::parse(&address)?;
            json!(Run { scenario, seed: seed.to_string(), fingerprint })
        }
    };
    Ok(answer.to_string())
}

impl Run {
    fn judge(&self) -> Result<Value> {
        let (scenario, seed) = self.parse()?;
        let report = Simulator::default().run(&scenario, seed);
        let fails = report.violation.is_some() || report.verdict == Verdict::Expectation;
        Ok(json!({ "fails": fails, "fingerprint": Fingerprint(report.fingerprint) }))
    }

    fn draw(&self) -> Result<String> {
        let (scenario, seed) = self.parse()?;
        let simulator = Simulator::default();
        let options = world::Options { record: true, max_steps: DRAWN_STEPS_MAX, ..Default::default() };
        let (report, recording) = simulator.run_with(&scenario, Randomness::seeded(seed), seed, options);
        if report.cutoff == Some(Cutoff::Steps) {
            let report = simulator.run(&scenario, seed);
            let ((word, rest), identity) = (headline(&report), run_identity(&report));
            return Err(
                format!("This run is too long to draw here. Its result: {word} {rest}\n{identity}").into()
            );
        }
        Ok(serde_json::to_string(&output::data(&scenario, &report, &recording))?)
    }

    fn shrink(&self, progress: fn(&str)) -> Result<Value> {
        let (scenario, seed) = self.parse()?;
        let options = shrink::Options {
            simulator: &Simulator::default(),
            jobs: NonZeroUsize::MIN,
            candidates: shrink::CANDIDATES.get(),
            stop: &|| false,
            progress: &|now| {
                progress(&format!("{}: {} ({} candidates tried)", now.stage, now.size, now.candidates))
            },
        };
        let shrunk = shrink::shrink(&scenario, seed, &options)?;
        Ok(json!({
            "scenario": shrunk.scenario.to_short_json(),
            "seed": shrunk.seed.to_string(),
            "size": shrunk.size.to_string(),
        }))
    }

    fn parse(&self) -> Result<(Scenario, u64)> {
        Ok((built_in::parse(FILE, &self.scenario)?, parse_seed(&self.seed)?))
    }
}

fn catalogue() -> Value {
    // No checker finds the others within one run.
    let bugs = bug_catalogue::all().filter(|bug| !bug.caught_by.is_empty());
    // `collect` would add a copy of the sorting algorithm to the download.
    let mut descriptions = Map::new();
    descriptions.extend(bugs.map(|bug| (bug.name.into(), bug.wrong.into())));
    json!({ "schema": seaworthy_sim::internal::scenarios::schema(), "bugs": descriptions })
}

fn check(text: &str) -> Value {
    let (Ok((_, found)) | Err(found)) = SystemDescription::default().parse(FILE, text);
    json!({ "errors": found.problems, "text": found.render(false) })
}

fn parse_seed(text: &str) -> Result<u64> {
    text.parse().map_err(|_| format!("a seed is a whole number from 0 to {}", u64::MAX).into())
}
