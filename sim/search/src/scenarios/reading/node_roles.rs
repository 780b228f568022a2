//! The roles of a system in its scenario files: `"storage"` for all nodes of that role, and `"storage 2"` for its second.
//!
//! The size of the cluster decides which nodes these are, so that they are replaced by numbers before anything else reads
//! the file. An element of a list that names several nodes is repeated for each: a target, an event, a rule.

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

/// The numbers of the nodes of the largest cluster.
pub(super) const NUMBERS: [&str; 15] =
    ["1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12", "13", "14", "15"];

/// The fields that hold the number of a node, and no target.
const NODE_FIELDS: [&str; 5] = ["node", "from", "to", "leads", "does_not_lead"];

/// A list with this many elements is too long for a scenario, and grows no further.
const ELEMENTS_MAX: usize = 20_000;

/// Replaces the names of roles in `tree`, whose short forms are expanded. Adds an error for each unknown name.
pub(super) fn replace(
    tree: &mut Value<'_>,
    form: &SchemaNode,
    roles: NodeRoles,
    diagnostics: &mut Diagnostics,
) {
    if roles.0.is_empty() {
        return;
    }
    let written =
        tree.as_object().and_then(|root| root.get_object("cluster")?.get_number("nodes")?.value.parse().ok());
    // Validation reports a size outside of these bounds.
    let nodes = written.unwrap_or(Cluster::default().nodes).clamp(roles.min_nodes(), NUMBERS.len() as u64);
    Replacer { roles, nodes, diagnostics }.value(tree, form, "");
}

struct Replacer<'d> {
    roles: NodeRoles,
    nodes: u64,
    diagnostics: &'d mut Diagnostics,
}

impl Replacer<'_> {
    fn value(&mut self, value: &mut Value<'_>, form: &SchemaNode, key: &str) {
        if let Some(name) = role_name(value, form, key) {
            if let Err(help) = self.numbers(name) {
                let meant = target_for(name).filter(|meant| built_in(form).any(|role| role == *meant));
                let help = meant.map_or(help, |near| format!("did you mean \"{near}\"?"));
                let message = format!("{} is neither a node nor a role", quoted(name));
                self.diagnostics
                    .add(Problem { code: "E0106", message, path: String::new(), help }, bytes(value));
                set_number(value, 1);
            }
            return;
        }
        match (&form.kind, value) {
            (Kind::List(item), Value::Array(array)) => {
                for mut element in std::mem::take(&mut array.elements) {
                    self.value(&mut element, item, "");
                    self.repeat(element, item, &mut array.elements);
                }
            }
            (_, Value::Object(object)) => {
                for property in &mut object.properties {
                    if let Some(inner) = form.under(property.name.as_str()) {
                        self.value(&mut property.value, inner, property.name.as_str());
                    }
                }
            }
            _ => {}
        }
    }

    /// Adds `element` to `list`, once for each choice of nodes for its roles.
    fn repeat<'a>(&self, mut element: Value<'a>, form: &SchemaNode, list: &mut Vec<Value<'a>>) {
        let place = first_role(&mut element, form, "");
        let Some(Ok(numbers)) = place.and_then(|place| Some(self.numbers(&place.as_string_lit()?.value)))
        else {
            return list.push(element);
        };
        for number in numbers.take(if list.len() < ELEMENTS_MAX { NUMBERS.len() } else { 1 }) {
            let mut copy = element.clone();
            set_number(first_role(&mut copy, form, "").expect("the original has a role"), number);
            self.repeat(copy, form, list);
        }
    }

    /// The nodes for which a name stands, or what would be right.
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

/// The names that choose nodes in every system, such as `leader`, if this place allows them.
fn built_in(form: &SchemaNode) -> impl Iterator<Item = &str> + Clone {
    let names = if let Kind::Target { roles } = &form.kind { roles.as_slice() } else { &[] };
    names.iter().map(String::as_str)
}

/// The text in the place of a node, unless every system knows it.
fn role_name<'v>(value: &'v Value<'_>, form: &SchemaNode, key: &str) -> Option<&'v str> {
    let text = &*value.as_string_lit()?.value;
    let is_node = match form.kind {
        Kind::Target { .. } => !text.starts_with('$') && built_in(form).all(|name| name != text),
        Kind::Integer { .. } => NODE_FIELDS.contains(&key),
        _ => false,
    };
    is_node.then_some(text)
}

/// The first role in `value` that is in no list.
fn first_role<'v, 'a>(value: &'v mut Value<'a>, form: &SchemaNode, key: &str) -> Option<&'v mut Value<'a>> {
    if role_name(value, form, key).is_some() {
        return Some(value);
    }
    let Value::Object(object) = value else { return None };
    object.properties.iter_mut().find_map(|property| {
        let key = property.name.as_str();
        first_role(&mut property.value, form.under(key)?, key)
    })
}

fn set_number(value: &mut Value<'_>, node: u64) {
    *value = Value::NumberLit(NumberLit { range: value.range(), value: NUMBERS[node as usize - 1] });
}
