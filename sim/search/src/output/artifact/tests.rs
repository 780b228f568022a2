//! Tests for saving runs, and for reading them back even when their files are damaged.

use super::*;
use crate::scenarios::parse;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::Bytes;
use seaworthy_engine::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use seaworthy_engine::base::text::safe_text::shell_quoted;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::{Missed, Verdict};
use seaworthy_engine::engine::trace::TraceLine;
use seaworthy_engine::testing::{line, sample};

fn scenario() -> Scenario {
    parse("sample.json", r#"{"name": "sample", "claim": "Two leaders in one term."}"#).unwrap()
}

fn recording() -> Recording {
    let trace = vec![
        line(1, None, "n1, n2, n3 boot"),
        line(11, Some(2), "n2@3 ⇨ leader"),
        line(12, Some(1), "n1@3 ⇨ leader"),
    ];
    let client = ClientId(1);
    let at = |nanos| Time(nanos);
    let get = Command::Get { key: Bytes::from("x") };
    let del = Command::Del { key: Bytes::from("y") };
    let history = [
        HistoryEvent::Invoked {
            operation: OperationId(0),
            client,
            command: get,
            mode: ReadMode::Stale,
            at: at(5),
        },
        HistoryEvent::Invoked {
            operation: OperationId(1),
            client: ClientId(2),
            command: del,
            mode: ReadMode::Leader,
            at: at(6),
        },
        HistoryEvent::Completed {
            operation: OperationId(0),
            client,
            completion: Completion::Ok(Answer::Nil),
            at: at(9),
        },
        HistoryEvent::Completed {
            operation: OperationId(1),
            client: ClientId(2),
            completion: Completion::Unknown,
            at: at(12),
        },
    ];
    Recording { trace, history: history.iter().map(HistoryEvent::recorded).collect(), ..Recording::default() }
}

/// An artifact of the sample in a temporary folder.
fn written() -> (tempfile::TempDir, PathBuf) {
    let out = tempfile::tempdir().unwrap();
    let dir = write(out.path(), &scenario(), &sample(7, Verdict::Violation), &recording()).unwrap();
    (out, dir)
}

fn trace_of(artifact: &Artifact) -> Result<Vec<TraceRecord>, ArtifactError> {
    artifact.trace()?.expect("the trace was saved").collect()
}

#[test]
fn an_artifact_reads_back_as_it_was_written() {
    let (out, dir) = written();
    assert_eq!(dir, out.path().join("00c0ffee00000007"));
    let artifact = read(&dir, &Default::default()).unwrap();
    assert_eq!(artifact.scenario, scenario());
    assert_eq!(artifact.result.run, RunRecord::new(&sample(7, Verdict::Violation), None));
    assert_eq!(artifact.warning(), None);
    let lines: Vec<TraceLine> =
        trace_of(&artifact).unwrap().into_iter().map(|record| record.try_into().unwrap()).collect();
    assert_eq!(lines, recording().trace);
    let history: Vec<_> = artifact.history().unwrap().map(Result::unwrap).collect();
    assert_eq!(history, HistoryRecord::all(&recording().history).collect::<Vec<_>>());
}

#[test]
fn the_history_and_the_text_for_people_have_the_documented_format() {
    let (_out, dir) = written();
    let text = |name| fs::read_to_string(dir.join(name)).unwrap();
    insta::assert_snapshot!(text(HISTORY), @r#"
        {"process":1,"op":0,"type":"invoke","key":"x","command":"GET x","read":"stale","time":5}
        {"process":2,"op":1,"type":"invoke","key":"y","command":"DEL y","time":6}
        {"process":1,"op":0,"type":"ok","key":"x","command":"GET x","read":"stale","answer":"(nil)","time":9}
        {"process":2,"op":1,"type":"info","key":"y","command":"DEL y","time":12}
    "#);
    let repro = text(REPRO).replace(&test_command(7).unwrap(), "THIS TEST");
    insta::assert_snapshot!(repro, @r#"
        VIOLATION election_safety at 3.39s (step 12): n1@3 and n2@3 both lead
        seed 7 · scenario sample · fingerprint 00c0ffee00000007 · seaworthy 0.3.0

          Property: At most one leader is ever elected in a term (Raft §5.2).
           0.001000s       1  n1, n2, n3 boot
           0.011000s      11  n2@3 ⇨ leader
           0.012000s      12  n1@3 ⇨ leader

        Replay:  THIS TEST
    "#);
}

/// Saving the same run again replaces the artifact, and leaves no temporary files.
#[test]
fn an_artifact_is_replaced_and_other_files_in_its_folder_stay() {
    let (out, dir) = written();
    fs::write(dir.join("mine"), "").unwrap();
    fs::write(dir.join(REPRO), "").unwrap();
    write(out.path(), &scenario(), &sample(7, Verdict::Violation), &recording()).unwrap();
    assert!(dir.join("mine").exists());
    assert!(fs::read(dir.join(REPRO)).unwrap().starts_with(b"VIOLATION"));
    assert_eq!(fs::read_dir(out.path()).unwrap().count(), 1);
}

#[test]
fn a_run_that_fails_again_without_a_recording_keeps_its_files_and_becomes_the_newest() {
    let (out, dir) = written();
    let modified = || dir.join(RESULT).metadata().unwrap().modified().unwrap();
    let content = fs::read(dir.join(RESULT)).unwrap();
    let earlier = modified() - std::time::Duration::from_secs(100);
    fs::File::options().write(true).open(dir.join(RESULT)).unwrap().set_modified(earlier).unwrap();
    write_or_renew(out.path(), &scenario(), &sample(7, Verdict::Violation), None).unwrap();
    assert!(earlier < modified());
    assert_eq!(fs::read(dir.join(RESULT)).unwrap(), content);
    assert!(dir.join(TRACE).exists());
    assert_eq!(fs::read_dir(out.path()).unwrap().count(), 1);
}

#[test]
fn an_artifact_is_found_by_its_folder_or_by_the_scenario_in_it() {
    let (out, dir) = written();
    assert_eq!(find_artifact(&dir), Some(dir.clone()));
    assert_eq!(find_artifact(&dir.join(SCENARIO)), Some(dir.clone()));
    assert_eq!(find_artifact(&dir.join(RESULT)), None);
    let alone = out.path().join(SCENARIO);
    fs::copy(dir.join(SCENARIO), &alone).unwrap();
    assert_eq!(find_artifact(&alone), None);
}

#[test]
fn an_artifact_of_another_version_leads_to_a_warning_that_names_both() {
    let (_out, dir) = written();
    let path = dir.join(RESULT);
    let text = fs::read_to_string(&path).unwrap();
    fs::write(&path, text.replace(&format!("\"version\": {VERSION:?}"), "\"version\": \"0.0.9\"")).unwrap();
    let warning = read(&dir, &Default::default()).unwrap().warning().unwrap();
    assert!(warning.starts_with("this run was saved by seaworthy 0.0.9; in seaworthy "), "{warning}");
    fs::write(&path, text.replace("\"schema_version\": 1", "\"schema_version\": 99")).unwrap();
    let error = read(&dir, &Default::default()).unwrap_err().to_string();
    assert!(error.contains("result.json, line 1: schema_version is 99"), "{error}");
}

/// A history has no end mark, so one that is cut between two lines is a shorter history.
#[test]
fn a_file_that_is_cut_off_is_an_error_that_names_it() {
    let (_out, dir) = written();
    for name in [RESULT, SCENARIO, TRACE, HISTORY] {
        let path = dir.join(name);
        let whole = fs::read(&path).unwrap();
        for cut in (0..whole.len() - 1).step_by(whole.len().div_ceil(40)) {
            let kept = &whole[..cut];
            fs::write(&path, kept).unwrap();
            if name == HISTORY && kept.last().is_none_or(|last| *last == b'\n') {
                let lines = kept.iter().filter(|byte| **byte == b'\n').count();
                assert_eq!(read_all(&dir).unwrap().history.len(), lines);
            } else {
                let error = read_all(&dir).expect_err(&format!("{name} is cut at {cut}")).to_string();
                assert!(error.contains(name), "{name} is cut at {cut}: {error}");
            }
        }
        fs::write(&path, &whole).unwrap();
    }
}

/// Files of JSON have no checksum, so a changed letter in a text is another text. The highest bit makes a byte that is
/// never valid there.
#[test]
fn a_file_with_a_damaged_byte_is_an_error_or_has_the_same_content() {
    let (_out, dir) = written();
    let content = read_all(&dir).unwrap();
    for name in [RESULT, SCENARIO, TRACE, HISTORY] {
        let path = dir.join(name);
        let whole = fs::read(&path).unwrap();
        for position in (0..whole.len()).step_by(whole.len().div_ceil(150)) {
            let mut damaged = whole.clone();
            damaged[position] ^= 0x80;
            fs::write(&path, &damaged).unwrap();
            match read_all(&dir) {
                Ok(read) => assert_eq!(read, content, "{name} is damaged at {position}"),
                Err(error) => assert!(error.to_string().contains(name), "{name} at {position}: {error}"),
            }
        }
        fs::write(&path, &whole).unwrap();
    }
}

/// Everything that the files of an artifact hold.
#[derive(Debug, PartialEq)]
struct Content {
    scenario: Scenario,
    result: ResultRecord,
    trace: Vec<TraceRecord>,
    history: Vec<HistoryRecord>,
}

fn read_all(dir: &Path) -> Result<Content, ArtifactError> {
    let artifact = read(dir, &Default::default())?;
    let trace = trace_of(&artifact)?;
    let history = artifact.history()?.collect::<Result<_, _>>()?;
    Ok(Content { scenario: artifact.scenario, result: artifact.result, trace, history })
}

#[test]
fn an_error_names_the_file_and_the_line() {
    let (_out, dir) = written();
    let path = dir.join(HISTORY);
    let whole = fs::read_to_string(&path).unwrap();
    let message = |text: &str| {
        fs::write(&path, text).unwrap();
        read_all(&dir).unwrap_err().to_string().replace(&*path.to_string_lossy(), "FILE")
    };
    let first = whole.lines().next().unwrap();
    assert_eq!(message(&format!("{first}\n{first}")), "FILE, line 2: the file ends in the middle of a line");
    assert!(message(&format!("{first}\nseven\n")).starts_with("FILE, line 2: expected value"));
    assert_eq!(message(&"x".repeat(2 << 20)), "FILE, line 1: the line is longer than 1048576 bytes");
    fs::remove_file(&path).unwrap();
    assert!(read_all(&dir).unwrap_err().to_string().contains("history.jsonl: "));
}

/// A small file that decompresses to a huge one is refused at the limit, with at most one line in memory.
#[test]
fn a_decompression_bomb_is_refused() {
    let (_out, dir) = written();
    let bomb = zstd::encode_all(io::Read::take(io::repeat(b'x'), 64 << 20), 1).unwrap();
    assert!(bomb.len() < 64 << 10);
    fs::write(dir.join(TRACE), bomb).unwrap();
    let error = trace_of(&read(&dir, &Default::default()).unwrap()).unwrap_err().to_string();
    assert!(error.ends_with("line 1: the line is longer than 1048576 bytes"), "{error}");
}

#[test]
fn a_text_that_a_shell_would_split_is_quoted() {
    assert_eq!(shell_quoted("seaworthy.out/00c0ffee00000007"), "seaworthy.out/00c0ffee00000007");
    let expected = [r#""my runs/it's""#, if cfg!(windows) { r#""""# } else { "''" }];
    assert_eq!(["my runs/it's", ""].map(shell_quoted), expected);
}

#[test]
fn equal_runs_that_differ_in_their_expectation_suspect_or_injected_bug_are_both_kept() {
    let assert_both_kept = |[one, other]: [&str; 2], run_with: &dyn Fn(&str) -> (Scenario, RunReport)| {
        let out = tempfile::tempdir().unwrap();
        let [first, second, again] = [one, other, one].map(|difference| {
            let (scenario, report) = run_with(difference);
            write(out.path(), &scenario, &report, &recording()).unwrap()
        });
        assert_ne!(second, first, "{other}");
        assert_eq!(again, first, "{one}");
    };
    assert_both_kept(["one expectation", "another expectation"], &|text| {
        let missed = Some(Missed { text: text.into(), evidence: Box::default() });
        (scenario(), RunReport { missed, ..sample(1, Verdict::Expectation) })
    });
    assert_both_kept(["suspect.half_done_request-16ffcaa4", "suspect.half_done_request-e6b77355"], &|id| {
        (Scenario { fail_on_suspects: vec![id.into()], ..scenario() }, sample(7, Verdict::Violation))
    });
    assert_both_kept(["one-bug", "another-bug"], &|bug| {
        (Scenario { injected: vec![bug.into()], ..scenario() }, sample(1, Verdict::Violation))
    });
}
