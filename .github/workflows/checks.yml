name: checks

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    runs-on: ubuntu-24.04
    # Tests make network namespaces and mounts, and start containers of their own.
    container:
      image: debian:12
      options: --privileged --init
    timeout-minutes: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 60 || 360 }}
    env:
      CCACHE_DIR: /ccache
      CCACHE_MAXSIZE: 2G
      ARTILLERY_LINT_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
    steps:
      - name: Install what the next steps need
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates git zstd
          git config --global --add safe.directory '*'
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # lint compares with an earlier commit, and the upgrades build released ones
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - uses: actions/cache@v4
        with:
          path: /ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - name: Checks for each change
        if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run
      - name: All checks
        if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: ./dev check
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: build/check/*.log
