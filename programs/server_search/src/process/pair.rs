//! Combines the declarations of the old and the new program in an upgrade. The pair supports and promises only what
//! both do, and needs whatever either needs.

use super::hello::Hello;
use serde_json::{Value, json};

/// How a field of the two answers to `hello` is combined. A field without a rule takes the new program's value.
#[derive(Clone, Copy)]
enum Rule {
    /// Both programs must have the same value to form a cluster. The text is the default value, as JSON.
    Equal(&'static str),
    /// The elements that are in both lists.
    Common,
    /// The elements that are in either list.
    Joined,
    /// True if both say so.
    Both,
    /// True if either says so.
    Either,
}

const RULES: [(&str, Rule); 36] = [
    ("/guarantee", Rule::Equal("null")),
    ("/clients", Rule::Equal("true")),
    ("/activation", Rule::Equal("\"when_appended\"")),
    ("/quorums", Rule::Equal("[]")),
    ("/roles", Rule::Equal("[]")),
    ("/features", Rule::Common),
    ("/session_guarantees", Rule::Common),
    ("/server/operator_commands", Rule::Common),
    ("/always_on", Rule::Joined),
    ("/assumes", Rule::Joined),
    ("/bugs", Rule::Joined),
    ("/fault_points", Rule::Joined),
    ("/marks", Rule::Joined),
    ("/properties", Rule::Joined),
    ("/unchecked", Rule::Joined),
    ("/unsupported_faults", Rule::Joined),
    ("/answers_every_request", Rule::Both),
    ("/one_leader_per_term", Rule::Both),
    ("/names_current_leader", Rule::Both),
    ("/recovers_answer_rate", Rule::Both),
    ("/server/detects_damage", Rule::Both),
    ("/server/survives_lost_disk", Rule::Both),
    ("/server/members", Rule::Both),
    ("/server/after_faults", Rule::Both),
    ("/server/ready_command", Rule::Both),
    ("/server/assertions", Rule::Joined),
    ("/server/supervised", Rule::Either),
    ("/server/power_loss_keeps_prefix", Rule::Either),
    ("/blocking_sync", Rule::Either),
    ("/campaigns_at_boot", Rule::Either),
    ("/early_vote_requests", Rule::Either),
    ("/late_proposals", Rule::Either),
    ("/leader_replaces_vote", Rule::Either),
    ("/learners_campaign", Rule::Either),
    ("/no_early_reads", Rule::Either),
    ("/removal_is_final", Rule::Either),
];

/// The `hello` of the pair. The error says why the programs cannot be one cluster.
pub(super) fn combined(old: &Hello, new: &Hello) -> Result<Hello, String> {
    if old.server.is_some() != new.server.is_some() {
        let server = if old.server.is_some() { "old" } else { "new" };
        return Err(format!("only the {server} program is a server"));
    }
    let [mut old_json, mut json] = [old, new].map(fields_of);
    // The new version decides how the roles are deployed.
    let old_roles = old_json.get_mut("roles").and_then(Value::as_array_mut).into_iter().flatten();
    for (old, new) in old_roles.filter_map(Value::as_object_mut).zip(list(&json["roles"])) {
        old.remove("deployment");
        if let Some(deployment) = new.get("deployment") {
            old.insert("deployment".into(), deployment.clone());
        }
    }
    for (path, rule) in RULES {
        let (parent, name) = path.rsplit_once('/').expect("a path begins with a slash");
        if let Some(fields) = json.pointer_mut(parent).filter(|fields| fields.is_object()) {
            let old_value = old_json.pointer(path).unwrap_or(&Value::Null);
            fields[name] = rule.apply(old_value, &fields[name]).map_err(|how| format!("`{name}` {how}"))?;
        }
    }
    let features = list(&json["features"]).to_vec();
    json["always_on"] = common(list(&json["always_on"]), &features).into();
    json["min_voters"] = old.min_voters().max(new.min_voters()).into();
    json["cluster_sizes"] = cluster_sizes(old, new)?.into();
    json["timeouts"] = widest_timeouts(&old_json["timeouts"], &json["timeouts"]);
    if let (Some(old), Some(new)) = (&old.design.server, &new.design.server) {
        json["server"]["revision"] = old.revision.min(new.revision).into();
        json["server"]["max_value_size"] = old.max_value_size.min(new.max_value_size).into();
        let limits = [old.nodes_losing_power, new.nodes_losing_power];
        json["server"]["nodes_losing_power"] = limits.into_iter().flatten().min().into();
        let limits = [old.max_nodes_down, new.max_nodes_down];
        json["server"]["max_nodes_down"] = limits.into_iter().flatten().min().into();
        json["server"]["recovery_time"] =
            old.recovery_time.max(new.recovery_time).map(|time| time.0 / 1_000).into();
        let mut common = super::workloads::by_name(&json["server"]["workloads"]).expect("it has been parsed");
        common.retain(|name, _| {
            new.workloads
                .iter()
                .any(|workload| workload.kind().name() == *name && old.workloads.contains(workload))
        });
        let either_has_workloads = !old.workloads.is_empty() || !new.workloads.is_empty();
        if either_has_workloads && common.is_empty() {
            return Err("none of their `workloads` are declared identically".into());
        }
        json["server"]["workloads"] = common.into();
        json["server"]["copies"] = (old.has_checkpoints && new.has_checkpoints).into();
        json["server"]["shared_extents"] = (old.has_shared_extents && new.has_shared_extents).into();
    }
    if old_json["initial_logs"] == false {
        json["initial_logs"] = false.into();
    }
    if let (Some(old), Some(new)) = (&old.promises, &new.promises)
        && new.has_clients()
        && json["server"]["workloads"].as_object().is_none_or(|workloads| workloads.is_empty())
    {
        // An old node cannot be asked what only the new one knows.
        json["commands"] = common(&new.templates(), &old.templates()).into();
        if list(&json["commands"]).is_empty() {
            return Err("they have no `commands` in common".into());
        }
        if json["requests"] != old_json["requests"] {
            json["requests"] = "at_most_once".into();
        }
    }
    Hello::parse(&json.to_string())
}

impl Rule {
    /// Combines the two values of a field by this rule. Fails if they must be equal and are not.
    fn apply(self, old: &Value, new: &Value) -> Result<Value, String> {
        Ok(match self {
            Self::Equal(default) => {
                let default: Value = serde_json::from_str(default).expect("the table has JSON");
                let [old_value, new_value] =
                    [old, new].map(|value| if value.is_null() { &default } else { value });
                if old_value != new_value {
                    return Err(format!("is {old_value} in the old program, and {new_value} in the new one"));
                }
                new.clone()
            }
            Self::Common => common(list(new), list(old)).into(),
            Self::Joined => {
                // A property is known by its name.
                let key = |element: &Value| element.get("name").unwrap_or(element).clone();
                let only_old =
                    list(old).iter().filter(|one| list(new).iter().all(|other| key(one) != key(other)));
                list(new).iter().chain(only_old).cloned().collect()
            }
            Self::Both => (*old == true && *new == true).into(),
            Self::Either => (*old == true || *new == true).into(),
        })
    }
}

/// The fields of a `hello`. A feature that is always on is among its `features`.
fn fields_of(hello: &Hello) -> Value {
    let mut json: Value = serde_json::from_str(&hello.line).expect("it has been parsed");
    json["features"] = [list(&json["features"]), list(&json["always_on"])].concat().into();
    json
}

/// The declared cluster sizes that both programs support. The list is empty if both work with any number of voters.
fn cluster_sizes(old: &Hello, new: &Hello) -> Result<Vec<u64>, String> {
    let declared = [&new.design.cluster_sizes[..], &old.design.cluster_sizes].concat();
    let mut sizes = Vec::new();
    for size in &declared {
        if !sizes.contains(size) && old.supports_voters(*size) && new.supports_voters(*size) {
            sizes.push(*size);
        }
    }
    let has_usable_size = sizes.iter().any(|size| 1 < *size || new.server.is_some());
    if !declared.is_empty() && !has_usable_size {
        return Err("they have no `cluster_sizes` above 1 in common".into());
    }
    Ok(sizes)
}

fn widest_timeouts(old: &Value, new: &Value) -> Value {
    if old.is_null() || new.is_null() {
        return if new.is_null() { old.clone() } else { new.clone() };
    }
    let both = |name: &str| [old, new].map(|timeouts| timeouts[name].as_u64().unwrap_or(0)).into_iter();
    let min = both("election_timeout_min").min().unwrap_or(0);
    json!({
        "heartbeat_interval": both("heartbeat_interval").filter(|interval| *interval < min).max(),
        "election_timeout_min": min,
        "election_timeout_max": both("election_timeout_max").max(),
    })
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn common(one: &[Value], other: &[Value]) -> Vec<Value> {
    one.iter().filter(|element| other.contains(element)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::hello::ProcessFeature;

    fn pair(old: &str, new: &str) -> Result<Hello, String> {
        let hello = |fields| Hello::parse(&format!(r#"{{"protocol":1,"name":"x",{fields}}}"#)).unwrap();
        combined(&hello(old), &hello(new))
    }

    #[test]
    fn a_pair_supports_what_both_do_and_needs_what_either_does() {
        let old = r#""features":["snapshots","pre_vote"],"marks":["a"],"blocking_sync":true,"min_voters":3,
            "timeouts":{"heartbeat_interval":2000,"election_timeout_min":10000,"election_timeout_max":20000}"#;
        let new = r#""features":["snapshots","learners"],"always_on":["pre_vote","check_quorum"],"marks":["b"],
            "answers_every_request":true,"cluster_sizes":[2,3,5],"downgrades":true,
            "timeouts":{"heartbeat_interval":1000,"election_timeout_min":15000,"election_timeout_max":30000}"#;
        let both = pair(old, new).unwrap();
        use ProcessFeature::*;
        assert_eq!(
            [Snapshots, PreVote, Learners, CheckQuorum].map(|it| both.has(it)),
            [true, true, false, false]
        );
        assert_eq!(
            (&both.marks[..], &both.design.cluster_sizes[..]),
            (&["b".into(), "a".into()][..], &[3, 5][..])
        );
        assert!(both.design.blocking_sync && both.design.downgrades && !both.design.answers_every_request);
        let timeouts = both.design.timeouts.unwrap();
        let spans = [timeouts.heartbeat, timeouts.election_min, timeouts.election_max];
        assert_eq!(spans.map(|span| span.0 / 1_000_000), [2, 10, 30]);
        assert!(!pair(new, old).unwrap().design.downgrades, "only the new version can know that");
    }

    #[test]
    fn clients_and_operators_give_only_commands_that_both_know() {
        let old = r#""guarantee":"linearizability","server":{"operator_commands":["a","b"]}"#;
        let new = r#""guarantee":"linearizability","server":{"operator_commands":["b","c"]},
            "commands":[{"type":"read","key":"$key"},{"type":"cas","key":"$key","from":1,"to":2}]"#;
        let both = pair(old, new).unwrap();
        assert_eq!(both.design.server.unwrap().operator_commands, ["b"]);
        assert_eq!(both.promises.unwrap().templates(), [json!({"type": "read", "key": "$key"})]);
    }

    #[test]
    fn programs_that_cannot_be_one_cluster_are_refused_with_the_reason() {
        let raft = r#""cluster_sizes":[3]"#;
        let store = r#""guarantee":"linearizability""#;
        for (old, new, reason) in [
            (raft, store, r#"`guarantee` is null in the old program, and "linearizability" in the new one"#),
            (store, &format!(r#"{store},"server":{{}}"#), "only the new program is a server"),
            (raft, r#""cluster_sizes":[5]"#, "they have no `cluster_sizes` above 1 in common"),
            (
                store,
                &format!(r#"{store},"commands":[{{"type":"read","key":1}}]"#),
                "they have no `commands` in common",
            ),
        ] {
            assert_eq!(pair(old, new).unwrap_err(), reason);
        }
    }
}
