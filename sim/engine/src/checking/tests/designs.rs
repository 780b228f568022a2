//! A declaration excuses what it names and nothing else, and so does the switch of a rule.

use super::scripted_cluster::ScriptedCluster;
use crate::base::declarations::design::Design;
use crate::base::observation::Promise;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, NodeId};

/// The rule that four nodes with this design break.
fn broken(design: Design, steps: impl Fn(&mut ScriptedCluster)) -> Option<&'static str> {
    let mut cluster = ScriptedCluster::new(4).with_design(design);
    steps(&mut cluster);
    cluster.found().map(|found| found.rule.unwrap().name)
}

/// The declaration that is offered for the violation of so many nodes.
fn offered(nodes: u64, steps: impl Fn(&mut ScriptedCluster)) -> Option<&'static str> {
    let mut cluster = ScriptedCluster::new(nodes);
    steps(&mut cluster);
    cluster.found().expect("the steps break a rule").declaration
}

#[test]
fn other_quorums_are_offered_only_if_they_would_overlap() {
    let commits_on_two = |voters: &'static [u64]| {
        move |cluster: &mut ScriptedCluster| {
            cluster.elect(1, voters);
            cluster.sync(1);
            cluster.catch_up(1, 2);
            cluster.commit(1, 1);
        }
    };
    assert_eq!(offered(5, commits_on_two(&[2, 3, 4])), Some("quorums"));
    assert_eq!(offered(5, commits_on_two(&[2, 3])), None);
    let wins_with_two = |holders| {
        move |cluster: &mut ScriptedCluster| {
            cluster.elect(1, &[2, 3]);
            cluster.sync(1);
            (2..=holders).for_each(|follower| cluster.catch_up(1, follower));
            cluster.commit(1, 1);
            cluster.elect(2, &[3]);
        }
    };
    assert_eq!(offered(5, wins_with_two(4)), Some("quorums"));
    assert_eq!(offered(5, wins_with_two(3)), None);
}

#[test]
fn a_declaration_is_offered_only_if_it_would_allow_the_step() {
    let changes_vote = |vote| {
        move |cluster: &mut ScriptedCluster| {
            cluster.campaign(3);
            cluster.elect(1, &[2]);
            cluster.adopt(3, 1, Some(vote));
        }
    };
    assert_eq!(offered(3, changes_vote(1)), Some("leader_replaces_vote"));
    assert_eq!(offered(3, changes_vote(2)), None);
    let asks_early = |cluster: &mut ScriptedCluster| {
        cluster.campaign(1);
        cluster.request_votes(1);
    };
    assert_eq!(offered(3, asks_early), Some("early_vote_requests"));
    let votes_early = |cluster: &mut ScriptedCluster| {
        cluster.adopt(2, 1, Some(1));
        cluster.send_vote(2, 1);
    };
    assert_eq!(offered(3, votes_early), None);
    let commits_before_sync = |cluster: &mut ScriptedCluster| {
        cluster.elect(1, &[]);
        cluster.commit(1, 1);
    };
    assert_eq!(offered(1, commits_before_sync), Some("blocking_sync"));
    let uses = |voters| {
        move |cluster: &mut ScriptedCluster| {
            cluster.elect(1, &[2]);
            cluster.node(1).wrong_membership = Some(Membership::new((1..=voters).map(NodeId::new)));
            cluster.reconfigure(1, &Membership::new((1..=2).map(NodeId::new)));
        }
    };
    assert_eq!(offered(3, uses(3)), Some("activation"));
    assert_eq!(offered(3, uses(1)), None);
}

#[test]
fn half_of_the_voters_commit_if_that_is_declared() {
    let commits_with = |followers: &'static [u64]| {
        move |cluster: &mut ScriptedCluster| {
            cluster.elect(1, &[2, 3]);
            cluster.sync(1);
            followers.iter().for_each(|follower| cluster.catch_up(1, *follower));
            cluster.commit(1, 1);
            cluster.crash(2, 0);
            cluster.boot(2);
        }
    };
    assert_eq!(broken(Design::new(), commits_with(&[2])), Some("commit_justified.quorum"));
    assert_eq!(broken(Design::new().quorums(4, 3, 2), commits_with(&[2])), None);
    assert_eq!(broken(Design::new().quorums(4, 3, 2), commits_with(&[])), Some("commit_justified.quorum"));
}

#[test]
fn only_the_elected_leader_replaces_a_vote() {
    let changes_vote = |has_leader, vote| {
        move |cluster: &mut ScriptedCluster| {
            cluster.campaign(4);
            cluster.sync(4);
            if has_leader {
                cluster.elect(1, &[2, 3]);
            }
            cluster.adopt(4, 1, vote);
            cluster.sync(4);
        }
    };
    let design = || Design::new().leader_replaces_vote();
    for vote in [Some(1), None] {
        assert_eq!(broken(design(), changes_vote(true, vote)), None);
        assert_eq!(broken(design(), changes_vote(false, vote)), Some("monotonicity.vote"));
        assert_eq!(broken(Design::new(), changes_vote(true, vote)), Some("monotonicity.vote"));
    }
    assert_eq!(broken(design(), changes_vote(true, Some(2))), Some("monotonicity.vote"));
}

