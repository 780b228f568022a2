//! Chooses the number of nodes for a scenario that does not state it, when the system's `cluster_sizes` rule out the
//! default.

use super::node_roles::NUMBERS;
use jsonc_parser::ast::{NumberLit, Object, ObjectProp, ObjectPropName, StringLit, Value};
use jsonc_parser::common::Range;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::scenarios::model::Cluster;

/// Writes the nearest size that the system supports into `tree`. Its short forms must already be expanded.
pub(super) fn fill_in(tree: &mut Value<'_>, declaration: &Declaration) {
    let Value::Object(root) = tree else { return };
    let learners = root.get_object("cluster").and_then(|cluster| cluster.get_array("learners"));
    let learners = learners.map_or(0, |list| list.elements.len() as u64);
    let voters = Cluster::default().nodes.saturating_sub(learners);
    if declaration.design.cluster_sizes.is_empty() || declaration.supports_voters(voters) {
        return;
    }
    let nodes = declaration.voters_near(voters) + learners;
    let Some(value) = NUMBERS.get(nodes as usize - 1) else { return };
    let empty = |range| Value::Object(Object { properties: Vec::new(), range });
    if let Value::Object(cluster) = field_or_insert(root, "cluster", empty) {
        field_or_insert(cluster, "nodes", |range| Value::NumberLit(NumberLit { value, range }));
    }
}

/// Returns a field's value. A missing field is added first, and errors about it will point at the object's opening
/// brace.
fn field_or_insert<'o, 'a>(
    object: &'o mut Object<'a>,
    name: &'static str,
    default: impl FnOnce(Range) -> Value<'a>,
) -> &'o mut Value<'a> {
    let position = object.properties.iter().position(|field| field.name.as_str() == name);
    let position = position.unwrap_or_else(|| {
        let range = Range::new(object.range.start, object.range.start + 1);
        let name = ObjectPropName::String(StringLit { value: name.into(), range });
        object.properties.push(ObjectProp { name, value: default(range) });
        object.properties.len() - 1
    });
    &mut object.properties[position].value
}
