//! Performs one request from the system file: sends its statements in order, follows redirects, and decides the
//! outcome.

use super::link::{Link, Links};
use super::meaning::{Expected, Meaning, Outcome};
use super::script::{Script, Step, default_port};
use super::wire::{Content, Failure, Redirect, Reply, ServerError};
use super::{http, postgresql, redis};
use crate::driver::shell::Shell;
use crate::kernel::Kernel;
use seaworthy_history::workloads::json::Access;
use seaworthy_wire::requests::{Connection, Statement, Template};
use serde_json::Value;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;

/// How often a request may start over, either after a redirect or because a read found its reused connection stale.
const RESTARTS_MAX: u32 = 5;

/// The target and purpose of a request.
pub(in crate::driver) struct Question {
    pub(in crate::driver) node: u64,
    pub(in crate::driver) expected: Expected,
    pub(in crate::driver) only_reads: bool,
    /// The variables in addition to the node's and the shell's.
    pub(in crate::driver) variables: BTreeMap<String, Value>,
    pub(in crate::driver) accesses: Vec<Access>,
}

/// A request in progress.
pub(in crate::driver) struct Exchange {
    script: Rc<Script>,
    question: Question,
    steps: Vec<Step>,
    address: SocketAddr,
    /// The path from the last redirect.
    path: Option<String>,
    restarts: u32,
    /// `None` before the first statement, and after the end.
    link: Option<Link>,
    /// The result of each step that has succeeded.
    results: Vec<Content>,
    /// Whether one of those steps may have changed data.
    has_effect: bool,
    /// The outcome of a failed transaction, held while a rollback makes its connection reusable.
    outcome_after_rollback: Option<Outcome>,
}

impl Question {
    pub(in crate::driver) fn new(node: u64, expected: Expected) -> Self {
        let only_reads = expected == Expected::Leads;
        Self { node, expected, only_reads, variables: BTreeMap::new(), accesses: Vec::new() }
    }
}

impl Exchange {
    pub(in crate::driver) fn new(kernel: &Kernel, script: &Rc<Script>, question: Question) -> Self {
        let expects_no_value = question.variables.get("FROM").is_none_or(Value::is_null);
        Self {
            steps: script.steps(&question.accesses, expects_no_value),
            address: (kernel.machine.names.address_of(question.node), script.port).into(),
            script: Rc::clone(script),
            question,
            path: None,
            restarts: 0,
            link: None,
            results: Vec::new(),
            has_effect: false,
            outcome_after_rollback: None,
        }
    }

    /// Makes as much progress as possible, and returns the outcome once it is known. If `is_overdue`, it gives up
    /// instead of waiting.
    pub(in crate::driver) fn advance(
        &mut self,
        kernel: &mut Kernel,
        links: &mut Links,
        shell: &Shell,
        is_overdue: bool,
    ) -> Option<Outcome> {
        let outcome = loop {
            match self.take_step(kernel, links, shell) {
                Ok(None) => {}
                Ok(Some(outcome)) => break outcome,
                Err(Failure::Incomplete) if is_overdue => {
                    break self.failed("no answer within `client_timeout`".into());
                }
                Err(Failure::Incomplete) => return None,
                Err(Failure::Broken(_)) if self.may_retry_on_another_link() => self.restart(kernel, links),
                Err(Failure::Broken(cause)) => break self.failed(cause),
                Err(Failure::Mistake(mistake)) => break Outcome::Mistake(mistake),
            }
        };
        self.end(kernel, links);
        Some(self.outcome_after_rollback.take().unwrap_or(outcome))
    }

    pub(in crate::driver) fn end(&mut self, kernel: &mut Kernel, links: &mut Links) {
        if let Some(link) = self.link.take() {
            links.give_back(kernel, link);
        }
    }

    /// A reused connection may just have been stale, and a read is safe to repeat.
    fn may_retry_on_another_link(&self) -> bool {
        self.question.only_reads
            && self.restarts < RESTARTS_MAX
            && self.link.as_ref().is_some_and(|link| link.is_reused)
    }

