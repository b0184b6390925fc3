module: github.com/nats-io/nats-server/v2
bugs:
  - id: "7676"
    url: https://github.com/nats-io/nats-server/pull/7676
    promise: A stream never reuses sequence numbers
    bad: v2.12.1
    fixed: v2.14.0
    missed: Few crashes fall between the calls of a complete purge that matter.
  - id: "7564"
    url: https://github.com/nats-io/nats-server/issues/7564
    promise: Acknowledged messages survive a power loss of all servers
    bad: v2.12.1
  - id: "7567"
    url: https://github.com/nats-io/nats-server/issues/7567
    promise: All replicas have the same messages after a power loss of one server
    bad: v2.12.1
    missed: >-
      It takes one power loss while a replica lags, and then the absence of those that are current. Replicas do differ in some
      runs, but these have other faults too, and the sweep judges an explanation before shrinking.
  - id: "7556"
    url: https://github.com/nats-io/nats-server/issues/7556
    promise: Damage on a minority deletes no stream
    earlier: 5 servers; power-loss, crash, lost-end, at `acc26355`
    bad: v2.12.1
    fixed: v2.14.0
  - id: "8101"
    url: https://github.com/nats-io/nats-server/pull/8101
    promise: A killed server recovers
    earlier: 3 servers; power-loss, one-way, at `74781e88`
    bad: v2.14.0
    fixed: v2.14.5 # The first release with the fix is 2.14.1. This one needs no further build.
  - id: "8475"
    url: https://github.com/nats-io/nats-server/pull/8475
    promise: Acknowledged messages survive the compaction of their block
    earlier: 1 server; 3 × power-loss, 3 × crash, at `74781e88`
    bad: v2.14.5
    fixed: v2.15.0 # The first release with the fix is 2.14.6.
  - id: "7594"
    url: https://github.com/nats-io/nats-server/pull/7594
    promise: No replica drops messages during a pause
    bad: v2.12.1
    fixed: v2.12.3
    missed: >-
      A pause of over 30 seconds must begin within the milliseconds for which a write is buffered. Few seeds last long enough for
      such a pause.
