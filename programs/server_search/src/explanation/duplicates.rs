//! Shows both copies of a request that took effect twice: when each was sent, by whom and to whom.
//!
//! A leader sends every update to several nodes, and resends it freely, so not every packet with the update is a copy of the request.
//! Copies are the packets from the client, and those that the client's node sends to a node which then passes the update on.

use super::lines::time;
use super::operations::{Operation, operations};
use super::trail::{Hop, Trail};
use seaworthy_engine::base::history::HistoryEvent;
use seaworthy_engine::base::property::Evidence;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::base::workloads::Command;
use seaworthy_engine::engine::trace::{DataFlow, Recording};
use seaworthy_history::workloads::Rule;
use seaworthy_server_run::data_flow::long_values::{CommandValues, long_value};
use seaworthy_shared_types::HostId;
use std::cmp::Reverse;

/// A leader replicates a request at once. A follower only sends it on if it is elected later.
const TIME_TO_PASS_ON: Span = Span::millis(200);

/// The sentences about the two copies, and the lines at which they arrived.
pub(super) struct Duplicate {
    pub(super) sentences: Vec<String>,
    pub(super) lines: Vec<usize>,
    /// If this is false, the only sentence says that the request was seen just once.
    pub(super) has_two_copies: bool,
}

/// A packet with the request that has arrived, and the lines at which it left and arrived.
#[derive(Clone, Copy)]
struct Delivery {
    from: HostId,
    to: HostId,
    sent: usize,
    arrived: usize,
}

/// The packets that contain one update before the wrong answer.
struct Request<'a> {
    recording: &'a Recording,
    update: Operation,
    deliveries: Vec<Delivery>,
}

/// The requests that may have been repeated.
struct Suspects<'a> {
    requests: Vec<Request<'a>>,
    /// Whether the checker has found that one of them took effect twice.
    is_certain: bool,
}

/// Two packets that look like copies of one request.
struct Copies {
    how: Repetition,
    first: Delivery,
    second: Delivery,
}

/// How strongly two packets suggest that they are the two copies. The strongest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Repetition {
    /// The client's node sent the request twice, and each receiver passed it on.
    Forwarded,
    ByClient,
    /// The client's node sent the request twice, and the packets show nothing more.
    Resent,
}

/// Looks for a repeated request that explains a conflict. `conflict` contains the operations that contradict each
/// other, starting with the wrong answer.
pub(super) fn duplicate(
    evidence: &Evidence,
    recording: &Recording,
    conflict: &[Operation],
) -> Option<Duplicate> {
    let (wrong, others) = conflict.split_first()?;
    let Suspects { requests, is_certain } = suspects(evidence, recording, wrong)?;
    let newer_update_began = if wrong.reads_register {
        others.iter().filter(|other| other.is_update).map(|other| other.began).max()
    } else {
        None
    };
    let explains_conflict = |request: &Request, copies: &Copies| {
        if let Some(line) = newer_update_began {
            // A copy can only bring back an old value if it arrives after the newer update has begun.
            return copies.how != Repetition::Resent
                && request.update.began < line
                && line < copies.second.arrived;
        }
        // The checker guesses which addition it was from the surplus, so an equal addition is as likely.
        let may_be_meant = requests.len() == 1
            || others.is_empty()
            || others.iter().any(|other| other.command == request.update.command);
        copies.how == Repetition::Forwarded || (is_certain && may_be_meant)
    };
    let repeated = requests.iter().filter_map(|request| Some((request, request.copies()?)));
    // Among equally strong ones, the last request that was repeated is the closest to the first wrong answer.
    let best = repeated
        .filter(|(request, copies)| explains_conflict(request, copies))
        .min_by_key(|(_, copies)| (copies.how, Reverse(copies.second.arrived)));
    if let Some((request, copies)) = best {
        return Some(request.duplicate(copies));
    }
    if !is_certain {
        return None;
    }
    let is_in_conflict = |request: &&Request| others.iter().any(|other| other.id == request.update.id);
    requests.iter().find(is_in_conflict)?.single_copy()
}