    fn restart(&mut self, kernel: &mut Kernel, links: &mut Links) {
        self.end(kernel, links);
        self.results.clear();
        self.outcome_after_rollback = None;
        self.restarts += 1;
    }

    /// The outcome after a failure. It is a refusal only if the server can't have applied anything.
    fn failed(&self, cause: String) -> Outcome {
        let may_have_effect = self.has_effect || self.link.as_ref().is_some_and(Link::has_sent_statement);
        if may_have_effect { Outcome::Unknown(cause) } else { Outcome::Refused(cause) }
    }

    /// Takes the reply to the current statement, and enqueues the next one. Returns `None` until there is an outcome.
    fn take_step(
        &mut self,
        kernel: &mut Kernel,
        links: &mut Links,
        shell: &Shell,
    ) -> Result<Option<Outcome>, Failure> {
        if let Some(link) = &mut self.link {
            let Reply { content, is_in_transaction, .. } =
                link.reply(kernel, &self.steps[self.results.len()].statement, &links.connection)?;
            if self.outcome_after_rollback.is_some() {
                return Ok(self.outcome_after_rollback.take());
            }
            match content {
                Err(error) => return self.on_error(kernel, links, shell, error),
                Ok(Content::Value(value))
                    if let Some(error) = self.meaning(&links.connection).error_within(&value) =>
                {
                    return self.on_error(kernel, links, shell, error);
                }
                Ok(content) => self.add_result(content),
            }
            self.has_effect |= !is_in_transaction || matches!(self.results.last(), Some(Content::Committed));
            if is_in_transaction && self.results.len() == self.steps.len() {
                return Err(Failure::Mistake("its last statement leaves a transaction open".into()));
            }
        }
        let Some(step) = self.steps.get(self.results.len()) else {
            return Ok(Some(self.answer(&links.connection).map_or_else(Outcome::Unknown, Outcome::Answer)));
        };
        let bytes = self.encode(step, &links.connection, shell)?;
        let link = match self.link.take() {
            Some(link) => link,
            None => links.take(kernel, self.script.protocol, self.address)?,
        };
        self.link.insert(link).enqueue(bytes);
        Ok(None)
    }

    fn add_result(&mut self, content: Content) {
        if let Content::Executed(values) = &content {
            let queued = self.results.iter_mut().filter(|result| matches!(result, Content::Queued));
            // Redis sends the results of a transaction's queued statements only with the reply to `EXEC`.
            for (result, value) in queued.zip(values) {
                *result = Content::Value(value.clone());
            }
        }
        self.results.push(content);
    }

    /// Handles an error reply. Returns `None` if the exchange continues with a redirect or a rollback.
    fn on_error(
        &mut self,
        kernel: &mut Kernel,
        links: &mut Links,
        shell: &Shell,
        error: ServerError,
    ) -> Result<Option<Outcome>, Failure> {
        let outcome = match self.meaning(&links.connection).of_error(&error) {
            Outcome::Refused(cause) => self.failed(cause),
            Outcome::Unknown(cause) if error.redirect.is_some() && !self.question.only_reads => {
                Outcome::Unknown(format!("{cause} (an update follows a redirect only if `refused` lists it)"))
            }
            other => other,
        };
        let may_repeat = self.question.only_reads || matches!(outcome, Outcome::Refused(_));
        // A leader check doesn't follow redirects, because another node's answer doesn't say whether this one leads.
        if may_repeat
            && self.question.expected != Expected::Leads
            && let Some(redirect) = error.redirect
            && let Some((authority, path)) = self.target_of(redirect, shell)
            && let Some(address) = self.destination(kernel, &authority)
            && self.restarts < RESTARTS_MAX
        {
            self.address = address;
            self.path = path;
            self.restart(kernel, links);
            return Ok(None);
        }
        // Roll back to keep the connection. This applies only to PostgreSQL, where a new connection costs a process.
        let Some(link) = self.link.as_mut().filter(|link| link.is_in_transaction && !link.is_spent) else {
            return Ok(Some(outcome));
        };
        link.enqueue(postgresql::encode("rollback", &[])?);
        self.outcome_after_rollback = Some(outcome);
        Ok(None)
    }

