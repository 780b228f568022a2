//! Names and counts the exchanges between services, so that a sweep can say which of them no fault has interrupted.

use super::Requests;
use super::link::Link;
use seaworthy_engine::scenarios::exchange::{Effect, REPETITIONS_MAX};
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::server_counts::ExchangeKind;

/// The most characters in the name of an exchange.
const NAME_MAX: usize = 200;

impl Requests {
    /// A fault interrupts the latest exchange of a connection.
    pub(crate) fn on_interruption(&mut self, link: usize) {
        if self.links.contains_key(&link) {
            let name = self.name_of_turn(link);
            self.count_exchange(link, name, true);
        }
    }

    /// The callee begins its reply. `is_exposed` says whether a fault could have interrupted the exchange.
    pub(super) fn count_answered_exchange(&mut self, link: usize, is_exposed: bool) {
        self.note_unreadable(link);
        let name = self.name_of_turn(link);
        // No sweep aims at the calls with which a request recovers from another fault.
        let is_new = match self.links[&link].owner {
            Some(owner) if self.requests[owner.request].broken_after.is_some() => false,
            Some(owner) if !owner.is_guess => true,
            // A fault can separate a call from its request, which doesn't make it another kind of exchange.
            _ => call_of(&self.links[&link]).is_none_or(|call| !self.calls_of_requests.contains(&call)),
        };
        self.count_exchange(link, name.filter(|_| is_exposed && is_new), false);
    }

    fn count_exchange(&mut self, link: usize, name: Option<String>, was_interrupted: bool) {
        if let Some(name) = name {
            let writes = self.links[&link].turn.effect == Effect::Write;
            self.counts.note_exchange(name, ExchangeKind { writes, was_interrupted });
        }
    }

    /// Counts a call whose writes cannot be recognized, if a service makes it for a request.
    fn note_unreadable(&mut self, link: usize) {
        let link = &self.links[&link];
        if let (Some(caller), Some(callee)) = (&link.caller.service, &link.callee.service)
            && link.hides_writes()
            && link.owner.is_some()
        {
            self.counts.note_unreadable(format!("{caller} → {callee}"));
        }
    }

    /// Such as ``api → db `INSERT INTO items` (call 2) for `POST /orders` ``. `None` for housekeeping and for the calls of tests.
    fn name_of_turn(&mut self, link: usize) -> Option<String> {
        let link = self.links.get_mut(&link)?;
        let mut name = call_of(link)?;
        let name = link.turn.name.get_or_insert_with(|| {
            let Some(owner) = link.owner else { return name };
            self.calls_of_requests.extend((!owner.is_guess).then(|| name.clone()));
            let request = &mut self.requests[owner.request];
            let count = request.calls.entry(name.clone()).or_default();
            *count += 1;
            match *count {
                1 => {}
                count if count <= REPETITIONS_MAX => name += &format!(" (call {count})"),
                _ => name += &format!(" (after call {REPETITIONS_MAX})"),
            }
            match request.kind.as_deref() {
                None | Some("") => name,
                Some(kind) => format!("{name} for `{}`", printable(kind, NAME_MAX)),
            }
        });
        Some(name.clone())
    }
}

/// The beginning of the name of a connection's latest exchange, such as ``api → db `INSERT INTO items` ``.
fn call_of(Link { caller, callee, turn, .. }: &Link) -> Option<String> {
    let caller = caller.service.as_ref()?;
    let callee = callee.service.as_ref()?;
    Some(match turn.label.as_deref()? {
        "" => format!("{caller} → {callee}"),
        label => format!("{caller} → {callee} `{}`", printable(label, NAME_MAX)),
    })
}
