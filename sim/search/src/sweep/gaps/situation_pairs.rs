//! Reports which combinations of a situation and a move a sweep reached.
//!
//! The `situations` generator waits until a node is in some situation, and then makes a move, such as a fault. A pair
//! counts only if that wait succeeded.

use crate::generators::{Generator, SITUATIONS, SituationTable};
use crate::scenarios::SystemDescription;
use crate::sweep::{Batch, Lists, Summary};
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::engine::report::Gap;
use seaworthy_log_parsers::printable;

/// A move's label is cut off after this many characters.
const LABEL_MAX: usize = 60;

impl Summary {
    /// Records the pairs that the generator could have tried. This needs a survey, which the generator's first run has
    /// already made.
    pub fn note_situation_table(&mut self, system: &SystemDescription, batches: &[Batch]) {
        let mut with_runs = batches.iter().zip(&self.scenarios).filter(|(_, figures)| 0 < figures.tally.runs);
        let batch = with_runs.find(|(batch, _)| batch.source.is_of_generator(&SITUATIONS));
        if let (Some((batch, _)), Some(checks)) = (batch, &mut self.checks) {
            checks.situations = Generator::situation_table(batch.seeds.at(0), system);
        }
    }

    /// The generator's table, along with the labels that written scenarios use. `None` if there is neither.
    pub fn situation_table(&self) -> Option<SituationTable> {
        let of_generator = self.checks.as_ref().and_then(|checks| checks.situations.clone());
        let mut table = of_generator.unwrap_or(SituationTable { situations: Vec::new(), moves: Vec::new() });
        for (situation, moves) in &self.reached.waits.moves {
            if !table.situations.contains(situation) {
                table.situations.push(*situation);
            }
            for label in moves.keys() {
                if !table.moves.contains(label) {
                    table.moves.push(label.clone());
                }
            }
        }
        table.situations.sort();
        (!table.moves.is_empty()).then_some(table)
    }

    /// The gap for the pairs that were never reached. A shard does not report it, because other shards may reach the
    /// rest.
    pub(crate) fn unreached_situations(&self, lists: Lists) -> Option<Gap> {
        if self.shard.is_some() {
            return None;
        }
        let table = self.situation_table()?;
        let planned = self.checks.as_ref().and_then(|checks| checks.situations.as_ref());
        let waits = &self.reached.waits;
        let mut pairs = 0;
        let mut missing = Vec::new();
        let mut never_reached = Vec::new();
        for situation in table.situations {
            let name = serialized_name(&situation);
            for label in &table.moves {
                let tries = waits.of_pair(situation, label);
                let is_planned = planned.is_some_and(|planned| {
                    planned.situations.contains(&situation) && planned.moves.contains(label)
                });
                if is_planned || 0 < tries.tried {
                    pairs += 1;
                    if tries.succeeded == 0 {
                        missing.push(format!("{} at {name}", printable(label, LABEL_MAX)));
                    }
                }
            }
            if waits.situations.get(&situation).is_some_and(|tries| tries.succeeded == 0) {
                never_reached.push(format!("`{name}`"));
            }
        }
        let count = missing.len();
        let what = format!(
            "{count} of the {pairs} ways to combine a situation with a move: {}",
            lists.of(missing.into_iter())?
        );
        let mut remedy = "Make more runs. The page that --html writes shows the whole table.".to_owned();
        if !never_reached.is_empty() {
            remedy += &format!(
                " No wait for {} succeeded, so that may need a written scenario.",
                never_reached.join(" or ")
            );
        }
        Some(Gap { what, remedy })
    }
}
