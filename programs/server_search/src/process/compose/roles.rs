//! Converts a compose service into a role of the system file.

use super::model::{Condition, Hook, Postgresql, Project, Service};
use super::remarks::Remarks;
use super::suite::Suite;
use super::toml_text::{Output, key, list, quoted, texts};
use super::{faults, mounts};
use seaworthy_engine::base::time::Span;
use seaworthy_shared_types::RestartPolicy;
use seaworthy_wire::commands::memory_size;
use std::collections::BTreeSet;

/// The host sets these variables itself. With other values, assertions would be lost.
const HOST_VARIABLES: [&str; 3] =
    ["ANTITHESIS_OUTPUT_DIR", "ANTITHESIS_SDK_LOCAL_OUTPUT", "ANTITHESIS_STOP_FAULTS"];

/// Checks PostgreSQL over TCP. While its image prepares a database, a temporary server answers on the Unix socket, and
/// a kill at that time would leave the database half made.
const POSTGRESQL_CHECK: [&str; 3] = ["pg_isready", "-h", "127.0.0.1"];

/// How long Compose waits for a service to stop, unless the service says otherwise.
const STOP_GRACE_PERIOD: &str = "10s";

/// Converts a service into its role's TOML table.
pub(super) fn role(
    project: &Project,
    name: &str,
    suite: Option<&Suite>,
    output: Output<'_>,
    remarks: &mut Remarks,
) -> String {
    let service = &project.services[name];
    remarks.on_other_keys(name, service);
    let mut dependents = project.running().filter_map(|(_, other)| other.depends_on.get(name));
    let is_job = dependents.any(|dependency| dependency.condition == Condition::Completed);
    let mut addresses =
        service.networks.values().flatten().filter_map(|network| network.ipv4_address.as_deref());
    let aliases = Vec::from_iter(aliases(project, name).into_iter().map(output.quote_name));
    let mounts = mounts::mounts(project, name, output, remarks);
    // A suite needs no `unsupported_faults`, because no fault ends its node anyway.
    let faults = if suite.is_some() { BTreeSet::new() } else { faults::of_role(name, service, remarks) };
    let hooks =
        Vec::from_iter(service.post_start.iter().map(|declared| hook(name, declared, output, remarks)));
    let role = project.role_name(name);
    if role != name {
        remarks.note(
            name,
            format!(
                "this is not a valid role name, so the role is called {role} and keeps this name as an alias"
            ),
        );
    }
    let is_unset =
        |name: &&String| service.environment[*name].is_none() && !HOST_VARIABLES.contains(&name.as_str());
    let unset = Vec::from_iter(service.environment.keys().filter(is_unset));
    // The role's keys, in the order in which they are written. A key whose value is `None` is left out.
    let keys = [
        ("name", Some(quoted(&role))),
        ("count", Some(service.count().to_string())),
        ("image", Some((output.quote_name)(&project.saved_image(name)))),
        ("suite", suite.map(|_| "true".into())),
        ("start", suite.and_then(|suite| suite.script.as_deref()).map(quoted)),
        ("entrypoint", service.entrypoint.as_ref().map(texts)),
        ("command", service.command.as_ref().map(texts)),
        ("user", text(&service.user, output)),
        ("working_dir", text(&service.working_dir, output)),
        ("stop_signal", text(&service.stop_signal, output)),
        ("stop_grace_period", stop_grace_period(name, service, remarks).filter(|_| suite.is_none())),
        ("memory_limit", memory_limit(name, service, suite, remarks)),
        ("init", (service.init == Some(true)).then(|| "true".into())),
        ("hostname", text(&service.hostname, output)),
        ("aliases", (!aliases.is_empty()).then(|| list(&aliases))),
        ("address", addresses.next().map(quoted)),
        ("mounts", (!mounts.is_empty()).then(|| list(&mounts))),
        ("after", after(project, name, remarks)),
        ("post_start", (!hooks.is_empty()).then(|| list(&hooks))),
        ("ready", if suite.is_some() { None } else { ready(name, service, remarks).map(texts) }),
        ("ready_timeout", ready_timeout(name, service, remarks)),
        ("job", is_job.then(|| "true".into())),
        ("restart", restart(name, service, remarks).filter(|_| suite.is_none())),
        ("unsupported_faults", (!faults.is_empty()).then(|| texts(faults))),
        ("unset_variables", (!unset.is_empty()).then(|| texts(unset))),
    ];
    if addresses.next().is_some() {
        remarks.refuse(name, "a second `ipv4_address`: a host can have only one address");
    }
    let mut lines =
        String::from_iter(keys.into_iter().filter_map(|(key, value)| Some(format!("{key} = {}\n", value?))));
    for (variable, value) in &service.environment {
        match value {
            _ if HOST_VARIABLES.contains(&variable.as_str()) => {
                remarks.leave_out(name, format!("the variable {variable}, which Seaworthy sets"))
            }
            // With dotted keys, a line that the user appends still belongs to the role.
            Some(value) => {
                lines += &format!("variables.{} = {}\n", key(variable), quoted(&value.replace('$', "$$")))
            }
            None => {}
        }
    }
    format!("\n[[roles]]\n{lines}")
}

