//! Applies the actions that only a server supports.

use super::{Stop, World};
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;

impl<R: Replica> World<'_, R> {
    /// The targets of `action` are numbers.
    pub(super) fn apply_server_action(&mut self, _action: &Action) -> Result<(), Stop> {
        unreachable!("validation allows these actions only for a server")
    }
}
