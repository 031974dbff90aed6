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
  # A change gets .ci/run, and two short checks that need builds of their own. At night, each part is a job.
  plan:
    runs-on: ubuntu-24.04
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        shell: bash
        run: |
          commands='[".ci/run", "./dev check sanitizers", "./dev check node-mutants"]'
          if [[ "$GITHUB_EVENT_NAME" == schedule || "$GITHUB_EVENT_NAME" == workflow_dispatch ]]; then
            commands="$(./dev check --list | jq -Rnc '[inputs | "./dev check " + split(" ")[0]]')"
          fi
          echo "commands=$commands" >>"$GITHUB_OUTPUT"

  checks:
    name: ${{ matrix.command }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.plan.outputs.commands) }}
    runs-on: ubuntu-24.04
    # Tests make network namespaces and mounts, and start containers of their own.
    container:
      image: debian:12
      options: --privileged --init
    timeout-minutes: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 60 || 360 }}
    env:
      CCACHE_DIR: /ccache
      CCACHE_MAXSIZE: 300M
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
          key: ccache-${{ matrix.command }}-${{ github.sha }}
          restore-keys: ccache-${{ matrix.command }}-
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            build/check/*.log
            build/check/guarantees
