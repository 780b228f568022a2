//! Tests for the HTML page of a run, and for the data that it embeds.

use super::*;
use crate::output::explanation::Explanation;
use crate::scenarios::parse;
use crate::simulator::Simulator;
use serde_json::{Value, json};

/// A short run with every kind of event that the timeline draws.
const STORMY: &str = r#"{
    "name": "stormy",
    "claim": "A </script><script>alert(1)</script> <!-- & friends is text.",
    "duration": "900ms",
    "workload": { "clients": 2 },
    "network": { "loss": 0.05, "duplicate": 0.05 },
    "timeline": [
        { "at": "400ms", "do": { "crash": ["leader"] } },
        { "at": "500ms", "do": { "pause": "a follower" } },
        { "at": "600ms", "do": { "partition": { "groups": [[1]] } } },
        { "at": "700ms", "do": { "heal": {} } }
    ]
}"#;

fn shown(text: &str) -> (RunReport, Recording, String) {
    shown_by(&Simulator::default(), text)
}

fn shown_by(simulator: &Simulator, text: &str) -> (RunReport, Recording, String) {
    let scenario = parse("test.json", text).unwrap();
    let (report, recording) = simulator.run_recorded(&scenario, 7);
    assert_eq!(simulator.run(&scenario, 7), report);
    let page = page(&scenario, &report, &recording, Origin::default());
    (report, recording, page)
}

/// The data as the page's script reads it.
fn data(page: &str) -> Value {
    let rest = page.split_once(r#"<script type="application/json" id="run">"#).unwrap().1;
    serde_json::from_str(rest.split_once("</script>").unwrap().0).unwrap()
}

fn array<'a>(data: &'a Value, field: &str) -> &'a [Value] {
    data[field].as_array().unwrap_or_else(|| panic!("{field} is a list"))
}

#[test]
fn the_same_run_gives_the_same_page() {
    assert_eq!(shown(STORMY).2, shown(STORMY).2);
}

/// The claim reaches the page unchanged, but adds no elements to it, and the page loads nothing.
#[test]
fn no_text_of_a_scenario_becomes_markup() {
    let (_, _, page) = shown(STORMY);
    assert_eq!(data(&page)["claim"], "A </script><script>alert(1)</script> <!-- & friends is text.");
    assert_eq!(page.matches("</script>").count(), 2);
    assert_eq!(page.matches("<script").count(), 2);
    assert!(!page.contains("<!--"));
    for request in ["src=", "href=", "url(", "@import", "http:", "https:", "fetch(", "innerHTML"] {
        assert!(!page.contains(request), "{request}");
    }
    for placeholder in ["{style}", "{script}", "{data}"] {
        assert!(!page.contains(placeholder), "{placeholder} was not replaced");
    }
}

#[test]
fn a_placeholder_in_a_claim_is_not_replaced() {
    let (_, _, page) = shown(&STORMY.replace("& friends", "{data} {script}"));
    assert!(data(&page)["claim"].as_str().unwrap().contains("{data} {script}"));
}

#[test]
fn every_line_of_the_trace_is_in_the_data() {
    let (report, recording, page) = shown(STORMY);
    let data = data(&page);
    let lines = array(&data, "lines");
    assert_eq!(lines.len(), recording.trace.len());
    for (line, traced) in lines.iter().zip(&recording.trace) {
        assert_eq!((line[0].as_u64(), line[1].as_u64()), (Some(traced.at.0), Some(traced.step)));
        assert_eq!(
            (line[2].as_u64(), line[4].as_str()),
            (traced.node.map(|node| node.get()), Some(&*traced.text))
        );
    }
    assert_eq!(data["seed"], "7");
    assert_eq!(array(&data, "operations").len() as u64, {
        let open =
            array(&data, "operations").iter().filter(|operation| operation["end"].is_null()).count() as u64;
        let operations = report.operations;
        operations.ok + operations.fail + operations.info + open
    });
}