/// Quotes an optional text. An empty text counts as missing.
fn text(value: &Option<String>, output: Output<'_>) -> Option<String> {
    value.as_deref().filter(|text| !text.is_empty()).map(output.quote_name)
}

fn hook(name: &str, hook: &Hook, output: Output<'_>, remarks: &mut Remarks) -> String {
    if hook.privileged {
        remarks.refuse(
            name,
            "`post_start.privileged`: programs cannot have administrative privileges on their host",
        );
    }
    let mut keys = vec![format!("command = {}", texts(&hook.command))];
    for (key, value) in [("user", &hook.user), ("working_dir", &hook.working_dir)] {
        keys.extend(text(value, output).map(|value| format!("{key} = {value}")));
    }
    for (variable, value) in &hook.environment {
        match value {
            Some(value) => keys.push(format!("variables.{} = {}", key(variable), quoted(value))),
            None => remarks
                .leave_out(name, format!("the variable {variable} of `post_start`, which has no value")),
        }
    }
    format!("{{ {} }}", keys.join(", "))
}

fn restart(name: &str, service: &Service, remarks: &mut Remarks) -> Option<String> {
    let policy = (service.restart_policy())
        .inspect_err(|text| {
            remarks.refuse(name, format!("the restart policy {text:?}: write {}", RestartPolicy::FORMS))
        })
        .ok()?;
    if let Some(deployed) = &service.deploy.restart_policy {
        let mut unused_keys = Vec::from_iter(deployed.other.keys().map(String::as_str));
        if 0 < deployed.max_attempts && policy.limit().is_none() {
            unused_keys.push("max_attempts");
        }
        for key in unused_keys {
            remarks.leave_out(name, format!("`deploy.restart_policy.{key}`"));
        }
    }
    Some(quoted(&policy.to_string()))
}

fn aliases<'a>(project: &'a Project, name: &'a str) -> BTreeSet<&'a str> {
    let service = &project.services[name];
    let own = service
        .networks
        .values()
        .flatten()
        .flat_map(|network| &network.aliases)
        .chain(&service.container_name);
    let links = project.running().flat_map(|(_, other)| &other.links);
    let linked = links.filter_map(|link| link.strip_prefix(name)?.strip_prefix(':'));
    own.map(String::as_str)
        .chain(linked)
        .filter(|alias| Some(*alias) != service.hostname.as_deref())
        .chain([name])
        .filter(|alias| *alias != project.role_name(name))
        .collect()
}

/// Converts a service's `depends_on` to the value of the role's `after`.
fn after(project: &Project, name: &str, remarks: &mut Remarks) -> Option<String> {
    let mut entries = Vec::new();
    for (other, dependency) in &project.services[name].depends_on {
        let milestone = match dependency.condition {
            Condition::Started => "started",
            Condition::Healthy => "ready",
            Condition::Completed => "finished",
        };
        if project.running().any(|(running, _)| running == other) {
            entries.push(format!("{} = \"{milestone}\"", key(&project.role_name(other))));
            let awaited = &project.services[other];
            if milestone == "ready"
                && awaited.healthcheck.test.is_empty()
                && awaited.postgresql != Postgresql::PlainServer
            {
                remarks.note(
                    other,
                    "another service waits until it is healthy, so its image needs a health check",
                );
            }
        } else {
            remarks.leave_out(name, format!("the wait for {other}, which does not run"));
        }
    }
    (!entries.is_empty()).then(|| format!("{{ {} }}", entries.join(", ")))
}

