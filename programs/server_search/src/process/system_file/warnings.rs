//! Warns about probable mistakes in a valid system file. Each could also be intended, so the file still runs as
//! written.

use super::declaration::{OperationVariables, fields_of};
use super::document::Document;
use super::shell_text::{NamedFile, named_files, needed_variables, words};
use super::workloads::operation_named;
use super::{Mistake, overridden_settings};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::text::nearest_name::right_spelling;
use seaworthy_history::workloads::Operation;
use seaworthy_wire::commands::{CommandLine, Commands, Guarantee, Role};
use seaworthy_wire::requests::Task;
use std::collections::BTreeMap;
use std::ops::Range;

/// The variables that a host gives to each command, and those that a shell sets itself.
pub(super) const SHARED_VARIABLES: &str = "IDS IPS BUGS PATH PWD HOME USER HOSTNAME TZ LSAN_OPTIONS ANTITHESIS_OUTPUT_DIR ANTITHESIS_SDK_LOCAL_OUTPUT \
                      ANTITHESIS_STOP_FAULTS IFS PPID OLDPWD OPTIND OPTARG LINENO RANDOM SECONDS UID REPLY _";

/// A command of the file.
struct Command<'a> {
    span: Range<usize>,
    script: &'a str,
    /// The variables that the command receives besides [`SHARED_VARIABLES`], separated by spaces.
    given: String,
    /// The given variables that the command can't do its job without.
    required: Vec<String>,
}

pub(super) fn check(document: &Document<'_>) -> Vec<Mistake> {
    let host = &document.keys.host;
    let mut warnings = patterns(document);
    warnings.extend(unjudged_operation(document));
    warnings.extend(overridden_settings::warnings(document));
    for command in commands(document) {
        let files = named_files(command.script, &host.folder);
        let unset = unset_variables(&command, host);
        // An unset variable may be a misspelling of the unused one, so report only that.
        if unset.is_empty() {
            warnings.extend(unused_field(&command, host, &files));
        }
        warnings.extend(unset);
        for NamedFile { path, .. } in
            files.iter().filter(|file| file.is_shell_script() && file.text.contains("\r\n"))
        {
            let message = format!("{} has Windows line endings (CRLF)", path.display());
            // Many commands may name one script.
            if warnings.iter().all(|earlier| earlier.message != message) {
                let help = "save it with LF line endings: a shell treats the carriage return as part of the last word on each line";
                warnings.push(Mistake::at(command.span.clone(), message, help));
            }
        }
    }
    warnings
}

/// The checks that, according to these warnings, can never fail. They make every run of the file count as unchecked.
pub(super) fn idle_checks<'a>(document: &'a Document<'_>) -> BTreeMap<&'a str, Excuse> {
    let lines = document.keys.host.forbidden_lines.iter();
    let lines = lines.filter(|(_, text)| sign_of_regular_expression(text).is_some());
    let operation =
        operation_without_workload(document).map(|operation| (operation.name, Excuse::NoDeclaredWorkload));
    lines.map(|(name, _)| (name.as_str(), Excuse::RegularExpression)).chain(operation).collect()
}

