//! Describes how a process ended from its last message, in any language. That includes whether it was a deliberate
//! panic or a crash.

use seaworthy_log_parsers::cause::templates_of_text;
use seaworthy_log_parsers::log_template::{DualTemplates, template};
use seaworthy_log_parsers::panic_signature::signature_of_text;
use seaworthy_log_parsers::stack::place_of_panic;
use seaworthy_log_parsers::{is_crash, printable, with_causes};
use seaworthy_wire::process_end::{EndKind, ProcessEnd};

/// The most characters of a message that are kept to identify an end.
const MESSAGE_MAX: usize = 200;

/// The template of a message, and its place in the source if that is known.
pub fn common_words(message: &str, place: Option<&str>) -> String {
    let pattern = printable(&template(message), MESSAGE_MAX);
    place.map_or_else(|| pattern.clone(), |place| format!("{pattern} ({place})"))
}

#[easy_ext::ext(ProcessEndExt)]
pub impl ProcessEnd {
    /// Describes an exit of which only the text is known.
    fn of_exit(text: String) -> ProcessEnd {
        let place = common_words(text.lines().next().unwrap_or_default(), None);
        let signature = Box::new(signature_of_text(&text));
        let source_line = place_of_panic(&text);
        let templates = templates_of_text(&text);
        Self {
            kind: EndKind::Exit,
            signature,
            templates: None,
            source_line,
            reason: text.clone(),
            text,
            place,
            code: None,
            former: None,
        }
        .with_templates(templates)
    }

    /// Describes a panic of which only the message and the stack are known.
    fn of_panic(text: String) -> ProcessEnd {
        let line = text.lines().next().unwrap_or_default();
        let place = place_of_panic(&text);
        let message =
            place.as_ref().and_then(|place| line.strip_suffix(&format!(" ({place})"))).unwrap_or(line);
        let kind = if is_crash(message) { EndKind::Crash } else { EndKind::Panic };
        let signature = Box::new(signature_of_text(&text));
        let templates = templates_of_text(&text);
        Self {
            kind,
            signature,
            templates: None,
            place: common_words(message, place.as_deref()),
            source_line: place,
            reason: with_causes(message, &Vec::from_iter(text.lines().skip(1))),
            text,
            code: None,
            former: None,
        }
        .with_templates(templates)
    }

    /// Adds the templates, and notes how 0.1.6 described this end if it chose other ones.
    fn with_templates(self, DualTemplates { current, released }: DualTemplates) -> ProcessEnd {
        let former =
            (current != released).then(|| Box::new(Self { templates: Some(released), ..self.clone() }));
        Self { templates: Some(current), former, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn panics_at_one_place_have_the_same_words() {
        let place = |text: &str| ProcessEnd::of_panic(text.into()).place;
        assert_eq!(place("sync 17 has failed (src/log.rs:7:5)"), "sync # has failed (src/log.rs:7:5)");
        assert_eq!(place("panic: no sync\n    at wal.go:9 in main.save"), "panic: no sync (wal.go:9)");
    }
}
