//! Distinguishes a node that has fallen behind from an update that is really lost.
//!
//! A checker sees answers but not nodes, so it calls an update lost when the last read misses it. The simulator then
//! asks every node again. The verdict changes only if most nodes still return the update, and if the history is correct
//! apart from the outdated reads. A node that returns a later write is not behind but has skipped the update, so the
//! loss stands. The run fails either way.

use super::{ServerJudge, ServerWorldView};
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::history::{ClientId, Completion, HistoryEvent};
use seaworthy_engine::base::property::{Evidence, PropertyRule, Subjects, Violation, rule};
use seaworthy_engine::base::text::short_text::{first_items, listed};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::base::workloads::{Answer, Carrier, Command};
use seaworthy_engine::checking::checker_without;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::judging::late_answers::{CheckerInput, LateAnswers};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_history::Outcome;
use seaworthy_history::workloads::{Checker, Rule};
use seaworthy_log_parsers::printable;
use std::cmp::Ordering;

const ANSWER_MAX: usize = 60;
const OTHER_READS_WIDTH: usize = 100;

/// The process that makes the second reads, in the checker's history.
const SECOND_READER: u64 = u64::MAX;

/// The position of the read with the wrong answer in [`DoubtedLoss::reads`].
const WRONG_READ: usize = 0;

/// A reported loss that may only be a lagging node.
pub(crate) struct DoubtedLoss {
    loss: Violation,
    rule_of_lag: &'static PropertyRule,
    /// The rule that was broken if the node catches up after all, or `None` if the node has already had its time.
    rule_of_delay: Option<Rule>,
    operations: Vec<PastOperation>,
    /// A checker with the whole history, which says which answers are out of date.
    whole_history: Checker,
    /// A checker with only the answers that are up to date, which must find nothing wrong with them.
    current_history: Checker,
    /// The name of each node.
    names: Vec<String>,
    /// The client that got the wrong answer, and the node that gave it.
    pub(crate) client: ClientId,
    node: NodeId,
    /// The read with the wrong answer, the other reads whose last answer was out of date, and the read of the `later_write`.
    pub(crate) reads: Vec<Command>,
    later_write: Option<LaterWrite>,
    /// Until when a node that lacks an update may still catch up.
    deadline: Time,
    /// The latest answer of each node to each of the `reads`.
    answers: Vec<SecondRead>,
}

struct PastOperation {
    client: ClientId,
    command: Command,
    began: Time,
    ended: Option<Time>,
    /// The node that answered the operation.
    node: Option<NodeId>,
    answer: Option<Answer>,
    is_behind: bool,
}

/// A write that began after the missing update had taken effect. A node that is merely behind cannot return it.
struct LaterWrite {
    read: Command,
    answer: Answer,
    /// The node that acknowledged it, which may have stored it without being up to date.
    node: NodeId,
}

struct SecondRead {
    /// The position in [`DoubtedLoss::reads`].
    read: usize,
    node: NodeId,
    answer: Answer,
    at: Time,
    is_behind: bool,
}

/// The rules that replace a loss if a node stays behind, and if it is only late.
fn rules_instead_of(loss: Rule) -> Option<(&'static PropertyRule, Rule)> {
    match loss {
        Rule::RegisterLost | Rule::RegisterResurrected => Some((rule::REGISTER_BEHIND, Rule::RegisterStale)),
        Rule::CounterLost => Some((rule::COUNTER_BEHIND, Rule::CounterStale)),
        Rule::TransactionsLost => Some((rule::TRANSACTIONS_BEHIND, Rule::TransactionsStale)),
        _ => None,
    }
}

