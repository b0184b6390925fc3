# Three Rust programs on tokio. README.md says how to build them, and what the simulator finds.
servers:
  bank:
    run: /bank
    mount: {/bank: ./target/release/bank}
  gateway:
    run: /gateway
    mount: {/gateway: ./target/release/gateway}
    env: {CLOSE_ON_TIMEOUT: false} # true fixes the bug
clients:
  client:
    run: /client
    mount: {/client: ./target/release/client}
duration: 5s