/// The requests whose repetition could have caused the `wrong` answer, or `None` if it is not that kind of failure.
fn suspects<'a>(evidence: &Evidence, recording: &'a Recording, wrong: &Operation) -> Option<Suspects<'a>> {
    use Rule::*;
    let end = wrong.ended?;
    let storing = |value| Vec::from_iter(Request::of_value(recording, value, end));
    Some(match evidence.anomaly {
        Some(CounterAppliedTwice) => {
            Suspects { requests: additions(recording, wrong, end), is_certain: true }
        }
        // An addition with an unknown outcome can hide that the sum is too high.
        Some(CounterOrder) => Suspects { requests: additions(recording, wrong, end), is_certain: false },
        Some(TransactionsAppliedTwice | LogAppliedTwice | QueueRepeated) => {
            let value = evidence.value.as_deref().and_then(long_value).or(wrong.returned.first().copied())?;
            Suspects { requests: storing(value), is_certain: evidence.anomaly != Some(QueueRepeated) }
        }
        // An old write may have come back.
        _ if wrong.reads_register => {
            Suspects { requests: storing(*wrong.returned.first()?), is_certain: false }
        }
        _ => return None,
    })
}

/// Lists the additions to the counter that `wrong` reads. Equal additions look the same in packets, so each gets the
/// packets from its beginning until its node receives the next equal one.
fn additions<'a>(recording: &'a Recording, wrong: &Operation, end: usize) -> Vec<Request<'a>> {
    let commands = recording.history.iter().filter_map(|event| match event {
        HistoryEvent::Invoked { operation, command, .. } => {
            Some((*operation, serde_json::from_str(&command.text).ok()?))
        }
        HistoryEvent::Completed { .. } => None,
    });
    let commands: Vec<(_, Command)> = commands.collect();
    let Some((_, Command::ReadCounter { key: counter })) = commands.iter().find(|(id, _)| *id == wrong.id)
    else {
        return Vec::new();
    };
    let amount_of = |command: &Command| match command {
        Command::Add { key, value } if key == counter => Some(*value),
        _ => None,
    };
    let (ids, amounts): (Vec<_>, Vec<_>) =
        commands.iter().filter_map(|(id, command)| Some((*id, amount_of(command)?))).unzip();
    let mut requests = Vec::new();
    for update in operations(recording, &ids) {
        let Some(amount) = ids.iter().position(|id| *id == update.id).map(|place| amounts[place]) else {
            continue;
        };
        let hops = recording.flows(end).filter_map(|(line, flow)| match *flow {
            DataFlow::Addition { from, to, has_arrived, ref additions }
                if update.began <= line
                    && additions.iter().any(|(key, value)| key == counter && *value == amount) =>
            {
                Some(Hop { from, to, has_arrived, line })
            }
            _ => None,
        });
        let deliveries = deliveries(&Vec::from_iter(hops));
        requests.push(Request { recording, deliveries: own_deliveries(&update, deliveries), update });
    }
    requests
}

/// Cuts off the deliveries of an addition where they could be those of an equal one.
fn own_deliveries(update: &Operation, mut deliveries: Vec<Delivery>) -> Vec<Delivery> {
    let client = HostId::of_client(update.client.0);
    let is_own = |it: &Delivery| it.from == client && update.ended.is_none_or(|ended| it.sent < ended);
    let asked_nodes = Vec::from_iter(deliveries.iter().filter(|it| is_own(it)).map(|it| it.to));
    let is_of_other_request = |it: &Delivery| it.from.node().is_none() && !is_own(it);
    let rival = deliveries.iter().find(|it| is_of_other_request(it) && asked_nodes.contains(&it.to));
    let end = rival.map_or(usize::MAX, |rival| rival.arrived);
    deliveries.retain(|it| it.sent < end && !is_of_other_request(it));
    deliveries
}

/// Pairs each arrival with the packet's departure. The packets of a link arrive in order, but some are lost, so it takes the latest one.
fn deliveries(hops: &[Hop]) -> Vec<Delivery> {
    let arrivals = hops.iter().enumerate().filter(|(_, hop)| hop.has_arrived && hop.to.node().is_some());
    let delivery = |(place, hop): (usize, &Hop)| {
        let departure =
            hops[..place].iter().rfind(|it| (it.from, it.to, it.has_arrived) == (hop.from, hop.to, false))?;
        Some(Delivery { from: hop.from, to: hop.to, sent: departure.line, arrived: hop.line })
    };
    arrivals.filter_map(delivery).collect()
}

