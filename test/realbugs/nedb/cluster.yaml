# A program that keeps its documents in NeDB. Some of them are durable before the run.
servers:
  notes:
    prepare: node /app/notes.cjs fill
    run: node /app/notes.cjs
    mount: {/app/node_modules: ./release/node_modules, /app/notes.cjs: ./notes.cjs}
    files: {/data/: }
