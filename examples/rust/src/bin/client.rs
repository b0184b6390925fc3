//! Asks for the statements of some customers, and checks that each gets their own.

use std::io::Result;
use std::process::ExitCode;
use std::time::Duration;

use statements::Connection;
use tokio::time::{sleep, timeout};

#[tokio::main]
async fn main() -> ExitCode {
    for number in 1..=50 {
        let customer = format!("customer {number}");
        let statement = loop {
            match ask(&customer).await {
                Ok(statement) => break statement,
                Err(error) => eprintln!("the request of {customer} is repeated after: {error}"),
            }
            sleep(Duration::from_millis(200)).await;
        };
        if statement != format!("the statement of {customer}") {
            eprintln!("{customer} was shown {statement}");
            return ExitCode::FAILURE;
        }
        sleep(Duration::from_millis(100)).await;
    }
    ExitCode::SUCCESS
}

async fn ask(customer: &str) -> Result<String> {
    let request = async { Connection::open("gateway:7000").await?.ask(customer).await };
    timeout(Duration::from_secs(1), request).await?
}