/// An operation of a workload in a file that names none.
fn operation_without_workload(document: &Document<'_>) -> Option<&'static Operation> {
    let host = &document.keys.host;
    let is_unchecked_by_default = host.guarantee == Some(Guarantee::None) && !document.has("guarantee");
    if !is_unchecked_by_default {
        return None;
    }
    host.operations.keys().find_map(|name| operation_named(name))
}

fn unjudged_operation(document: &Document<'_>) -> Option<Mistake> {
    let operation = operation_without_workload(document)?;
    let help = format!(
        "declare its workload, for example: workloads = [{:?}]. If this is intended, add: guarantee = \"none\"",
        operation.workload.name()
    );
    let message = format!("nothing checks the answers to `{}`", operation.name);
    Some(Mistake::at(document.key(&["operations", operation.name]), message, help))
}

/// Warns about patterns that look like regular expressions, although only `*` is special.
fn patterns(document: &Document<'_>) -> Vec<Mistake> {
    let host = &document.keys.host;
    let warning = |span, sign: &str, instead: &str| {
        let message = format!("this is not a regular expression, so `{sign}` is matched literally");
        let help = format!(
            "only `*` is special, and it matches any text. {instead}. If you do mean a literal `{sign}`, write `*` in its place"
        );
        Mistake::at(span, message, help)
    };
    let lines = host.forbidden_lines.iter().filter_map(|(name, text)| {
        let span = document.value(&["forbidden_lines", name]);
        Some(warning(span, sign_of_regular_expression(text)?, "Give each pattern its own name"))
    });
    let paths = host.log_files.iter().flatten().enumerate().filter_map(|(position, path)| {
        let sign = sign_of_regular_expression(&path.replace(".*", "")).map(str::to_owned);
        let sign = path.matches(['?', '[', '{', '$']).next().map(str::to_owned).or(sign)?;
        Some(warning(document.item("log_files", position), &sign, "List each path"))
    });
    lines.chain(paths).collect()
}

/// Finds a piece of syntax that is common in regular expressions but rare in log lines. Texts such as `[ERROR]` and `|
/// ERROR |` don't count.
fn sign_of_regular_expression(text: &str) -> Option<&str> {
    const SIGNS: [&str; 22] = [
        ".*", ".+", "(?", ")?", ")+", "]+", "]?", "]{", "[^", "[[:", "0-9", "a-z", "A-Z", r"\d", r"\w",
        r"\s", r"\S", r"\b", r"\.", r"\[", r"\(", r"\|",
    ];
    let has_alternatives = text.contains('|') && text.split('|').all(|part| !part.trim().is_empty());
    let is_either_case = |class: &&str| match class.as_bytes() {
        [b'[', one, other, b']'] => one != other && one.eq_ignore_ascii_case(other),
        _ => false,
    };
    let either_case =
        text.match_indices('[').filter_map(|(start, _)| text.get(start..start + 4)).find(is_either_case);
    let others = [(has_alternatives, "|"), (text.starts_with('^'), "^"), (text.ends_with('$'), "$")];
    let other = others.into_iter().find_map(|(is_there, sign)| is_there.then_some(sign));
    SIGNS.into_iter().find(|sign| text.contains(sign)).or(other).or(either_case)
}

/// Warns about each variable that a command uses, but that nothing sets.
fn unset_variables(command: &Command<'_>, host: &Commands) -> Vec<Mistake> {
    let own =
        Vec::from_iter(command.given.split_whitespace().chain(host.declared_variables().map(String::as_str)));
    let containers = host.roles.iter().map(|role| &role.container).chain([&host.container]);
    let image_variables =
        containers.filter_map(|container| container.unpacked.as_ref()?.config.env.as_ref()).flatten();
    let image_variables = image_variables.filter_map(|pair| pair.split('=').next());
    let known = Vec::from_iter(own.iter().copied().chain(SHARED_VARIABLES.split(' ')).chain(image_variables));
    let warning = |name: &str| {
        let unused = command.required.iter().find(|field| words(command.script).all(|word| word != *field));
        let help = match right_spelling(name, &known).or(unused.map(String::as_str)) {
            Some(meant) => format!("write `${meant}`"),
            None => format!(
                "set it in `variables`, or write `${{{name}-}}`. Available variables: {}",
                own.join(", ")
            ),
        };
        Mistake::at(
            command.span.clone(),
            format!("nothing sets `${name}` for this command, so it is empty"),
            help,
        )
    };
    needed_variables(command.script).into_iter().filter(|name| !known.contains(name)).map(warning).collect()
}

/// Warns if an operation never mentions a required variable. A program may read the variable itself, so any mention in
/// the command or its files counts.
fn unused_field(command: &Command<'_>, host: &Commands, files: &[NamedFile]) -> Option<Mistake> {
    let is_used = |name: &str| {
        let mut texts = host.variables.values().map(String::as_str).chain([command.script]);
        texts.any(|text| words(text).any(|word| word == name))
            || files.iter().any(|file| file.text.contains(name))
    };
    let name = command.required.iter().find(|name| !is_used(name))?;
    let help = format!(
        "pass it to the command. If a program reads the variable itself, end the command with the comment `# reads {name}`"
    );
    Some(Mistake::at(command.span.clone(), format!("this operation does not use `${name}`"), help))
}

/// Lists all shell commands of the file, with the variables that each receives.
fn commands<'a>(document: &'a Document<'_>) -> Vec<Command<'a>> {
    let host = &document.keys.host;
    let member_variables = if host.members.is_some() { " MEMBER_IDS MEMBER_IPS JOINS" } else { "" };
    let variables_of_roles = |roles: &[Role]| {
        let own = roles.iter().flat_map(|role| role.service.variables.keys()).map(|name| format!(" {name}"));
        format!("ID IP ROLE FAULT_POINTS{member_variables}{}", String::from_iter(own))
    };
    let node_variables = variables_of_roles(&host.roles);
    let mut all = Vec::new();
    let mut add = |path: &[&str], script: Option<&'a String>, given: &str| {
        let span = document.value(path);
        let given = given.to_owned();
        if let Some(script) = script {
            all.push(Command { span, script, given, required: Vec::new() });
        }
    };
    for (key, line) in [("start", &host.start), ("ready", &host.ready)] {
        add(&[key], line.as_ref().and_then(CommandLine::script), &node_variables);
    }
    for (key, script) in [("install", &host.install), ("value", &host.value)] {
        add(&[key], script.as_ref(), &node_variables);
    }
    add(&["leads"], host.leads.as_ref().and_then(Task::command), &node_variables);
    for (position, role) in host.roles.iter().enumerate() {
        let node_variables = variables_of_roles(std::slice::from_ref(role));
        add(
            &["roles", &position.to_string(), "ready"],
            role.service.ready.as_ref().and_then(CommandLine::script),
            &node_variables,
        );
        add(
            &["roles", &position.to_string(), "start"],
            role.start.as_ref().and_then(CommandLine::script),
            &node_variables,
        );
        add(&["roles", &position.to_string(), "install"], role.install.as_ref(), &node_variables);
    }
    for (position, property) in host.properties.iter().enumerate() {
        add(&["properties", &position.to_string(), "check"], Some(&property.check), &node_variables);
    }
    add(&["client"], host.client.as_ref(), "CLIENT");
    add(&["after_faults"], host.after_faults.as_ref(), "ID IP");
    for (name, task) in &host.operator_commands {
        add(&["operator_commands", name], task.command(), "ID IP");
    }
    if let Some(members) = &host.members {
        for (step, script) in [
            ("add", members.add.as_ref()),
            ("promote", members.promote.as_ref()),
            ("remove", Some(&members.remove)),
        ] {
            add(&["members", step], script, "ID IP NODE_ID NODE_IP MEMBER_IDS MEMBER_IPS");
        }
    }
    all.extend(
        host.operations.iter().filter_map(|(name, task)| Some(operation(document, name, task.command()?))),
    );
    all
}

fn operation<'a>(document: &Document<'_>, name: &str, script: &'a str) -> Command<'a> {
    let OperationVariables { fields, required } = fields_of(&document.keys, name);
    let given = format!("{} ID IP CLIENT SEQUENCE", fields.join(" "));
    Command { span: document.value(&["operations", name]), script, given, required }
}