fn row_of(rule: Rule) -> &'static PropertyRule {
    PropertyRule::named(rule.name()).expect("the table has each rule of a workload")
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Converts the commands and answers of a server with workloads.
    pub(crate) fn carrier(&self) -> Option<&Carrier<R::Application>> {
        self.common.operations.late_answers.as_ref()?.carrier.as_ref()
    }

    /// Prepares the second reads for a reported `loss`. Returns `None` if they could not show that it is something
    /// else.
    pub(crate) fn doubt_loss(&self, run: &ServerWorldView<'_, R>, loss: &Violation) -> Option<DoubtedLoss> {
        let (rule_of_lag, rule_of_delay) = rules_instead_of(loss.evidence.anomaly?)?;
        let unchecked = &run.declaration.unchecked;
        let is_late_answer = loss.evidence.late_answer_at.is_some();
        if !run.is_healed || run.hosts.len() == 1 || unchecked.names(rule_of_lag) || is_late_answer {
            return None;
        }
        let past = self.common.operations.late_answers.as_deref()?;
        let carrier = self.carrier()?;
        let new_checker = || checker_without(run.declaration, |rule| unchecked.excuses(rule));
        let whole_history = replay(past, carrier, new_checker(), &|_| false);
        let operations = past_operations(past, carrier, &whole_history);
        let wrong = &operations[loss.evidence.operations.first()?.0 as usize];
        if !wrong.is_behind {
            return None;
        }
        let node = wrong.node?;
        let answer = wrong.answer.clone()?;
        let mut workloads = run.declaration.workloads().iter();
        let may_lag = unchecked.names(row_of(rule_of_delay))
            || workloads.any(|workload| Some(workload.kind) == wrong.command.kind() && workload.may_lag());
        let time_limit = run.declaration.final_reads_time_limit(run.scenario.time_to_recover());
        let later_write = later_write(&operations, loss, node);
        let mut reads = reads_to_repeat(&operations, &wrong.command);
        if let Some(write) = &later_write
            && !reads.contains(&write.read)
        {
            reads.push(write.read.clone());
        }
        Some(DoubtedLoss {
            loss: loss.clone(),
            rule_of_lag,
            rule_of_delay: (!may_lag).then_some(rule_of_delay),
            whole_history,
            current_history: replay(past, carrier, new_checker(), &|number| operations[number].is_behind),
            names: run.hosts.iter().map(|host| run.name_of(host.id.into())).collect(),
            client: wrong.client,
            node,
            reads,
            later_write,
            deadline: if may_lag { run.now } else { run.now + time_limit },
            answers: vec![SecondRead { read: WRONG_READ, node, answer, at: wrong.began, is_behind: true }],
            operations,
        })
    }
}

/// Feeds the history to a checker again, as if the operations that are `left_out` had received no answer.
fn replay<A: Application>(
    past: &LateAnswers<A>,
    carrier: &Carrier<A>,
    mut checker: Checker,
    left_out: &dyn Fn(usize) -> bool,
) -> Checker {
    for input in &past.inputs {
        match input {
            CheckerInput::Client(HistoryEvent::Invoked { client, command, .. }) => {
                checker.call(client.0.into(), (carrier.unpack_command)(command).checked());
            }
            CheckerInput::Client(HistoryEvent::Completed { operation, completion, .. }) => {
                let number = operation.0 as usize;
                let command = (carrier.unpack_command)(&past.operations[number].command);
                let completion = match carrier.unpack_completion(&command, completion) {
                    Ok(completion) if !left_out(number) => completion,
                    _ => Completion::Unknown,
                };
                checker.end(number, completion.checked());
            }
            CheckerInput::Expired(take) => checker.expire(take.0 as usize),
            CheckerInput::Waived(rule) => checker.switch_off(*rule),
            // Without these, the checker can only be stricter.
            CheckerInput::PowerLoss(_) | CheckerInput::Clock(_) => {}
        }
    }
    checker
}

/// Lists the operations of the run, each with its answer and with whether that was out of date.
fn past_operations<A: Application>(
    past: &LateAnswers<A>,
    carrier: &Carrier<A>,
    checker: &Checker,
) -> Vec<PastOperation> {
    let invoked_operation = |input: &CheckerInput<A>| {
        let CheckerInput::Client(HistoryEvent::Invoked { operation, client, command, at, .. }) = input else {
            return None;
        };
        let number = operation.0 as usize;
        let command = (carrier.unpack_command)(command);
        let is_plain_read = command.is_read()
            && matches!(
                command,
                Command::Read { .. } | Command::ReadCounter { .. } | Command::Transaction { .. }
            );
        let is_behind = is_plain_read && checker.is_behind(number);
        let known = &past.operations[number];
        let answer = known.answers.first().and_then(|it| (carrier.unpack_answer)(&command, it).ok());
        Some(PastOperation {
            client: *client,
            command,
            began: *at,
            ended: None,
            node: known.answered_by,
            answer,
            is_behind,
        })
    };
    let mut operations = Vec::from_iter(past.inputs.iter().filter_map(invoked_operation));
    for input in &past.inputs {
        if let CheckerInput::Client(HistoryEvent::Completed { operation, at, .. }) = input {
            operations[operation.0 as usize].ended = Some(*at);
        }
    }
    operations
}

/// The wrong read, and every other read whose last answer was out of date. Another key may really be lost, and the
/// lagging node must not hide that.
fn reads_to_repeat(operations: &[PastOperation], wrong: &Command) -> Vec<Command> {
    let mut reads = vec![wrong.clone()];
    let mut seen = vec![wrong];
    for operation in operations.iter().rev().filter(|it| it.node.is_some()) {
        if !seen.contains(&&operation.command) {
            seen.push(&operation.command);
            if operation.is_behind {
                reads.push(operation.command.clone());
            }
        }
    }
    reads
}

