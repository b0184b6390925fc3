# Runs .ci/run for the other workflows.
name: Checks
on:
  workflow_call:
    inputs:
      long: {description: Run each step with --long on a runner of its own, type: boolean, default: false}

permissions:
  contents: read

defaults:
  run: {shell: bash}

jobs:
  # The long steps together would exceed the six hours that a job may take.
  plan:
    runs-on: ubuntu-latest
    outputs:
      steps: ${{ steps.list.outputs.steps || '[""]' }}
    steps:
      - uses: actions/checkout@v6
      - id: list
        if: inputs.long
        run: |
          steps=$(.ci/run --long --list | jq -Rnc '[inputs]')
          echo "steps=$steps" >>"$GITHUB_OUTPUT"

  run:
    needs: plan
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.plan.outputs.steps) }}
    # The steps install packages of Debian 12, mount small disks and create network namespaces.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false} # some steps build earlier releases
      - run: git config --global --add safe.directory "$PWD"
      - uses: actions/setup-node@v6
        with: {node-version: 22}
      - uses: mamba-org/setup-micromamba@v2
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none}
      - uses: actions/cache@v4
        if: ${{ !inputs.long }}
        with:
          path: |
            ~/.cache/go-build
            /go/pkg/mod
          key: go-${{ hashFiles('**/go.sum') }}
      - run: .ci/run ${STEP:+--long "$STEP"}
        env:
          STEP: ${{ matrix.step }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-${{ matrix.step || 'change' }}
          overwrite: true
          path: |
            out/ci/*.log
            out/ci/artefacts
            out/artefacts
            **/testdata/fuzz
