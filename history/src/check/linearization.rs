//! The proof that a history is linearizable.

use super::split_by_key::Parts;
use crate::model::{Key, Model};
use crate::operation::{Operation, Outcome};
use rustc_hash::FxHashSet;

/// A proof of linearizability: for each [part](Model::key) of the system, an order of the operations that explains
/// every answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Linearization(Parts);

/// Why an order does not prove that a history is linearizable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidOrder {
    /// An operation that took effect is missing.
    #[error("operation {0} is missing")]
    Missing(usize),
    /// An operation appears twice, or appears even though it failed.
    #[error("operation {0} cannot take effect here")]
    Repeated(usize),
    /// An operation is listed under the wrong part of the system.
    #[error("operation {0} uses another part of the system")]
    OtherPart(usize),
    /// An operation is ordered after one that was called after it ended, or after one with a larger position.
    #[error("operation {0} took effect earlier")]
    Late(usize),
    /// The model gives a different answer.
    #[error("operation {0} has another answer")]
    OtherAnswer(usize),
}

impl Linearization {
    pub(crate) fn new(parts: Parts) -> Self {
        Self(parts)
    }

    /// Returns each part's operation indices, in the order in which the operations took effect. Failed operations are
    /// omitted, as are some whose outcome is unknown.
    pub fn orders(&self) -> impl Iterator<Item = &[u32]> {
        self.0.iter()
    }

    /// Verifies the proof by running the operations in order. This shares no code with the search that found the order.
    ///
    /// # Errors
    /// Fails if the order contradicts the history or the model.
    pub fn verify<M: Model>(
        &self,
        model: &M,
        history: &[Operation<M::Command, M::Answer>],
    ) -> Result<(), InvalidOrder> {
        let mut is_done = vec![false; history.len()];
        let mut keys: FxHashSet<Key> = FxHashSet::default();
        for order in self.orders() {
            let Some(first) = order.first() else { continue };
            let key = model.key(&history[*first as usize].command);
            if !keys.insert(key) {
                return Err(InvalidOrder::OtherPart(*first as usize));
            }
            let mut state = model.initial();
            let mut last_call = 0;
            let mut last_position = 0;
            for index in order.iter().map(|index| *index as usize) {
                let operation = &history[index];
                if operation.outcome == Outcome::Failed || is_done[index] {
                    return Err(InvalidOrder::Repeated(index));
                }
                is_done[index] = true;
                if model.key(&operation.command) != key {
                    return Err(InvalidOrder::OtherPart(index));
                }
                last_call = last_call.max(operation.call);
                let is_certain = operation.outcome != Outcome::Unknown;
                if is_certain {
                    let position = operation.position.unwrap_or(last_position);
                    if operation.end < last_call || position < last_position {
                        return Err(InvalidOrder::Late(index));
                    }
                    last_position = position;
                }
                let given = model.apply(&mut state, &operation.command);
                if let Outcome::Ok(seen) = &operation.outcome
                    && !model.fits(seen, &given)
                {
                    return Err(InvalidOrder::OtherAnswer(index));
                }
            }
        }
        let is_missing = |(operation, is_done): (&Operation<_, _>, &bool)| {
            !is_done && matches!(operation.outcome, Outcome::Ok(_) | Outcome::Done)
        };
        match history.iter().zip(&is_done).position(is_missing) {
            Some(index) => Err(InvalidOrder::Missing(index)),
            None => Ok(()),
        }
    }
}
