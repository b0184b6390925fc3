//! The protocol of the three programs: a request is one line, and so is its answer.

use std::io::{ErrorKind, Result};

use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

/// A TCP connection that carries lines.
pub struct Connection(BufReader<TcpStream>);

impl Connection {
    pub fn new(stream: TcpStream) -> Self {
        Self(BufReader::new(stream))
    }

    pub async fn open(address: &str) -> Result<Self> {
        TcpStream::connect(address).await.map(Self::new)
    }

    pub async fn send(&mut self, line: &str) -> Result<()> {
        self.0.write_all(format!("{line}\n").as_bytes()).await
    }

    /// Returns the next line without its line break. A line that is cut off is an error.
    pub async fn receive(&mut self) -> Result<String> {
        let mut line = String::new();
        self.0.read_line(&mut line).await?;
        match line.pop() {
            Some('\n') => Ok(line),
            _ => Err(ErrorKind::UnexpectedEof.into()),
        }
    }

    pub async fn ask(&mut self, request: &str) -> Result<String> {
        self.send(request).await?;
        self.receive().await
    }
}