#[test]
fn the_report_counts_as_many_messages_as_there_are_arrows() {
    let (report, _, page) = shown(STORMY);
    let data = data(&page);
    let count =
        |outcome: &str| array(&data, "arrows").iter().filter(|arrow| arrow[6] == outcome).count() as u64;
    assert_eq!(count("arrived"), report.messages.delivered);
    assert_eq!(count("lost_at_start") + count("lost_at_end"), report.messages.dropped);
    assert!(count("lost_at_end") > 0, "the leader crashed while messages to it were in transit");
    let all = report.messages.sent + report.messages.duplicated;
    assert_eq!(array(&data, "arrows").len() as u64, all);
    for arrow in array(&data, "arrows") {
        if arrow[7] == "RequestVote" {
            let line = data["lines"][arrow[4].as_u64().unwrap() as usize][4].as_str().unwrap();
            let caption = String::from_iter(line.chars().skip(arrow[8].as_u64().unwrap() as usize));
            assert!(caption.starts_with(" last "), "{line}");
        }
        assert!(arrow[2].as_u64() <= arrow[3].as_u64(), "{arrow} arrived before it was sent");
    }
}

/// The periods of roles, absences and cut links are right, and a node has one role at a time.
#[test]
fn the_periods_of_a_node_do_not_overlap() {
    let (report, _, page) = shown(STORMY);
    let data = data(&page);
    for node in 1..=data["nodes"].as_u64().unwrap() {
        let own: Vec<_> = array(&data, "bands").iter().filter(|band| band["node"] == node).collect();
        assert!(!own.is_empty());
        for pair in own.windows(2) {
            assert!(pair[0]["until"].as_u64() <= pair[1]["from"].as_u64(), "{pair:?}");
        }
    }
    let leaders = array(&data, "bands").iter().filter(|band| band["role"] == "leader").count() as u64;
    assert_eq!(leaders, report.elections);
    let absences = array(&data, "absences");
    assert_eq!(absences.iter().map(|absence| absence["paused"] == true).collect::<Vec<_>>(), [false, true]);
    assert_eq!(absences[0]["from"], 400_000_000);
    let cuts = array(&data, "cuts");
    assert_eq!((cuts.len(), &cuts[0]["text"]), (1, &Value::from("n1 | n2 n3")));
    assert_eq!((&cuts[0]["from"], &cuts[0]["until"]), (&600_000_000.into(), &700_000_000.into()));
}

#[test]
fn the_page_opens_at_the_failure() {
    let injected = r#"{
        "name": "injected",
        "claim": "A vote that is not written down is noticed.",
        "duration": "2s",
        "injected": ["vote_not_persisted"]
    }"#;
    let (report, _, page) = shown(injected);
    let data = data(&page);
    let focus = data["focus"].as_u64().unwrap() as usize;
    assert_eq!(array(&data, "lines")[focus][1].as_u64(), report.violation.map(|found| found.step));
    assert_eq!(data["verdict"], "violation");
    assert!(data["headline"].as_str().unwrap().starts_with("VIOLATION persist_before_send at "));
    assert!(shown(STORMY).2.contains(r#""focus":null"#));
}

#[test]
fn a_wrong_answer_comes_with_its_orders_the_logs_and_the_steps_of_the_report() {
    let (report, recording, page) = shown_by(
        &Simulator::default().harms_only(),
        r#"{
        "name": "stale", "claim": "A leader that was replaced answers.", "duration": "2s",
        "injected": ["read_unconfirmed"],
        "cluster": { "check_quorum": false },
        "timeline": [
            { "at": "0s", "do": { "campaign": 1 } },
            { "at": "100ms", "do": { "isolate": 1 } },
            { "at": "1s", "do": { "invoke": { "client": 1, "command": "SET a v", "node": 2 } } },
            { "at": "1.8s", "do": { "invoke": { "client": 1, "command": "GET a", "node": 1 } } }
        ]
    }"#,
    );
    let data = data(&page);
    assert_eq!(data["wrong"], 1);
    assert!(array(&data, "operations").iter().all(|operation| operation["is_involved"] == true));
    let order = json!({ "has_earlier": false, "placed": [0], "failing": 1, "instead": "GET a ⇨ \"v\"" });
    assert_eq!(array(&data, "orders"), [order]);
    let last =
        |node: u64| array(&data, "logs").iter().rfind(|log| log["node"] == node).unwrap()["last"].as_u64();
    assert_eq!([last(1), last(2)], [Some(1), Some(4)]);
    let texts = array(&data["why"], "steps").iter().map(|step| step["text"].as_str().unwrap());
    assert!(texts.eq(Explanation::new(&report, &recording).steps.iter().map(|step| step.text.as_str())));
}