/// The operations that show what the wrong answer is missing, each with its number.
fn proofs<'a>(
    loss: &Violation,
    operations: &'a [PastOperation],
) -> impl Iterator<Item = (u64, &'a PastOperation)> {
    loss.evidence.operations[1..].iter().map(|id| (id.0, &operations[id.0 as usize]))
}

/// The last write that a node other than `lagging` acknowledged, if it began after the operations that prove the loss had ended.
fn later_write(operations: &[PastOperation], loss: &Violation, lagging: NodeId) -> Option<LaterWrite> {
    let proven_at = proofs(loss, operations).filter_map(|(_, proof)| proof.ended).max()?;
    let (earlier, later) = operations.split_at(operations.partition_point(|it| it.began <= proven_at));
    later.iter().rev().find_map(|operation| {
        let Command::Write { key, value } = &operation.command else { return None };
        let node = operation.node?;
        if node == lagging || operation.answer.is_none() {
            return None;
        }
        // A lagging node could return the value if an earlier operation wrote it too.
        let is_new = earlier.iter().all(|other| other.command != operation.command);
        is_new.then(|| LaterWrite {
            read: Command::Read { key: key.clone() },
            answer: Answer::Value(Some(value.clone())),
            node,
        })
    })
}

impl DoubtedLoss {
    /// The reads to make first, each as its position in `reads` and a node. They leave out the one that has just failed.
    pub(crate) fn first_round(&self, nodes: &[NodeId]) -> Vec<(usize, NodeId)> {
        let all = (0..self.reads.len()).flat_map(|read| nodes.iter().map(move |node| (read, *node)));
        all.filter(|pair| !self.answers.iter().any(|it| (it.read, it.node) == *pair)).collect()
    }

    /// The reads to repeat while their nodes may still catch up. There are none once the loss is confirmed.
    pub(crate) fn next_round(&self, now: Time) -> Vec<(usize, NodeId)> {
        if self.deadline <= now || !self.do_most_nodes_keep_updates() {
            return Vec::new();
        }
        self.answers.iter().filter(|it| it.is_behind).map(|it| (it.read, it.node)).collect()
    }

    pub(crate) fn on_answer(&mut self, (read, node): (usize, NodeId), answer: Answer, at: Time) {
        let tell = |checker: &mut Checker| {
            let number = checker.call(SECOND_READER, self.reads[read].checked());
            checker.end(number, Outcome::Ok(answer.checked()));
            checker.is_behind(number)
        };
        let is_behind = tell(&mut self.whole_history);
        if !is_behind {
            tell(&mut self.current_history);
        }
        self.answers.retain(|it| (it.read, it.node) != (read, node));
        self.answers.push(SecondRead { read, node, answer, at, is_behind });
    }

    /// The violation that replaces the loss, or `None` if the update may really be lost.
    pub(crate) fn verdict(mut self) -> Option<Violation> {
        if !self.do_most_nodes_keep_updates() || self.current_history.finish().is_err() {
            return None;
        }
        // Blame the node that gave the wrong answer if it is still behind, and otherwise the first one that is.
        let lagging = self.answers.iter().filter(|it| it.read == WRONG_READ && it.is_behind);
        let (rule, node, detail) = match lagging.min_by_key(|it| (it.node != self.node, it.node)) {
            Some(last) if self.has_skipped_update(last.node) => return None,
            Some(last) => (self.rule_of_lag, last.node, self.lag_text(last)),
            None => (row_of(self.rule_of_delay?), self.node, self.delay_text()?),
        };
        let evidence = Evidence { subjects: Subjects::default(), ..(*self.loss.evidence).clone() };
        Some(rule.violation(node, detail).with_evidence(evidence).formerly(self.loss))
    }

    /// Whether a node returns the later write although it lacks the update. That proves nothing about the node that
    /// acknowledged the write.
    fn has_skipped_update(&self, node: NodeId) -> bool {
        let Some(write) = self.later_write.as_ref().filter(|write| write.node != node) else { return false };
        self.answers.iter().any(|second| {
            second.node == node && self.reads[second.read] == write.read && second.answer == write.answer
        })
    }

    fn lagging_nodes(&self, read: usize) -> Vec<NodeId> {
        self.nodes_where(|second| second.read == read && second.is_behind)
    }

    fn current_nodes(&self, read: usize) -> Vec<NodeId> {
        self.nodes_where(|second| second.read == read && !second.is_behind)
    }

