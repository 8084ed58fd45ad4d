name: soak
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  soak:
    strategy:
      fail-fast: false
      matrix:
        arguments: ["--minutes 180", "image kubernetes", "arm64"]
    runs-on: ubuntu-latest
    timeout-minutes: 210
    steps:
      - uses: actions/checkout@v6
        with:
          # The Kubernetes test builds an earlier commit.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v6
        with:
          node-version-file: tests/TypeScript/package.json
      # For rclone and the Kubernetes control plane, which come from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/soak ${{ matrix.arguments }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: soak-${{ strategy.job-index }}
          path: artifacts/soak
