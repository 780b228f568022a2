//! A server gets every input that it got from a release, and each of its outputs has the same effect.
//!
//! A transcript is one run of the release. The first word of a line says what follows:
//!
//! | word | rest of the line |
//! |---|---|
//! | `scenario` | the scenario |
//! | `exit` | the exit code of `run --trace --format json` |
//! | `then` | a line of bash that runs afterwards, for an effect that one run does not show |
//! | `prints` | a part of their output |
//! | `>` | an input, which may get more fields |
//! | `<` | the output with which `play_server.sh` answers it |

use super::json_subset::lost_value;
use crate::test_directory::{TestDirectory, json};
use seaworthy_test_support::test_size::{part_or_whole, plain_or_gate};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// Each with the number of its transcripts.
const RELEASES: [(&str, usize); 4] = [("d74d3336", 13), ("280ac651", 15), ("22c8f7f2", 13), ("6dab60a3", 1)];

const INPUT: &str = ">";
const OUTPUT: &str = "<";

/// The lines of a transcript, each split into its first word and the rest.
#[derive(Clone, PartialEq)]
struct Transcript(Vec<(String, String)>);

/// What today's program has done with a transcript.
struct Run {
    code: i32,
    text: String,
    inputs: Vec<Value>,
}

fn transcripts() -> Vec<Transcript> {
    let files = RELEASES.iter().flat_map(|(release, count)| {
        let folder =
            Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/released/{release}/server-protocol"));
        let files = BTreeSet::from_iter(fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()));
        assert_eq!(files.len(), *count, "{release}");
        files
    });
    let line = |line: &str| line.split_once(' ').map(|(word, rest)| (word.into(), rest.into())).unwrap();
    files.map(|file| Transcript(fs::read_to_string(file).unwrap().lines().map(line).collect())).collect()
}

impl Transcript {
    fn lines(&self, word: &str) -> impl Iterator<Item = &str> {
        self.0.iter().filter(move |(first, _)| first == word).map(|(_, rest)| rest.as_str())
    }

    fn line(&self, word: &str) -> &str {
        self.lines(word).next().unwrap()
    }

    /// A transcript has no answers for final reads or last updates, unless its scenario asked for them.
    fn scenario(&self) -> Value {
        let mut scenario = json(self.line("scenario"));
        for key in ["read_back", "last_updates"] {
            scenario[key] = (scenario[key] == true).into();
        }
        scenario
    }

    fn run(&self) -> Run {
        let directory = TestDirectory::new();
        let text = String::from_iter(self.0.iter().map(|(word, rest)| format!("{word} {rest}\n")));
        fs::write(directory.path("transcript.txt"), text).unwrap();
        fs::write(directory.path("scenario.json"), self.scenario().to_string()).unwrap();
        fs::write(directory.path("play_server.sh"), include_str!("play_server.sh")).unwrap();
        let result = directory
            .shell("seaworthy --system 'bash play_server.sh' run scenario.json --trace --format json");
        let later = String::from_iter(self.lines("then").map(|line| directory.shell(line).stdout));
        let inputs = directory.read("heard.jsonl").lines().map(json).collect();
        Run { code: result.code, text: result.text() + &later, inputs }
    }

    /// The first thing that the release did, and that this run lacks.
    fn lost_in(&self, run: &Run) -> Option<String> {
        let is_lost = |input: &&str| {
            let released = json(input);
            run.inputs.iter().all(|now| lost_value(now, &released, "").is_some())
        };
        let code = self.line("exit");
        let text = self.lines("prints").find(|text| !run.text.contains(text));
        (self.lines(INPUT).find(is_lost).map(|input| format!("the input {input}")))
            .or_else(|| (run.code.to_string() != code).then(|| format!("the exit code {code}")))
            .or_else(|| text.map(|text| format!("the text {text}")))
    }

    /// The same transcript, in which one field of the inputs or of the outputs has another name.
    fn renamed(&self, word: &str, field: &str) -> Self {
        let mut renamed = self.clone();
        for (_, line) in renamed.0.iter_mut().filter(|(first, _)| first == word) {
            let mut value = json(line);
            rename_fields(&mut value, "", &mut |place| place == field);
            if value != json(line) {
                *line = value.to_string();
            }
        }
        renamed
    }
}

/// Renames the fields that `is_chosen` accepts. It gets places such as `.calls(write).offset`.
fn rename_fields(value: &mut Value, place: &str, is_chosen: &mut dyn FnMut(&str) -> bool) {
    let kind = value["type"].as_str().map(|kind| format!("({kind})")).unwrap_or_default();
    match value {
        Value::Array(elements) => elements.iter_mut().for_each(|each| rename_fields(each, place, is_chosen)),
        Value::Object(fields) => {
            for (key, mut field) in std::mem::take(fields) {
                let place = format!("{place}{kind}.{key}");
                rename_fields(&mut field, &place, is_chosen);
                fields.insert(if is_chosen(&place) { format!("{key}_renamed") } else { key }, field);
            }
        }
        _ => {}
    }
}

/// The places of all fields in the inputs or in the outputs.
fn fields(transcripts: &[Transcript], word: &str) -> BTreeSet<String> {
    let mut places = BTreeSet::new();
    for line in transcripts.iter().flat_map(|transcript| transcript.lines(word)) {
        rename_fields(&mut json(line), "", &mut |place| {
            places.insert(place.to_owned());
            false
        });
    }
    places
}

#[test]
fn every_transcript_is_repeated_and_a_renamed_field_of_an_input_is_noticed() {
    require!(bash);
    for transcript in transcripts().iter().step_by(plain_or_gate(3, 1)) {
        let run = transcript.run();
        if let Some(lost) = transcript.lost_in(&run) {
            let inputs = String::from_iter(run.inputs.iter().map(|input| format!("> {input}\n")));
            panic!("{}\nservers rely on {lost}\n{inputs}{}", transcript.line("#"), run.text);
        }
        for field in fields(std::slice::from_ref(transcript), INPUT) {
            assert!(transcript.renamed(INPUT, &field).lost_in(&run).is_some(), "{field}");
        }
    }
}

/// A field with another name is one that the program does not know, as if the program had lost it.
#[test]
fn a_renamed_field_of_an_output_is_noticed() {
    require!(bash);
    let transcripts = transcripts();
    let unnoticed = fields(&transcripts, OUTPUT).into_iter().step_by(part_or_whole(16, 1)).filter(|field| {
        transcripts.iter().all(|transcript| {
            let renamed = transcript.renamed(OUTPUT, field);
            renamed == *transcript || transcript.lost_in(&renamed.run()).is_none()
        })
    });
    assert_eq!(Vec::from_iter(unnoticed), [""; 0]);
}
