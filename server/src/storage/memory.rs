//! A storage for tests and examples, which keeps the state in memory and loses it with the process.

use super::{Storage, StorageError};
use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::Record;
use std::sync::{Arc, Mutex};

/// A simulated disk in memory. Clones share the same disk, so that a stopped server can be started again from it.
#[derive(Clone, Debug)]
pub struct MemoryStorage(Arc<Mutex<DurableState>>);

impl MemoryStorage {
    /// A disk with this content.
    pub fn new(durable: DurableState) -> Self {
        Self(Arc::new(Mutex::new(durable)))
    }
}

impl Storage for MemoryStorage {
    fn recover(&mut self) -> Result<DurableState, StorageError> {
        Ok(lock_unpoisoned(&self.0).clone())
    }

    fn persist(&mut self, batch: Vec<Record>) -> Result<(), StorageError> {
        let mut durable = lock_unpoisoned(&self.0);
        batch.into_iter().for_each(|record| durable.persist(record));
        Ok(())
    }
}
