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
    container: debian:12 # A binary that is linked on a newer system needs that system's glibc.
    timeout-minutes: 60
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl git libicu72 rpm
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The version counts commits.
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: ./swarm package
      - name: The programs need no newer glibc than the installation guide says
        run: |
          for program in swarm swarm-shim; do
            test -x "artifacts/swarm/$program"
            test "$(eng/packaging/node/needed-glibc "artifacts/swarm/$program")" = 2.34
          done
      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: artifacts/packages
