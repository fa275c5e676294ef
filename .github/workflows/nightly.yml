name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The version counts commits.
      - uses: ./.github/actions/tools
      - run: sudo --preserve-env env "PATH=$PATH" .ci/nightly "$GITHUB_RUN_NUMBER"
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: results
          path: artifacts/results
