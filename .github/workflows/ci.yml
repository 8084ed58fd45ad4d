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
      - uses: actions/checkout@v6
        with:
          # The rolling upgrade test builds an earlier commit.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v6
        with:
          node-version-file: tests/TypeScript/package.json
      # For rclone and actionlint, which come from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/run
      - run: .ci/soak upgrade
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: |
            artifacts/run
            artifacts/soak
            artifacts/worlds
          if-no-files-found: ignore
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: dotnet test tests/quick.slnf -c Release
      # The libraries' slower tests, among them those of SQLite and of damaged files.
      - run: dotnet test tests/quick.slnf -c Release --no-build --filter "Level=Gate&Level!=Soak&FullyQualifiedName!~.Cluster."
