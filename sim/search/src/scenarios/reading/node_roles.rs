//! Replaces the names of a system's roles in a scenario file with node numbers. `"storage"` means all nodes of that
//! role, and `"storage 2"` means the second one.
//!
//! Which nodes these are depends on the cluster's size, so the names are replaced before anything else reads the file.
//! A list element, such as a target, an event or a rule, is repeated for each node that it names.

use super::hints::target_for;
use super::schema_tree::{Kind, SchemaNode};
use crate::scenarios::diagnostic::json_path::bytes;
use crate::scenarios::diagnostic::{Diagnostics, Problem};
use jsonc_parser::ast::{NumberLit, Value};
use jsonc_parser::common::Ranged;
use seaworthy_engine::base::cluster::node_role::NodeRoles;
use seaworthy_engine::scenarios::message_wording::{alternatives, count, quoted};
use seaworthy_engine::scenarios::model::Cluster;
use std::ops::Range;

/// The node numbers of the largest cluster, as text that the JSON tree can borrow.
pub(super) const NUMBERS: [&str; 15] =
    ["1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12", "13", "14", "15"];

/// The fields that hold a plain node number, as opposed to a target such as `leader`.
const NODE_FIELDS: [&str; 5] = ["node", "from", "to", "leads", "does_not_lead"];

/// A list with this many elements is too long for a scenario, and grows no further.
const ELEMENTS_MAX: usize = 20_000;

/// Replaces the role names in `tree`, whose short forms must already be expanded. Adds an error for each unknown name.
pub(super) fn replace(
    tree: &mut Value<'_>,
    schema: &SchemaNode,
    roles: NodeRoles,
    diagnostics: &mut Diagnostics,
) {
    if roles.0.is_empty() {
        return;
    }
    let written =
        tree.as_object().and_then(|root| root.get_object("cluster")?.get_number("nodes")?.value.parse().ok());
    // Just clamp an impossible size, since validation reports it later.
    let nodes = written.unwrap_or(Cluster::default().nodes).clamp(roles.min_nodes(), NUMBERS.len() as u64);
    Replacer { roles, nodes, diagnostics }.value(tree, schema, "");
}

/// Walks the JSON tree alongside the schema, and replaces role names.
struct Replacer<'d> {
    roles: NodeRoles,
    nodes: u64,
    diagnostics: &'d mut Diagnostics,
}

impl Replacer<'_> {
    fn value(&mut self, value: &mut Value<'_>, schema: &SchemaNode, key: &str) {
        if let Some(name) = role_name(value, schema, key) {
            if let Err(help) = self.numbers(name) {
                let meant = target_for(name).filter(|meant| built_in(schema).any(|role| role == *meant));
                let help = meant.map_or(help, |near| format!("did you mean \"{near}\"?"));
                let message = format!("{} is neither a node nor a role", quoted(name));
                self.diagnostics
                    .add(Problem { code: "E0106", message, path: String::new(), help }, bytes(value));
                // Put a valid node in its place, so that later stages don't report the name again.
                set_number(value, 1);
            }
            return;
        }
        match (&schema.kind, value) {
            (Kind::List(item), Value::Array(array)) => {
                for mut element in std::mem::take(&mut array.elements) {
                    self.value(&mut element, item, "");
                    self.repeat(element, item, &mut array.elements);
                }
            }
            (_, Value::Object(object)) => {
                for property in &mut object.properties {
                    if let Some(inner) = schema.under(property.name.as_str()) {
                        self.value(&mut property.value, inner, property.name.as_str());
                    }
                }
            }
            _ => {}
        }
    }

    /// Adds `element` to `list`, once for each choice of nodes for its roles.
    fn repeat<'a>(&self, mut element: Value<'a>, schema: &SchemaNode, list: &mut Vec<Value<'a>>) {
        let role = first_role(&mut element, schema, "").and_then(|role| role.as_string_lit());
        let Some(Ok(numbers)) = role.map(|role| self.numbers(&role.value)) else {
            return list.push(element);
        };
        let copies_max = if list.len() < ELEMENTS_MAX { NUMBERS.len() } else { 1 };
        for number in numbers.take(copies_max) {
            let mut copy = element.clone();
            set_number(first_role(&mut copy, schema, "").expect("the original has a role"), number);
            self.repeat(copy, schema, list);
        }
    }

    /// The node numbers that a name stands for, or a hint on how to correct it.
    fn numbers(&self, text: &str) -> Result<Range<u64>, String> {
        let (name, nth) = text.split_once(' ').map_or((text, None), |(name, nth)| (name, Some(nth)));
        let Some((_, numbers)) = self.roles.with_numbers(self.nodes).find(|(role, _)| role.name() == name)
        else {
            let names = alternatives(self.roles.0.iter().map(|role| role.name())).replace('`', "\"");
            let first = self.roles.0[0].name();
            return Err(format!(
                "use a node number, a role for all of its nodes ({names}), or a single node of a role, such as \"{first} 1\""
            ));
        };
        let size = numbers.end - numbers.start;
        match nth.map(str::parse::<u64>) {
            None => Ok(numbers),
            Some(Ok(nth)) if (1..=size).contains(&nth) => Ok(numbers.start + nth - 1..numbers.start + nth),
            Some(_) => Err(format!(
                "this role has {} in this scenario; the last one is \"{name} {size}\"",
                count(size, "node")
            )),
        }
    }
}

/// The targets that every system knows, such as `leader`, if the schema allows them here.
fn built_in(schema: &SchemaNode) -> impl Iterator<Item = &str> + Clone {
    let names = if let Kind::Target { roles } = &schema.kind { roles.as_slice() } else { &[] };
    names.iter().map(String::as_str)
}

/// Returns the value's text if it stands where a node belongs and is not a built-in target.
fn role_name<'v>(value: &'v Value<'_>, schema: &SchemaNode, key: &str) -> Option<&'v str> {
    let text = &*value.as_string_lit()?.value;
    let is_node = match schema.kind {
        Kind::Target { .. } => !text.starts_with('$') && built_in(schema).all(|name| name != text),
        Kind::Integer { .. } => NODE_FIELDS.contains(&key),
        _ => false,
    };
    is_node.then_some(text)
}

/// Finds the first role name in `value`, without looking inside nested lists.
fn first_role<'v, 'a>(value: &'v mut Value<'a>, schema: &SchemaNode, key: &str) -> Option<&'v mut Value<'a>> {
    if role_name(value, schema, key).is_some() {
        return Some(value);
    }
    let Value::Object(object) = value else { return None };
    object.properties.iter_mut().find_map(|property| {
        let key = property.name.as_str();
        first_role(&mut property.value, schema.under(key)?, key)
    })
}

fn set_number(value: &mut Value<'_>, node: u64) {
    *value = Value::NumberLit(NumberLit { range: value.range(), value: NUMBERS[node as usize - 1] });
}
