//! Tests transactions with accounts whose total balance must stay constant. Each transfer locks the rows of two
//! accounts, and moves an amount between them in a transaction of several statements.
//!
//! The client computes the new balances itself, so a transfer is only correct if its locks hold and it is atomic.

use std::sync::Arc;

use anyhow::Result;
use gauntlet_histories::history::{Operation, OperationGroup, Reply};
use tokio::time::timeout;
use tokio_postgres::{Client as Connection, Error};
use tokio_util::sync::CancellationToken;

use super::PostgresClient;
use super::registers::number;
use super::session::{Session, values};
use crate::client::recorder::{Completion, Recorder};

/// The number of accounts, which is small so that transfers conflict.
pub const ACCOUNTS: u32 = 8;

/// The initial balance of each account.
pub const BALANCE: i64 = 1000;

/// `idle_in_transaction_session_timeout`, in milliseconds. Without it, a server that a partition has cut off from the
/// client would keep the locks of the client's open transaction.
const IDLE_TIMEOUT_MS: u64 = 5000;

/// A transfer between two different accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Transfer {
    from: u32,
    to: u32,
    amount: i64,
}

impl Transfer {
    /// The `number`th transfer of a worker. The sequence covers every ordered pair of accounts.
    fn nth(process: u32, number: u32) -> Self {
        let from = number.wrapping_add(process) % ACCOUNTS;
        let distance = 1 + (number / ACCOUNTS) % (ACCOUNTS - 1);
        Self { from: from + 1, to: (from + distance) % ACCOUNTS + 1, amount: i64::from(number % 7) + 1 }
    }
}

/// Alternates between making a transfer and reading the total of all balances, until `running` is cancelled.
pub async fn work(
    client: Arc<PostgresClient>,
    recorder: Arc<Recorder>,
    process: u32,
    running: CancellationToken,
) -> Result<()> {
    let group = OperationGroup::transactions("postgres");
    let sum = format!("SELECT coalesce(sum(balance), 0) FROM {}_accounts", client.config.table);
    let mut session = Session::new(&client);
    let mut count = 0_u32;
    while !running.is_cancelled() {
        let transfer = Transfer::nth(process, count);
        count = count.wrapping_add(1);
        let Transfer { from, to, amount } = transfer;
        let op = Operation::Transfer { from, to, amount };
        recorder.record(process, &group, op, send(&client, &mut session, transfer)).await?;

        let total = session.execute(&sum, |values| Reply::Total { total: number(&values).unwrap_or_default() });
        recorder.record(process, &group, Operation::Total { expected: i64::from(ACCOUNTS) * BALANCE }, total).await?;
        tokio::time::sleep(client.pause).await;
    }
    Ok(())
}

async fn send(client: &PostgresClient, session: &mut Session<'_>, transfer: Transfer) -> Completion {
    let connection = match session.take().await {
        Ok(connection) => connection,
        Err(completion) => return completion,
    };
    let table = format!("{}_accounts", client.config.table);
    let answer = timeout(client.op_timeout, commit_or_roll_back(&connection, &table, transfer)).await;
    session.finish(connection, answer.map(|answer| answer.map(|()| Reply::Committed))).await
}

/// Commits a transfer, or rolls it back on error.
async fn commit_or_roll_back(connection: &Connection, table: &str, transfer: Transfer) -> Result<(), Error> {
    let done = statements(connection, table, transfer).await;
    if done.is_err() {
        // If the connection is lost, the server aborts the transaction anyway.
        let _ = connection.batch_execute("ROLLBACK").await;
    }
    done
}

async fn statements(connection: &Connection, table: &str, transfer: Transfer) -> Result<(), Error> {
    let Transfer { from, to, amount } = transfer;
    let begin = format!(
        "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = {IDLE_TIMEOUT_MS}"
    );
    connection.batch_execute(&begin).await?;
    // Lock in a fixed order, to avoid deadlocks.
    let mut from_balance = 0;
    let mut to_balance = 0;
    for account in [from.min(to), from.max(to)] {
        let lock = format!("SELECT balance FROM {table} WHERE id = {account} FOR UPDATE");
        let balance = number(&values(connection.simple_query(&lock).await?)).unwrap_or_default();
        *(if account == from { &mut from_balance } else { &mut to_balance }) = balance;
    }
    for (account, balance) in [(from, from_balance - amount), (to, to_balance + amount)] {
        connection.batch_execute(&format!("UPDATE {table} SET balance = {balance} WHERE id = {account}")).await?;
    }
    connection.batch_execute("COMMIT").await
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn transfers_lead_from_each_account_to_each_other_one() {
        let transfers = (0..ACCOUNTS * (ACCOUNTS - 1)).map(|number| Transfer::nth(3, number));
        let ways: BTreeSet<(u32, u32)> = transfers.map(|transfer| (transfer.from, transfer.to)).collect();
        assert_eq!(ways.len() as u32, ACCOUNTS * (ACCOUNTS - 1));
        let is_account = |account: &u32| (1..=ACCOUNTS).contains(account);
        assert!(ways.iter().all(|(from, to)| from != to && is_account(from) && is_account(to)), "{ways:?}");
    }
}
