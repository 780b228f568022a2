//! The released forms of the types that grow, and the conversions. A layer names them only where a released signature has one.

pub use super::actions::frozen::Action;
pub use super::actions_and_faults::frozen::{Nemesis, TimelineEvent};
pub use super::scenario::frozen::Scenario;
pub use crate::base::fault::frozen::Fault;

/// A scenario of this type with the given fields, and a copy of all that have the same type in both forms.
macro_rules! copy {
    ($from:ident, $type:ident { $($given:tt)* }) => {
        copy!($from, $type { $($given)* }, schema name claim holds_for needs_features seeds duration cluster network disk cpu
            clocks workload rules fault_points liveness expect needs_properties injected)
    };
    ($from:ident, $type:ident { $($given:tt)* }, $($field:ident)*) => {
        $type { $($field: Clone::clone(&$from.$field),)* $($given)* }
    };
}

#[doc(hidden)]
#[easy_ext::ext(ScenarioExt)]
pub impl Scenario {
    /// The form with which the simulator works.
    fn current(&self) -> super::Scenario {
        use super::{Action, Fault, Nemesis, Scenario, TimelineEvent};
        let timeline = self
            .timeline
            .iter()
            .map(|event| TimelineEvent { at: event.at, action: Action::of_frozen(&event.action) });
        let nemesis = self.nemesis.iter().map(|nemesis| Nemesis {
            fault: Fault::of_frozen(nemesis.fault),
            every: nemesis.every.clone(),
            duration: nemesis.duration.clone(),
        });
        copy!(
            self,
            Scenario {
                timeline: timeline.collect(),
                nemesis: nemesis.collect(),
                faults_after_first_answer: false,
                shared_start: None,
                old_nodes: Vec::new(),
                late_nodes: Vec::new(),
                host_faults: Vec::new(),
                settings: Default::default(),
                operations: Default::default(),
                read_back: false,
                last_updates: false,
                setup: None,
                limits_nodes_down: false,
                varied_times: false,
                fail_on_suspects: Vec::new(),
                thorough_suite: false
            }
        )
    }
}

impl super::Scenario {
    /// The released form, or the path of the first part that it cannot express.
    pub fn try_frozen(&self) -> Result<Scenario, String> {
        let added = [
            ("faults_after_first_answer", self.faults_after_first_answer),
            ("shared_start", self.shared_start.is_some()),
            ("old_nodes", !self.old_nodes.is_empty()),
            ("late_nodes", !self.late_nodes.is_empty()),
            ("host_faults", !self.host_faults.is_empty()),
            ("settings", !self.settings.is_empty()),
            ("operations", !self.operations.is_default()),
            ("read_back", self.read_back),
            ("last_updates", self.last_updates),
            ("setup", self.setup.is_some()),
            ("limits_nodes_down", self.limits_nodes_down),
            ("varied_times", self.varied_times),
            ("fail_on_suspects", !self.fail_on_suspects.is_empty()),
            ("thorough_suite", self.thorough_suite),
        ];
        if let Some((field, _)) = added.into_iter().find(|(_, is_set)| *is_set) {
            return Err(field.into());
        }
        let timeline = self.timeline.iter().enumerate().map(|(position, event)| {
            let action = event.action.frozen().ok_or_else(|| format!("timeline[{position}].do"))?;
            Ok(TimelineEvent { at: event.at, action })
        });
        let nemesis = self.nemesis.iter().enumerate().map(|(position, nemesis)| {
            let fault = nemesis.fault.frozen().ok_or_else(|| format!("nemesis[{position}].fault"))?;
            Ok(Nemesis { fault, every: nemesis.every.clone(), duration: nemesis.duration.clone() })
        });
        let (timeline, nemesis) =
            (timeline.collect::<Result<_, String>>()?, nemesis.collect::<Result<_, String>>()?);
        Ok(copy!(self, Scenario { timeline, nemesis }))
    }

    /// The released form of a scenario that was made from one, or by a generator that has one.
    pub fn frozen(&self) -> Scenario {
        self.try_frozen()
            .unwrap_or_else(|path| panic!("the type `Scenario` cannot express {path} of {}", self.name))
    }
}
