//! The environment variables and the JSON output, from their definitions.

use super::NOTICE;
use super::definitions::{Section, section, tables, variables};
use crate::generated_files::assert_section_current;

const VARIABLES: [&str; 7] = [
    "sim/src/frontend/cargo_test/environment.rs",
    "sim/src/frontend/fuzz/fuzz_target/environment.rs",
    "sim/search/src/output/artifact/mod.rs",
    "programs/server_search/src/process/system_file/mod.rs",
    "sim/src/frontend/cli/mod.rs",
    "sim/src/frontend/cli/supervisor/mod.rs",
    "sim/src/frontend/cli/formats/progress.rs",
];

const OBJECTS: &[Section] = &[
    section("Object types", &["sim/src/frontend/cli/formats/json_output.rs::Line"]).without(&["shard"]),
    section(
        "`run`",
        &[
            "sim/engine/src/engine/report/json.rs::RunRecord",
            "sim/src/frontend/cli/formats/json_output.rs::RunObject",
        ],
    ),
    section(
        "`sweep`",
        &[
            "sim/search/src/sweep/results/summary_record.rs::SummaryRecord",
            "sim/search/src/sweep/results/speed.rs::Speed",
            "sim/search/src/sweep/results/observed.rs::ObservedRecord",
        ],
    ),
    section("Totals", &["sim/search/src/sweep/results/summary.rs::Tally"]),
    section(
        "Runs and sweeps",
        &[
            "sim/engine/src/engine/report/run_statistics.rs::RunStatistics",
            "sim/engine/src/engine/report/not_judged.rs::NotJudged",
            "sim/engine/src/engine/report/suspects.rs::Suspects",
        ],
    )
    .without(&["dropped_lines"]),
    section("Message counts", &["sim/engine/src/engine/report/mod.rs::MessageCounts"]),
    section("Operation counts", &["sim/engine/src/engine/report/mod.rs::OperationCounts"]),
    section("Cutoffs", &["sim/engine/src/engine/report/mod.rs::Cutoff"]),
    section("Scenarios", &["sim/search/src/sweep/results/summary.rs::ScenarioFigures"]),
    section("Undecided runs", &["sim/search/src/sweep/results/summary.rs::UndecidedRun"]),
    section("`failure`", &["sim/search/src/sweep/failures/failure_record.rs::FailureRecord"]),
    section("Causes", &["sim/search/src/sweep/triage/causes.rs::CauseGroup"]),
    section("Known causes", &["sim/search/src/sweep/failures/known_cause.rs::KnownCause"]),
    section("Forms", &["sim/search/src/sweep/failures/known_cause.rs::Form"]),
    section("Shortest runs", &["sim/search/src/sweep/failures/known_cause.rs::KnownRun"]),
    section("Suspects", &["sim/engine/src/engine/report/suspects.rs::Suspect"]),
    section("Similar runs", &["sim/src/frontend/cli/commands/replay_similar.rs::SimilarRuns"]),
    section("Other causes", &["sim/src/frontend/cli/commands/replay_similar.rs::OtherCause"]),
    section("Activity", &["sim/shared_types/src/server_counts/activity.rs::Activity"]).without(&[
        "late_answers",
        "exchanges",
        "uptime",
        "settings",
    ]),
    section("Antithesis SDKs", &["sim/shared_types/src/server_counts/sdk_use.rs::SdkUse"]),
    section("Hidden failures", &["sim/shared_types/src/server_counts/sdk_use.rs::HiddenFailure"]),
    section(
        "Lines under faults",
        &[
            "programs/server_search/src/process/features/log_lines.rs::LineUnderFaults",
            "programs/server_search/src/process/features/log_lines.rs::Occurrences",
            "programs/server_search/src/process/features/log_lines.rs::Occurrence",
        ],
    ),
    section("Code coverage", &["programs/server_search/src/process/features/code_report.rs::CodeReport"]),
    section("Programs", &["programs/server_search/src/process/features/code_report.rs::ProgramReport"]),
    section("Functions", &["programs/server_search/src/process/features/code_report.rs::FunctionReport"]),
    section("`trace`", &["sim/search/src/output/artifact/record.rs::TraceRecord"]),
    section("`shrink`", &["sim/src/frontend/cli/formats/json_output.rs::ShrinkObject"]),
    section(
        "Sizes",
        &["sim/search/src/shrink/size.rs::Size", "sim/src/frontend/cli/formats/shrink_output.rs::ShownSize"],
    ),
    section("`harm`", &["sim/src/frontend/cli/formats/json_output.rs::HarmObject"]),
    section("`history`", &["sim/src/frontend/cli/formats/check_output.rs::HistoryRecord"])
        .without(&["schema_version"]),
    section("Guesses", &["sim/src/frontend/cli/formats/check_output.rs::GuessRecord"]),
    section("Violations in a history", &["sim/src/frontend/cli/formats/check_output.rs::ViolationRecord"]),
    section("`bugs`", &["sim/search/src/injected_bug_search/results.rs::BugsReport"]).without(&[
        "schema_version",
        "swarm",
        "shrunk",
    ]),
    section("Injected bugs", &["sim/search/src/injected_bug_search/results.rs::BugResult"]).without(&[
        "wrong",
        "source",
        "nodes",
        "searched_in",
        "why",
        "first_source",
        "step",
        "detail",
        "depth",
        "shrunk",
    ]),
    section("Median and worst", &["sim/search/src/injected_bug_search/results.rs::MedianAndWorst"]),
    section("`study`", &["sim/search/src/injected_bug_search/detection_study.rs::Study"])
        .without(&["schema_version"]),
    section("Control runs", &["sim/search/src/injected_bug_search/detection_study.rs::ControlRuns"]),
    section("Studied bugs", &["sim/search/src/injected_bug_search/detection_study.rs::BugStudy"]),
    section(
        "Results by visibility",
        &["sim/search/src/injected_bug_search/detection_study.rs::VisibilityResult"],
    ),
    section("Evidence", &["sim/engine/src/base/property/evidence.rs::Evidence"]).without(&["has_exact_id"]),
    section("Lasting errors", &["sim/engine/src/base/property/evidence.rs::LastingError"]),
    section("`history.jsonl`", &["sim/search/src/output/artifact/record.rs::HistoryRecord"]),
    section("`inputs.json`", &["programs/server_search/src/inputs.rs::Inputs"]),
];

#[test]
fn each_variable_and_json_key_is_listed() {
    let text = format!("{NOTICE}{}\n## JSON keys{}", variables(&VARIABLES), tables(OBJECTS));
    assert_section_current("docs/output.md", "All variables", &text);
}
