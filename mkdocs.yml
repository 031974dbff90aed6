# The documents as a site: `./dev docs` builds it into build/site. tools/site/hooks.py adds the files outside docs/.
site_name: artillery
site_dir: build/site
use_directory_urls: false # the site also works as plain files
strict: true
hooks: [tools/site/hooks.py]

theme:
  name: mkdocs # Debian 12 lacks two scripts of the theme readthedocs
  highlightjs: false # it would be loaded from another site
  navigation_depth: 2
extra_css: [site.css]

markdown_extensions:
  - pymdownx.superfences # code blocks in lists
  - pymdownx.highlight: {use_pygments: false}
  - toc: {permalink: "#"}

nav:
  - Start:
      - Overview: index.md
      - concepts.md
      - When not to use artillery: reference/alternatives.md
      - Limitations: reference/limitations.md
      - Benchmark results: source/bench/RESULTS.md
  - Guides:
      - guides/one-to-many.md
      - guides/three-machines.md
      - guides/embed-a-node.md
      - guides/operate-an-embedded-node.md
      - guides/state-machine.md
      - guides/adopt-a-database.md
      - guides/your-engine.md
      - guides/home-network.md
      - guides/shared-state.md
      - guides/locks.md
      - guides/many-chains.md
      - guides/kubernetes.md
      - guides/upgrade.md
      - guides/replace-a-machine.md
      - guides/restore-a-backup.md
      - guides/recover-a-cluster.md
      - guides/rescue-data.md
      - guides/guarantees.md
      - guides/tuning.md
  - API: api/index.html
  - Library reference:
      - reference/building.md
      - The node: reference/node.md
      - reference/data-model.md
      - reference/discovery.md
      - Discovery on every network: reference/discovery-networks.md
      - Discovery providers: reference/discovery-providers.md
      - reference/membership.md
      - Membership settings: reference/membership-tuning.md
      - reference/owners.md
      - reference/replication.md
      - reference/many-chains.md
      - reference/etcd.md
      - reference/stores.md
      - reference/certificates.md
      - reference/other-languages.md
      - The simulator: reference/simulator.md
      - reference/fail-points.md
  - Operations reference:
      - reference/command.md
      - reference/agent.md
      - Configuration: reference/configuration.md
      - reference/monitoring.md
      - reference/troubleshooting.md
      - reference/security.md
      - reference/backups.md
      - Recovery: reference/recovery.md
      - Leadership: reference/leadership.md
      - Snapshots: reference/snapshots.md
      - reference/followers.md
      - Wrong state machines: reference/state-machine-checks.md
      - reference/redis.md
      - reference/bench.md
  - Internals:
      - internals/discovery.md
      - internals/membership.md
      - internals/shared-state.md
      - internals/replication.md
      - internals/replicated-log.md
      - internals/register.md
      - internals/node.md
      - internals/many-chains.md
      - internals/wire-format.md
      - internals/storage-format.md
      - internals/disk-writes.md
      - internals/deleting-data.md
      - internals/verification.md
      - Simulating: internals/simulating.md
      - The explorer: internals/explorer.md
      - internals/scenarios.md
      - internals/history-format.md
  - Project:
      - Architecture: source/ARCHITECTURE.md
      - Contributing: source/CONTRIBUTING.md
      - Security policy: source/SECURITY.md
      - Changelog: source/CHANGELOG.md
