//! The clients of counters, which hold nothing between their operations.

use super::{Clients, Request};
use seaworthy_engine::base::workloads::{Command, Workload};

pub(super) const CLIENTS: Clients = Clients {
    request,
    final_read: |_, key| Command::ReadCounter { key },
    has_one_reader: false,
    restarts_wait_on_failure: false,
    drains: false,
};

fn request(_: &[Workload], request: Request<'_>) -> Command {
    let key = request.key("counter");
    if request.is_update { Command::Add { key, value: 1 } } else { Command::ReadCounter { key } }
}
