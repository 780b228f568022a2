//! Validates a scenario's client workload, and the operations that it sends to a server.

use super::{Validator, longest};
use crate::scenarios::diagnostic::json_path::Path;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::{Command, without_size};
use seaworthy_engine::scenarios::message_wording::shown;
use seaworthy_engine::scenarios::model::{Action, Distribution, ReadModeName, Workload};
use seaworthy_history::workloads::OPERATIONS;

/// How many attempts an operation may make when none of them can succeed.
const HOPELESS_ATTEMPTS_MAX: u64 = 10_000;
/// An attempt with a shorter timeout than this is hopeless, unless the network is just as fast.
const ORDINARY_TIMEOUT_MIN: Span = Span::millis(1);
/// The length to which a message shortens the description of a command's mistake.
const MISTAKE_SHOWN_MAX: usize = 300;
const CLIENTS_MAX: u64 = 64;
const STORE_KEYS_MAX: u64 = 1000;
/// The maximum number of keys in a server's operations.
const SERVER_KEYS_MAX: u64 = 26;

/// Whether clients would abandon each attempt at once, and retry so often that the run would hit its step limit. A
/// short timeout is fine if the network is just as fast, and so is a network that is too slow for an ordinary timeout.
fn is_flood(workload: &Workload, client_latency: &Distribution) -> bool {
    let attempt = workload.attempt_timeout;
    let is_hopeless = attempt < ORDINARY_TIMEOUT_MIN && attempt < longest(client_latency);
    let attempts = workload.operation_timeout.0.checked_div(attempt.0);
    is_hopeless && attempts.is_some_and(|count| HOPELESS_ATTEMPTS_MAX < count)
}

