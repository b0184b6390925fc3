# All steps of .ci/run --long, among them the fuzz targets, live chaos and the comparison with Apache Kafka.
name: Night
on:
  workflow_dispatch:
  schedule:
    - cron: "43 1 * * *"

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/checks.yml
    with: {long: true}
