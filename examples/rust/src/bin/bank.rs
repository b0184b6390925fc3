//! Answers the name of a customer with that customer's statement.

use std::io::Result;

use statements::Connection;
use tokio::net::TcpListener;

#[tokio::main]
async fn main() -> Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(serve(Connection::new(stream)));
    }
}

async fn serve(mut gateway: Connection) -> Result<()> {
    loop {
        let customer = gateway.receive().await?;
        gateway
            .send(&format!("the statement of {customer}"))
            .await?;
    }
}