/// An example of a valid operation of the type `name`, for error messages.
fn example(name: &str) -> Option<String> {
    let operation = OPERATIONS.iter().find(|operation| operation.name == name)?;
    let fields = operation.fields.iter().filter_map(|field| {
        let value = match (*field, name) {
            ("owner" | "token", _) | ("lease_ms", "renew") => return None,
            ("key", _) => r#""a""#,
            ("accesses", _) => r#"[{"type": "append", "key": "a", "value": 7}]"#,
            ("wait_ms" | "lease_ms", _) => "1000",
            ("to", _) => "8",
            _ => "7",
        };
        Some(format!(r#", "{field}": {value}"#))
    });
    Some(format!(r#"{{"type": "{name}"{}}}"#, String::from_iter(fields)))
}

impl Validator<'_> {
    /// Refuses all operations for a system without clients.
    fn refuse_clients(&mut self) {
        let message = format!("{} has no clients", self.system.name);
        if self.scenario.workload.is_some() {
            self.report("E0220", &Path::ROOT.key("workload"), &message, "remove the workload");
        }
        for (position, event) in self.scenario.timeline.iter().enumerate() {
            if matches!(event.action, Action::Invoke { .. }) {
                self.report(
                    "E0220",
                    &Path::ROOT.key("timeline").index(position),
                    &message,
                    "remove this operation",
                );
            }
        }
    }

    pub(super) fn workload(&mut self) {
        if !self.system.declaration.has_clients {
            return self.refuse_clients();
        }
        let Some(workload) = &self.scenario.workload else { return };
        let root = Path::ROOT.key("workload");
        self.range(&root.key("clients"), u64::from(workload.clients), 1, CLIENTS_MAX);
        self.range(&root.key("keys"), u64::from(workload.keys), 1, STORE_KEYS_MAX);
        if workload.commands.values().all(|weight| *weight == 0) {
            let help = "give at least one command a weight above 0, such as `{\"SET\": 1, \"GET\": 2}`, or leave `commands` out";
            self.report("E0210", &root.key("commands"), "all commands have weight 0", help);
        }
        if workload.reads.values().all(|weight| *weight == 0) {
            let help =
                "give at least one mode a weight above 0, such as `{\"leader\": 1}`, or leave `reads` out";
            self.report("E0210", &root.key("reads"), "all read modes have weight 0", help);
        }
        if workload.reads.get(&ReadModeName::Lease).is_some_and(|weight| *weight > 0) {
            self.leases(&root.key("reads").key("lease"));
        }
        let Workload { clients, sticky_readers: readers, sticky_writers: writers, .. } = *workload;
        if readers > clients {
            let message = format!("cannot have {readers} sticky readers with only {clients} clients");
            let help = format!("use at most {clients}, the number of `clients`");
            self.report("E0208", &root.key("sticky_readers"), message, help);
        } else if writers > clients - readers {
            let message = format!("cannot have {writers} sticky writers among {clients} clients");
            let help = format!(
                "use at most {}, the number of clients that are not sticky readers",
                clients - readers
            );
            self.report("E0208", &root.key("sticky_writers"), message, help);
        }
        self.timeouts_of_clients(&root, workload);
        self.start_and_stop(&root, workload);
    }

    pub(super) fn operations(&mut self) {
        let root = Path::ROOT.key("operations");
        let operations = &self.scenario.operations;
        self.range(&root.key("keys"), operations.keys.into(), 1, SERVER_KEYS_MAX);
        self.value_size(&root.key("value_size"), operations.value_size);
    }

    fn value_size(&mut self, path: &Path<'_>, size: u64) {
        if let Some(server) = &self.system.declaration.server
            && server.max_value_size < size
        {
            let help = format!("use at most {}, the server's `max_value_size`", server.max_value_size);
            self.report("E0208", path, format!("a value of {size} bytes is too large"), help);
        }
    }

    /// Checks a command of the timeline, for a server with workloads.
    pub(super) fn command_of_workload(&mut self, path: &Path<'_>, text: &str) {
        let workloads = self.system.declaration.workloads();
        let mistake = match Command::parse(text) {
            Ok(mut command) if workloads.iter().any(|workload| workload.has(&command)) => {
                let values = command.values_mut().into_iter();
                let sizes = values.filter_map(|value| without_size(value).map(|(_, size)| size));
                return self.value_size(path, sizes.max().unwrap_or(0));
            }
            Ok(Command::Subscribe { .. }) if self.system.checks(Property::LOG) => {
                "a subscription can begin beyond the end only if the log declares `starts_ahead`".into()
            }
            Ok(command) => {
                format!("{} does not declare the operation `{}`", self.system.name, command.name())
            }
            Err(mistake) => mistake,
        };
        let types = Vec::from_iter(workloads.iter().flat_map(|workload| workload.operations()));
        let json = serde_json::from_str::<serde_json::Value>(text).unwrap_or_default();
        let help = match types.iter().find(|name| json["type"] == **name).and_then(|name| example(name)) {
            Some(example) => format!("for example, {example}"),
            None => format!("write an object whose `type` is one of: {}", types.join(", ")),
        };
        self.report("E0203", path, shown(&mistake, MISTAKE_SHOWN_MAX), help);
    }

    fn timeouts_of_clients(&mut self, root: &Path<'_>, workload: &Workload) {
        self.distribution(&root.key("think_time"), &workload.think_time);
        let Workload { attempt_timeout: attempt, operation_timeout: operation, .. } = workload;
        self.positive(&root.key("attempt_timeout"), *attempt);
        self.positive(&root.key("operation_timeout"), *operation);
        if attempt > operation {
            let default = Workload::default();
            let sets_operation_timeout = *operation != default.operation_timeout;
            let field = if sets_operation_timeout { "operation_timeout" } else { "attempt_timeout" };
            let message =
                format!("`attempt_timeout` ({attempt}) is longer than `operation_timeout` ({operation})");
            let help = "an operation consists of one or more attempts";
            self.report("E0209", &root.key(field), message, help);
        }
        if is_flood(workload, &self.scenario.network.client_latency) {
            let message = format!(
                "with an `attempt_timeout` of {attempt}, clients would repeat each request {} times while time hardly advances",
                grouped(operation.0 / attempt.0)
            );
            let help =
                "check the unit: an attempt needs time for the request and its answer, such as `300ms`";
            self.report("E0218", &root.key("attempt_timeout"), message, help);
        }
        // Clients without any delay would use all steps of the run without advancing the time.
        if longest(&workload.think_time) == Span::ZERO
            && longest(&self.scenario.network.client_latency) == Span::ZERO
        {
            let help = "make `think_time` or `network.client_latency` longer than zero";
            self.report(
                "E0218",
                &root.key("think_time"),
                "clients would issue operations forever without time advancing",
                help,
            );
        }
    }

    fn start_and_stop(&mut self, root: &Path<'_>, workload: &Workload) {
        let Workload { start, stop, .. } = workload;
        self.within_run(&root.key("start"), *start, "use a time within `duration`");
        if let Some(stop) = stop {
            self.within_run(&root.key("stop"), *stop, "use a time within `duration`, or leave `stop` out");
            if stop <= start {
                let message = format!("clients stop ({stop}) before they start ({start})");
                self.report("E0209", &root.key("stop"), message, "`stop` must be later than `start`");
            }
        }
    }
}
