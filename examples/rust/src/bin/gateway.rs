//! Passes requests on to the bank over a pool of connections, and gives up on those that take too long.

use std::env;
use std::io::Result;
use std::sync::Mutex;
use std::time::Duration;

use statements::Connection;
use tokio::net::TcpListener;
use tokio::time::timeout;

static POOL: Mutex<Vec<Connection>> = Mutex::new(Vec::new());

#[tokio::main]
async fn main() -> Result<()> {
    let close_on_timeout = env::var("CLOSE_ON_TIMEOUT").is_ok_and(|value| value == "true");
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(serve(Connection::new(stream), close_on_timeout));
    }
}

async fn serve(mut client: Connection, close_on_timeout: bool) -> Result<()> {
    let customer = client.receive().await?;
    let idle = POOL.lock().unwrap().pop();
    let mut bank = match idle {
        Some(connection) => connection,
        None => Connection::open("bank:7000").await?,
    };
    match timeout(Duration::from_millis(200), bank.ask(&customer)).await {
        Ok(answer) => {
            let statement = answer?;
            POOL.lock().unwrap().push(bank);
            client.send(&statement).await
        }
        Err(_) => {
            eprintln!("the request of {customer} has timed out");
            if !close_on_timeout {
                POOL.lock().unwrap().push(bank);
            }
            Ok(())
        }
    }
}
