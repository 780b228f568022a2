//! The prompt, with a simulated cluster and with real servers in the same process.

#[cfg(feature = "simulator")]
use crate::invocation::run;
use crate::invocation::{piped, stderr, stdout};

#[test]
#[cfg(feature = "simulator")]
fn piped_commands_are_answered_in_order() {
    let output = piped(&[], "SET a 1\nGET a\n");
    assert_eq!((stdout(&output), stderr(&output)), ("OK\n\"1\"\n", ""));
    assert!(output.status.success());
}

#[test]
#[cfg(feature = "simulator")]
fn the_prompt_answers_what_the_book_shows() {
    let session = include_str!("../../../docs/store.md").split("```").nth(1).expect("the page has a block");
    let (typed, shown): (Vec<&str>, Vec<&str>) =
        session.lines().skip(1).partition(|line| line.starts_with("> "));
    for protocol in ["memory", "rpc"] {
        let output = piped(&["start", protocol], &typed.join("\n").replace("> ", ""));
        assert_eq!(Vec::from_iter(stdout(&output).lines()), shown, "{protocol}");
    }
}

#[test]
#[cfg(feature = "simulator")]
fn a_saved_session_is_a_scenario_with_the_same_answers() {
    use seaworthy_sim::internal::built_in::parse;
    use seaworthy_sim::internal::built_in::run_recorded;
    use seaworthy_sim::internal::history::{Completion, HistoryEvent};
    use seaworthy_sim::report::Verdict;

    let root = tempfile::tempdir().expect("the directory can be created");
    let path = root.path().join("session.json");
    let path = path.to_str().expect("the path is UTF-8");
    let lines = format!(
        "SET a 1\nISOLATE leader\nAPPEND a 2\nHEAL\nCRASH leader\nGET a\nADD 4\nDEL a\nSAVE {path}\n"
    );
    let output = piped(&["start", "memory"], &lines);
    let (answers, command) = stdout(&output).trim_end().rsplit_once('\n').expect("there are several lines");
    assert_eq!(answers, "OK\nOK\n(integer) 2\nOK\nOK\n\"12\"\nOK\n(integer) 1", "{command}");
    let seed = command.strip_prefix(&format!("seaworthy run {path} --seed "));
    let seed = seed.expect("SAVE prints the command that repeats the session");
    let text = std::fs::read_to_string(path).expect("SAVE has written the file");
    let scenario = parse("session.json", &text).expect("the scenario is valid");
    let (report, recording) = run_recorded(&scenario, seed.parse().expect("the seed is a number"));
    assert_eq!(report.verdict, Verdict::Ok, "{report:?}");
    let answers = recording.history.iter().filter_map(|event| match event {
        HistoryEvent::Completed { completion: Completion::Ok(answer), .. } => Some(answer.to_string()),
        _ => None,
    });
    assert_eq!(answers.collect::<Vec<_>>(), ["OK", "(integer) 2", "\"12\"", "(integer) 1"]);
    let again = piped(&["start", "memory"], &format!("SAVE {path}\n"));
    assert!(stdout(&again).starts_with("(error)"), "an existing file is not replaced: {}", stdout(&again));
}

#[test]
#[cfg(feature = "simulator")]
fn a_simulated_cluster_refuses_large_requests_and_goes_on() {
    let value = "x".repeat(750_000);
    let large = format!("HSET h a:{value} b:{value} c:{value}\n").repeat(3);
    let output = piped(&["start", "memory"], &format!("SET a 1\n{large}GET a\n"));
    let answers = Vec::from_iter(stdout(&output).lines());
    assert_eq!(answers.len(), 5, "{answers:?}");
    assert!(answers[1..4].iter().all(|answer| answer.contains("the request is larger")), "{answers:?}");
    assert_eq!([answers[0], answers[4]], ["OK", "\"1\""]);
}