impl<'a> Request<'a> {
    /// The request that stored `value`, or `None` unless exactly one operation did.
    fn of_value(recording: &'a Recording, value: u64, end: usize) -> Option<Self> {
        let stores_value = |event: &HistoryEvent<_, _>| match event {
            HistoryEvent::Invoked { operation, command, .. } => {
                CommandValues::of(command).stored.contains(&value).then_some(*operation)
            }
            HistoryEvent::Completed { .. } => None,
        };
        let [update] = Vec::from_iter(recording.history.iter().filter_map(stores_value))[..] else {
            return None;
        };
        let update = operations(recording, &[update]).pop()?;
        let deliveries = deliveries(&Trail::of_value(recording, value, end).packets);
        // Keep only its own packets, because a later compare-and-set carries the value too.
        Some(Self { recording, deliveries: own_deliveries(&update, deliveries), update })
    }

    fn client_deliveries(&self) -> impl Iterator<Item = Delivery> {
        self.deliveries.iter().copied().filter(|it| it.from.node().is_none())
    }

    /// The first and the last packet that look like copies of the request.
    fn copies(&self) -> Option<Copies> {
        // The request entered the cluster with the client's last packet. `onward` is what that node sent afterwards.
        let entry = self.client_deliveries().last()?;
        let onward = Vec::from_iter(
            self.deliveries.iter().copied().filter(|it| it.from == entry.to && entry.arrived <= it.sent),
        );
        let is_passed_on = |copy: &Delivery| {
            let later =
                self.deliveries.iter().filter(|next| next.from == copy.to && copy.arrived <= next.sent);
            let first_sent = later.map(|next| next.sent).min();
            first_sent.is_some_and(|sent| self.at(sent) <= self.at(copy.arrived) + TIME_TO_PASS_ON)
        };
        let candidates = [
            (Repetition::Forwarded, Vec::from_iter(onward.iter().copied().filter(is_passed_on))),
            (Repetition::ByClient, self.client_deliveries().collect()),
            (Repetition::Resent, onward),
        ];
        candidates.into_iter().find_map(|(how, copies)| {
            let first = *copies.first()?;
            let second = *copies.last()?;
            (self.at(first.sent) < self.at(second.sent)).then_some(Copies { how, first, second })
        })
    }

    fn at(&self, line: usize) -> Time {
        self.recording.trace[line].at
    }

    fn time(&self, line: usize) -> String {
        time(&self.recording.trace[line])
    }

    fn name(&self) -> String {
        format!("`{}` (operation {})", self.update.command, self.update.id.0)
    }

    fn duplicate(&self, Copies { how, first, second }: Copies) -> Duplicate {
        let mut sentences = vec![format!(
            "{} sent {} twice: to {} at {}, and again to {} at {}.",
            first.from,
            self.name(),
            first.to,
            self.time(first.sent),
            second.to,
            self.time(second.sent)
        )];
        if how == Repetition::Forwarded {
            sentences.push("Both copies arrived, and each receiver passed the update on.".to_owned());
        }
        let mut lines = vec![first.arrived, second.arrived];
        if let [only] = Vec::from_iter(self.client_deliveries())[..] {
            sentences.push(format!("{} had sent it only once, at {}.", only.from, self.time(only.sent)));
            lines.push(only.arrived);
        }
        Duplicate { sentences, lines, has_two_copies: true }
    }

    fn single_copy(&self) -> Option<Duplicate> {
        let [only] = Vec::from_iter(self.client_deliveries())[..] else { return None };
        let sentence = format!(
            "{} sent {} only once, to {} at {}, and the packets show no second copy.",
            only.from,
            self.name(),
            only.to,
            self.time(only.sent)
        );
        Some(Duplicate { sentences: vec![sentence], lines: vec![only.arrived], has_two_copies: false })
    }
}
