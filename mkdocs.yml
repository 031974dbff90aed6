# The documents as a site: `./dev docs` builds it into build/site. tools/site/hooks.py adds the files outside docs/.
site_name: artillery
site_dir: build/site
use_directory_urls: false # the site also works as plain files
strict: true
hooks: [tools/site/hooks.py]

theme:
  name: mkdocs # Debian 12 lacks two scripts of the theme readthedocs
  custom_dir: tools/site/theme
  highlightjs: false # it would be loaded from another site
  navigation_depth: 2
extra_css: [syntax.css, site.css]

markdown_extensions:
  - pymdownx.superfences # code blocks in lists
  - pymdownx.highlight # with Pygments, if it is installed
  - toc: {permalink: "#"}

nav:
  - Start:
      - Overview: index.md
      - start/install.md
      - start/three-hosts.md
      - start/embed-a-node.md
      - start/grow-and-shrink.md
      - start/alternatives.md
  - Concepts:
      - concepts/overview.md
      - concepts/guarantees.md
      - concepts/leases.md
  - Embedding:
      - embedding/asio.md
      - embedding/key-value.md
      - embedding/locks.md
      - embedding/state-machine.md
      - embedding/leaders-and-followers.md
      - embedding/snapshots.md
      - embedding/divergence.md
      - embedding/storage-engines.md
      - embedding/admin-server.md
      - embedding/membership.md
      - embedding/shared-state.md
      - embedding/discovery.md
      - embedding/modules.md
      - embedding/c-and-python.md
      - embedding/simulator.md
  - Operating:
      - operating/agent.md
      - operating/life-cycle.md
      - operating/disk-and-memory.md
      - operating/sharding.md
      - operating/etcd.md
      - operating/security.md
      - operating/kubernetes.md
      - operating/monitoring.md
      - operating/backup.md
      - operating/recovery.md
      - operating/poisoned-log.md
      - operating/upgrade.md
      - operating/tuning.md
      - operating/redis.md
      - operating/benchmarking.md
  - Reference:
      - C++ and C API: api/index.html
      - reference/commands.md
      - reference/command-conventions.md
      - reference/findings.md
      - reference/metrics.md
      - reference/control-protocol.md
      - reference/building.md
      - reference/limitations.md
      - Benchmark results: source/bench/RESULTS.md
  - Releases:
      - Changelog: source/CHANGELOG.md
      - releases/0.5.md
      - releases/0.4.md
      - releases/0.3.md
      - releases/0.2.md
  - Internals:
      - internals/replication.md
      - internals/register.md
      - internals/replicated-log.md
      - internals/node.md
      - internals/sharding.md
      - internals/membership.md
      - internals/shared-state.md
      - internals/discovery.md
      - internals/disk-writes.md
      - internals/deleting-data.md
      - internals/storage-format.md
      - internals/wire-format.md
      - internals/register-and-log-formats.md
      - internals/history-format.md
      - internals/result-format.md
      - internals/verification.md
      - Architecture: source/ARCHITECTURE.md
      - Contributing: source/CONTRIBUTING.md
      - Security policy: source/SECURITY.md