    fn nodes_where(&self, is_wanted: impl Fn(&SecondRead) -> bool) -> Vec<NodeId> {
        let answers = self.answers.iter().filter(|second| is_wanted(second));
        let mut nodes = Vec::from_iter(answers.map(|it| it.node));
        nodes.sort();
        nodes
    }

    /// Whether most nodes still have every update. A minority is not enough, because a deposed leader may still return
    /// an update that the cluster has dropped. A tie counts as a loss if a lagging node had once confirmed the update.
    fn do_most_nodes_keep_updates(&self) -> bool {
        let has_vouched =
            |node: &NodeId| proofs(&self.loss, &self.operations).any(|(_, proof)| proof.node == Some(*node));
        (0..self.reads.len()).all(|read| {
            let current = self.current_nodes(read);
            let lagging = self.lagging_nodes(read);
            match lagging.len().cmp(&current.len()) {
                Ordering::Less => true,
                Ordering::Equal => !current.is_empty() && !lagging.iter().any(has_vouched),
                Ordering::Greater => false,
            }
        })
    }

    fn names(&self, nodes: Vec<NodeId>) -> String {
        listed(nodes.into_iter().map(|node| &self.names[position(node)]))
    }

    /// Words the violation for the node that was still behind at its `last` read.
    fn lag_text(&self, last: &SecondRead) -> String {
        let name = &self.names[position(last.node)];
        let read = self.reads[WRONG_READ].checked();
        let mut sentences = vec![format!(
            "{name} is behind the other nodes: it still answered `{read}` with {} at {}",
            shown(&last.answer),
            seconds(last.at)
        )];
        // Name the missing update, except for a counter: there the checker only knows that some addition is missing.
        if self.rule_of_lag != rule::COUNTER_BEHIND
            && let Some((number, update)) =
                proofs(&self.loss, &self.operations).find(|(_, proof)| !proof.command.is_read())
        {
            sentences.push(format!(
                "It lacks `{}` (operation {number}), which began at {}",
                update.command.checked(),
                seconds(update.began)
            ));
        }
        let own_reads_from_last = self.operations.iter().rev().filter(|operation| {
            operation.node == Some(last.node) && operation.command == self.reads[WRONG_READ]
        });
        if let Some(first_outdated) = own_reads_from_last.take_while(|it| it.is_behind).last() {
            sentences
                .push(format!("Its answers have been out of date since {}", seconds(first_outdated.began)));
        }
        let others =
            (WRONG_READ + 1..self.reads.len()).filter(|read| self.lagging_nodes(*read).contains(&last.node));
        let others = Vec::from_iter(others.map(|read| format!("`{}`", self.reads[read].checked())));
        if !others.is_empty() {
            sentences.push(format!(
                "It also gave out-of-date answers to {}",
                first_items(&others, OTHER_READS_WIDTH, "")
            ));
        }
        let also_lagging =
            Vec::from_iter(self.lagging_nodes(WRONG_READ).into_iter().filter(|node| *node != last.node));
        if !also_lagging.is_empty() {
            sentences.push(format!("The same update is missing on {}", self.names(also_lagging)));
        }
        let mut current = self.answers.iter().filter(|second| second.read == WRONG_READ && !second.is_behind);
        let example = current.next().expect("most nodes have the update");
        let do_all_agree = current.all(|second| second.answer == example.answer);
        let answers = if do_all_agree {
            format!("returned {}", shown(&example.answer))
        } else {
            "returned it".to_owned()
        };
        sentences.push(format!(
            "The data is not lost, since {} {answers} when asked after the run",
            self.names(self.current_nodes(WRONG_READ))
        ));
        sentences.join(". ")
    }

    /// Words the violation for a node that has caught up after its wrong answer.
    fn delay_text(&self) -> Option<String> {
        let wrong = &self.operations[self.loss.evidence.operations[0].0 as usize];
        let later = self.answers.iter().find(|it| (it.read, it.node) == (WRONG_READ, self.node))?;
        Some(format!(
            "{} answered `{}` with {} at {}, which was out of date. The update is not lost, since the same node returned {} at {}, \
             when asked after the run",
            self.names[position(self.node)],
            wrong.command.checked(),
            shown(wrong.answer.as_ref()?),
            seconds(wrong.began),
            shown(&later.answer),
            seconds(later.at)
        ))
    }
}

fn shown(answer: &Answer) -> String {
    printable(&answer.checked().to_string(), ANSWER_MAX)
}

fn seconds(at: Time) -> Span {
    (at - Time::ZERO).in_whole_millis()
}
