name: Change
on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

# A push to a pull request cancels its earlier run. Each push to main is checked, because it selects its own steps.
concurrency:
  group: change-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  checks:
    uses: ./.github/workflows/checks.yml
