//! A ledger of accounts. Its workload comes from `Arbitrary`.

use arbitrary::Arbitrary;
use seaworthy_sim::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Bank {
    pub accounts: BTreeMap<u8, u64>,
}

#[derive(Clone, Debug, Serialize, Deserialize, Arbitrary)]
pub enum Order {
    Deposit { to: u8, amount: u16 },
    Transfer { from: u8, to: u8, amount: u16 },
    Balance { of: u8 },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Overdrawn;

impl Bank {
    fn balance(&self, account: u8) -> u64 {
        self.accounts.get(&account).copied().unwrap_or(0)
    }

    fn add(&mut self, account: u8, amount: i64) -> Result<u64, Overdrawn> {
        let balance = self.balance(account).checked_add_signed(amount).ok_or(Overdrawn)?;
        self.accounts.insert(account, balance);
        Ok(balance)
    }
}

impl Application for Bank {
    type Command = Order;
    /// The balance of the account that the order names last.
    type Answer = Result<u64, Overdrawn>;

    fn apply(&mut self, order: &Order) -> Self::Answer {
        match *order {
            Order::Deposit { to, amount } => self.add(to, amount.into()),
            Order::Transfer { from, to, amount } => {
                self.add(from, -i64::from(amount))?;
                self.add(to, amount.into())
            }
            Order::Balance { of } => Ok(self.balance(of)),
        }
    }

    /// Optional: a balance needs no log entry.
    fn read(&self, order: &Order) -> Option<Self::Answer> {
        let Order::Balance { of } = *order else { return None };
        Some(Ok(self.balance(of)))
    }
}

pub fn system() -> System<Raft<Bank>> {
    System::<Raft<Bank>>::new().always("the accounts hold what was deposited", |cluster| {
        cluster.nodes_that_applied().all(|node| {
            let deposited: u64 = node.commands().iter().map(deposit).sum();
            node.application().accounts.values().sum::<u64>() == deposited
        })
    })
}

fn deposit(order: &Order) -> u64 {
    if let Order::Deposit { amount, .. } = order { u64::from(*amount) } else { 0 }
}
