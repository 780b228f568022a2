//! Warns about the parts of a scenario that had no effect in a run, and points to them in the file.

use super::normalize::normalize;
use super::{json_syntax, node_roles, schema_tree};
use crate::scenarios::diagnostic::{LIMIT, json_path};
use crate::scenarios::{Diagnostics, Problem};
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::message_wording::{alternatives, quoted};
use seaworthy_engine::scenarios::model::{Predicate, Scenario};
use seaworthy_engine::scenarios::{Unused, UnusedPart};

/// Builds the warnings about `scenario`, which was read from the text of `file`. Returns `None` if there are none.
pub fn warnings_about(unused: &Unused, scenario: &Scenario, file: &Diagnostics) -> Option<Diagnostics> {
    if unused.parts.is_empty() {
        return None;
    }
    let (name, text) = file.file();
    let mut tree = json_syntax::tree(name, text).ok()?;
    // Rewrite the tree as reading the file did, so that the scenario's paths lead to the right places.
    normalize(&mut tree, schema_tree::scenario(), &mut Diagnostics::new(name, text));
    node_roles::replace(&mut tree, schema_tree::scenario(), unused.roles, &mut Diagnostics::new(name, text));
    let mut warnings = Diagnostics::new(name, text);
    let mut warned_spans = Vec::new();
    for part in unused.parts.iter().take(LIMIT) {
        let problem = problem(unused, *part, scenario);
        let span = json_path::locate(&tree, &problem.path);
        if !warned_spans.contains(&span) {
            warned_spans.push(span.clone());
            warnings.warn(problem, span);
        }
    }
    Some(warnings)
}

fn problem(unused: &Unused, part: UnusedPart, scenario: &Scenario) -> Problem {
    match part {
        UnusedPart::PlaceGone(position) => place_problem(
            scenario,
            position,
            "the place of this stall no longer exists: no program has the function",
            "if the function was renamed, use its new name; until then, the seed picks an arbitrary place",
        ),
        UnusedPart::PlaceNotReached(position) => place_problem(
            scenario,
            position,
            "no thread stalled at this place in",
            "if a sweep reports this too, the test no longer reaches that code",
        ),
        UnusedPart::Rule(position) => rule_problem(unused, position, scenario.rules[position].kind),
        UnusedPart::FutileDelay(position) => Problem {
            code: "W0002",
            message: "every message that this rule delayed was then lost".into(),
            path: format!("rules[{position}]"),
            help: "a message needs an open link when it is sent and when it arrives, and a running receiver"
                .into(),
        },
        UnusedPart::ShortKindInRule(position) => {
            let kind = scenario.rules[position].kind.expect("this rule has a kind");
            short_kind_problem(unused, kind, format!("rules[{position}].kind.other"))
        }
        UnusedPart::ShortKindInExpectation(position) => short_delivery_problem(unused, position, scenario),
        UnusedPart::FaultPoint(position) => Problem {
            code: "W0002",
            message: "this rule triggered no fault point".into(),
            path: format!("fault_points[{position}]"),
            help: "no node reached it often enough under these conditions within `duration`".into(),
        },
        UnusedPart::NotShown(position, help) => Problem {
            code: "W0004",
            message: "the system does not expose the state that this expectation checks".into(),
            path: format!("expect[{position}].that"),
            help: help.into(),
        },
        UnusedPart::OfTheStore(field) => Problem {
            code: "W0004",
            message: "only the key-value store reads this field".into(),
            path: format!("workload.{field}"),
            help: "commands come from `System::commands`, or `commands` in a process's `hello`".into(),
        },
        of_action => action_problem(unused, of_action, scenario),
    }
}

fn action_problem(unused: &Unused, part: UnusedPart, scenario: &Scenario) -> Problem {
    let action = |position: usize, help: &str| Problem {
        code: "W0003",
        message: "this action did nothing".into(),
        path: format!("timeline[{position}].do"),
        help: help.into(),
    };
    match part {
        UnusedPart::NoTarget(position) => action(position, "no running node had this role at that time"),
        UnusedPart::NoChange(position) => {
            action(position, scenario.timeline[position].action.facts().why_no_change)
        }
        UnusedPart::TooEarly(position) if scenario.shared_start.is_some() => {
            action(position, "it was skipped because the `shared_start` had not ended yet")
        }
        UnusedPart::TooEarly(position) => {
            action(position, "`faults_after_first_answer` skipped it because no client had an answer yet")
        }
        UnusedPart::HeldByTests(position) => action(
            position,
            "faults are skipped during the setup, `first_` and `stop_faults`, and never terminate a node that has test commands",
        ),
        UnusedPart::TooManyDown(position) => {
            action(position, "`limits_nodes_down` skipped it because other nodes were down or recovering")
        }
        UnusedPart::Exempt(position) => action(
            position,
            "its target nodes had finished their job, or their role lists it in `unsupported_faults`",
        ),
        UnusedPart::AddsDeadNode(position) => Problem {
            message: "the operator left a node out of this change".into(),
            ..action(position, "a node that was shut down permanently cannot be added again")
        },
        UnusedPart::NeverDue(position) => {
            action(position, "the node never reached a matching step or disk operation after that")
        }
        UnusedPart::DividedGroup(position) => Problem {
            message: "earlier cuts still divide a group of this partition".into(),
            ..action(
                position,
                "a partition only adds cuts; to replace the earlier ones, put a `heal` before it",
            )
        },
        UnusedPart::UnknownKind(position) => Problem {
            message: "no node sent a message of the kind that this action selects".into(),
            ..action(position, &unused.instead_of_kind_in(&scenario.timeline[position].action))
        },
        _ => unreachable!("the other parts are no actions"),
    }
}

fn place_problem(scenario: &Scenario, position: usize, message: &str, help: &str) -> Problem {
    let function = scenario.fault_points[position].place.as_ref().map_or("", |place| &place.function);
    Problem {
        code: "W0002",
        message: format!("{message} {}", quoted(function)),
        path: format!("fault_points[{position}].place"),
        help: help.into(),
    }
}

fn rule_problem(unused: &Unused, position: usize, kind: Option<MessageKind>) -> Problem {
    let code = "W0002";
    let message = "this rule matched no message".into();
    let Some(MessageKind::Other(name)) = kind.filter(|kind| !unused.was_sent(*kind)) else {
        let help = "no message sent before `duration` ended met all of its conditions".into();
        return Problem { code, message, path: format!("rules[{position}]"), help };
    };
    let help = format!("no {} was sent; {}", quoted(name.as_str()), unused.instead_of_kind(name));
    Problem { code, message, path: format!("rules[{position}].kind.other"), help }
}

fn short_delivery_problem(unused: &Unused, position: usize, scenario: &Scenario) -> Problem {
    let Predicate::Delivered(kind) = scenario.expect[position].that else {
        unreachable!("only `delivered` has a kind")
    };
    short_kind_problem(unused, kind, format!("expect[{position}].that.delivered.other"))
}

fn short_kind_problem(unused: &Unused, kind: MessageKind, path: String) -> Problem {
    let longer = unused.kinds_sent.iter().filter(|sent| kind.abbreviates(**sent));
    let names = Vec::from_iter(longer.map(ToString::to_string));
    let names = alternatives(names.iter().map(String::as_str));
    let help = if unused.kinds_sent.contains(&kind) {
        "to exclude those messages from a rule, add an earlier rule for them with the verdict `deliver`"
    } else {
        "write the full name; the prefix still works"
    };
    let message = format!("{} also matches {names}", quoted(&kind.to_string()));
    Problem { code: "W0001", message, path, help: help.into() }
}
