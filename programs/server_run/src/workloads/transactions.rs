//! The clients of transactions, which hold nothing between their operations.

use super::{Clients, Request};
use seaworthy_engine::base::workloads::{Access, Command, Workload};

pub(super) const CLIENTS: Clients = Clients {
    request,
    final_read: |_, key| Command::Transaction { accesses: vec![Access::Read { key }] },
    has_one_reader: false,
    restarts_wait_on_failure: false,
    drains: false,
};

fn request(_: &[Workload], request: Request<'_>) -> Command {
    let key = request.key("list");
    let access =
        if request.is_update { Access::Append { key, value: request.value() } } else { Access::Read { key } };
    Command::Transaction { accesses: vec![access] }
}