    /// The host and port to which the current statement is redirected, and also the path for HTTP.
    fn target_of(&self, redirect: Redirect, shell: &Shell) -> Option<(String, Option<String>)> {
        let location = match redirect {
            Redirect::Node(authority) => return Some((authority, None)),
            Redirect::Location(location) => location,
        };
        let step = &self.steps[self.results.len()];
        let Statement::Http(request) = &*step.statement else { return None };
        let sent = self
            .path
            .clone()
            .unwrap_or_else(|| http::path_of(request, &|name| self.value(name, step, shell)));
        http::follow(&location, self.address, &sent).map(|(authority, path)| (authority, Some(path)))
    }

    /// Resolves a host and optional port. Returns `None` unless the host is a node.
    fn destination(&self, kernel: &Kernel, authority: &str) -> Option<SocketAddr> {
        let (host, port) = match authority.split_once(':') {
            Some((host, port)) => (host, port.parse().ok()?),
            None => (authority, default_port(self.script.protocol)),
        };
        let names = &kernel.machine.names;
        let ip = host.parse().ok().or_else(|| names.hosts_named(host).next().map(|named| named.address))?;
        kernel.machine.nodes.iter().any(|node| names.address_of(*node) == ip).then_some((ip, port).into())
    }

    /// The value of a variable in a step.
    fn value(&self, name: &str, step: &Step, shell: &Shell) -> Value {
        let Question { node, variables, .. } = &self.question;
        match (name, &step.access) {
            ("KEY", Some(Access::Read { key } | Access::Append { key, .. })) => key.as_str().into(),
            ("VALUE", Some(Access::Append { value, .. })) => value.as_str().into(),
            _ => {
                variables.get(name).cloned().unwrap_or_else(|| shell.variable(name, *node, variables).into())
            }
        }
    }

    fn encode(&self, step: &Step, connection: &Connection, shell: &Shell) -> Result<Vec<u8>, Failure> {
        let values = &|name: &str| self.value(name, step, shell);
        Ok(match &*step.statement {
            Statement::Http(request) => {
                http::encode(request, values, connection, (self.address, self.path.as_deref()))?
            }
            Statement::Redis(words) => {
                redis::encode(&Vec::from_iter(words.iter().map(|word| word.text(values))))
            }
            Statement::Sql { text, parameters } => {
                let text_unless_null = |parameter: &Template| {
                    let is_null = parameter.only_variable().is_some_and(|name| values(name).is_null());
                    if is_null { None } else { Some(parameter.text(values)) }
                };
                let parameters = parameters.iter().map(text_unless_null);
                postgresql::encode(text, &Vec::from_iter(parameters))?
            }
            Statement::Accesses => unreachable!("each access has its own steps"),
        })
    }

    /// The answer once all steps have succeeded: the result of each `read` of a transaction, or else the last value or
    /// count.
    fn answer(&mut self, connection: &Connection) -> Result<Value, String> {
        let results = std::mem::take(&mut self.results);
        let meaning = self.meaning(connection);
        if self.script.request.read.is_some() {
            let reads = self
                .steps
                .iter()
                .zip(results)
                .filter(|(step, _)| matches!(step.access, Some(Access::Read { .. })));
            let list = |(_, result)| match result {
                Content::Value(list) => meaning.of_reply(list),
                _ => Err("its `read` has no result".into()),
            };
            return reads.map(list).collect();
        }
        let mut last_value = None;
        let mut last_count = None;
        for result in results {
            match result {
                Content::Value(value) => last_value = Some(value),
                Content::Executed(values) => last_value = Some(values.into()),
                Content::Count(count) => last_count = Some(count.into()),
                Content::Nothing | Content::Committed | Content::Queued => {}
            }
        }
        meaning.of_reply(last_value.or(last_count).unwrap_or_default())
    }

    fn meaning<'a>(&'a self, connection: &'a Connection) -> Meaning<'a> {
        let Script { protocol, request, .. } = &*self.script;
        Meaning { protocol: *protocol, request, connection, expected: self.question.expected }
    }
}
