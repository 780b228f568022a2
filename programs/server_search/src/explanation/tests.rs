//! Tests the explanation of a server's run.

use crate::strategy::SERVERS;
use seaworthy_core::types::NodeId;
use seaworthy_engine::engine::trace::{Note, TraceEvent, TraceLine};
use seaworthy_search::built_in::run_recorded;
use seaworthy_search::output::explanation::explain;
use seaworthy_search::scenarios::{bundled, parse};

#[test]
fn the_story_of_a_server_has_yields_only_after_shrinking() {
    let file = bundled().iter().find(|file| file.path == "injected/stale-vote-counted.json").unwrap();
    let (report, mut recording) = run_recorded(&parse(file.path, file.text).unwrap(), 0);
    let last = recording.trace.last().unwrap().clone();
    for text in ["stalls for 1s at a.go:1"].into_iter().chain(["lets others go first at a.go:2"; 20]) {
        let event = TraceEvent::Note(Note::read(format!("a goroutine {text}")));
        recording.trace.push(TraceLine {
            text: event.line_text(NodeId::new(1)),
            record: None,
            event: Some(Box::new(event)),
            ..last.clone()
        });
    }
    recording.is_of_server = true;
    SERVERS.attach_to(&mut recording);
    for is_shrunk in [false, true] {
        recording.is_shrunk = is_shrunk;
        let text = explain(&report, &recording).join("\n");
        let counts = ["stalls", "lets others"].map(|words| text.matches(words).count());
        assert_eq!(counts, [1, usize::from(is_shrunk)], "{text}");
    }
}
