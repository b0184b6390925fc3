# Several processes that share one file of SQLite. They check themselves, so there is no client.
settings:
  processes: [3, 2, 5]
  journal: [wal, wal, wal, delete]
  synchronous: [full, normal]
  wal-autocheckpoint: [1000, 10, 0]
  mmap-size: [0, 268435456]
  cache-size: [-2000, 10]
  faults: [slow-places, slow-places pause slow-disk stall-disk, slow-places crash kill-child]
servers:
  db:
    prepare: cc -O1 -o /rows /rows.c -I/opt/release/include -L/opt/release/lib -lsqlite3
    run: >
      /rows ${processes} "pragma journal_mode=${journal}; pragma synchronous=${synchronous}; pragma mmap_size=${mmap-size};
      pragma wal_autocheckpoint=${wal-autocheckpoint}; pragma cache_size=${cache-size}"
    env: {LD_LIBRARY_PATH: /opt/release/lib}
    mount: {/opt/release: ./release, /rows.c: ./rows.c}
faults: ${faults}
duration: 4s
