//! Turns the messages in a trace into the arrows of the timeline page, by pairing the line at which each message is sent
//! with the line at which it arrives or is lost.

use super::record::route;
use super::waiting_messages::WaitingMessages;
use super::{Record, TraceLine};
use crate::base::time::Time;
use crate::engine::network::LossCause;
use crate::interface::replica::{MessageFacts, MessageKind};
use serde::Serialize;

/// A time of arrival that orders a message before all equal ones in transit.
const AHEAD_OF_ALL: Time = Time::ZERO;

/// The outcome of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum MessageOutcome {
    /// The message was in transit when the run ended.
    InTransit,
    /// The message arrived.
    Arrived,
    /// The message was lost when it was sent.
    LostAtStart,
    /// The message was lost when it should have arrived.
    LostAtEnd,
}

/// One message, from its sending to its outcome.
#[derive(Clone, Debug)]
pub struct Arrow {
    message: MessageFacts,
    sent: Time,
    /// When the message arrives, or should have arrived.
    arrival: Time,
    /// The line at which it is sent, or is lost at once.
    pub(crate) line: usize,
    /// The line at which it arrives or is lost; `None` if there is no separate line.
    pub(crate) end: Option<usize>,
    outcome: MessageOutcome,
}

/// An arrow as an array, since a run has many: sender, receiver, time of sending, time of arrival, the two lines, the outcome, the
/// kind of message, and the position in its first line at which its caption begins.
#[derive(Debug, Serialize)]
pub struct DrawnArrow(u64, u64, u64, u64, usize, Option<usize>, MessageOutcome, String, usize);

impl DrawnArrow {
    /// Moves the caption's position for a line that uses these node names instead of `n1`, `n2` and so on.
    pub fn with_names(mut self, names: &[String]) -> Self {
        let Self(from, to, .., caption) = &mut self;
        for node in [*from, *to] {
            if let Some(name) = names.get(node as usize - 1) {
                *caption = *caption + name.encode_utf16().count() - format!("n{node}").len();
            }
        }
        self
    }
}

impl Arrow {
    pub fn drawn(&self, has_system_text: bool) -> DrawnArrow {
        use MessageKind::{AppendEntries, AppendReply, RequestVote, VoteReply};
        let Self { message, sent, arrival, line, end, outcome } = *self;
        let kind = message.kind.to_string();
        // The caption skips the most common kinds, because the colour of the arrow shows them.
        let is_common = matches!(message.kind, AppendEntries | AppendReply | RequestVote | VoteReply);
        let route_length = route(&message, '→', has_system_text).to_string().encode_utf16().count();
        let caption = if is_common { route_length + kind.len() } else { route_length };
        DrawnArrow(message.from.get(), message.to.get(), sent.0, arrival.0, line, end, outcome, kind, caption)
    }
}

/// The messages of a trace, in the order in which they were sent.
pub fn arrows(trace: &[TraceLine]) -> Vec<Arrow> {
    let mut all = Arrows::default();
    for (line, TraceLine { at, record, .. }) in trace.iter().enumerate() {
        match *record {
            Some(Record::Sent { message, arrival } | Record::Duplicated { message, arrival }) => {
                all.add_in_transit(line, *at, message, arrival)
            }
            Some(Record::Selected { message, sent }) => all.selected(message, sent),
            Some(Record::Copied { message, sent }) => all.copied(message, sent),
            Some(Record::Delivered { message }) => all.delivered(line, *at, message),
            Some(Record::Lost { message, cause }) => all.lost(line, *at, message, cause),
            _ => {}
        }
    }
    all.arrows
}

/// For each line at which a message arrives or is lost later, the line at which it was sent.
pub fn sending_lines(trace: &[TraceLine]) -> Vec<Option<usize>> {
    let mut lines = vec![None; trace.len()];
    for arrow in arrows(trace) {
        if let Some(end) = arrow.end {
            lines[end] = Some(arrow.line);
        }
    }
    lines
}

/// All arrows so far.
#[derive(Debug, Default)]
struct Arrows {
    arrows: Vec<Arrow>,
    /// The messages in transit, each with its arrival and its position.
    in_transit: WaitingMessages,
}

impl Arrows {
    /// Adds a message that was sent and will arrive.
    fn add_in_transit(&mut self, line: usize, at: Time, message: MessageFacts, arrival: Time) {
        self.in_transit.insert(&message, (arrival.0, self.arrows.len()));
        self.arrows.push(Arrow {
            message,
            sent: at,
            arrival,
            line,
            end: None,
            outcome: MessageOutcome::InTransit,
        });
    }

    /// Moves the message that was `sent` at this time ahead of all equal messages, so that it is the next one to end.
    fn selected(&mut self, message: MessageFacts, sent: Time) {
        if let Some(order @ (_, position)) = self.find(&message, sent) {
            self.in_transit.remove(&message, order);
            self.in_transit.insert(&message, (AHEAD_OF_ALL.0, position));
        }
    }

    /// Adds a second arrow for the message that was `sent` at this time, ahead of all equal messages.
    fn copied(&mut self, message: MessageFacts, sent: Time) {
        if let Some((_, position)) = self.find(&message, sent) {
            self.add_in_transit(self.arrows[position].line, sent, message, AHEAD_OF_ALL);
        }
    }

    /// The arrival and the arrow's position of the equal message in transit that was `sent` at this time.
    fn find(&self, message: &MessageFacts, sent: Time) -> Option<(u64, usize)> {
        self.in_transit.equal_to(message).find(|(_, position)| self.arrows[*position].sent == sent)
    }

    /// Notes that a message arrived.
    fn delivered(&mut self, line: usize, at: Time, message: MessageFacts) {
        self.end(line, at, message, MessageOutcome::Arrived);
    }

    /// Notes that a message was lost, when it was sent or when it should have arrived.
    fn lost(&mut self, line: usize, at: Time, message: MessageFacts, cause: LossCause) {
        let was_in_transit = match cause {
            // The message may have waited for a paused node that then crashed, or the link may have been cut while the
            // message was in transit.
            LossCause::Down | LossCause::Cut | LossCause::Dropped => {
                self.end(line, at, message, MessageOutcome::LostAtEnd)
            }
            LossCause::Random | LossCause::Rule | LossCause::Full => false,
        };
        if !was_in_transit {
            let outcome = MessageOutcome::LostAtStart;
            self.arrows.push(Arrow { message, sent: at, arrival: at, line, end: None, outcome });
        }
    }

    /// Sets the outcome of the equal message in transit that was due first. Returns false if there is none.
    fn end(&mut self, line: usize, at: Time, message: MessageFacts, outcome: MessageOutcome) -> bool {
        let Some((_, position)) = self.in_transit.take_first(&message, at.0) else { return false };
        let arrow = &mut self.arrows[position];
        arrow.arrival = at;
        arrow.end = Some(line);
        arrow.outcome = outcome;
        true
    }
}
