//! Lists the assertions of an Antithesis SDK that no run reached, and the runs that false assertions cut short.

use crate::sweep::results::unexercised::gap_of_unreached_assertions;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::Gap;
use seaworthy_shared_types::server_counts::SdkUse;

pub(crate) fn gaps(sdk: &SdkUse) -> impl Iterator<Item = Gap> {
    gap_of_unreached_assertions(sdk).into_iter().chain(gap_of_unfinished_runs(sdk))
}

fn gap_of_unfinished_runs(sdk: &SdkUse) -> Option<Gap> {
    (0 < sdk.unfinished_runs).then(|| Gap {
        what: format!(
            "too many assertions were false to look past all of them in {} of the runs",
            grouped(sdk.unfinished_runs)
        ),
        remedy: "Fix some of them, or disable them with --without assertion='MESSAGE'.".to_owned(),
    })
}