#[test]
fn the_scripts_need_no_exception_from_a_content_security_policy() {
    for forbidden in ["eval(", "Function(", "\"style\"", "style=", "onclick", "HTML"] {
        assert!(!SCRIPT.contains(forbidden) && !PAGE.contains(forbidden), "{forbidden}");
    }
}

/// Replaces all numbers by zero, since they depend on the seed.
fn blank(data: &mut Value) {
    match data {
        Value::Number(number) => *number = 0.into(),
        Value::Array(values) => values.iter_mut().for_each(blank),
        Value::Object(fields) => fields.values_mut().for_each(blank),
        Value::Null | Value::Bool(_) | Value::String(_) => {}
    }
}

/// The script relies on these fields. Of each list, the first item is shown.
#[test]
fn the_data_has_the_documented_fields() {
    let (_, _, page) = shown(STORMY);
    let mut data = data(&page);
    for list in data.as_object_mut().unwrap().values_mut().filter_map(Value::as_array_mut) {
        list.truncate(1);
    }
    assert_eq!(data["schema_version"], 1);
    data["fingerprint"] = "a hash".into();
    blank(&mut data);
    insta::assert_snapshot!(serde_json::to_string_pretty(&data).unwrap(), @r#"
        {
          "absences": [
            {
              "from": 0,
              "is_open": false,
              "line": 0,
              "node": 0,
              "paused": false,
              "until": 0
            }
          ],
          "arrows": [
            [
              0,
              0,
              0,
              0,
              0,
              0,
              "arrived",
              "PreVote",
              0
            ]
          ],
          "bands": [
            {
              "from": 0,
              "is_open": false,
              "line": 0,
              "node": 0,
              "role": "follower",
              "term": 0,
              "until": 0
            }
          ],
          "calls": [
            {
              "client": 0,
              "line": 0,
              "node": 0,
              "what": "request"
            }
          ],
          "claim": "A </script><script>alert(1)</script> <!-- & friends is text.",
          "clients": 0,
          "conclusion": "ok",
          "cuts": [
            {
              "from": 0,
              "line": 0,
              "links": [
                [
                  0,
                  0
                ],
                [
                  0,
                  0
                ],
                [
                  0,
                  0
                ],
                [
                  0,
                  0
                ]
              ],
              "text": "n1 | n2 n3",
              "until": 0
            }
          ],
          "end": 0,
          "fingerprint": "a hash",
          "focus": null,
          "headline": "ok",
          "lines": [
            [
              0,
              0,
              0,
              "repair",
              "n1@0 booted, last 0@0"
            ]
          ],
          "logs": [
            {
              "last": 0,
              "line": 0,
              "node": 0,
              "snapshot": [
                0,
                0
              ],
              "terms": []
            }
          ],
          "nodes": 0,
          "operations": [
            {
              "answer": "[]",
              "client": 0,
              "command": "SMEMBERS k3.0",
              "end": 0,
              "from": 0,
              "is_involved": false,
              "key": "k3.0",
              "line": 0,
              "outcome": "ok",
              "until": 0
            }
          ],
          "orders": [],
          "origin": {
            "commands": [],
            "sweep": null
          },
          "processes": null,
          "progress": [
            {
              "applied": 0,
              "commit": 0,
              "line": 0,
              "node": 0
            }
          ],
          "scenario": "stormy",
          "schema_version": 0,
          "seed": "7",
          "verdict": "ok",
          "version": "0.3.0",
          "why": null,
          "wrong": null
        }
    "#);
}
