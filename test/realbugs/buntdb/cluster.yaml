# A program that keeps its keys in BuntDB. go.mod names the release.
servers:
  store:
    build: ./store
    files: {/data/: }
