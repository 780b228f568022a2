//! Turns messages from the Antithesis SDKs into assertions and marks. `docs/suites.md#antithesis-sdks` explains what
//! they mean.

use super::assertions::Assertion;
use crate::kernel::Kernel;
use crate::simulator::output::Ending;
use seaworthy_shared_types::name_of_message;
use seaworthy_wire::host::Call;
use seaworthy_wire::host::sdk::SdkNotice;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::{BTreeMap, BTreeSet};

/// The Go SDK reports this assertion as false at every start without cgo. It concerns the hosted service, and isn't a
/// bug in the program.
const CGO_NOTICE: &str = "Go application under test compiled with CGO enabled";

/// The most bytes of a message that are logged or quoted in an error. The trace shortens long lines further.
const SHOWN_MAX: usize = 4_000;

#[derive(Default)]
pub(super) struct SdkMessages {
    /// The declarations that the simulator has received. Every new process declares all its assertions again.
    declared: BTreeSet<SdkNotice>,
}

/// The value of `antithesis_assert`.
#[derive(Deserialize)]
struct Assert<'a> {
    message: Option<String>,
    id: Option<String>,
    assert_type: AssertType,
    /// False if it is only declared.
    hit: bool,
    must_hit: bool,
    condition: Option<bool>,
    #[serde(default)]
    location: Value,
    #[serde(borrow)]
    details: Option<&'a RawValue>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum AssertType {
    Always,
    Sometimes,
    Reachability,
}

impl SdkMessages {
    /// Handles a message from the SDK's library, or a line from its output file. If it isn't `is_whole`, a kill may
    /// have cut it short.
    pub(super) fn on_message(&mut self, kernel: &mut Kernel, bytes: &[u8], is_whole: bool) {
        let text = String::from_utf8_lossy(bytes.trim_ascii());
        // .NET may begin a file with a byte order mark.
        let text = text.trim_start_matches('\u{feff}');
        let Err(mistake) = self.handle_objects(kernel, &quote_non_finite_numbers(text)) else { return };
        // End the run if the invalid message may matter, because ignoring it could lose an assertion.
        if is_whole && ["antithesis_assert", "antithesis_setup"].iter().any(|key| text.contains(key)) {
            kernel.output.end(Ending::Error(format!(
                "a message for Antithesis is not valid: {mistake}; it must be one line of JSON, and is {}",
                shown(text)
            )));
        } else {
            kernel.output.log(shown(text));
        }
    }

    /// Handles each JSON object in a line. There can be several if processes share an open file.
    fn handle_objects(&mut self, kernel: &mut Kernel, text: &str) -> serde_json::Result<()> {
        for object in serde_json::Deserializer::from_str(text).into_iter::<BTreeMap<String, &RawValue>>() {
            for (key, value) in object? {
                match key.as_str() {
                    "antithesis_assert" => self.on_assert(kernel, &serde_json::from_str(value.get())?)?,
                    "antithesis_sdk" => self.declare(kernel, language(&serde_json::from_str(value.get())?)),
                    "antithesis_setup" => on_setup(kernel, &serde_json::from_str(value.get())?),
                    // The assertion that the guidance belongs to arrives in a separate message.
                    "antithesis_guidance" => {}
                    _ => kernel.output.log(shown(&format!("event {key}: {value}"))),
                }
            }
        }
        Ok(())
    }

    fn on_assert(&mut self, kernel: &mut Kernel, assert: &Assert<'_>) -> serde_json::Result<()> {
        use AssertType::{Always, Reachability, Sometimes};
        let missing = <serde_json::Error as serde::de::Error>::missing_field;
        let message = assert.message.as_ref().or(assert.id.as_ref()).ok_or_else(|| missing("message"))?;
        if message == CGO_NOTICE {
            return Ok(());
        }
        let name = name_of_message(message);
        // `None` if the message only declares the assertion.
        let result = match (assert.assert_type, assert.hit) {
            (Always | Sometimes, true) => Some(assert.condition.ok_or_else(|| missing("condition"))?),
            (Reachability, true) => Some(assert.must_hit),
            // An assertion that code is unreachable holds from its declaration until the code is hit.
            (Reachability, false) if !assert.must_hit => Some(true),
            (_, false) => None,
        };
        match (assert.assert_type, assert.must_hit) {
            (Sometimes, _) | (Reachability, true) => {
                match result {
                    Some(true) => kernel.output.call(&Call::Sdk { notice: SdkNotice::MarkReached(name) }),
                    _ => self.declare(kernel, SdkNotice::Mark(name)),
                }
                return Ok(());
            }
            (Always, true) => self.declare(kernel, SdkNotice::Assertion(name.clone())),
            (_, false) => self.declare(kernel, SdkNotice::OptionalAssertion(name.clone())),
        }
        let Some(holds) = result else { return Ok(()) };
        let mut text = String::new();
        if !holds {
            text = assert.place_and_details();
            kernel.output.log(shown(&format!("the assertion {message:?} is false: {text}")));
        }
        Assertion { name, holds, text }.state(kernel);
        Ok(())
    }

    fn declare(&mut self, kernel: &mut Kernel, notice: SdkNotice) {
        if self.declared.insert(notice.clone()) {
            kernel.output.call(&Call::Sdk { notice });
        }
    }
}

impl Assert<'_> {
    /// Describes a failed assertion, such as `at bank.py:4 in transfer with {"total": 299}`.
    fn place_and_details(&self) -> String {
        // Ignore a value that equals its key, which is what the Java SDK sends without its instrumentor.
        let named = |key: &str| self.location[key].as_str().filter(|text| !["", key].contains(text));
        let line = self.location["begin_line"].as_u64().filter(|line| *line != 0);
        let line = line.map_or_else(String::new, |line| format!(":{line}"));
        let parts = [
            named("file").or_else(|| named("class")).map(|file| format!("at {file}{line}")),
            named("function").map(|function| format!("in {function}")),
            self.details.filter(|details| details.get() != "{}").map(|details| format!("with {details}")),
        ];
        Vec::from_iter(parts.into_iter().flatten()).join(" ")
    }
}

fn on_setup(kernel: &mut Kernel, fields: &BTreeMap<String, &RawValue>) {
    if fields.get("status").is_some_and(|status| status.get() == r#""complete""#) {
        super::test_commands::complete_setup(kernel);
    }
}

fn language(sdk: &Value) -> SdkNotice {
    let name = sdk["language"]["name"].as_str().unwrap_or("unknown");
    let version = sdk["sdk_version"].as_str().unwrap_or("unknown");
    SdkNotice::Language(name_of_message(&format!("{name} SDK {version}")))
}

fn shown(text: &str) -> &str {
    &text[..text.floor_char_boundary(SHOWN_MAX)]
}

/// Quotes values such as `NaN` and `inf`, which Python and C++ print but JSON doesn't allow.
fn quote_non_finite_numbers(text: &str) -> String {
    const NUMBERS: [&str; 7] = ["NaN", "Infinity", "-Infinity", "nan", "-nan", "inf", "-inf"];
    let mut json = String::new();
    let mut rest = text.chars();
    let mut is_in_string = false;
    loop {
        if !is_in_string
            && let Some(number) = NUMBERS.iter().find(|number| rest.as_str().starts_with(**number))
        {
            json.extend(["\"", number, "\""]);
            rest = rest.as_str()[number.len()..].chars();
        }
        let Some(next) = rest.next() else { return json };
        json.push(next);
        match next {
            '"' => is_in_string = !is_in_string,
            '\\' => json.extend(rest.next()),
            _ => {}
        }
    }
}
