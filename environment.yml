# Compiler and libraries from conda-forge, for systems without a current apt. `./dev` installs them into build/conda.
# By hand: micromamba create -f environment.yml
name: artillery
channels:
  - conda-forge
  - nodefaults
dependencies:
  # ./dev demo
  - gxx >=12
  - cmake >=3.25
  - ninja
  - ccache
  - pkg-config
  - asio >=1.22
  - cereal >=1.3
  - cli11 >=2.1
  - nlohmann_json >=3.10
  # ./dev test
  - gcc
  - mold
  - catch2 >=2.13
  - libboost-headers >=1.74
  - libcurl >=7.87
  - libnghttp2 >=1.52
  - libsqlite >=3.35
  - lmdb
  - openssl >=3.0
  - rocksdb >=7.0
  # Without zlib, pkg-config does not find libcurl.
  - zlib
  # ./dev bench
  - benchmark >=1.7
