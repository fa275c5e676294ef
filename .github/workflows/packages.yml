name: Packages
on:
  push:
    branches: [main]
    paths: [eng/VERSION]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The version counts commits.
      - uses: ./.github/actions/tools
      - run: sudo --preserve-env env "PATH=$PATH" ./swarm package
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: artifacts/packages
