//! Lists the fields and variants that have been renamed. Scenario files may still use the old names.

use serde_json::Value as Json;

/// A name that has changed.
pub(super) struct Renamed {
    /// The schema type that has the field or variant. The old name may still be current in another type.
    pub(super) holder: &'static str,
    pub(super) old: &'static str,
    pub(super) new: &'static str,
}

const fn renamed(holder: &'static str, old: &'static str, new: &'static str) -> Renamed {
    Renamed { holder, old, new }
}

/// Every old name. Never remove an entry, because users have files that contain these names.
pub(super) const RENAMED: [Renamed; 11] = [
    renamed("Scenario", "planted", "injected"),
    renamed("Workload", "loyal_readers", "sticky_readers"),
    renamed("Workload", "loyal_writers", "sticky_writers"),
    renamed("Workload", "stray", "misdirected"),
    renamed("Workload", "think", "think_time"),
    renamed("Liveness", "core", "surviving_quorum"),
    renamed("Liveness", "drill", "recovery_check"),
    renamed("Predicate", "level", "converged"),
    renamed("Action", "rot", "corrupt_disk"),
    renamed("Fault", "rot", "corrupt_disk"),
    renamed("Fault", "ambush", "rival_campaign"),
];

/// Adds the old names to the schema, marked as deprecated: editors accept them, do not offer them, and show the new
/// ones.
pub(super) fn add_to_schema(schema: &mut Json) {
    for Renamed { holder, old, new } in &RENAMED {
        let node = if *holder == "Scenario" { &mut *schema } else { &mut schema["$defs"][holder] };
        let deprecated = |mut form: Json| {
            form["deprecated"] = true.into();
            form["deprecationMessage"] = format!("`{old}` is now `{new}`").into();
            form
        };
        if let Some(fields) = node.get_mut("properties").and_then(Json::as_object_mut) {
            let form = deprecated(fields[*new].clone());
            fields.insert((*old).into(), form);
            continue;
        }
        let variants = node["oneOf"].as_array_mut().expect("what has no fields has variants");
        let named = |variant: &&Json| variant["const"] == *new || variant["properties"].get(new).is_some();
        let mut variant = variants.iter().find(named).expect("the new name exists").clone();
        if variant["const"].is_string() {
            variant["const"] = (*old).into();
        } else {
            variant["properties"] = serde_json::json!({ *old: variant["properties"][*new] });
            variant["required"] = serde_json::json!([old]);
        }
        variants.push(deprecated(variant));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenarios::parse;
    use crate::scenarios::reading::{schema, schema_tree};

    /// What uses each name of `RENAMED`, in its order, with `new` or with the old names.
    fn scenario(new: bool) -> String {
        let [
            injected,
            readers,
            writers,
            misdirected,
            think,
            quorum,
            check,
            converged,
            damage,
            nemesis,
            rival,
        ] = RENAMED.map(|name| if new { name.new } else { name.old });
        format!(
            r#"{{
                "name": "names",
                "claim": "`planted`, `core` and \"level\" in a text stay as they are.",
                "{injected}": ["vote_not_persisted"],
                "workload": {{
                    "{readers}": 1, "{writers}": 2, "{misdirected}": 0.1, "{think}": {{ "constant": "1ms" }}
                }},
                "liveness": {{ "{quorum}": true, "{check}": true }},
                "timeline": [{{ "at": "1s", "do": {{ "{damage}": 1 }} }}],
                "nemesis": [
                    {{ "fault": "{nemesis}", "every": {{ "constant": "1s" }}, "for": {{ "constant": "1s" }} }},
                    {{ "fault": "{rival}", "every": {{ "constant": "1s" }}, "for": {{ "constant": "1s" }} }}
                ],
                "expect": [{{ "that": {{ "{converged}": true }} }}, {{ "at": "1s", "that": {{ "{converged}": false }} }}]
            }}"#
        )
    }

    #[test]
    fn each_old_name_gives_the_same_scenario_as_the_new_one() {
        let read = |new| parse("names.json", &scenario(new)).unwrap_or_else(|problems| panic!("{problems}"));
        assert_eq!(read(false), read(true));
        assert!(read(false).claim.contains("`planted`"));
    }

    #[test]
    fn old_names_are_in_the_schema_and_marked_as_deprecated() {
        let schema: Json = serde_json::from_str(&schema::schema()).unwrap();
        let messages = schema.to_string().matches("\"deprecationMessage\"").count();
        assert_eq!(messages, RENAMED.len());
        assert_eq!(schema["properties"]["planted"]["deprecationMessage"], "`planted` is now `injected`");
        let offered = format!("{:?}", schema_tree::scenario());
        assert!(!offered.contains("planted") && !offered.contains("ambush"), "diagnostics offer old names");
    }
}
