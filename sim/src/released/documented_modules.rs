//! The documented modules that have former names. Each has the items of its layer, and those names hidden beside them.

/// The facts that checkers see, in the order in which they became true. Every [`Replica`](crate::Replica) yields the
/// same kinds of facts.
pub mod observation {
    pub use crate::base::observation::*;
    #[doc(hidden)]
    pub use crate::released::items::observation::*;
}

/// The properties that checkers verify, and their violations.
///
/// Programs match on all variants of [`Property`](crate::Property), so it gets no more of them. Further built-in properties are
/// constants, such as [`Property::CATCH_UP`](crate::Property::CATCH_UP).
pub mod property {
    pub use crate::base::property::reported::Violation;
    pub use crate::base::property::{Property, PropertyName};
}

/// The faults that a nemesis injects, and the kinds that reports count. A fault is counted when it takes effect: the
/// crash of a node that is already down does not count.
pub mod fault {
    pub use crate::base::fault::*;
    #[doc(hidden)]
    pub use crate::released::items::fault::*;
}

/// Draws a random scenario from a seed: its settings, its clients and its faults. Faults mask each other, so most
/// kinds are off in most scenarios (swarm testing, Groce et al. 2012).
pub mod swarm {
    #[doc(hidden)]
    pub use crate::released::items::swarm::*;
    pub use crate::search::swarm::*;
}

/// Runs one scenario with one seed: a `Simulator` for any system, and functions for the built-in one.
pub mod run {
    pub use crate::frontend::built_in_shortcuts::run::*;
    #[doc(hidden)]
    pub use crate::released::items::run::*;
}

/// The result of a run: verdict and figures, as data, as JSON and as text.
pub mod report {
    pub use crate::engine::report::*;
    #[doc(hidden)]
    pub use crate::released::items::report::*;
}

/// Many runs on several threads. One consumer receives the outcomes in the order of batches and seeds, so the
/// results do not depend on the number of threads.
pub mod sweep {
    #[doc(hidden)]
    pub use crate::released::items::sweep::*;
    pub use crate::search::sweep::*;
}

/// Saves failing runs in `OUT/<fingerprint>/`, with everything that is needed to repeat them. The folder is created
/// completely or not at all. `docs/output.md` in the repository lists its files.
pub mod artifact {
    pub use crate::output::artifact::*;
    #[doc(hidden)]
    pub use crate::released::items::artifact::*;
}

/// Shrinks a failing run: finds a scenario that violates the same property with as few nodes, faults and operations
/// as possible. If bugs are injected, the property must also hold without them. The result is a function of the
/// scenario, the seed and the number of candidates, not of the number of threads.
pub mod shrink {
    #[doc(hidden)]
    pub use crate::released::items::shrink::*;
    pub use crate::search::shrink::*;
}

/// Scenario files: a cluster, its faults and operations, and what must hold, in JSON.
pub mod scenario {
    pub use crate::scenarios::*;
}
