//! Parses a request from the system file into statements once, and expands them into the steps of each use.

use seaworthy_history::workloads::json::Access;
use seaworthy_wire::commands::CommandLine;
use seaworthy_wire::requests::{Connection, Protocol, Request, Statement, Task};
use std::collections::BTreeMap;
use std::rc::Rc;

const CHECKED: &str = "the simulator has checked each request";

/// A parsed [`Task`].
pub(in crate::driver) enum Action {
    Command(CommandLine),
    Request(Rc<Script>),
}

pub(in crate::driver) struct Script {
    pub(in crate::driver) request: Request,
    pub(super) protocol: Protocol,
    pub(super) port: u16,
    statements: Vec<Rc<Statement>>,
    if_missing: Option<Vec<Rc<Statement>>>,
    read: Vec<Rc<Statement>>,
    append: Vec<Rc<Statement>>,
}

/// A statement to send, and the transaction access that it performs, if any.
pub(super) struct Step {
    pub(super) statement: Rc<Statement>,
    pub(super) access: Option<Access>,
}

impl Action {
    pub(in crate::driver) fn new(task: &Task, connection: &Connection) -> Self {
        match task {
            Task::Command(script) => Self::Command(CommandLine::Script(script.clone())),
            Task::Request(request) => Self::Request(Rc::new(Script::new(request, connection))),
        }
    }

    pub(in crate::driver) fn by_name(
        tasks: &BTreeMap<String, Task>,
        connection: &Connection,
    ) -> BTreeMap<String, Self> {
        tasks.iter().map(|(name, task)| (name.clone(), Self::new(task, connection))).collect()
    }
}

impl Script {
    fn new(request: &Request, connection: &Connection) -> Self {
        let (protocol, _) = request.message.texts().next().expect(CHECKED);
        let shared = |statements: Vec<Statement>| Vec::from_iter(statements.into_iter().map(Rc::new));
        let parse = |text: &Option<String>| match text {
            Some(text) => shared(protocol.statements(text).expect(CHECKED)),
            None => Vec::new(),
        };
        let read = parse(&request.read);
        let append = parse(&request.append);
        Self {
            request: request.clone(),
            protocol,
            port: request.port.or(connection.port).unwrap_or(default_port(protocol)),
            statements: shared(request.message.statements(connection).expect(CHECKED)),
            if_missing: request
                .if_missing
                .as_ref()
                .map(|message| shared(message.statements(connection).expect(CHECKED))),
            read,
            append,
        }
    }

    /// The statements for one operation. If it `expects_no_value`, the request's `if_missing` statements are preferred.
    pub(super) fn steps(&self, accesses: &[Access], expects_no_value: bool) -> Vec<Step> {
        let step = |statement, access: Option<&Access>| Step {
            statement: Rc::clone(statement),
            access: access.cloned(),
        };
        let mut steps = Vec::new();
        let chosen = match &self.if_missing {
            Some(if_missing) if expects_no_value => if_missing,
            _ => &self.statements,
        };
        for statement in chosen {
            if !matches!(**statement, Statement::Accesses) {
                steps.push(step(statement, None));
                continue;
            }
            for access in accesses {
                let statements =
                    if matches!(access, Access::Read { .. }) { &self.read } else { &self.append };
                steps.extend(statements.iter().map(|statement| step(statement, Some(access))));
            }
        }
        steps
    }
}

pub(super) fn default_port(protocol: Protocol) -> u16 {
    match protocol {
        Protocol::Http => 80,
        Protocol::Redis => 6379,
        Protocol::Postgresql => 5432,
    }
}
