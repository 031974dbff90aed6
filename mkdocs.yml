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
      - concepts/overview.md
      - When not to use artillery: start/alternatives.md
      - Limitations: reference/limitations.md
      - Benchmark results: source/bench/RESULTS.md
  - Guides:
      - start/one-to-many.md
      - start/three-machines.md
      - start/embed-a-node.md
      - embedding/operate-an-embedded-node.md
      - embedding/state-machine.md
      - embedding/adopt-a-database.md
      - embedding/your-engine.md
      - embedding/home-network.md
      - embedding/shared-state.md
      - embedding/locks.md
      - operating/many-chains.md
      - operating/kubernetes.md
      - operating/upgrade.md
      - operating/replace-a-machine.md
      - operating/restore-a-backup.md
      - operating/recover-a-cluster.md
      - operating/rescue-data.md
      - concepts/guarantees.md
      - operating/tuning.md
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
      - operating/certificates.md
      - reference/other-languages.md
      - The simulator: reference/simulator.md
      - reference/fail-points.md
  - Operations reference:
      - reference/command.md
      - reference/agent.md
      - Configuration: reference/configuration.md
      - operating/monitoring.md
      - operating/troubleshooting.md
      - operating/security.md
      - reference/backups.md
      - Recovery: reference/recovery.md
      - Leadership: embedding/leadership.md
      - Snapshots: embedding/snapshots.md
      - embedding/followers.md
      - Wrong state machines: embedding/state-machine-checks.md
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
