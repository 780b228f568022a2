mod famous_bugs;
mod failures;
mod methods;
mod orders;

use std::time::Duration;

fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}
