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
      - When to take something else: alternatives.md
      - Limitations: limitations.md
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
      - The command: command.md
      - Configuration: configuration.md
      - Monitoring: monitoring.md
      - Security: security.md
      - Discovery on every network: discovery-networks.md
      - Measure your chain: bench.md
      - Membership settings: membership-tuning.md
  - Program:
      - The node: node.md
      - Recovery: recovery.md
      - Data model: data-model.md
      - Other languages: other-languages.md
      - Clients of Redis: redis.md
      - Discovery providers: discovery-providers.md
      - Certificates: certificates.md
      - The simulator: simulator.md
      - Fail points: fail-points.md
  - Protocols and formats:
      - Discovery: discovery.md
      - Membership: membership.md
      - Replication: replication.md
      - The register: register.md
      - Wire format: wire-format.md
      - Storage format: storage-format.md
      - History format: history-format.md
  - Evidence:
      - Benchmark results: source/bench/RESULTS.md
      - Verification: verification.md
      - Simulating: simulating.md
      - The explorer: explorer.md
      - Scenarios: scenarios.md
  - Project:
      - Architecture: source/ARCHITECTURE.md
      - Contributing: source/CONTRIBUTING.md
      - Changelog: source/CHANGELOG.md
