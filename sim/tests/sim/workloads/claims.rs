//! Each claim of "What happened" is checked against the [records](super::records) of its run. A sentence without a check fails the test.

use super::diary::DIARY;
use super::puppet::SCRIPT;
use super::records::{Answered, LATENCY, Records, fields, has};
use super::sentences::{SCRIPTS, SEEDS, run_recorded, stage, what_happened};
use super::server::DESIGN;
use seaworthy_sim::ServerDesign;
use seaworthy_sim::internal::output::Explanation;
use seaworthy_sim::workloads::Workload;
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const NODES: [&str; 3] = ["n1", "n2", "n3"];

/// Reads a report sentence by sentence, and tracks what "it" refers to in the next one.
struct Reader<'a> {
    records: &'a Records<'a>,
    operations: &'a [Answered<'a>],
    /// `None` if the failure is no wrong answer.
    wrong: Option<&'a Answered<'a>>,
    /// The checker's description of the failure.
    violation: &'a str,
    /// The node of the last sentence, the value if the update has one, and the lines at which that node has written it.
    node: &'a str,
    value: Option<&'a str>,
    writes: Vec<usize>,
    /// The first operation whose answer has told a client of the update.
    proof: Option<&'a Answered<'a>>,
    /// The templates that have matched.
    matched: &'a mut BTreeSet<&'static str>,
}

