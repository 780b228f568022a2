//! Histories are read the same from all formats, with all the variants that tests write.

use seaworthy_history::models::{Keyed, KeyedCommand, Register, RegisterAnswer, RegisterCommand};
use seaworthy_history::{Model, Outcome};
use seaworthy_history_files::formats::{Events, Format, History, ReadError, read_history};
use seaworthy_history_files::report::{CheckOptions, ReportedVerdict, StandardModel, check_events};

type Operations = History<KeyedCommand<RegisterCommand>, RegisterAnswer>;

fn read(text: &[u8], format: Option<Format>) -> Result<(Operations, bool), ReadError> {
    let mut events = Events::new(text, format)?;
    let history = read_history::<Keyed<Register>, _>(&mut events)?;
    Ok((history, events.cut_off().is_some()))
}

/// The operations of a history, one per line: process, command, answer, and the times of its start and end.
fn operations(text: &str) -> String {
    let (history, is_cut_off) = match read(text.as_bytes(), None) {
        Ok(read) => read,
        Err(error) => return error.to_string(),
    };
    let model = Keyed(Register::default());
    let mut lines: Vec<String> = Vec::new();
    for operation in &history.operations {
        let (answer, outcome) = match &operation.outcome {
            Outcome::Ok(answer) => (Some(answer), "ok"),
            Outcome::Done => (None, "done"),
            Outcome::Failed => (None, "failed"),
            Outcome::Unknown => (None, "unknown"),
        };
        let end = if operation.end == u64::MAX { "".to_owned() } else { operation.end.to_string() };
        let position = operation.position.map_or_else(String::new, |position| format!(" @{position}"));
        lines.push(format!(
            "{}: {} ({outcome} {}..{end}{position})",
            history.process_name(operation.process),
            model.describe(&operation.command, answer),
            operation.call,
        ));
    }
    lines.extend(is_cut_off.then(|| "cut off".to_owned()));
    lines.join("\n")
}

