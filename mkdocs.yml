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
      - start/install.md
      - start/three-hosts.md
      - start/embed-a-node.md
      - start/one-to-many.md
      - start/alternatives.md
  - Concepts:
      - concepts/overview.md
      - concepts/guarantees.md
      - concepts/leases.md
  - Embedding:
      - embedding/operate-an-embedded-node.md
      - embedding/locks.md
      - embedding/shared-state.md
      - embedding/home-network.md
      - embedding/your-engine.md
      - embedding/state-machine.md
      - embedding/database.md
      - embedding/leadership.md
      - embedding/snapshots.md
      - embedding/followers.md
      - embedding/divergence.md
  - Operating:
      - operating/life-cycle.md
      - operating/security.md
      - operating/certificates.md
      - operating/kubernetes.md
      - operating/monitoring.md
      - operating/troubleshooting.md
      - operating/tuning.md
      - operating/compare.md
      - operating/many-chains.md
      - operating/upgrade.md
      - operating/restore-a-backup.md
      - operating/recovery.md
      - operating/rescue-data.md
  - Reference:
      - C++ and C API: api/index.html
      - reference/building.md
      - reference/node.md
      - reference/resources.md
      - reference/data-model.md
      - reference/replication.md
      - reference/stores.md
      - reference/many-chains.md
      - reference/etcd.md
      - reference/membership.md
      - reference/membership-tuning.md
      - reference/owners.md
      - reference/discovery.md
      - reference/discovery-networks.md
      - reference/discovery-providers.md
      - reference/other-languages.md
      - reference/command.md
      - reference/agent.md
      - reference/configuration.md
      - reference/control-protocol.md
      - reference/redis.md
      - reference/backups.md
      - reference/simulator.md
      - reference/fail-points.md
      - reference/bench.md
      - reference/results.md
      - Benchmark results: source/bench/RESULTS.md
      - reference/limitations.md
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
      - Architecture: source/ARCHITECTURE.md
      - Contributing: source/CONTRIBUTING.md
      - Security policy: source/SECURITY.md
      - Changelog: source/CHANGELOG.md
