#include "rules/architecture.hpp"

// The only list of exemptions from the rules. The reason of an entry must convince a reader who is new to the project.

namespace rules {

const std::vector<exemption>& exemptions() {
  static const std::vector<exemption> list{
      {"pure", "src/base/clock.cpp", "is the clock: what drivers sample to hand time in"},
      {"pure", "src/base/entropy.cpp", "is the source of entropy: bindings seed the streams of their cores with it"},
      {"entropy", "src/base/entropy.cpp", "is the one place that the rule names"},
      {"pure", "src/replication/store/memory_store.*",
       "read from any thread while the core writes: stores are the thread-safe part"},
      {"pure", "src/replication/store/guarded_store.*", "a store, too: read from any thread while the core writes"},
      {"pure", "src/replication/store/engine_buffer.*", "likewise"},
      {"pure", "src/replication/store/shard_locks.hpp", "the locks of a store"},
      {"pure", "src/replication/store/reader_stripe.hpp", "spreads the threads that read a store over its locks"},
      {"pure", "src/replication/store/check_readers.*", "reads a user's engine from several threads"},
      {"polite", "src/replication/io/copier.*",
       "a user's store may take seconds to copy itself; on the strand that would make the replica's neighbours drop "
       "it"},
      {"polite", "src/replication/storage/io/chain_disk.*",
       "a disk may take seconds to sync; the replica goes on meanwhile"},
      {"polite", "src/log/io/log_threads.*",
       "a user's state machine and its files may block for minutes; the replica goes on meanwhile"},
      {"pure", "include/artillery/replication/disk_state_machine.hpp",
       "a program reads its database on its own threads, while the log may close it"},
      {"polite", "src/net/strand.cpp", "compares the ids of threads, and starts none"},
      {"polite", "src/net/file/linux_file_reuse.cpp", "selects a signal that is ignored by default, and handles none"},
      {"polite", "src/net/serial_worker.*",
       "a disk or a user's state machine may block; the protocols continue meanwhile"},
      {"polite", "src/net/detached_calls.*",
       "a name server may take ten seconds; the thread of Asio's resolver would delay the end of the program as long"},
      {"polite", "src/etcd/io/address_cache.cpp", "a name server may take longer than a request to etcd has"},
      {"polite", "src/etcd/io/etcd_table.cpp",
       "libcurl waits for its own sockets, and its TLS handshakes would delay the protocols on a strand"},
      {"polite", "src/admin/http/server.cpp", "/healthz must answer while the program's executor is blocked"},
      {"polite", "src/base/threads.*", "starts the library's threads so that signals reach only those of the program"},
      {"pure", "src/base/threads.*", "likewise; only bindings use it"},
      {"polite", "src/c/io/node_host.*", "owns the thread that runs the node of a C program"},
      {"polite", "src/c/call_queue.*", "owns the thread for callbacks, which may block without delaying the node"},
      {"pure", "src/rocksdb_store/rocksdb_store.cpp", "opens files, and asks how many this process may have"},
      {"pure", "src/rocksdb_store/empty_ranges.*", "scans and writes of an engine run on different threads"},
      {"polite", "src/rocksdb_store/full_compaction.hpp",
       "RocksDB's call blocks for minutes; erasures go on meanwhile"},
      {"pure", "src/rocksdb_store/full_compaction.hpp", "owns that thread"},
      {"pure", "src/rocksdb_store/background_jobs.hpp", "RocksDB calls it on its own threads"},
      {"polite", "src/replication/store/check_readers.*",
       "tests a user's engine: readers and the writer of a replica are different threads"},
      {"polite", "src/log/io/check/check_state_machine.cpp",
       "tests a user's machine: a log applies entries on one thread while another one writes a snapshot"},
      {"pure", "src/sim/runner/parallel_runs.cpp", "runs several worlds at once, for a limited real time"},
      {"polite", "src/sim/runner/parallel_runs.cpp", "starts the threads of --jobs, and joins them"},
      {"pure", "src/sim/runner/corpus_file.cpp", "reads and writes the file of failed seeds, outside of any world"},
      {"pure", "src/tls/keys/key_ring.*", "the keys of a node change while the strands of all its modules use them"},
      {"pure", "src/tls/keys/kept_keys.*", "likewise, and the drivers take their guards from it"},
      {"pure", "src/tls/secrets.*", "takes random bytes from the kernel: copies of a machine must not have the same"},
      {"pure", "src/tls/keys/key_file.*", "reads and replaces files"},
      {"pure", "src/tls/keys/certificates.hpp", "certificates expire at a time of day"},
      {"pure", "src/tls/stream/stream_guard.*", "implements the interface with which src/net encrypts streams"},
      {"pure", "src/tls/datagram/forks.*",
       "lets the system report forks: both processes have the same keys and counters"},
      {"globals", "src/tls/datagram/forks.*", "the system reports a fork to a function without arguments"},
      {"pure", "src/base/fail_point.*", "is compiled only with the option ARTILLERY_FAIL_POINTS: hit from any thread"},
      {"polite", "src/base/fail_point.*", "delays and ends the process on demand, and says so; only with that option"},
      {"globals", "src/base/fail_point.*", "fail points are set for the whole process; only with that option"},
      {"globals", "src/base/knob.hpp", "a simulation turns the knobs of its thread; only with ARTILLERY_MUTANTS"},
      {"sleeps", "bench/peers/shared_state/probe_trial.cpp", "paces its pings, and waits for nothing"},
      {"sleeps", "tests/system/endurance/chaos/preloaded_disk.cpp", "is a disk, which takes its time"},
  };
  return list;
}

}  // namespace rules