#[test]
fn real_servers_answer_all_commands_and_wrong_arguments_with_the_usage() {
    let session = [
        ("SET key 'a value'", "OK"),
        ("GET key", "\"a value\""),
        ("GET nothing", "(nil)"),
        ("HSET h f:v:w g:x", "(integer) 2"),
        ("HGET h f", "\"v:w\""),
        ("HDEL h f g", "(integer) 2"),
        ("SSET s m n", "(integer) 2"),
        ("SHAS s m", "true"),
        ("SDEL s m", "(integer) 1"),
        ("DEL key", "(integer) 1"),
        ("CAS c nil 1", "OK"),
        ("APPEND c 23", "(integer) 3"),
        ("SMEMBERS s", "[\"n\"]"),
        ("EXISTS c", "true"),
        ("TYPE s", "SET"),
        ("GET s", "(error) WRONGTYPE key holds a SET"),
        ("SET c \"\\x1b[2J\"", "OK"),
        ("GET c", "\"\\x1b[2J\""),
        ("SET a", "(error) usage: SET key value"),
        ("ISOLATE", "(error) usage: ISOLATE node|leader"),
        ("HELP LOSS", "LOSS percent  drops a share of the messages between servers, e.g. 10%"),
        ("HELP RAIN", "(error) there is no command RAIN: HELP lists all commands"),
        ("RAIN", "(error) unknown command \"RAIN\": HELP lists all commands"),
        ("SNAPSHOT 9", "(error) there is no server n9: STATUS lists the servers"),
        ("TRANSFER 9", "(error) n9 is not a voter of the cluster: STATUS lists the members"),
    ];
    let lines: String = session.iter().map(|(line, _)| format!("{line}\n")).collect();
    let expected: String = session.iter().map(|(_, answer)| format!("{answer}\n")).collect();
    let output = piped(&["start", "RPC", "3"], &lines);
    assert_eq!(stdout(&output), expected, "{}", stderr(&output));
    assert_eq!(output.status.code(), Some(1), "some commands have failed");
}

#[test]
fn injected_faults_lose_no_acknowledged_write() {
    let simulated = cfg!(feature = "simulator").then_some("memory");
    for protocol in simulated.into_iter().chain(["rpc"]) {
        let lines = "SET a 1\nCRASH leader\nGET a\nRESTART 1\nRESTART 2\nRESTART 3\nADD 4\nREMOVE 1\nSET a 2\n\
            ISOLATE leader\nSET a 3\nDELAY 1ms\nLOSS 1%\nHEAL\nSNAPSHOT 4\nTRANSFER 4\nGET a\nADD 1\nCRASH 9\nEXIT\nGET a\n";
        let output = piped(&["start", protocol], lines);
        let expected = "OK\nOK\n\"1\"\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\nOK\n\"3\"\n\
            (error) n1 was removed, and its id cannot be used again: ADD a new id\n\
            (error) there is no server n9: STATUS lists the servers\n";
        assert_eq!(stdout(&output), expected, "{protocol}: {}", stderr(&output));
    }
}

#[test]
fn the_prompt_refuses_quotes_that_it_would_drop() {
    let output = piped(&["start", "rpc", "1"], "SET j {\"a\":1}\nGET j\nSET j '{\"a\":1}'\nGET j\n");
    let (refusal, rest) = stdout(&output).split_once('\n').expect("there are several answers");
    assert!(refusal.starts_with("(error) the quote at column 8 is inside a value"), "{refusal}");
    assert_eq!(rest, "(nil)\nOK\n\"{\\\"a\\\":1}\"\n");
}

#[test]
#[cfg(feature = "simulator")]
fn a_simulated_cluster_has_at_most_15_servers() {
    assert_eq!(stdout(&piped(&["start", "memory", "15"], "SET a 1\n")), "OK\n");
    let output = run(&["start", "memory", "16"]);
    assert!(stderr(&output).contains("at most 15 servers"), "{output:?}");
    assert_eq!(output.status.code(), Some(2));
}

#[test]
fn the_prompt_keeps_its_cluster_when_the_founders_are_replaced_and_in_a_later_session() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let data = root.path().to_str().expect("the path is UTF-8");
    let first = piped(&["start", "rpc", "1", "--data", data], "SET a 1\nADD 2\nREMOVE 1\nGET a\n");
    assert_eq!(stdout(&first), "OK\nOK\nOK\n\"1\"\n");
    for servers in ["1", "5"] {
        assert_eq!(stdout(&piped(&["start", "rpc", servers, "--data", data], "GET a\n")), "\"1\"\n");
    }
}
