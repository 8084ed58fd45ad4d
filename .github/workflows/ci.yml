name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    # Twice what the gate and the upgrade should take.
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          # The rolling upgrade test builds an earlier commit.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      # For rclone, which comes from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run
      - run: .ci/soak upgrade
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: worlds
          path: artifacts/worlds
          if-no-files-found: ignore
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet test AkkaDynamo.sln -c Release
