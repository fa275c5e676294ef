name: Tools
description: Installs the .NET SDK and micromamba. The project's scripts fetch everything else.
runs:
  using: composite
  steps:
    - uses: actions/setup-dotnet@v5
      with:
        dotnet-version: 10.0.x
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
