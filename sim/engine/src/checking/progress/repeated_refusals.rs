//! A steady leader does not refuse one request forever, while it carries out others.

use crate::base::history::ClientId;
use crate::base::property::{Evidence, Violation, rule};
use crate::base::time::{Span, Time};
use crate::checking::ClientRequest;

/// This many refusals are a violation, if each comes at least an election timeout after the one before.
const REFUSALS: u32 = 6;

/// For each client, the refusals of its current request that have no visible reason.
#[derive(Clone, Debug, Default)]
pub(super) struct Refusals(Vec<Series>);

#[derive(Clone, Copy, Debug)]
struct Series {
    /// The request, with the time of its first refusal.
    first: ClientRequest,
    count: u32,
    latest_at: Time,
    /// How many writes the node had carried out at the first refusal, and at the latest.
    writes_at_first: u64,
    writes_at_latest: u64,
}

impl Refusals {
    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    pub(super) fn forget(&mut self, client: ClientId) {
        self.0.retain(|series| series.first.client != client);
    }

    /// Counts a refusal at the time `request.at`, by a node that has carried out this many `writes`. A node that doesn't show that it
    /// `leads` must prove it, by carrying out a write between any two refusals.
    pub(super) fn count(
        &mut self,
        request: ClientRequest,
        writes: u64,
        leads: bool,
        timeout: Span,
    ) -> Result<(), Violation> {
        let ClientRequest { at, node, client, id, .. } = request;
        let is_same = |series: &&mut Series| {
            (series.first.client, series.first.node, series.first.id) == (client, node, id)
        };
        let Some(series) = self.0.iter_mut().find(is_same) else {
            self.forget(client);
            self.0.push(Series {
                first: request,
                count: 1,
                latest_at: at,
                writes_at_first: writes,
                writes_at_latest: writes,
            });
            return Ok(());
        };
        let known_writes = if leads { series.writes_at_first } else { series.writes_at_latest };
        if at < series.latest_at + timeout || writes <= known_writes {
            return Ok(());
        }
        series.count += 1;
        series.latest_at = at;
        series.writes_at_latest = writes;
        if series.count < REFUSALS {
            return Ok(());
        }
        let detail = format!(
            "{node} has refused the same request of client {} again and again for {}, although it performed other writes in \
             that time, and no message is lost or late",
            client.0,
            at - series.first.at,
        );
        let evidence = Evidence { request: Some((client, None)), ..Evidence::default() };
        Err(rule::REFUSALS_END.violation(node, detail).with_evidence(evidence))
    }
}