#[test]
fn the_same_history_reads_the_same_in_every_format() {
    let edn = "{:process 0, :type :invoke, :f :write, :value 1}
        {:process 1, :type :invoke, :f :cas, :value [1 2]}
        {:process 0, :type :ok, :f :write, :value 1}
        {:process 1, :type :ok, :f :cas, :value [1 2]}
        {:process 0, :type :invoke, :f :read, :value nil}
        {:process 2, :type :invoke, :f :write, :value \"a b\"}
        {:process 0, :type :ok, :f :read, :value 2}
        {:process 2, :type :info, :f :write, :value \"a b\", :error :timeout}
        {:process 1, :type :invoke, :f :write, :value 3}
        {:process 1, :type :fail, :f :write, :value 3}";
    let json = r#"{"process": 0, "type": "invoke", "f": "write", "value": 1}
        {"process": 1, "type": "invoke", "f": "cas", "value": [1, 2]}
        {"process": 0, "type": "ok", "f": "write"}
        {"process": 1, "type": "ok", "f": "cas", "value": true}
        {"process": 0, "type": "invoke", "f": "read", "value": null}
        {"process": 2, "type": "invoke", "f": "write", "value": "a\u0020b"}
        {"process": 0, "type": "ok", "f": "read", "value": 2}
        {"process": 2, "type": "info", "f": "write", "error": {"class": ["x", {}]}}
        {"process": 1, "type": "invoke", "f": "write", "value": 3}
        {"process": 1, "type": "fail", "f": "write"}"#;
    let log = "INFO  jepsen.util - 0\t:invoke\t:write\t1
INFO  jepsen.util - 1   :invoke :cas    [1 2]
INFO  jepsen.util - 0   :ok     :write  1
INFO  jepsen.util - 1   :ok     :cas    [1 2]
0 :invoke :read nil
2 :invoke :write \"a b\"
0 :ok :read 2
2 :info :write :timed-out
1 :invoke :write 3
1 :fail :write :timed-out";
    let csv = "0,invoke,write,1
1,invoke,cas,1 2
0,ok,write,
1,ok,cas,true
0,invoke,read
2,invoke,write,\"a b\"
0,ok,read,2
2,info,write,timeout
1,invoke,write,3
1,fail,write,3";
    let expected = operations(edn);
    insta::assert_snapshot!(expected, @r#"
        0: write 1 (ok 0..2)
        1: compare-and-set 1 to 2 (ok 1..3)
        0: read 2 (ok 4..6)
        2: write "a b" (unknown 5..7)
        1: write 3 (failed 8..9)
    "#);
    for (other, format) in [(json, Format::Json), (log, Format::JepsenLog), (csv, Format::Csv)] {
        assert_eq!(Events::new(other.as_bytes(), None).unwrap().format(), format);
        assert_eq!(operations(other), expected, "{other}");
        // Line ends and a byte order mark of other systems.
        assert_eq!(operations(&format!("\u{feff}{}\r\n", other.replace('\n', "\r\n"))), expected);
    }
    let list = edn.replace('}', "},");
    for (start, end) in [("[", "]"), ("(", ")\n"), ("; a comment\n\n  [", "] ; the end"), ("[", "")] {
        assert_eq!(operations(&format!("{start}{list}{end}")), expected, "{start} {end}");
    }
    assert_eq!(operations(&format!("[{}]", json.replace("}\n", "},\n"))), expected);
}

#[test]
fn variants_of_each_format_are_read() {
    let cases = [
        ("a nemesis, other fields, tags", "#jepsen.history.Op{:index 0, :time 3.5, :type :info, :process :nemesis, :f :start, :value {:n1 #{:n2 :n3}}}
            #jepsen.history.Op{:index 1, :time -7, :type :invoke, :process 0, :f :read, :value nil, :exception {:via [{:at [a.b \"c\" 1]}]}}"),
        ("independent keys", "{:process 0, :type :invoke, :f :write, :value [:x 1]} {:process 0, :type :ok, :f :write, :value [:x 1]}
            {:process 0, :type :invoke, :f :cas, :value [\"x\" [1 2]]} {:process 0, :type :ok, :f :cas, :value [\"x\" [1 2]]}
            {:process 0, :type :invoke, :f :read, :value [7 nil]} {:process 0, :type :ok, :f :read, :value [7 5]}"),
        ("a process goes on after an unknown outcome", "{:process 0, :type :invoke, :f :write, :value 1} {:process 0, :type :info, :f :write, :value 1}
            {:process 0, :type :invoke, :f :read, :value nil} {:process 0, :type :ok, :f :read, :value nil}"),
        ("info without an operation", "{:process 0, :type :info, :f :write, :value 1} {:process 0, :type :invoke, :f :read, :value nil}"),
        ("a failed compare-and-set in a log had no effect", "3 :invoke :cas [1 2]\n3 :fail :cas [1 2]\n3 :invoke :cas [1 2]\n3 :fail :cas :timed-out"),
        ("newer logs, and a failure with an error", "INFO [2024-03-01 10:00:00,001] jepsen worker 3 - jepsen.util 3\t:invoke\t:cas\t[9 [1 2]]\nINFO [2024-03-01 10:00:00,002] jepsen worker 3 - jepsen.util 3\t:fail\t:cas\t[9 [1 2]]\t:connection-refused"),
        ("an operation without an end", "1,invoke,write,5\n1,invoke,read,\n1,ok,read,5"),
        ("other lines of a log", "INFO  jepsen.core - Worker 3 starting\n\nINFO  jepsen.util - :nemesis :info :start \"Cut off\"\nINFO  jepsen.util - 3 :invoke :read nil"),
        ("named columns", "time,client,process,type,f,key,value,revision\n17,x,a,invoke,put,k1,\"say \"\"hi\"\", twice\",\n19,x,a,ok,put,k1,,44"),
        ("times with fractions", "p,invoke,read,,1734460000.25\np,ok,read,5,1734460000.5"),
        ("keys and times", r#"{"process":"c1","type":"invoke","f":"get","key":"k","time":12}{"process":"c1","type":"ok","f":"get","key":"k","value":null,"time":90}"#),
        ("a repeated header", "process,type,operation\n1,invoke,read\nprocess,type,operation\n1,info,read"),
        ("an event is cut off", "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :o"),
        ("a line is cut off", "1,invoke,read\n1,o"),
        ("the last line ends before it starts", "1,invoke,read,,12\n1,ok,read,5,1"),
        ("other writing systems", "Ω,invoke,write,日本 \"語\"\nΩ,ok,write"),
    ];
    let text: Vec<String> =
        cases.iter().map(|(name, text)| format!("# {name}\n{}\n", operations(text))).collect();
    insta::assert_snapshot!(text.join("\n"), @r#"
        # a nemesis, other fields, tags
        0: read (unknown 0..)

        # independent keys
        0: "x": write 1 (ok 0..1)
        0: "x": compare-and-set 1 to 2 (ok 2..3)
        0: 7: read 5 (ok 4..5)

        # a process goes on after an unknown outcome
        0: write 1 (unknown 0..1)
        0: read (done 2..3)

        # info without an operation
        0: read (unknown 0..)

        # a failed compare-and-set in a log had no effect
        3: compare-and-set 1 to 2 (failed 0..1)
        3: compare-and-set 1 to 2 (failed 2..3)

        # newer logs, and a failure with an error
        3: 9: compare-and-set 1 to 2 (failed 0..1)

        # an operation without an end
        1: write 5 (unknown 0..1)
        1: read 5 (ok 2..3)

        # other lines of a log
        3: read (unknown 0..)

        # named columns
        a: "k1": write "say \"hi\", twice" (ok 17..19 @44)

        # times with fractions
        p: read 5 (ok 1734460000250000000..1734460000500000000)

        # keys and times
        c1: "k": read nil (ok 12..90)

        # a repeated header
        1: read (unknown 0..1)

        # an event is cut off
        0: read (unknown 0..)
        cut off

        # a line is cut off
        1: read (unknown 0..)
        cut off

        # the last line ends before it starts
        1: read (unknown 12..)
        cut off

        # other writing systems
        Ω: write "日本 \"語\"" (ok 0..1)
    "#);
}

#[test]
fn a_mistake_is_reported_with_its_place_and_a_correction() {
    let cases = [
        "hello",
        "{:process 0, :type :invoke, :f :raed, :value nil}\n",
        "{:process 0, :type :begin, :f :read}\n",
        "{:process 0, :f :read}\n",
        "{:process 0, :type :invoke, :f :read}\n{:type :invoke, :f :read}\n",
        "{:process 0, :type :invoke, :f :read}\n\n  {:process 1, :type :ok, :f :read, :value 1}\n",
        "{:process 0, :type :ok, :f :read, :value 1}\n",
        "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :write, :value 1}\n",
        "{:process 0, :type :invoke, :f :cas, :value 3}\n",
        "{:process 0, :type :invoke, :f :write}\n",
        "{:process 0, :type :invoke, :f :acquire}\n",
        "{:process 0, :type :invoke, :f :read, :value [1 2}\n",
        "{:process 0, :type :invoke, :f :read\n{:process 0, :type :ok, :f :read}\n",
        "[{:process 0, :type :invoke, :f :read}\n 17]\n",
        "{\"process\": 0, \"type\": \"invoke\", \"f\": read}\n",
        "{\"process\": 0, \"type\" \"invoke\", \"f\": \"read\"}\n",
        "{\"process\": 0, type: \"invoke\", \"f\": \"read\"}\n",
        "{\"process\": 0, \"type\": \"invoke\", \"f\": \"\\x\"}\n",
        "{\"process\": 0, \"type\": \"invoke\", \"f\": \"write\", \"value\": \"\\ud800\\u0020\"}\n",
        "INFO jepsen.util - 3 :invoke :write [1\n",
        "3 :invoke :read nil\n3 ok :read nil\n",
        "1,invoke,read,,12\n1,ok,read,5\n",
        "1,invoke,read,,12\n1,ok,read,5,11\n",
        "1,invoke,read,,noon\n",
        "1,invoke,write,\"a\"b\n",
        "1,invoke,write,\"a\n",
        ",invoke,read\n",
    ];
    let mut text = String::new();
    for case in cases {
        let error = match read(case.as_bytes(), None) {
            Ok(_) => panic!("no mistake: {case}"),
            Err(ReadError::Format(error)) => {
                format!("{}:{}: {} [{}]\n  {}", error.line, error.column, error.message, error.help, {
                    let start = error.marked.start;
                    let end = error.marked.end;
                    format!(
                        "{}«{}»{}",
                        &error.excerpt[..start],
                        &error.excerpt[start..end],
                        &error.excerpt[end..]
                    )
                })
            }
            Err(error) => error.to_string(),
        };
        text += &format!("{error}\n");
    }
    insta::assert_snapshot!(text, @r#"
        this is not a history in a known format
        1:32: unknown operation: its workload is not supported [these workloads are: register (read, write, cas, append, delete), lock (acquire, release), set (add, remove, contains, read), counter (add, read), hash (hset, hget, hdel, hgetall), queue (enqueue, dequeue), transactions and list-append (txn); --operation NAME=WORD explains another name]
          {:process 0, :type :invoke, :f «:raed», :value nil}
        1:20: unknown type of an event [a type is `invoke`, `ok`, `fail` (no effect) or `info` (outcome unknown); --outcome TYPE=WORD explains another word]
          {:process 0, :type «:begin», :f :read}
        1:1: the field `type` is missing [an event needs a `process`, a `type` and an operation `f`]
          «{:process 0, :f :read}»
        2:1: the field `process` is missing [an event needs a `process`, a `type` and an operation `f`]
          «{:type :invoke, :f :read}»
        3:13: this process has no open operation [write an `invoke` of this process before it; it can do only one operation at a time]
            {:process «1», :type :ok, :f :read, :value 1}
        1:11: this process has no open operation [write an `invoke` before it; if this is a whole operation, name its times with --column start=NAME and --column end=NAME or --column duration=NAME]
          {:process «0», :type :ok, :f :read, :value 1}
        2:28: the process started a different operation [the end of an operation must name the same operation as its start]
          {:process 0, :type :ok, :f «:write», :value 1}
        1:45: a compare-and-set has two values [write the expected value and the new one, such as [1 2], or name their fields with --column expected=NAME and --column new=NAME]
          {:process 0, :type :invoke, :f :cas, :value «3»}
        1:32: the value is missing [write it after the operation]
          {:process 0, :type :invoke, :f «:write»}
        1:32: this operation does not belong to the model [a register supports `read`, `write`, `cas`, `append` and `delete`]
          {:process 0, :type :invoke, :f «:acquire»}
        1:50: a value is missing [write nil if there is none]
          {:process 0, :type :invoke, :f :read, :value [1 2«}»
        2:1: this is not the name of a field [close the map before it with }]
          «{:process 0, :type :ok, :f :read}»
        2:2: this is not an event [write each event as a map, such as {:process 3, :type :invoke, :f :read}]
           «17»]
        1:39: this is not a value [put strings in double quotes]
          {"process": 0, "type": "invoke", "f": «read»}
        1:23: the value of the field is missing [write a colon and the value after the name]
          {"process": 0, "type" «"invoke"», "f": "read"}
        1:16: this is not the name of a field [put names in double quotes]
          {"process": 0, «type:» "invoke", "f": "read"}
        1:40: unknown escape sequence [write a backslash as \\]
          {"process": 0, "type": "invoke", "f": "«\x"»}
        1:58: this is not a character [write \u and four hexadecimal digits]
          {"process": 0, "type": "invoke", "f": "write", "value": "«\ud800\u0020"»}
        1:39: the line ends in the middle of a value [close its bracket or quote]
          INFO jepsen.util - 3 :invoke :write [1«»
        2:1: this line is not an operation [write a process, a type, an operation and a value, such as `3 :invoke :write 7`]
          «3» ok :read nil
        2:12: only some events have a time [write the time of all events, or order them by their lines with `--order lines`]
          1,ok,read,5«»
        2:13: the operation ends before it starts [take all times from one clock that never goes back; --unit NAME=ms gives the unit of a field, and --column duration=NAME says that the field holds the time since the start]
          1,ok,read,5,«11»
        1:16: this is not a time [write a number in any unit, or a time such as 2030-01-02T03:04:05.678Z; `--order lines` ignores times]
          1,invoke,read,,«noon»
        1:19: a comma is missing here [to put a quote inside quoted text, write it twice]
          1,invoke,write,"a"«b»
        1:1: this event does not end [close its bracket or quote]
          «1»,invoke,write,"a
        1:1: the process is missing [write the number or name of the client]
          «,»invoke,read
    "#);
}

/// Two concurrent writes may take effect in any order, unless the system says in which.
#[test]
fn revisions_restrict_the_order() {
    let history = |first: &str, second: &str| {
        format!(
            "process,type,operation,value,revision\n1,invoke,write,a\n2,invoke,write,b\n1,ok,write,,{first}\n\
             2,ok,write,,{second}\n3,invoke,read\n3,ok,read,b\n"
        )
    };
    for (first, second, is_linearizable) in [("", "", true), ("1", "2", true), ("2", "1", false)] {
        let text = history(first, second);
        let mut events = Events::new(text.as_bytes(), None).unwrap();
        let report = check_events(&mut events, StandardModel::Register, CheckOptions::default()).unwrap();
        let is_ok = matches!(report.verdict, ReportedVerdict::Linearizable);
        assert_eq!(is_ok, is_linearizable, "{text}");
    }
}

/// A reader that returns few bytes at a time.
struct Slow<'a>(&'a [u8], usize);

impl std::io::Read for Slow<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let length = self.1.min(self.0.len()).min(buffer.len());
        buffer[..length].copy_from_slice(&self.0[..length]);
        self.0 = &self.0[length..];
        Ok(length)
    }
}

/// Events and mistakes are found at their place in a file that is much longer than what is kept in memory.
#[test]
fn long_files_are_read_in_parts() {
    let mut text = String::new();
    for number in 0..60_000 {
        let end = if number % 2 == 0 { "\n" } else { " " };
        text += &format!("{{:process {number}, :type :invoke, :f :write, :value \"é{number:0>40}\"}}{end}");
    }
    assert!(3 << 20 < text.len());
    let mut events = Events::new(Slow(text.as_bytes(), 77_777), None).unwrap();
    let history = read_history::<Keyed<Register>, _>(&mut events).unwrap();
    assert_eq!(history.operations.len(), 60_000);
    let wrong = text.replace(":process 59001, :type :invoke", ":process 59001, :type :x");
    let mut events = Events::new(Slow(wrong.as_bytes(), 77_777), None).unwrap();
    let Err(ReadError::Format(error)) = read_history::<Keyed<Register>, _>(&mut events) else {
        panic!("there is a mistake");
    };
    let line = wrong.lines().nth(error.line as usize - 1).unwrap();
    assert_eq!(&line[error.column as usize - 1..][..2], ":x");
    assert!(error.excerpt.contains("59001"), "{}", error.excerpt);
}