/// The role's `ready` command. `None` leaves the check to the image, and an empty list disables it.
fn ready(name: &str, service: &Service, remarks: &mut Remarks) -> Option<Vec<String>> {
    let test = Vec::from_iter(service.healthcheck.test.iter().map(String::as_str));
    let mut ask_over_tcp = || {
        remarks.note(
            name,
            "`pg_isready` connects over TCP, so that faults do not start before the database is initialized",
        );
        POSTGRESQL_CHECK
    };
    let owned = |words: &[&str]| Some(words.iter().map(|word| (*word).to_owned()).collect());
    match &test[..] {
        _ if service.healthcheck.disable => owned(&[]),
        ["NONE", ..] => owned(&[]),
        [] if service.postgresql == Postgresql::PlainServer => owned(&ask_over_tcp()),
        [] => None,
        // If the user's own arguments name a host, that one wins because it comes later.
        ["CMD", "pg_isready", rest @ ..] => owned(&[&ask_over_tcp()[..], rest].concat()),
        ["CMD-SHELL", script] if script.split(' ').next() == Some("pg_isready") => {
            owned(&["/bin/sh", "-c", &script.replacen("pg_isready", &ask_over_tcp().join(" "), 1)])
        }
        ["CMD", words @ ..] => owned(words),
        // The shell is explicit, because a system file's own scripts stop at their first failing command.
        ["CMD-SHELL", words @ ..] => owned(&[&["/bin/sh", "-c"], words].concat()),
        _ => {
            remarks.refuse(name, "`healthcheck.test`: it must begin with CMD, CMD-SHELL or NONE");
            None
        }
    }
}

/// Converts the health check's timeout. A time of zero stands for the default.
fn ready_timeout(name: &str, service: &Service, remarks: &mut Remarks) -> Option<String> {
    let text = service.healthcheck.timeout.as_deref()?;
    let time = duration(name, "healthcheck.timeout", text, remarks)?;
    (Span::ZERO < time).then(|| duration_text(time))
}

/// Converts the grace period, within the range that a system file accepts: more than zero and at most an hour.
fn stop_grace_period(name: &str, service: &Service, remarks: &mut Remarks) -> Option<String> {
    let text = service.stop_grace_period.as_deref().unwrap_or(STOP_GRACE_PERIOD);
    let time = duration(name, "stop_grace_period", text, remarks)?;
    Some(duration_text(time.clamp(Span::millis(1), Span::seconds(3_600))))
}

/// Converts the memory limit. To Docker, 0 and -1 mean no limit. Compose rejects a service whose two keys differ, so
/// either key will do.
fn memory_limit(
    name: &str,
    service: &Service,
    suite: Option<&Suite>,
    remarks: &mut Remarks,
) -> Option<String> {
    let keys = [
        ("deploy.resources.limits.memory", &service.deploy.resources.limits.memory),
        ("mem_limit", &service.mem_limit),
    ];
    let texts =
        keys.map(|(key, value)| (key, value.as_str().map_or_else(|| value.to_string(), str::to_owned)));
    let (key, text) =
        texts.into_iter().find(|(_, text)| !["null", "", "0", "-1"].contains(&text.as_str()))?;
    match memory_size::parse(&text).filter(|bytes| memory_size::LIMIT_MIN <= *bytes) {
        None => remarks.refuse(name, format!("`{key}`: {text:?} is not a size of at least 1MiB")),
        Some(_) if suite.is_some() => {
            remarks.leave_out(name, format!("`{key}`; a suite has no memory limit"))
        }
        Some(bytes) => return Some(quoted(&memory_size::text(bytes))),
    }
    None
}

fn duration(name: &str, key: &str, text: &str, remarks: &mut Remarks) -> Option<Span> {
    text.parse().inspect_err(|_| remarks.refuse(name, format!("`{key}`: {text:?} is not a duration"))).ok()
}

fn duration_text(time: Span) -> String {
    let milliseconds = time.0.div_ceil(Span::millis(1).0);
    if milliseconds.is_multiple_of(1_000) {
        quoted(&format!("{}s", milliseconds / 1_000))
    } else {
        quoted(&format!("{milliseconds}ms"))
    }
}
