//! A queue of jobs. A worker leases a job, and finishes it before the lease ends, or another worker gets it.
//!
//! `apply` may not read a clock, so the time is part of the command. The workload has a generator, because a worker can
//! only finish with a lease that it got in an answer.

use arbitrary::{Arbitrary, Unstructured};
use seaworthy_sim::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

const CAPACITY: usize = 100;
const LEASE_MILLIS: u64 = 1_000;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Queue {
    jobs: Vec<Job>,
    /// The latest time in any command, so that time never goes back.
    now: u64,
    /// The last id of a job or a lease.
    last_id: u64,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Job {
    id: u64,
    text: String,
    lease: Option<u64>,
    leased_until: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize, Arbitrary)]
pub enum Command {
    Push(String),
    /// Leases the oldest free job. `now` is the time of the worker, in milliseconds.
    Lease {
        now: u64,
    },
    Finish {
        lease: u64,
    },
    Length,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    Pushed {
        job: u64,
    },
    Full,
    Leased {
        lease: u64,
        until: u64,
        text: String,
    },
    Empty,
    Finished {
        job: u64,
    },
    /// The job is finished, or another worker has it.
    LeaseLost,
    Length(usize),
}

impl Application for Queue {
    type Command = Command;
    type Answer = Answer;

    fn apply(&mut self, command: &Command) -> Answer {
        match command {
            Command::Push(_) if self.jobs.len() == CAPACITY => Answer::Full,
            Command::Push(text) => {
                self.last_id += 1;
                self.jobs.push(Job { id: self.last_id, text: text.clone(), lease: None, leased_until: 0 });
                Answer::Pushed { job: self.last_id }
            }
            Command::Lease { now } => {
                self.now = self.now.max(*now);
                let Some(job) = self.jobs.iter_mut().find(|job| job.leased_until <= self.now) else {
                    return Answer::Empty;
                };
                self.last_id += 1;
                job.lease = Some(self.last_id);
                job.leased_until = self.now.saturating_add(LEASE_MILLIS);
                Answer::Leased { lease: self.last_id, until: job.leased_until, text: job.text.clone() }
            }
            Command::Finish { lease } => match self.jobs.iter().position(|job| job.lease == Some(*lease)) {
                Some(position) => Answer::Finished { job: self.jobs.remove(position).id },
                None => Answer::LeaseLost,
            },
            Command::Length => Answer::Length(self.jobs.len()),
        }
    }

    fn read(&self, command: &Command) -> Option<Answer> {
        matches!(command, Command::Length).then_some(Answer::Length(self.jobs.len()))
    }
}

pub fn system() -> System<Raft<Queue>> {
    System::<Raft<Queue>>::new().commands(next_command).at_end("no job is finished twice", |cluster| {
        let mut finished = BTreeSet::new();
        cluster.answered().iter().try_for_each(|(_, answer)| match answer {
            Answer::Finished { job } if !finished.insert(job) => {
                Err(format!("two workers have finished job {job}"))
            }
            _ => Ok(()),
        })
    })
}

fn next_command(random: &mut Unstructured<'_>, answers: &[Answer]) -> arbitrary::Result<Command> {
    let lease = |answer: &Answer| match answer {
        Answer::Leased { lease, until, .. } => Some((*lease, *until)),
        _ => None,
    };
    let leases: Vec<(u64, u64)> = answers.iter().filter_map(lease).collect();
    Ok(match random.int_in_range(0..=7)? {
        0 => Command::Length,
        1 => Command::Push(format!("job {}", random.int_in_range(0..=99)?)),
        2..5 => Command::Finish { lease: random.choose(&leases)?.0 },
        // Just before the newest lease ends, or when it does.
        _ => Command::Lease { now: leases.last().map_or(1, |lease| lease.1) - random.int_in_range(0..=1)? },
    })
}
