//! The clients of registers, which hold nothing between their operations.

use super::{Clients, Request};
use seaworthy_engine::base::workloads::{Command, Workload};
use seaworthy_history::workloads::OperationType;

pub(super) const CLIENTS: Clients = Clients {
    request,
    final_read: |_, key| Command::Read { key },
    has_one_reader: false,
    restarts_wait_on_failure: false,
    drains: false,
};

fn request(_: &[Workload], request: Request<'_>) -> Command {
    let key = request.key("k");
    match request.operation() {
        Some(OperationType::Delete) => Command::Delete { key },
        Some(OperationType::Cas) => Command::Cas { key, from: None, to: request.value() },
        _ if request.is_update => Command::Write { key, value: request.value() },
        _ => Command::Read { key },
    }
}
