# A service on Node's standard library. README.md says what the simulator finds.
servers:
  invoices:
    run: node /invoices.mjs
    mount: {/invoices.mjs: ./invoices.mjs}
    env: {SYNC_FOLDER: false} # true fixes the bug
clients:
  client:
    run: node /client.mjs
    mount: {/client.mjs: ./client.mjs}
faults: [crash, power-loss]
duration: 3s
