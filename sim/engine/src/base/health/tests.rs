use super::*;

impl Grades {
    /// Three reliable hosts and their links, on which everything takes 1 ns.
    pub(crate) fn healthy() -> Self {
        Self {
            hosts: vec![(HostGrade::Reliable, Span(1)); 3],
            links: vec![(LinkGrade::Reliable, Span(1)); 9],
            has_same_links: false,
            touched: 0,
            unrest: None,
        }
    }

    pub(crate) fn with_host(mut self, node: usize, grade: HostGrade) -> Self {
        self.hosts[node - 1].0 = grade;
        self
    }

    pub(crate) fn with_link(mut self, from: usize, to: usize, grade: LinkGrade) -> Self {
        self.links[(from - 1) * 3 + to - 1].0 = grade;
        self
    }
}

fn healthy() -> Health {
    let mut health = Health::new(3);
    health.regrade(Time::ZERO, &Grades::healthy());
    health
}

const N1: NodeId = NodeId::new(1);
const N2: NodeId = NodeId::new(2);
const N3: NodeId = NodeId::new(3);

#[test]
fn a_fault_excuses_its_own_link_until_it_ends() {
    let mut health = healthy();
    let is_over = |fault: LastFault, now| fault.is_over_for(Span(10), Time(now));
    assert!(health.regrade(Time(50), &Grades::healthy().with_link(2, 3, LinkGrade::Blocked)));
    assert_eq!(is_over(health.last_fault_of_pair(N3, N2), 9_000), Err(Excuse::CutLink));
    assert_eq!([9, 10].map(|now| is_over(health.last_event(0b101), now)), [Err(Excuse::ShortRun), Ok(())]);
    health.regrade(Time(100), &Grades::healthy());
    assert_eq!([109, 110].map(|now| is_over(health.last_event(0b111), now)), [Err(Excuse::CutLink), Ok(())]);
}

#[test]
fn a_chance_of_loss_is_no_fault_until_a_message_is_lost() {
    let mut health = healthy();
    assert!(!health.regrade(Time(50), &Grades::healthy().with_link(1, 2, LinkGrade::Lossy)));
    assert_eq!((health.last_event(0b111).until, health.last_disturbance().until), (Time::ZERO, Time::ZERO));
    health.note(TransientFault::LostMessage { from: N1, to: N2 }, Time(70));
    assert_eq!([N2, N3].map(|other| health.last_fault_of_pair(N1, other).until), [Time(70), Time::ZERO]);
    assert_eq!((health.last_disturbance().until, health.changed_at), (Time(70), Time::ZERO));
    assert_eq!(health.last_change_of_pair(N1, N2), Time::ZERO);
    health.note(TransientFault::LateMessage { from: N2, to: N1 }, Time(90));
    assert_eq!(health.last_change_of_pair(N1, N2), Time(90));
}

#[test]
fn a_late_sync_excuses_its_host_and_disturbs_no_leader() {
    let mut health = healthy();
    health.note(TransientFault::LateHost(N2), Time(70));
    assert_eq!([N1, N2].map(|node| health.last_fault_of_host(node).until), [Time::ZERO, Time(70)]);
    assert_eq!((health.last_disturbance().until, health.were_slow), (Time::ZERO, 0b010));
}

#[test]
fn what_happens_behind_a_partition_does_not_reach_the_other_side() {
    let isolated = [1, 2].into_iter().fold(Grades::healthy(), |grades, other| {
        grades.with_link(3, other, LinkGrade::Blocked).with_link(other, 3, LinkGrade::Blocked)
    });
    let mut health = healthy();
    health.regrade(Time(10), &isolated);
    health.regrade(Time(20), &isolated.with_host(3, HostGrade::Stopped));
    assert_eq!(health.last_change_around(0b011), Time(10));
}
