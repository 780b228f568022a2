//! The table of the operations of all workloads.

/// A type of operation.
#[derive(Debug)]
pub struct Operation {
    /// The `type` of its commands.
    pub name: &'static str,
    /// The workload to which it belongs.
    pub workload: &'static str,
    /// Whether a server may lack it.
    pub is_optional: bool,
    /// The fields of its commands, besides `type`.
    pub fields: &'static [&'static str],
}

const fn row(
    name: &'static str,
    workload: &'static str,
    is_optional: bool,
    fields: &'static [&'static str],
) -> Operation {
    Operation { name, workload, is_optional, fields }
}

/// All operations, in the order of their workloads.
pub static OPERATIONS: [Operation; 14] = [
    row("read", "register", false, &["key"]),
    row("write", "register", false, &["key", "value"]),
    row("delete", "register", true, &["key"]),
    row("cas", "register", true, &["key", "from", "to"]),
    row("add", "counter", false, &["key", "value"]),
    row("read_counter", "counter", false, &["key"]),
    row("transaction", "transactions", false, &["accesses"]),
    row("append", "log", false, &["key", "value"]),
    row("tombstone", "log", true, &["key"]),
    row("subscribe", "log", false, &["from", "wait_ms"]),
    row("receive", "log", false, &["wait_ms"]),
    row("put", "queue", false, &["value"]),
    row("take", "queue", false, &["wait_ms"]),
    row("confirm", "queue", true, &["value"]),
];
