//! Suggests what the author meant by a word that scenarios don't have, such as a term from another tool. These hints go
//! by meaning, because the most similar spelling may mean something else.

use seaworthy_engine::base::text::nearest_name::words;
use seaworthy_engine::base::time::Span;

/// The fields that mean what other tools call `name`. No object has more than one of them.
pub(super) fn fields_for(name: &str) -> &'static [&'static str] {
    match words(name).join("_").as_str() {
        "until" | "end" | "end_at" | "end_time" | "to_time" | "stop" | "stop_at" | "before" => {
            &["before", "stop"]
        }
        "since" | "begin" | "start" | "start_at" | "start_time" | "from_time" | "after" | "at" | "time"
        | "when" => &["after", "start", "at"],
        "duration" | "length" | "lasts" => &["for"],
        "interval" | "period" => &["every"],
        "action" | "do" | "effect" | "then" => &["verdict", "do", "fault"],
        "type" | "message" | "message_type" | "msg" => &["kind", "fault"],
        "sender" | "source" | "src" => &["from"],
        "receiver" | "destination" | "dest" | "dst" => &["to"],
        "delay" | "lag" => &["latency"],
        "drop" | "drops" | "drop_rate" | "packet_loss" => &["loss"],
        _ => &[],
    }
}

/// The bounds of a range of durations such as `2s..4s`, `2s-4s` or `2s to 4s`.
pub(super) fn range_in(text: &str) -> Option<[&str; 2]> {
    let (min, max) = ["..=", "..", "-", " to "].into_iter().find_map(|between| text.split_once(between))?;
    Some([min.trim(), max.trim()]).filter(|bounds| bounds.iter().all(|bound| bound.parse::<Span>().is_ok()))
}

/// The action that does what other tools call `name`; empty if there is none.
pub(super) fn action_for(name: &str) -> &'static str {
    match words(name).join("_").as_str() {
        "add" | "add_node" | "add_nodes" | "add_voter" | "add_member" | "add_server" | "add_peer"
        | "join" | "promote" => r#"{ "change_membership": { "add": [4] } }"#,
        "add_learner" | "demote" => r#"{ "change_membership": { "learn": [4] } }"#,
        "remove" | "remove_node" | "remove_nodes" | "remove_voter" | "remove_member" | "remove_server"
        | "remove_peer" | "leave" => r#"{ "change_membership": { "remove": [3] } }"#,
        "kill_node" | "stop_node" | "fail" | "shutdown" | "shut_down" => r#"{ "crash": 1 }"#,
        "start" | "start_node" | "recover" | "revive" | "uncrash" => r#"{ "restart": 1 }"#,
        "freeze" | "suspend" | "sleep" => r#"{ "pause": 1 }"#,
        "unpause" | "unfreeze" | "continue" | "wake" => r#"{ "resume": 1 }"#,
        "request" | "command" | "operation" | "propose" | "submit" | "read" | "write" => {
            r#"{ "invoke": { "client": 1, "command": "SET a 1" } }"#
        }
        "disconnect" => r#"{ "isolate": 1 }"#,
        "connect" | "reconnect" | "unpartition" | "unisolate" | "uncut" | "heal_partition"
        | "stop_partition" | "end_partition" | "repair" => r#""heal""#,
        _ => "",
    }
}

/// The name of the target that `text` describes; `None` if that is in doubt, as for "the old leader".
pub(super) fn target_for(text: &str) -> Option<&'static str> {
    const FILLERS: [&str; 9] = ["a", "an", "the", "one", "some", "any", "random", "current", "of"];
    let all = words(text);
    let has_any = |wanted: &[&str]| all.iter().any(|word| wanted.contains(&word.as_str()));
    let rest = all.iter().map(String::as_str).filter(|word| !FILLERS.contains(word));
    let rest = Vec::from_iter(rest.map(without_typo));
    Some(match rest[..] {
        ["leader" | "master" | "primary"] => "leader",
        ["follower" | "nonleader"] | ["non" | "not", "leader"] => "a follower",
        ["followers"] if has_any(&["a", "one", "any"]) => "a follower",
        ["followers"] if !has_any(&["some", "random"]) => "followers",
        ["all" | "every" | "each", "follower" | "followers"] => "followers",
        ["minority"] => "a minority",
        ["majority" | "quorum"] => "a majority",
        [] | ["node" | "server"] if has_any(&["a", "any", "random", "one"]) => "any",
        ["all" | "everyone" | "everybody"]
        | ["all" | "every" | "each", "node" | "nodes" | "server" | "servers"] => "all",
        _ => return None,
    })
}

/// Corrects a one-letter typo in a target's noun, such as `leeder`. Any other word is returned unchanged.
fn without_typo(word: &str) -> &str {
    let is_near = |noun: &&str| {
        word.len() <= noun.len() + 1
            && word.ends_with('s') == noun.ends_with('s')
            && strsim::damerau_levenshtein(word, noun) <= 1
    };
    ["leader", "follower", "followers", "minority", "majority"].into_iter().find(is_near).unwrap_or(word)
}
