//! The application of a system that has no clients.

use seaworthy_core::Application;
use serde::{Deserialize, Serialize};
use std::any::TypeId;

/// `type Application = NoClients` declares a system that gets no requests, such as a membership protocol.
///
/// Its scenarios have no workload. It is judged by the [facts](super::Effects::fact) that its nodes state, and by
/// properties of its own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NoClients;

impl NoClients {
    pub(super) fn is<A: Application>() -> bool {
        TypeId::of::<A>() == TypeId::of::<Self>()
    }
}

impl Application for NoClients {
    type Command = ();
    type Answer = ();

    fn apply(&mut self, (): &()) {}
}
