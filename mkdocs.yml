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
      - When to take something else: reference/alternatives.md
      - Limitations: reference/limitations.md
  - Guides:
      - guides/three-machines.md
      - guides/embed-a-node.md
      - guides/your-engine.md
      - guides/home-network.md
      - guides/locks.md
      - guides/kubernetes.md
      - guides/upgrade.md
      - guides/replace-a-machine.md
      - guides/restore-a-backup.md
      - guides/rescue-data.md
      - guides/guarantees.md
      - guides/tuning.md
  - Operate:
      - The command: reference/command.md
      - Configuration: reference/configuration.md
      - Monitoring: reference/monitoring.md
      - Security: reference/security.md
      - Discovery on every network: reference/discovery-networks.md
      - Measure your chain: reference/bench.md
      - Membership settings: reference/membership-tuning.md
  - Program:
      - The node: reference/node.md
      - Recovery: reference/recovery.md
      - Data model: reference/data-model.md
      - Other languages: reference/other-languages.md
      - Clients of Redis: reference/redis.md
      - Discovery providers: reference/discovery-providers.md
      - Certificates: reference/certificates.md
      - The simulator: reference/simulator.md
      - Fail points: reference/fail-points.md
  - Protocols and formats:
      - Discovery: internals/discovery.md
      - Membership: internals/membership.md
      - Replication: internals/replication.md
      - The register: internals/register.md
      - Wire format: internals/wire-format.md
      - Storage format: internals/storage-format.md
      - History format: internals/history-format.md
  - Evidence:
      - Benchmark results: source/bench/RESULTS.md
      - Verification: internals/verification.md
      - Simulating: internals/simulating.md
      - The explorer: internals/explorer.md
      - Scenarios: internals/scenarios.md
  - Project:
      - Architecture: source/ARCHITECTURE.md
      - Contributing: source/CONTRIBUTING.md
      - Changelog: source/CHANGELOG.md
