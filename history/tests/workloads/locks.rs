//! Locks on a correct server whose requests and answers are late.

use crate::random::Random;
use crate::seeds;
use seaworthy_history::Outcome;
use seaworthy_history::workloads::{Answer, Checker, Command, Promises, Rule};
use std::time::Duration;

const LEASE_MS: u64 = 100;

/// The verdict on a server whose leases last `lease_ms`. In each step, a client calls, is served, or gets its answer.
fn random_verdict(seed: u64, lease_ms: u64) -> Option<Rule> {
    let mut random = Random(!seed);
    let mut checker = Checker::new(Promises::default(), &[]);
    let mut now = 0;
    let mut token = 0;
    let mut expiry = 0;
    let mut resource = 0;
    let mut held = [0; 3];
    let mut open: [Option<(usize, Command, Option<Answer>)>; 3] = Default::default();
    for _ in 0..300 {
        now += [0, 1, 3, 10, 60][random.below(5)];
        checker.set_time(Duration::from_millis(now));
        let client = random.below(3);
        let key = "a".into();
        match open[client].take() {
            None => {
                let command = match random.below(3) {
                    _ if held[client] == 0 => {
                        Command::Acquire { key, lease: Duration::from_millis(LEASE_MS) }
                    }
                    0 => Command::Renew { key, lease: None },
                    1 => Command::Use { key },
                    _ => Command::Release { key },
                };
                open[client] = Some((checker.call(client as u64, command.clone()), command, None));
            }
            Some((number, command, None)) => {
                let holds = held[client] == token && now < expiry;
                let mut answer = Answer::Accepted(true);
                match command {
                    Command::Acquire { .. } if expiry <= now => {
                        token += 1;
                        held[client] = token;
                        expiry = now + lease_ms;
                        answer = Answer::Token(token);
                    }
                    Command::Renew { .. } if holds => expiry = now + lease_ms,
                    Command::Use { .. } if resource <= held[client] => resource = held[client],
                    Command::Release { .. } => {
                        held[client] = 0;
                        if holds {
                            expiry = 0;
                        }
                    }
                    _ => answer = Answer::Accepted(false),
                }
                open[client] = Some((number, command, Some(answer)));
            }
            Some((number, ..)) if random.below(10) == 0 => checker.end(number, Outcome::Unknown),
            Some((number, _, Some(answer))) => checker.end(number, Outcome::Ok(answer)),
        }
    }
    checker.finish().err().map(|anomaly| anomaly.rule)
}

#[test]
fn late_answers_of_locks_are_no_anomaly_but_short_leases_are() {
    for seed in seeds(300) {
        assert_eq!(random_verdict(seed, LEASE_MS), None, "seed {seed}");
    }
    assert!(10 < (0..50).filter_map(|seed| random_verdict(seed, LEASE_MS / 4)).count());
}
