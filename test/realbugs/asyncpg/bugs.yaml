install: asyncpg
one-fault: true
bugs:
  - id: "1307"
    url: https://github.com/MagicStack/asyncpg/issues/1307
    promise: A pool keeps its size
    bad: 0.31.0
    fixed: 0.32.0
    note: A fast shutdown is enough, if the end of the connection arrives late.