#[test]
fn a_node_may_name_any_leader_until_it_knows_the_elected_one_unless_it_declares_more() {
    let names = |first, second| {
        move |cluster: &mut ScriptedCluster| {
            cluster.elect(1, &[2, 3]);
            for leader in [first, second] {
                cluster.node(2).leader = Some(NodeId::new(leader));
                cluster.step(2);
            }
        }
    };
    assert_eq!(broken(Design::new(), names(4, 1)), None);
    assert_eq!(broken(Design::new(), names(1, 4)), Some("monotonicity.leader"));
    assert_eq!(broken(Design::new().names_current_leader(), names(4, 1)), Some("monotonicity.leader"));
}

#[test]
fn only_a_request_for_votes_may_leave_early_if_that_is_declared() {
    let asks = |cluster: &mut ScriptedCluster| {
        cluster.campaign(1);
        cluster.request_votes(1);
        // The lost vote has not counted.
        cluster.crash(1, 0);
        cluster.boot(1);
        cluster.elect(2, &[1, 3]);
    };
    let votes = |cluster: &mut ScriptedCluster| {
        cluster.adopt(2, 1, Some(1));
        cluster.send_vote(2, 1);
    };
    assert_eq!(broken(Design::new(), asks), Some("persist_before_send.vote"));
    assert_eq!(broken(Design::new().early_vote_requests(), asks), None);
    assert_eq!(broken(Design::new().early_vote_requests(), votes), Some("persist_before_send.vote"));
}

#[test]
fn an_election_that_ends_within_a_blocking_sync_may_be_repeated() {
    let wins_twice = |sends| {
        move |cluster: &mut ScriptedCluster| {
            cluster.campaign(1);
            cluster.sync(1);
            for voter in [2, 3] {
                cluster.adopt(voter, 1, Some(1));
                cluster.sync(voter);
                cluster.send_vote(voter, 1);
            }
            for _ in 0..2 {
                cluster.node(1).role = seaworthy_core::role::Role::Leader;
                cluster.step(1);
                if sends {
                    cluster.release(1, 2, 1, Promise::Lead);
                }
                cluster.crash(1, 0);
                cluster.boot(1);
            }
        }
    };
    assert_eq!(broken(Design::new().blocking_sync(), wins_twice(false)), None);
    assert_eq!(broken(Design::new().blocking_sync(), wins_twice(true)), Some("election_safety.elected_once"));
    assert_eq!(broken(Design::new(), wins_twice(false)), Some("election_safety.elected_once"));
}

#[test]
fn a_rule_that_is_off_hides_no_other_rule_of_the_same_step() {
    let forgets = |cluster: &mut ScriptedCluster| {
        cluster.elect(1, &[2, 3]);
        cluster.sync(1);
        cluster.propose(1);
        cluster.catch_up(1, 2);
        cluster.node(1).hard_state.vote = None;
        cluster.node(1).matched[1] = 1;
        cluster.step(1);
    };
    let without = |rules: &[&str]| rules.iter().copied().fold(Design::new(), Design::without_rule);
    assert_eq!(broken(without(&[]), forgets), Some("monotonicity.vote"));
    assert_eq!(broken(without(&["monotonicity.vote"]), forgets), Some("monotonicity.match_index"));
    assert_eq!(broken(without(&["monotonicity.vote", "monotonicity.match_index"]), forgets), None);
}

#[test]
fn a_learner_campaigns_only_if_that_is_declared_and_it_blocks_a_candidate() {
    let campaigns = |knows_of_demotion: bool, candidate_has: u64| {
        move |cluster: &mut ScriptedCluster| {
            cluster.elect(1, &[2, 3]);
            for index in 1..=2 {
                if index == 2 {
                    let voters = Membership::new((1..=3).map(NodeId::new));
                    cluster.reconfigure(1, &Membership { learners: vec![NodeId::new(4)], ..voters });
                }
                cluster.sync(1);
                (2..=4).for_each(|follower| cluster.catch_up(1, follower));
                cluster.commit(1, index);
            }
            cluster.commit(4, 1 + u64::from(knows_of_demotion));
            *cluster = std::mem::replace(cluster, ScriptedCluster::new(1)).map_checkers(|mut checkers| {
                checkers.on_vote_request(NodeId::new(4), EntryId::new(1, candidate_has));
                checkers
            });
            cluster.campaign(4);
        }
    };
    let rule = Some("membership_safety.only_voters");
    assert_eq!(broken(Design::new(), campaigns(false, 2)), None);
    assert_eq!(broken(Design::new(), campaigns(true, 1)), rule);
    assert_eq!(broken(Design::new().learners_campaign(), campaigns(true, 1)), None);
    assert_eq!(broken(Design::new().learners_campaign(), campaigns(true, 2)), rule);
}
