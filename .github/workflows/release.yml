# Drafts a release for a tag, once .ci/run --long has passed.
name: Release
on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/checks.yml
    with: {long: true}

  draft:
    needs: checks
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: "1.26", check-latest: true, cache: false}
      - run: scripts/release.sh out/release
      - run: gh release create "$GITHUB_REF_NAME" out/release/* --draft --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