/// Whether a claim is true, given the fields of its template. `None` is false too.
type Check = for<'a> fn(&mut Reader<'a>, &[&'a str]) -> Option<bool>;

/// Changes a report's sentences before they are checked.
type Edit = fn(String) -> String;

/// The first template that fits decides. The beginning of a sentence can leave its rest to another template.
#[rustfmt::skip]
const CLAIMS: &[(&str, Check)] = &[
    ("After storing {}, {} wrote the older value {} again, to {} at {}", |it, f| {
        let of = |value| it.records.writes(f[1]).into_iter().filter(move |(_, _, data)| has(data, value));
        let first = of(f[2]).next()?.0;
        let stored = of(f[0]).next()?.0;
        it.value = Some(f[2]);
        Some(first < stored && of(f[2]).any(|(line, path, _)| stored < line && path == f[3] && it.records.is_at(line, f[4])))
    }),
    ("It later returned the older value", |it, _| Some(has(it.wrong?.answer, it.value?))),
    ("When {} gave the wrong answer, only {} had written {} to a file", |it, f| {
        it.follow(f[0], f[2])?;
        let wrong = it.wrong?;
        let has_written = |node| it.records.writes(node).iter().any(|(line, _, data)| *line < wrong.ended && has(data, f[2]));
        Some(wrong.node == f[0] && NODES.into_iter().all(|node| has_written(node) == has(f[1], node)))
    }),
    ("While handling `{}`, {} wrote to /{}", |it, f| it.wrote_for(f, true)),
    ("Before `{}`, {} wrote to /{}", |it, f| it.wrote_for(f, false)),
    ("{} wrote {} to /{}", |it, f| {
        let (path, rest) = split_path(f[2]);
        it.follow(f[0], f[1])?;
        it.writes.retain(|line| it.records.lines[*line].text.ends_with(&path));
        Some(!it.writes.is_empty() && (rest.is_empty() || it.read(rest)))
    }),
    (", and synced it", |it, _| Some(it.synced_at(it.node).is_some())),
    (", without a sync", |it, _| Some(it.writes.iter().any(|line| it.records.sync_of(*line).is_none()))),
    (", and answered", |it, _| Some(it.proof?.node == it.node)),
    (", and answered before any sync", |it, _| Some(it.proof?.node == it.node && !it.was_safe(it.node)?)),
    (", and returned it before any sync", |it, _| Some(has(it.proof?.answer, it.value?) && !it.was_safe(it.node)?)),
    (", and still had it after the power loss at {}", |it, f| it.is_found_after(it.records.find(it.node, f[0], "{}power loss")?)),
    (", but only {} had synced it when {} answered", |it, f| {
        Some(it.proof?.node == f[1] && !it.was_safe(it.node)? && it.synced_at(f[0])? <= it.proof?.left_at)
    }),
    (" only after {} had answered", |it, f| Some(it.proof?.node == f[0] && it.proof?.left_at <= it.records.lines[it.writes[0]].at)),
    (", and its process ended ({}) before a sync", |it, f| {
        let (end, line) = it.records.of(it.node).find(|(at, line)| it.writes[0] < *at && line.text.starts_with("crashed"))?;
        Some(line.text.ends_with(f[0]) && it.records.sync_of(it.writes[0]).is_none_or(|sync| end < sync))
    }),
    ("After its restart, {} {}, still before any sync", |it, f| {
        let has_restarted = it.records.starts(f[0]).iter().any(|(line, _)| it.writes[0] < *line && Some(*line) < it.proof.map(|it| it.ended));
        Some(has_restarted && it.proof?.node == f[0] && !it.was_safe(f[0])?)
    }),
    ("The sync of that file failed at {}, but {} answered anyway", |it, f| {
        Some(it.records.lines[it.failed_sync(f[0])?].at <= it.proof?.left_at && it.proof?.node == f[1])
    }),
    ("The sync of that file failed at {}", |it, f| Some(it.proof?.left_at <= it.records.lines[it.failed_sync(f[0])?].at)),
    ("The copy that {} had synced in {} was gone at {}", |it, f| {
        let gone = it.records.find(f[0], f[2], &format!("files: sets the size of {} to 0", f[1]))?;
        Some(it.records.writes(f[0]).iter().any(|(line, path, _)| *path == f[1] && it.records.sync_of(*line).is_some_and(|sync| sync < gone)))
    }),
    ("The value never reached another node", |it, _| it.has_reached_only(it.node, usize::MAX)),
    ("The power loss at {} destroyed it", |it, f| it.is_destroyed_by(f[0], "{}power loss")),
    ("But {} had not synced {}, so the power loss at {} undid that change", |it, f| {
        let loss = format!("loses {}", f[1].replace("the creation of", "the name"));
        Some(f[0] == it.node && (it.is_destroyed_by(f[2], &loss)? || it.is_moved_back_by(f[2], &loss)?))
    }),
    ("{} had not synced {}, so the power loss at {} undid that change", |it, f| Some(f[0] == it.node && it.is_moved_back_by(f[2], &format!("loses {}", f[1]))?)),
    ("Damage to the disk at {} destroyed it ({})", |it, f| it.is_destroyed_by(f[0], &format!("disk data damaged: {}", f[1]))),
    ("{} lost its disk at {}", |it, f| Some(f[0] == it.node && it.is_destroyed_by(f[1], "disk wiped")?)),
    ("At {}, after the power loss at {}, {} itself destroyed {} by {}", |it, f| {
        it.records.find(f[2], f[1], "loses {}")?;
        it.has_destroyed(f[0], f[2], f[4])
    }),
    ("At {}, {} itself destroyed {} by {}", |it, f| it.has_destroyed(f[0], f[1], f[3])),
    ("{} lost it too", |it, f| {
        it.follow(f[0], it.value?)?;
        Some(!it.is_found_after(*it.writes.last()?)?)
    }),
    ("{} answered before any node had written {} to a file", |it, f| {
        it.follow(f[0], f[1])?;
        let proof = it.proof?;
        let is_written = |node| it.records.writes(node).iter().any(|(line, _, data)| *line < proof.ended && has(data, f[1]));
        Some(proof.node == f[0] && !NODES.into_iter().any(is_written))
    }),
    ("At {}, its process ended ({})", |it, f| Some(it.proof?.ended < it.records.find(it.node, f[0], &format!("crashed: {}", f[1]))?)),
    ("{} had removed {} from {}, but the power loss at {} brought it back", |it, f| {
        it.node = f[0];
        it.value = Some(f[1]);
        Some(it.is_found_after(it.records.find(f[0], f[3], &format!("loses the removal of {}", f[2]))?)? && has(it.wrong?.answer, f[1]))
    }),
    ("{} had {} in {}, synced, but its answer did not include that value", |it, f| Some(it.had_in_file(f)? && it.synced_at(f[0])? <= it.wrong?.left_at)),
    ("{} had {} in {} but its answer did not include that value", |it, f| it.had_in_file(f)),
    ("{} reached {} at {}, but that node answered without it", |it, f| {
        it.follow(f[1], f[0])?;
        let wrong = it.wrong?;
        let (start, _) = it.records.starts(f[1]).into_iter().rfind(|(line, _)| *line < wrong.ended)?;
        Some(wrong.node == f[1] && it.records.receipts(f[1], f[0]).iter().any(|line| start < *line && it.records.is_at(*line, f[2])))
    }),
    ("{} confirmed {} to a client, but the value had reached no other node when {} answered without it", |it, f| {
        it.follow(f[0], f[1])?;
        Some((it.proof?.node, it.wrong?.node) == (f[0], f[2]) && it.has_reached_only(f[0], it.wrong?.began)?)
    }),
    ("{} confirmed {} to a client, but the value had not reached {} when that node answered without it", |it, f| {
        it.follow(f[0], f[1])?;
        let wrong = it.wrong?;
        Some((it.proof?.node, wrong.node) == (f[0], f[2]) && it.records.receipts(f[2], f[1]).iter().all(|line| wrong.began < *line))
    }),
    ("{} itself answered with the update at {}, so its earlier answer was stale", |it, f| {
        Some(it.wrong?.node == f[0] && it.has_later_answer(f[0], f[1])?)
    }),
    ("The later answer at {}, which included the update, came from {}", |it, f| Some(it.wrong?.node != f[1] && it.has_later_answer(f[1], f[0])?)),
    ("That does not show whether {} ever receives the update", |it, f| Some(it.wrong?.node == f[0])),
    ("{} came from the client only once, so the server itself duplicated it", |it, f| {
        let answers = it.operations.iter().map(|operation| operation.answer);
        let is_repeated = answers.clone().any(|answer| 1 < answer.matches(f[0]).count()) || 1 < answers.filter(|answer| has(answer, f[0])).count();
        let wrong = it.wrong?;
        let count = |node| it.records.receipts(node, f[0]).iter().filter(|line| **line < wrong.ended).count();
        // The trace leaves out the middle of a long answer, but the checker quotes the value that it found there.
        let is_in_answer = has(wrong.answer, f[0]) || wrong.answer.contains('…') && has(it.violation, f[0]);
        Some(NODES.map(count).iter().sum::<usize>() == 1 && (is_repeated || wrong.command.contains(f[0]) || is_in_answer))
    }),
    ("{} sent `{}` (operation {}) only once, to {} at {}, and the packets show no second copy", |it, f| {
        let lines = &it.records.lines;
        let began = lines.iter().position(|line| line.host == f[0] && line.text == format!("#{} asks {}", f[2], f[1]))?;
        let during = lines[began..].iter().take_while(|line| !line.text.starts_with(&format!("#{} ⇨", f[2])));
        let requests = Vec::from_iter(during.filter(|line| line.text.starts_with(&format!("client packet: Data from {},", f[0]))));
        let [request] = requests[..] else { return None };
        Some(request.host == f[3] && f[4].replace(['.', 's'], "").parse() == Ok((request.at - LATENCY) / 1_000_000))
    }),
    ("{} took {} at {}, but did not confirm it", |it, f| {
        it.value = Some(f[1]);
        let took = it.records.find(f[0], f[2], &format!("#{{}} ⇨ {}", f[1]))?;
        let next = it.operations.iter().find(|operation| took < operation.began && it.records.lines[operation.began].host == f[0]);
        Some(next.is_none_or(|operation| !operation.command.starts_with("confirm")))
    }),
    ("It was not redelivered during the final reads, although the server declares `redelivers`", |it, _| {
        let last = it.operations.iter().rfind(|operation| Some(operation.answer) == it.value)?;
        Some(last.ended < it.wrong?.ended)
    }),
    ("{} failed {}ms after restarting", |it, f| {
        it.node = f[0];
        let [.., _, (start, _)] = it.records.starts(f[0])[..] else { return None };
        Some(f[1].parse() == Ok((it.records.lines.last()?.at - it.records.lines[start].at) / 1_000_000))
    }),
    ("{} failed while restarting", |it, f| {
        it.node = f[0];
        let starts = it.records.starts(f[0]);
        Some(1 < starts.len() && it.records.lines[starts.last()?.0].at == it.records.lines.last()?.at)
    }),
    ("Before that start, at {}, its sync of {} failed", |it, f| it.is_before_start(f[0], &format!("host: the sync of {} fails", f[1]))),
    ("Before that start, at {}, a power loss undid what it had not synced: {}", |it, f| it.is_before_start(f[0], &format!("loses {}", f[1]))),
    ("Before that start, at {}, its process ended ({})", |it, f| it.is_before_start(f[0], &format!("crashed: {}", f[1]))),
    ("Earlier, at {}, its sync of {} failed", |it, f| {
        let failed = it.records.find(it.node, f[0], &format!("host: the sync of {} fails", f[1]))?;
        let [.., (earlier, _), (last, _)] = it.records.starts(it.node)[..] else { return None };
        let (power_loss, _) = it.records.of(it.node).find(|(at, line)| failed < *at && line.text.ends_with("power loss"))?;
        Some(failed < earlier && (earlier..last).contains(&power_loss))
    }),
    ("Data from a failed sync can stay readable until the power fails, and then vanish", |it, _| {
        Some(it.records.of(it.node).any(|(_, line)| fields("host: the sync of {} fails", line.text).is_some()))
    }),
    ("Its last file operation: {}", |it, f| {
        let (_, last) = it.records.of(it.node).rfind(|(_, line)| line.text.starts_with("files: ") || line.text.contains("the sync of"))?;
        Some(last.text.strip_prefix("files: ") == Some(f[0]))
    }),
];

/// The path at the beginning of a text, which lacks its first slash, and the rest.
fn split_path(text: &str) -> (String, &str) {
    let (name, rest) = text.split_at(text.find([',', ' ']).unwrap_or(text.len()));
    (format!("/{name}"), rest)
}

impl<'a> Reader<'a> {
    fn read(&mut self, text: &'a str) -> bool {
        let claim =
            CLAIMS.iter().find_map(|(template, check)| Some((template, check, fields(template, text)?)));
        let (template, check, fields) = claim.unwrap_or_else(|| panic!("nothing checks the claim {text:?}"));
        self.matched.insert(template);
        check(self, &fields) == Some(true)
    }

    /// Makes a value at a node the subject. `None` unless a client knew of it, and the wrong answer lacks it.
    fn follow(&mut self, node: &'a str, value: &'a str) -> Option<()> {
        self.node = node;
        self.value = Some(value);
        self.writes = self
            .records
            .writes(node)
            .into_iter()
            .filter(|(_, _, data)| has(data, value))
            .map(|(line, ..)| line)
            .collect();
        let knows = |it: &&Answered| has(it.command, value) || has(it.answer, value);
        self.proof = self.operations.iter().find(knows);
        (self.proof?.ended < self.wrong?.ended && !has(self.wrong?.answer, value)).then_some(())
    }

    /// Makes the writes for an operation the subject. The fields are its command, the node, and the text from the path on.
    fn wrote_for(&mut self, fields: &[&'a str], is_during: bool) -> Option<bool> {
        let wrong = self.wrong?;
        let (path, rest) = split_path(fields[2]);
        let alike = self.operations.iter().filter(|it| it.command == fields[0] && it.ended < wrong.ended);
        let writes = self.records.writes(fields[1]);
        // The report does not say which of several equal operations it means. The last one has the latest writes.
        let proof = alike.max_by_key(|it| it.ended)?;
        let lines = if is_during { proof.began } else { 0 }..proof.ended;
        self.writes =
            writes.iter().filter(|it| lines.contains(&it.0) && it.1 == path).map(|it| it.0).collect();
        self.node = fields[1];
        self.value = None;
        self.proof = Some(proof);
        Some(!self.writes.is_empty() && (rest.is_empty() || self.read(rest)))
    }

    /// The time at which a sync has first covered the subject at a node.
    fn synced_at(&self, node: &str) -> Option<u64> {
        let is_subject = |(line, _, data): &(usize, &str, &str)| match self.value {
            Some(value) => has(data, value),
            None => self.writes.last() == Some(line),
        };
        let writes = self.records.writes(node).into_iter().filter(is_subject);
        writes
            .filter_map(|(line, ..)| self.records.sync_of(line))
            .map(|line| self.records.lines[line].at)
            .min()
    }

    /// Whether a node had synced the subject when a client was told of it.
    fn was_safe(&self, node: &str) -> Option<bool> {
        let left_at = self.proof?.left_at;
        Some(self.synced_at(node).is_some_and(|at| at < left_at))
    }

    fn failed_sync(&self, time: &str) -> Option<usize> {
        let path = self.records.lines[self.writes[0]].text.rsplit(' ').next()?;
        let line = self.records.find(self.node, time, &format!("host: the sync of {path} fails"))?;
        (self.writes[0] < line && self.synced_at(self.node).is_none()).then_some(line)
    }

    fn is_in(&self, files: &[(String, String)]) -> Option<bool> {
        Some(match self.value {
            Some(value) => files.iter().any(|(_, content)| has(content, value)),
            None => {
                let (_, _, data) =
                    self.records.writes(self.node).into_iter().rfind(|it| self.writes.contains(&it.0))?;
                files.iter().any(|(_, content)| content.contains(data))
            }
        })
    }

    /// Whether the node has found the subject at its first start after a line.
    fn is_found_after(&self, line: usize) -> Option<bool> {
        self.is_in(self.records.starts(self.node).into_iter().find(|(start, _)| line < *start)?.1)
    }

    /// Whether each start between the write of the subject and a line has found it.
    fn has_lasted_until(&self, line: usize) -> Option<bool> {
        let starts = self.records.starts(self.node);
        let lines = *self.writes.iter().rfind(|write| **write < line)?..line;
        Some(
            starts
                .iter()
                .filter(|(start, _)| lines.contains(start))
                .all(|(_, files)| self.is_in(files) == Some(true)),
        )
    }

    fn is_destroyed_by(&self, time: &str, template: &str) -> Option<bool> {
        let line = self.records.find(self.node, time, template)?;
        Some(self.has_lasted_until(line)? && !self.is_found_after(line)?)
    }

    /// Whether a loss undoes a rename, after which the node finds the subject under the old name.
    fn is_moved_back_by(&self, time: &str, loss: &str) -> Option<bool> {
        let old_name = fields("loses the renaming of {} to {}", loss)?[0];
        let line = self.records.find(self.node, time, loss)?;
        let (_, files) = self.records.starts(self.node).into_iter().find(|(start, _)| line < *start)?;
        self.is_in(&Vec::from_iter(files.iter().filter(|(path, _)| path == old_name).cloned()))
    }

    fn has_destroyed(&self, time: &str, node: &str, act: &str) -> Option<bool> {
        let call = match act.split(' ').collect::<Vec<_>>()[..] {
            ["truncating", path, "to", size, "bytes"] => format!("sets the size of {path} to {size}"),
            ["removing", path] => format!("removes {path}"),
            ["renaming", path, "to", to] => format!("renames {path} to {to}"),
            _ => panic!("nothing checks the act {act:?}"),
        };
        Some(
            node == self.node
                && self.has_lasted_until(self.records.find(node, time, &format!("files: {call}"))?)?,
        )
    }

    /// The fields are the node, the value and the path.
    fn had_in_file(&mut self, fields: &[&'a str]) -> Option<bool> {
        self.follow(fields[0], fields[1])?;
        let wrong = self.wrong?;
        let start = self.records.starts(self.node).into_iter().rfind(|(line, _)| *line < wrong.ended)?;
        let is_found = start.1.iter().any(|(path, content)| path == fields[2] && has(content, fields[1]));
        let is_written = |line: &usize| {
            (start.0..wrong.ended).contains(line) && self.records.lines[*line].text.ends_with(fields[2])
        };
        Some(wrong.node == self.node && (is_found || self.writes.iter().any(is_written)))
    }

    fn has_reached_only(&self, node: &str, end: usize) -> Option<bool> {
        let value = self.value?;
        Some(NODES.iter().all(|other| {
            *other == node || self.records.receipts(other, value).iter().all(|line| end < *line)
        }))
    }

    fn has_later_answer(&self, node: &str, time: &str) -> Option<bool> {
        let wrong = self.wrong?;
        let mut later =
            self.operations.iter().filter(|it| wrong.ended < it.ended && self.records.is_at(it.ended, time));
        Some(later.any(|it| it.node == node && (it.command, it.answer) != (wrong.command, wrong.answer)))
    }

    /// Whether the node has such a line between its last two starts.
    fn is_before_start(&self, time: &str, template: &str) -> Option<bool> {
        let [.., (earlier, _), (last, _)] = self.records.starts(self.node)[..] else { return None };
        Some((earlier..last).contains(&self.records.find(self.node, time, template)?))
    }
}

/// Adds the templates of the run's claims to `matched`. The error has the first false one.
fn check_run(
    scenario: &Value,
    seed: u64,
    matched: &mut BTreeSet<&'static str>,
    falsify: Edit,
) -> Result<(), String> {
    DIARY.set(Some(Vec::new()));
    let (report, recording) = run_recorded(scenario, seed);
    let diary = DIARY.take().unwrap();
    let Some(text) = report.violation.as_ref().and_then(|_| what_happened(&report, &recording)).map(falsify)
    else {
        return Ok(());
    };
    let records = Records::new(&recording, &diary);
    let operations = records.answered();
    let involved = Explanation::new(&report, &recording).operations;
    let wrong = involved.first().and_then(|wrong| operations.iter().find(|it| it.number == wrong.0));
    let violation = report.violation.as_ref().unwrap().to_string();
    let mut reader = Reader {
        records: &records,
        operations: &operations,
        wrong,
        violation: &violation,
        node: "",
        value: None,
        writes: Vec::new(),
        proof: None,
        matched,
    };
    match text.trim_end_matches('.').split(". ").find(|sentence| !reader.read(sentence)) {
        Some(sentence) => Err(format!("seed {seed}: {sentence:?} is false in {text:?}\n{violation}")),
        None => Ok(()),
    }
}

/// Busy clients, and a power loss or a kill of some node every now and then.
fn stormy(behaviour: &str, letter_keys: bool) -> Value {
    let millisecond = json!({"constant": "1ms"});
    let every = json!({"uniform": {"min": "200ms", "max": "900ms"}});
    let nemesis =
        ["crash", "kill"].map(|fault| json!({"fault": fault, "every": every, "for": {"constant": "50ms"}}));
    json!({
        "name": "x", "claim": "It holds.", "duration": "3s", "cluster": {"nodes": 2}, "injected": [behaviour], "nemesis": nemesis,
        "workload": {"clients": 3, "think_time": {"constant": "30ms"}}, "operations": {"fresh_keys": 0.3, "letter_keys": letter_keys}, "read_back": true,
        "liveness": {"within": "60s"}, "network": {"latency": millisecond, "client_latency": millisecond},
    })
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn each_claim_of_a_report_is_true() {
    let mut matched = BTreeSet::new();
    let mut false_claims = Vec::new();
    for (name, script) in SCRIPTS {
        let scenario = stage(script);
        let errors = SEEDS.filter_map(|seed| check_run(&scenario, seed, &mut matched, |text| text).err());
        false_claims.extend(errors.map(|error| format!("{name}, {error}")));
    }
    SCRIPT.take();
    for (rule, workload, behaviour) in super::mistakes() {
        DESIGN.set(ServerDesign::new().workload(workload));
        let seeds = 0..short_or_full(plain_or_gate(1, 4), 30);
        let errors = seeds.filter_map(|seed| {
            check_run(&stormy(behaviour, seed % 2 == 1), seed, &mut matched, |text| text).err()
        });
        false_claims.extend(errors.map(|error| format!("{behaviour}, for {rule}, {error}")));
    }
    assert!(false_claims.is_empty(), "{}", false_claims.join("\n"));
    let unused =
        Vec::from_iter(CLAIMS.iter().map(|(template, _)| template).filter(|it| !matched.contains(**it)));
    assert!(unused.is_empty(), "no report has {unused:#?}");
}

#[test]
fn a_false_claim_is_noticed() {
    let falsifications: [(&str, Edit); 5] = [
        ("a key with digits", |text| text.replace("7654321", "1000001")),
        ("no sync", |text| text.replace("answered before any sync", "synced it")),
        ("no sync", |text| text.replace("0.200s", "0.300s")),
        ("the file has it without a sync", |text| text.replace("/log", "/log, synced,")),
        ("a key that contains its value", |_| {
            "7000001 reached n2 at 0.204s, but that node answered without it.".into()
        }),
    ];
    for (name, falsify) in falsifications {
        let scenario = stage(SCRIPTS.iter().find(|(own, _)| *own == name).unwrap().1);
        assert!(
            SEEDS.into_iter().any(|seed| check_run(&scenario, seed, &mut BTreeSet::new(), falsify).is_err()),
            "{name}"
        );
    }
}

#[test]
fn a_new_key_has_the_digits_of_its_value_only_in_a_scenario_without_letter_keys() {
    DESIGN.set(ServerDesign::new().workload(Workload::register()));
    for letter_keys in [false, true] {
        let (_, recording) = run_recorded(&stormy("no sync", letter_keys), 0);
        let writes = recording.trace.iter().filter_map(|line| fields("c{} asks write k{} {}", &line.text));
        let has_digits = BTreeSet::from_iter(writes.map(|fields| fields[1] == fields[2]));
        assert_eq!(has_digits, BTreeSet::from([!letter_keys]));
    }
}
