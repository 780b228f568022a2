//! Checks that the facts which nodes state agree. Each kind of fact is reported, and can be switched off, separately.

use super::Judge;
use crate::base::declarations::declaration::Declaration;
use crate::base::property::Violation;
use crate::checking::{Disagreement, Statement, kind_of_fact};
use crate::interface::replica::Replica;
use seaworthy_log_parsers::log_template::Masks;

impl<R: Replica> Judge<R> {
    /// Whether a node has stated this fact before.
    pub(crate) fn is_repeated(&self, key: &str, statement: &Statement) -> bool {
        self.facts.is_repeated(key, statement)
    }

    /// Checks a stated fact once the writes that it waits for are durable. The error includes the two conflicting statements.
    pub(crate) fn on_statement(
        &mut self,
        declaration: &Declaration,
        nodes: usize,
        key: String,
        statement: Statement,
    ) -> Result<(), (Violation, Box<Disagreement>)> {
        let Err(disagreement) = self.facts.count(key, statement) else { return Ok(()) };
        let kinds = [Masks::Current, Masks::Released].map(|masks| kind_of_fact(&disagreement.key, masks));
        if kinds.iter().any(|kind| declaration.unchecked.has_custom(kind)) {
            return Ok(());
        }
        Err((disagreement.violation(&|node| declaration.name_of(node, nodes)), disagreement))
    }
}
