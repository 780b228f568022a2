//! Notes what programs declare through the SDKs of Antithesis.

use crate::ServerRun;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_wire::host::sdk::SdkNotice;

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn on_sdk_notice(&mut self, notice: SdkNotice) {
        let sdk = self.world.nodes.counts.sdk.get_or_insert_default();
        match notice {
            SdkNotice::Language(name) => _ = sdk.languages.insert(name),
            SdkNotice::OptionalAssertion(name) | SdkNotice::Assertion(name)
                if self.world.declaration.unchecked.has_custom(&name) => {}
            SdkNotice::OptionalAssertion(name) => _ = sdk.assertions.entry(name).or_default(),
            SdkNotice::Assertion(name) => {
                sdk.required.insert(name.clone());
                sdk.assertions.entry(name).or_default();
            }
            SdkNotice::Mark(name) => _ = sdk.marks.entry(name).or_default(),
            // The SDKs don't limit the number of names. Once the table is half full, marks are only counted, and get no
            // line in the trace.
            SdkNotice::MarkReached(name) if self.world.effects.marks.is_half_full() => {
                *sdk.marks.entry(name).or_default() += 1;
            }
            SdkNotice::MarkReached(name) => {
                self.world.effects.mark_by_text(&name);
                self.observe_marks_and_firings();
            }
            _ => {}
        }
    }
}
