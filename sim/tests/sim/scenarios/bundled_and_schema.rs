//! The bundled scenarios are valid, and their index, the schema and the reference are up to date.
//!
//! `INSTA_UPDATE=always cargo test -p seaworthy-sim --test sim bundled_and_schema` updates the last three.

use super::reference::{EXAMPLES, Reference};
use crate::generated_files::assert_current;
use seaworthy_sim::internal::built_in::{load, parse};
use seaworthy_sim::internal::scenarios::{bundled, index, schema, template};
use seaworthy_sim::scenario::SystemDescription;
use seaworthy_test_support::skip;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

/// The folder `scenarios` of the repository.
fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the crate is in the workspace").join("scenarios")
}

#[test]
fn the_index_lists_exactly_the_bundled_scenarios() {
    assert_current("scenarios/README.md", &index());
}

#[test]
fn each_bundled_scenario_says_for_which_systems_it_holds() {
    for file in bundled() {
        let scenario = parse(file.path, file.text).unwrap();
        assert!(scenario.holds_for.is_some(), "scenarios/{} lacks \"holds_for\"", file.path);
    }
}

#[test]
fn no_keyword_of_the_schema_is_null() {
    fn check(key: &str, value: &Value) {
        match value {
            // A default is data, which may be null or contain nulls.
            _ if key == "default" => {}
            Value::Null => panic!("{key} is null"),
            Value::Object(fields) => fields.iter().for_each(|(key, value)| check(key, value)),
            Value::Array(items) => {
                items.iter().filter(|item| !item.is_null()).for_each(|item| check(key, item))
            }
            _ => {}
        }
    }
    check("the schema", &serde_json::from_str(&schema()).unwrap());
}

#[test]
fn the_schema_matches_the_types() {
    assert_current("scenarios/scenario.schema.json", &schema());
}

#[test]
fn the_reference_has_every_field_with_a_valid_example() {
    assert_current("docs/scenario-reference.md", &Reference::new(EXAMPLES).page());
}

#[test]
#[should_panic(expected = "`cut.from` of Action")]
fn a_field_without_an_example_is_named() {
    Reference::new(r#"{ "rules": [{ "from": 1, "verdict": "drop" }] }"#);
}

#[test]
fn every_bundled_scenario_is_valid_and_named_after_its_file() {
    for bundled in bundled() {
        let (scenario, diagnostics) = SystemDescription::default()
            .parse(bundled.path, bundled.text)
            .unwrap_or_else(|problems| panic!("{problems}"));
        assert!(diagnostics.warnings.is_empty(), "{diagnostics}");
        assert_eq!(scenario.name, bundled.stem(), "{}: `name` is the name of the file", bundled.path);
        let up = "../".repeat(bundled.path.matches('/').count());
        let schema = format!("{up}scenario.schema.json");
        assert_eq!(
            scenario.schema.as_deref(),
            Some(&*schema),
            "{}: `$schema` is the path of the schema",
            bundled.path
        );
    }
}

/// The short form leaves out defaults only.
#[test]
fn the_short_form_of_a_scenario_reads_back() {
    for bundled in bundled() {
        let scenario = parse(bundled.path, bundled.text).unwrap();
        let short = scenario.to_short_json();
        assert_eq!(parse("short.json", &short).unwrap(), scenario, "{}", bundled.path);
        assert!(short.len() < scenario.to_json().len(), "{}", bundled.path);
        assert!(!short.contains("trailing_entries") || bundled.text.contains("trailing_entries"), "{short}");
    }
}

#[test]
fn the_bundle_is_in_order_of_path_and_has_no_name_twice() {
    assert!(bundled().is_sorted_by_key(|bundled| bundled.path));
    let mut names: Vec<&str> = bundled().iter().map(|bundled| bundled.stem()).collect();
    names.sort();
    assert!(names.is_sorted_by(|left, right| left < right), "{names:?}");
}

#[test]
fn the_bundle_matches_the_folder() {
    for bundled in bundled() {
        let text = fs::read_to_string(folder().join(bundled.path)).expect("a bundled file is in the folder");
        assert_eq!(text, bundled.text, "{}", bundled.path);
    }
}

#[test]
fn the_template_is_valid_under_any_name() {
    for (given, name) in [
        ("first", "first"),
        ("deep/folder/My Scenario.json", "my-scenario"),
        ("", "scenario"),
        ("--", "scenario"),
        ("\u{1b}[31m\"", "31m"),
        (&"long".repeat(100), &"long".repeat(20)),
    ] {
        let text = template(given);
        let scenario = parse("template.json", &text).unwrap_or_else(|problems| panic!("{problems}"));
        assert_eq!(scenario.name, name);
        assert_eq!(scenario.to_json().lines().next(), text.lines().next(), "formatted alike");
    }
}

#[test]
fn a_file_that_cannot_be_read_is_refused_with_a_reason() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let write = |name: &str, bytes: &[u8]| {
        let path = folder.path().join(name);
        fs::write(&path, bytes).expect("a temporary file");
        path
    };
    let huge = write("huge.json", b"{");
    fs::File::options()
        .write(true)
        .open(&huge)
        .and_then(|file| file.set_len(200 << 20))
        .expect("a sparse file");
    let cases = [
        ("E0001", folder.path().join("missing.json")),
        ("E0002", folder.path().to_path_buf()),
        ("E0003", huge),
        ("E0003", PathBuf::from("/dev/zero")),
        ("E0004", write("packed.json", b"\x1f\x8b\x08\0\0")),
        ("E0004", write("latin-1.json", b"{\r\n\"claim\": \"caf\xe9\"}")),
        ("E0004", write("utf-16.json", b"{\0}\0")),
        ("E0005", write("empty.json", b"")),
    ];
    let mut answers = String::new();
    for (code, path) in cases {
        if !path.exists() && code != "E0001" {
            skip::needs(&path.to_string_lossy());
            continue;
        }
        let problems = load(&path).expect_err("this cannot be read");
        assert_eq!(problems.problems[0].code, code);
        if path.starts_with(folder.path()) {
            answers += &format!("{problems}\n\n").replace(&folder.path().display().to_string(), "FOLDER");
        }
    }
    // Windows has another separator, and other words for this error.
    let missing = std::io::Error::from_raw_os_error(2).to_string();
    let answers =
        answers.replace("FOLDER\\", "FOLDER/").replace(&missing, "No such file or directory (os error 2)");
    insta::assert_snapshot!(answers);
}

#[test]
fn comments_trailing_commas_and_encodings_do_not_change_a_scenario() {
    let plain = r#"{"name": "a", "claim": "Été // \"/* ,] ", "injected": []}"#;
    let written =
        "// [[ \"é\n{\"name\": /* , */ \"a\",\n\"claim\": \"Été // \\\"/* ,] \", \"injected\": [], // é\n}\n";
    let utf_16 =
        |bytes: fn(u16) -> [u8; 2]| format!("\u{feff}{written}").encode_utf16().flat_map(bytes).collect();
    let files: [Vec<u8>; 5] = [
        written.into(),
        format!("\u{feff}{}", written.replace('\n', "\r\n")).into(),
        written.replace('\n', "\r").into(),
        utf_16(u16::to_le_bytes),
        utf_16(u16::to_be_bytes),
    ];
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.json");
    for file in files {
        std::fs::write(&path, file).unwrap();
        assert_eq!(load(&path).unwrap(), parse("a.json", plain).unwrap());
    }
}
