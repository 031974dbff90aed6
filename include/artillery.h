/** @file
 * The C interface of artillery (C99). Link `artillery::c` in CMake, or `artillery-c` with pkg-config.
 * docs/embedding/c-and-python.md is the guide.
 *
 * Calls: a function that returns `artillery_call` starts an operation and returns at once. A positive number names the
 * call, which then gets exactly one result, also if an argument is invalid. A negative number is an `artillery_status`:
 * nothing was started, and no result follows. `artillery_options` selects how the result is delivered.
 *
 * Ownership: the library copies all arguments before a function returns. Free each result that a function returns with
 * `artillery_result_free`. All pointers in a result are valid until then, even after the node is destroyed.
 *
 * Thread safety: all functions may be called from any thread and from callbacks, but not from signal handlers. No
 * other thread may use a node during or after `artillery_node_destroy`, except its remaining callbacks. No function
 * throws a C++ exception.
 *
 * Fork: in a forked child, the calls of a node fail with `ARTILLERY_FORKED`. The child does not hold the parent's
 * locks, and keeps neither the node's directory nor its ports in use. So a program can restart while its workers still
 * run.
 *
 * Compatibility: functions, settings, constants and the members at the end of a struct marked "can grow" may be added.
 * Nothing else changes within one SONAME. Treat an unknown status as an error, and ignore an unknown kind of event. */
#ifndef ARTILLERY_H
#define ARTILLERY_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- values ---- */

/** Outcome of a function or call. After an error nothing has changed, unless its comment says otherwise. */
enum artillery_status {
  ARTILLERY_OK = 0,                     /**< success */
  ARTILLERY_INVALID_ARGUMENT = -1,      /**< for example, an empty key */
  ARTILLERY_INVALID_CONFIGURATION = -2, /**< a setting is unknown, or out of range */
  ARTILLERY_TOO_LARGE = -3,             /**< a value or payload is above its limit */
  ARTILLERY_BUSY = -4,                  /**< too many calls are open; try again later */
  ARTILLERY_TIMED_OUT = -5,             /**< a message of `artillery_send` may still arrive */
  ARTILLERY_OUTCOME_UNKNOWN = -6,       /**< the write or message may or may not have taken effect */
  ARTILLERY_CANCELLED = -7,             /**< by `artillery_cancel` or the node's end; a write may still take effect */
  ARTILLERY_NOT_RUNNING = -8,           /**< the node has stopped, has left, or could not start */
  ARTILLERY_NOT_SERVING = -9,           /**< the chain cannot be formed because of a conflict */
  ARTILLERY_UNKNOWN_MEMBER = -10,       /**< no member with this id is present */
  ARTILLERY_LAST_COPY = -11,            /**< the node did not leave, since no other node has the data */
  ARTILLERY_COMPACTED = -12,            /**< the changes for a watch are no longer kept; scan again */
  ARTILLERY_NOT_A_NUMBER = -13,         /**< a counter or its sum is not a signed 64-bit number */
  ARTILLERY_SYSTEM_ERROR = -14,         /**< for example, a port is in use; a write may have taken effect */
  ARTILLERY_NO_MEMORY = -15,            /**< a write may have taken effect */
  ARTILLERY_FORKED = -16,               /**< the node belongs to the parent of this process */
  ARTILLERY_OTHER_ERROR = -17,          /**< see the message; a write may have taken effect */
  ARTILLERY_NO_SPACE = -18,             /**< the disks are full, or `store_bytes_max` is reached; erasing still works */
  ARTILLERY_MAP_FULL = -19,             /**< this node's map would exceed 2 MiB or 32,768 keys */
  ARTILLERY_SESSION_ENDED = -20,        /**< the session with which an object should end has already ended */
  ARTILLERY_NOT_JOINED = -21            /**< the node found no other member in time; it continues to search */
};

/** Any bytes. `data` may be NULL if `size` is 0. In a result, `data` is never NULL, and a zero byte follows the data.
 */
typedef struct artillery_bytes {
  const char* data; /**< may contain zero bytes */
  size_t size;      /**< in bytes */
} artillery_bytes;

/** Version of an object, or a position in the chain's log. Both numbers are 0 for an absent object. */
typedef struct artillery_version {
  uint64_t epoch; /**< of the chain when the write was made; compared first */
  uint64_t seq;   /**< rises with each write of the chain, of any object */
} artillery_version;

/** Returns the bytes of a C string, without its end and without a copy. NULL gives no bytes. */
artillery_bytes artillery_text(const char* text);
/** Returns a static description of a status. */
const char* artillery_status_text(int status);
/** Returns the version of the loaded library as static text: "major.minor.patch". */
const char* artillery_library_version(void);

/* ---- results ---- */

/** What has happened to an `artillery_object`. */
enum artillery_change {
  ARTILLERY_CHANGE_NONE = 0,    /**< the object is from a scan, or from a read of maps */
  ARTILLERY_CHANGE_WRITTEN = 1, /**< `value` is the whole new value */
  ARTILLERY_CHANGE_ERASED = 2,  /**< a client erased the object */
  ARTILLERY_CHANGE_EXPIRED = 3  /**< the chain erased it, since its lifetime was over */
};

/** An object of a scan, a change of a watch, or an entry of a map. Can grow. */
typedef struct artillery_object {
  artillery_bytes key;       /**< any bytes */
  artillery_bytes value;     /**< empty if the object was erased, and with `keys_only` */
  artillery_version version; /**< of the write that made this value or change */
  int change;                /**< an `artillery_change` */
} artillery_object;

/** How urgent a finding is. */
enum artillery_severity {
  ARTILLERY_SEVERITY_NOTICE = 0,  /**< a normal state */
  ARTILLERY_SEVERITY_WARNING = 1, /**< the cluster is degraded or misconfigured */
  ARTILLERY_SEVERITY_CRITICAL = 2 /**< calls fail, or data is in danger */
};

/** A problem of a node or its cluster. docs/reference/findings.md lists the codes. Can grow. */
typedef struct artillery_finding {
  const char* code;          /**< a stable name, such as "no_majority" */
  const char* node;          /**< id of the affected node; "" if a whole chain or the cluster is affected */
  artillery_bytes node_name; /**< its name; empty if that is not known */
  artillery_bytes cause;     /**< what is wrong */
  artillery_bytes remedy;    /**< what to do */
  int chain;                 /**< index of the affected data chain, or -1 */
  int severity;              /**< an `artillery_severity` */
  int stops_writes;          /**< 1 if writes at this node fail or wait */
  int stops_reads;           /**< 1 if strong reads at this node fail or wait */
  int forbids_stop;          /**< 1 if no node should be stopped now */
  int is_remote;             /**< 1 if another node has reported it */
} artillery_finding;

/** State of a member, as this node sees it. */
enum artillery_member_state {
  ARTILLERY_MEMBER_ALIVE = 0,   /**< it answers probes */
  ARTILLERY_MEMBER_SUSPECT = 1, /**< it missed a probe, and can still refute the suspicion */
  ARTILLERY_MEMBER_FAILED = 2,  /**< it did not refute a suspicion in time */
  ARTILLERY_MEMBER_LEFT = 3     /**< it left at its own request */
};

/** A short fact that a member publishes about itself. */
typedef struct artillery_tag {
  artillery_bytes key;   /**< such as "zone" */
  artillery_bytes value; /**< any bytes */
} artillery_tag;

/** A member of the cluster. Can grow. */
typedef struct artillery_member {
  const char* id;            /**< 32 hexadecimal digits */
  const char* address;       /**< for example "192.0.2.1:7946"; other nodes can use it as a seed */
  artillery_bytes name;      /**< for display */
  const artillery_tag* tags; /**< sorted by key */
  size_t tag_count;          /**< length of `tags` */
  int state;                 /**< an `artillery_member_state` */
  int is_self;               /**< 1 for this node */
} artillery_member;

/** Whether a copy follows the map of its owner. */
enum artillery_map_status {
  ARTILLERY_MAP_COMPLETE = 0,   /**< the newest version that has reached this node */
  ARTILLERY_MAP_INCOMPLETE = 1, /**< older or empty, since a newer version does not fit into `maps_bytes_max` */
  ARTILLERY_MAP_FORGOTTEN = 2   /**< only in an update: the copy was dropped, and its keys are reported as erased */
};

/** One member's map, as it was after one of that member's writes. Can grow. */
typedef struct artillery_map {
  const char* owner;                      /**< id of the member */
  artillery_bytes name;                   /**< of the member */
  const artillery_object* const* entries; /**< sorted by key; their `version` is 0 */
  size_t entry_count;                     /**< length of `entries` */
  uint64_t generation;                    /**< changes when the owner starts without its earlier map */
  uint64_t version;                       /**< number of writes that have changed the map in this generation */
  int state;                              /**< the `artillery_member_state` of the process that wrote the map */
  int status;                             /**< an `artillery_map_status` */
  int is_self;                            /**< 1 for this node */
} artillery_map;

/** The comments name the members of `artillery_event` that are set. */
enum artillery_event_kind {
  ARTILLERY_EVENT_JOINED = 1,    /**< member */
  ARTILLERY_EVENT_SUSPECTED = 2, /**< member */
  ARTILLERY_EVENT_RECOVERED = 3, /**< member */
  ARTILLERY_EVENT_FAILED = 4,    /**< member */
  ARTILLERY_EVENT_LEFT = 5,      /**< member; payload: the reason */
  ARTILLERY_EVENT_UPDATED = 6,   /**< member, whose tags or address have changed */
  ARTILLERY_EVENT_BROADCAST = 7, /**< origin, topic, payload */
  ARTILLERY_EVENT_MESSAGE = 8,   /**< origin, topic, payload */
  ARTILLERY_EVENT_CHAIN = 9,     /**< the chain was formed or changed; number: its replicas */
  ARTILLERY_EVENT_CONFLICT = 10, /**< an operator must act; payload: the explanation */
  ARTILLERY_EVENT_LOST = 11,     /**< number: the events that are missing here; origin, if all are from one member */
  ARTILLERY_EVENT_LOG = 12 /**< topic: the module; payload: the line; number: 0 debug, 1 info, 2 warning, 3 error */
};

/** Can grow. */
typedef struct artillery_event {
  const artillery_member* member; /**< or NULL */
  const char* origin;             /**< id of the sender, or "" */
  artillery_bytes topic;          /**< see `artillery_event_kind` */
  artillery_bytes payload;        /**< see `artillery_event_kind` */
  uint64_t number;                /**< see `artillery_event_kind` */
  int kind;                       /**< an `artillery_event_kind` */
} artillery_event;

/** The number of a call (positive), or an `artillery_status` (negative). */
typedef int64_t artillery_call;

/** The number of a session or lock (positive). It is that of the call that opened it, and valid only at that node. */
typedef int64_t artillery_session;

/** Why the work that depends on a session or lock must stop. */
enum artillery_loss {
  ARTILLERY_LOSS_NOT_RENEWED = 1,   /**< the chain did not answer, and only the lock's grace is left */
  ARTILLERY_LOSS_SESSION_ENDED = 2, /**< the session was closed or has expired */
  ARTILLERY_LOSS_OBJECT_CHANGED = 3 /**< the lock's object was erased or written */
};

/** Result of a call. The comment of each function names the members that it sets. The others are 0 or empty. Can grow.
 */
typedef struct artillery_result {
  int status;                               /**< an `artillery_status` */
  int found;                                /**< 1 if the object exists; its value may be empty */
  int applied;                              /**< 1 if the conditions of the write held */
  const char* message;                      /**< cause and remedy of an error, or "" */
  artillery_call call;                      /**< as the starting function returned it */
  void* user_data;                          /**< from the call's options */
  artillery_bytes value;                    /**< of the object that was read */
  artillery_version version;                /**< of the object that was read or written */
  artillery_version as_of;                  /**< position in the chain's log, after which a watch can begin */
  artillery_bytes cursor;                   /**< for the next page of a scan; empty after the last one */
  size_t count;                             /**< length of the one array that is set, such as `objects` */
  const artillery_object* const* objects;   /**< `count` objects or changes */
  const artillery_member* const* members;   /**< `count` members */
  const int64_t* numbers;                   /**< `count` results of steps: see `artillery_step_kind` */
  const artillery_event* event;             /**< or NULL */
  const artillery_map* const* maps;         /**< `count` maps */
  uint64_t revision;                        /**< for the next call of `artillery_owners_changed` */
  artillery_session session;                /**< the session or lock that was opened */
  int loss;                                 /**< an `artillery_loss` */
  const artillery_finding* const* findings; /**< `count` findings */
} artillery_result;

/** Frees a result. NULL is allowed. */
void artillery_result_free(const artillery_result* result);

/* ---- options of a call ---- */

/** Receives a result, which is valid only during the callback. Do not free it. The callbacks of a node run one at a
 * time, on a thread that does nothing else. A callback may block, which delays only other callbacks. It must return
 * normally: no exception, no `longjmp`. It may run before the function that started the call has returned. */
typedef void (*artillery_callback)(const artillery_result* result);

/** How new the result of a read must be. */
enum artillery_consistency {
  ARTILLERY_STRONG = 0,          /**< linearizable */
  ARTILLERY_BOUNDED_TIME = 1,    /**< a committed value that was the newest within the last `bound` milliseconds */
  ARTILLERY_BOUNDED_RECORDS = 2, /**< a committed value that lacks at most `bound` writes of the object */
  ARTILLERY_EVENTUAL = 3         /**< the newest value of one replica, which may be uncommitted */
};

/** What a put or an erase requires of the object. */
enum artillery_condition {
  ARTILLERY_ALWAYS = 0,    /**< no condition */
  ARTILLERY_IF_ABSENT = 1, /**< the object does not exist */
  ARTILLERY_IF_VERSION = 2 /**< the object has `version`; with a version of 0, it is absent */
};

/** Start with `ARTILLERY_OPTIONS_INIT`, which sets all defaults. A NULL pointer means the same. Can grow.
 *
 * The result goes to `callback` if that is set, to `artillery_poll` if `poll` is 1, and otherwise to `artillery_wait`.
 */
typedef struct artillery_options {
  size_t size;                 /**< `sizeof(artillery_options)` */
  artillery_callback callback; /**< receives the result; may be NULL */
  void* user_data;             /**< copied into the result */
  /** Time limit of a read, write, scan, transaction, `artillery_session_open` or `artillery_try_lock` (0: 5 s), of
   * `artillery_lock` (0: none), of `artillery_send` or `artillery_wait_synced` (0: 10 s), or of the wait for another
   * copy in `artillery_leave` (0: 60 s). Other calls, including writes to a map, ignore it. */
  int64_t timeout_ms;
  /** put: the chain erases the object after this time (0: never). Session, lock: the chain ends it if it is not renewed
   * for this time (0: 10 s; at least 100 ms). Choose a time well above the duration of a failover.
   * Write to a map: the keys that it sets expire after this time (0: never; at most 365 days). */
  int64_t ttl_ms;
  uint64_t bound;            /**< get, scan: see `artillery_consistency` */
  artillery_version version; /**< put, erase: see `artillery_condition` */
  artillery_bytes cursor;    /**< scan: the `cursor` of the page before */
  int poll;                  /**< 1 sends the result to `artillery_poll` */
  int consistency;           /**< get, scan: an `artillery_consistency` */
  int condition;             /**< put, erase: an `artillery_condition` */
  int limit;                 /**< scan: maximum number of objects in the page, up to 10,000 (0: 1,000) */
  int reverse;               /**< scan: 1 begins with the last key */
  int keys_only;             /**< scan: 1 leaves out the values */
  artillery_session session; /**< put: the chain erases the object when this session or lock ends (0: none) */
  int grace_ms;              /**< lock: the time that the work needs to stop, up to half of the time to live */
  /** Session, lock: 1 also ends it as soon as membership reports that this node has failed. Membership can be wrong,
   * so that may happen before `artillery_session_left_ms` has passed. */
  int ends_with_node;
  /** send: 1 waits, within the time limit, if too many messages to that member are unconfirmed. With 0, the call then
   * fails with `ARTILLERY_BUSY`. */
  int64_t wait_for_room;
} artillery_options;

/** Initializer of an `artillery_options`, with its `size` and all defaults. */
#define ARTILLERY_OPTIONS_INIT {sizeof(artillery_options), 0, 0, 0, 0, 0, {0, 0}, {0, 0}, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}

/* ---- the node ---- */

/** A complete cluster node, which runs on threads of its own. These threads block all asynchronous signals. */
typedef struct artillery_node artillery_node;

/** Creates a node and starts it in the background. `settings` is a list of "name=value" that ends with NULL, such as
 * `{"cluster=orders", "expect=3", NULL}`. NULL means the defaults. Returns a status. After an error, `*node` is NULL,
 * and `problem` has cause and remedy, cut to `problem_size` bytes. `problem` may be NULL. `artillery_started` reports
 * errors of ports and directories. But this function fails if `admin_socket` or `admin_http` cannot be opened.
 *
 * These are the settings, with their defaults in parentheses. `node_config` in artillery/node/types.hpp explains most
 * of them in detail. Booleans are `true` or `false`, and sizes are in bytes.
 * - `cluster`: name of the cluster (`default`)
 * - `name`, `id`: name for display, and 32 hexadecimal digits (from `directory`, or random)
 * - `tag`: "key=value"; can be repeated
 * - `directory`: data directory for the replica, id, vote and shared state (none: nothing is persisted)
 * - `store_objects`: `false` keeps the replica in memory only (`true`)
 * - `bind`: "address:port" for membership (127.0.0.1:0, which is a free port for this host only)
 * - `replication_port`: port for replication (0: a free port)
 * - `advertise`, `advertise_interface`: "address:port" or interface at which others reach this node (automatic)
 * - `seed`: "host:port" of another node; can be repeated
 * - `discover`, `discovery_port`: whether and where nodes find each other by broadcast (`true`, 27946)
 * - `key_file` or `keys`: path or contents of the file with the cluster key (none: nothing is encrypted)
 * - `timings`: `local`, `lan` or `wan` (`lan`)
 * - `forget_after_ms`: time for which departed members stay listed (0: 10 minutes)
 * - `expect`: number of nodes that form the chain, up to 7; 0 makes this node a client (1)
 * - `needs_chain`: `false`, with `expect` 0, makes the node healthy without a chain (`true`)
 * - `replicas_min`: number of replicas that a write needs (1)
 * - `shards` or `chains`: number of shards, up to 1,024; `expect` nodes then form the root chain (1)
 * - `copies`: number of replicas of each shard, up to 7 (`expect`, but at most 3)
 * - `replace_after_ms`: time after which a lost vote, or an absent node's replicas of shards, are replaced (600,000)
 * - `replace_voters`: with `false`, votes follow neither replicas nor zones (`true`)
 * - `leases`: `timed` or `none` (`timed`)
 * - `heartbeat_min_ms` or `beat_min_ms`: minimum heartbeat interval (50; 300 with `wan`)
 * - `value_size_max`: maximum size of a value (1 MiB)
 * - `large_value_size_max`: maximum size of a value that the command or a C++ client writes in pieces (1 GiB)
 * - `store_bytes_max`: maximum size of all keys and values (0: no limit)
 * - `history_bytes_max`: size of the changes that are kept for watches (16 MiB)
 * - `clients_max`, `watches_max`: limits for the clients and watches at this node's replica (900, 65,536)
 * - `maps_bytes_max`: memory for the maps of other members (256 MiB)
 * - `events_max`, `events_bytes_max`: capacity of the event queue (4,096, 64 MiB)
 * - `admin_socket`, `admin_http`: path of the control socket, and "address:port" for HTTP (none)
 * - `admin_insecure`: allows HTTP beyond loopback without a cluster key (`false`)
 * - `admin_commands_max`: maximum number of connected commands (256)
 * - `start_patience_ms`: startup timeout for a port or directory that is in use (10,000)
 * - `log_level`: `debug`, `info`, `warning` or `error` (`info`) */
int artillery_node_create(const char* const* settings, artillery_node** node, char* problem, size_t problem_size);

/** Ends the node, and waits until its ports and its directory are free. Each open call gets `ARTILLERY_CANCELLED`, so
 * this function wakes threads in `artillery_wait`. Results can still be fetched. The node does not leave the cluster:
 * call `artillery_leave` first. It closes its sessions and locks, and waits up to a second for that. Any that remain
 * expire after their time to live. NULL and repeated calls are allowed. */
void artillery_node_stop(artillery_node* node);

/** Stops the node, runs the remaining callbacks, and frees the node and the results that were not fetched. No callback
 * begins after this function has returned. So do not hold a lock that a callback needs. If a callback calls this
 * function, the remaining callbacks run inside it. NULL is allowed. In a forked child, it does nothing.
 * Each open call gets its callback, which can therefore always free its `user_data`. */
void artillery_node_destroy(artillery_node* node);

/** Completes when the node's sockets are bound, or with the reason why the node cannot start. Other calls need not
 * wait for this one. */
artillery_call artillery_started(artillery_node* node, const artillery_options* options);

/** Completes when this node has joined, and has the member list and the shared state of the other members. After
 * `timeout_ms`, it fails with `ARTILLERY_NOT_JOINED` if no other member is present, or with `ARTILLERY_TIMED_OUT` if
 * state is still missing. It does not wait for the chain. */
artillery_call artillery_wait_synced(artillery_node* node, const artillery_options* options);

/** Returns this node's id as 32 hexadecimal digits, or "" for NULL. The text is valid until the node is destroyed. */
const char* artillery_node_id(artillery_node* node);

/** Leaves the cluster and ends the node. A node with the last copy of the data first waits until another node has one,
 * if such a node exists. Before that, it closes its sessions and locks. `reason` has at most 64 bytes. Cancellation
 * ends only the wait. */
artillery_call artillery_leave(artillery_node* node, artillery_bytes reason, const artillery_options* options);

/* ---- fetching results ---- */

/** Returns the result of a call that has neither `callback` nor `poll`. Returns NULL if `timeout_ms` passes first; the
 * call then stays open. With a negative `timeout_ms` there is no limit, and the function never returns NULL. If `call`
 * is an error or unknown, the result has that error. Fetch every result: a node has at most 65,536 open calls, and
 * as many watches beside them. A signal does not interrupt the wait: use a timeout, or poll the descriptor. */
const artillery_result* artillery_wait(artillery_node* node, artillery_call call, int timeout_ms);

/** Returns a descriptor that is readable while `artillery_poll` has a result, or a negative status. Pass it to `poll`,
 * `epoll` or an event loop. Do not read or close it. It is valid until the node is destroyed. */
int artillery_descriptor(artillery_node* node);

/** Returns the oldest result of the calls with `poll`, or NULL if there is none. Does not wait. With an edge-triggered
 * `epoll`, call it until it returns NULL. Also returns NULL if `artillery_descriptor` returns an error. */
const artillery_result* artillery_poll(artillery_node* node);

/** Asks a call to end soon with `ARTILLERY_CANCELLED`. The call still gets its one result, which may be a success.
 * A call that has already ended is no error. Returns a status. */
int artillery_cancel(artillery_node* node, artillery_call call);

/* ---- objects ---- */
/* A key has 1 to 1,024 bytes (1,000 with a lifetime). Calls wait for the chain to form, up to their time limit.
 *
 * With the setting "shards", a transaction or a watch must stay within one slot: its keys or its prefix need the same
 * tag, as in "{cart7}/". Otherwise it fails with `ARTILLERY_INVALID_ARGUMENT`. A page of a scan without a tag is not
 * one moment, and its `as_of` is 0. Versions are comparable only within a slot. Events about the chain describe the
 * root chain. To watch all shards, use C++, or the keyspace notifications of an agent. */

/** Reads an object. Sets `found`, `value`, `version` and `as_of`. An absent object is no error. */
artillery_call artillery_get(artillery_node* node, artillery_bytes key, const artillery_options* options);

/** Writes an object. Completes when every replica has the write. Sets `applied` and, if that is 1, `version`. A
 * condition that does not hold is no error. */
artillery_call artillery_put(artillery_node* node, artillery_bytes key, artillery_bytes value,
                             const artillery_options* options);

/** Erases an object, with the result of `artillery_put`. Erasing an absent object succeeds. */
artillery_call artillery_erase(artillery_node* node, artillery_bytes key, const artillery_options* options);

/** The comments name the members of `artillery_step` that count besides `key`, and the entry in `numbers`. */
enum artillery_step_kind {
  ARTILLERY_STEP_IF_VERSION = 1, /**< version */
  ARTILLERY_STEP_IF_ABSENT = 2,  /**< the object must not exist */
  ARTILLERY_STEP_IF_PRESENT = 3, /**< the object must exist */
  ARTILLERY_STEP_PUT = 4,        /**< value, and number: the lifetime in milliseconds, or 0; gives 0 */
  ARTILLERY_STEP_ERASE = 5,      /**< gives 1 if the object existed */
  ARTILLERY_STEP_ADD = 6,        /**< number, which is added to a counter in decimal digits; gives the sum */
  ARTILLERY_STEP_APPEND = 7,     /**< value; gives the new size */
  ARTILLERY_STEP_OTHERWISE = 8,  /**< the following operations are applied if a condition does not hold */
  ARTILLERY_STEP_PUT_IN_SESSION =
      9 /**< value, and number: the `artillery_session` with which the object ends; gives 0 */
};

/** One condition or operation of `artillery_transact` or `artillery_state_write`. */
typedef struct artillery_step {
  int kind;                  /**< an `artillery_step_kind` */
  artillery_bytes key;       /**< of the object */
  artillery_bytes value;     /**< for a put or an append */
  artillery_version version; /**< for `ARTILLERY_STEP_IF_VERSION` */
  int64_t number;            /**< a lifetime in milliseconds, or the amount to add */
} artillery_step;

/** Changes several objects together: all or nothing, exactly once. There may be 10,000 conditions, and as many
 * operations on each side of `ARTILLERY_STEP_OTHERWISE`. Sets `applied`, `version`, and `numbers` for the operations
 * that were applied. */
artillery_call artillery_transact(artillery_node* node, const artillery_step* steps, size_t count,
                                  const artillery_options* options);

/** The keys that begin with `prefix`, or the keys from `from` up to `to`, without `to` itself. An empty `from` or `to`
 * is no limit. A NULL pointer means all keys. */
typedef struct artillery_range {
  artillery_bytes prefix; /**< start of all keys of the range */
  artillery_bytes from;   /**< first key of the range */
  artillery_bytes to;     /**< first key after the range */
} artillery_range;

/** Reads one page of objects, in the order of their keys. Sets `objects`, `as_of`, and `cursor` if more pages follow.
 */
artillery_call artillery_scan(artillery_node* node, const artillery_range* range, const artillery_options* options);

/** Waits for the next changes after the position `after`. Sets `objects` and `as_of`. Pass `as_of` to the next call:
 * then each change is reported once, in order, also through failovers. After `ARTILLERY_CANCELLED` or
 * `ARTILLERY_TIMED_OUT` (no replica has answered for 80 s), continue with `as_of`, too, unless it is 0.
 * If `after` is NULL, the call returns no changes, and the present position. */
artillery_call artillery_watch(artillery_node* node, const artillery_range* range, const artillery_version* after,
                               const artillery_options* options);

/* ---- sessions and locks ---- */
/* The node renews a session until it is closed. Objects can end with it: see `artillery_options.session`. A lock is an
 * object with a session of its own. So two calls for one lock exclude each other even in one thread, and the functions
 * for sessions also take locks. Close each session and lock, also a lost one: a node has at most 16,384.
 *
 * With the setting "shards", an object that ends with a session needs the same tag as the key of that session. */

/** Opens a session. Sets `session`. `key` matters only with the setting "shards", and may be empty without it. */
artillery_call artillery_session_open(artillery_node* node, artillery_bytes key, const artillery_options* options);

/** Waits until the object `key` is absent, and writes it with `value`. Callers get the lock in the order of their
 * arrival. The call waits for the chain, too, and continues through failovers. Sets `session`, `applied` (1) and
 * `version`, which is a fencing token: each later holder gets a higher one. After any error, including
 * `ARTILLERY_TIMED_OUT` and `ARTILLERY_CANCELLED`, the caller neither waits for the lock nor holds it. */
artillery_call artillery_lock(artillery_node* node, artillery_bytes key, artillery_bytes value,
                              const artillery_options* options);

/** Like `artillery_lock`, but takes only a free lock, ahead of any waiters. If the object exists, the call succeeds
 * with `applied` and `session` of 0. */
artillery_call artillery_try_lock(artillery_node* node, artillery_bytes key, artillery_bytes value,
                                  const artillery_options* options);

/** Waits until a session or lock is lost or closed. Sets `loss`. If a lock cannot be renewed, the call completes
 * `grace_ms` before another can hold it. Stop the work, also after an error, and only then close the lock.
 * Cancellation ends only the wait. */
artillery_call artillery_session_lost(artillery_node* node, artillery_session session,
                                      const artillery_options* options);

/** Returns the time for which the chain does not let the session expire, or a negative status. Each renewal extends
 * it. It is 0 once the session has ended. It does not show whether a lock's object was changed. Does not wait. */
int64_t artillery_session_left_ms(artillery_node* node, artillery_session session);

/** Closes a session, which erases its objects, or releases a lock. It never releases the lock of a later holder. Sets
 * `applied`: 0 if the session or lock is known to have been lost or closed before. After `ARTILLERY_OUTCOME_UNKNOWN`,
 * the node keeps trying until the session expires. Cancellation has no effect.
 *
 * To abandon a call that opens a session or lock, pass the call's number. Whatever its result, nothing stays open. */
artillery_call artillery_session_close(artillery_node* node, artillery_session session,
                                       const artillery_options* options);

/* ---- members and events ---- */

/** Returns a result with `members`: all known members, including this node once it has started. Never returns NULL. */
const artillery_result* artillery_members(artillery_node* node);

/** Collects the problems of this node and of the other members. Sets `findings`. It takes at most about 750 ms, and
 * ignores timeout and cancellation. A node that still starts reports the code "not_running". */
artillery_call artillery_health(artillery_node* node, const artillery_options* options);

/** Adds "address:port" or "host:port" of another node, through which this node joins the cluster. Returns a status. */
int artillery_add_seed(artillery_node* node, const char* seed);

/** Replaces all tags of this node. The other members then report `ARTILLERY_EVENT_UPDATED`. Completes when the node
 * has accepted the tags; `artillery_members` shows them shortly afterwards. Fails with `ARTILLERY_TOO_LARGE`, or with
 * `ARTILLERY_INVALID_ARGUMENT` for a reserved key. */
artillery_call artillery_set_tags(artillery_node* node, const artillery_tag* tags, size_t tag_count,
                                  const artillery_options* options);

/** Waits for the next event. Sets `event`. The node queues `events_max` events, and as many messages, whose senders
 * wait if there are more. Cancellation loses no event. */
artillery_call artillery_next_event(artillery_node* node, const artillery_options* options);

/** Waits for the next line of the node's log. Sets `event`. The node keeps the last 1,024 lines, which can be fetched
 * even after `artillery_node_stop`. The library itself prints nothing. */
artillery_call artillery_next_log(artillery_node* node, const artillery_options* options);

/** Sends an event to all other members, each of which receives it at most once. Completes when it is queued. A topic
 * has 1 to 64 bytes, and does not begin with "artillery.". A payload has at most 1 MiB. */
artillery_call artillery_broadcast(artillery_node* node, artillery_bytes topic, artillery_bytes payload,
                                   const artillery_options* options);

/** Like `artillery_broadcast`, but only members with all of these tags receive the event. Others may carry it. */
artillery_call artillery_broadcast_to(artillery_node* node, const artillery_tag* tags, size_t tag_count,
                                      artillery_bytes topic, artillery_bytes payload, const artillery_options* options);

/** Sends a message to the member with this id. Completes when the message is in the member's queue of events, where it
 * stays until it is read. Fails with `ARTILLERY_BUSY` if that queue stays full; the message has then not arrived. */
artillery_call artillery_send(artillery_node* node, const char* member_id, artillery_bytes topic,
                              artillery_bytes payload, const artillery_options* options);

/* ---- shared state ---- */
/* Each member writes its own map, and has copies of all others. These functions need no chain and no other member. A
 * key has 1 to 256 bytes, and a value at most 256 KiB. The reads do not wait, and never return NULL. Their `owner` is
 * the id of a member, or NULL for this node. docs/embedding/shared-state.md explains the guarantees. */

/** Sets a key of this node's map. Completes when reads at this node return it. With `directory`, it is then on disk.
 * With `ttl_ms`, each member removes the key after that time, also if this node has failed. A later write of the key
 * replaces or removes its expiry. Options with a condition or a session are refused. */
artillery_call artillery_state_put(artillery_node* node, artillery_bytes key, artillery_bytes value,
                                   const artillery_options* options);

/** Erases a key, and completes like `artillery_state_put`. An absent key is no error. */
artillery_call artillery_state_erase(artillery_node* node, artillery_bytes key, const artillery_options* options);

/** Changes several keys as one, and completes like `artillery_state_put`. There may be 65,536 steps. Each is an
 * `ARTILLERY_STEP_PUT` with the `number` 0, or an `ARTILLERY_STEP_ERASE`. The last step for a key counts. */
artillery_call artillery_state_write(artillery_node* node, const artillery_step* steps, size_t count,
                                     const artillery_options* options);

/** Returns a result with `found` and `value`. An absent key or map is no error. */
const artillery_result* artillery_state_get(artillery_node* node, const char* owner, artillery_bytes key);

/** Returns a result with `maps`: all maps, sorted by owner, each with the entries whose keys begin with `prefix`. */
const artillery_result* artillery_state_maps(artillery_node* node, artillery_bytes prefix);

/** Like `artillery_state_maps` for one owner. `count` is 0 if this node has no map of it. */
const artillery_result* artillery_state_map_of(artillery_node* node, const char* owner, artillery_bytes prefix);

/** The number of a subscription (positive), or an `artillery_status` (negative). */
typedef int64_t artillery_subscription;

/** Follows the keys that begin with `prefix` in all maps. Returns `ARTILLERY_BUSY` if the node has 1,024 subscriptions.
 * A subscription has no queue: a slow reader receives several writes of an owner as one update. */
artillery_subscription artillery_state_subscribe(artillery_node* node, artillery_bytes prefix);

/** Waits for the next update: first what exists, then each difference. Sets `maps` to one map, whose `entries` are the
 * changes since its last update. There are none if only its state, status, name or generation has changed.
 * Cancellation loses no update. After `ARTILLERY_NO_MEMORY`, subscribe again. */
artillery_call artillery_state_next(artillery_node* node, artillery_subscription subscription,
                                    const artillery_options* options);

/** Ends a subscription, as the node's end does. Its waiting and later calls get `ARTILLERY_CANCELLED`. Repeated calls
 * are allowed. Returns a status. */
int artillery_state_unsubscribe(artillery_node* node, artillery_subscription subscription);

/* ---- owners of a key ---- */

/** Use the same options at every node. A NULL pointer, or all zeros, means the defaults. */
typedef struct artillery_owner_options {
  const artillery_tag* tags; /**< only members with all of these tags own keys */
  size_t tag_count;          /**< length of `tags` */
  const char* weight_tag;    /**< name of the tag with a member's weight (NULL: "weight"; "": equal weights) */
  const char* zone_tag;      /**< name of the tag with a member's zone (NULL: "zone"; "": no zones) */
} artillery_owner_options;

/** Returns a result with `members`: the first `count` owners of a key among the present members. There are fewer, or
 * none, if fewer members match. Each side of a split network has its own owners. Never returns NULL. */
const artillery_result* artillery_owners(artillery_node* node, artillery_bytes key, size_t count,
                                         const artillery_owner_options* options);

/** Waits until `artillery_owners` may have other results. Sets `revision`. Pass 0 at first, and then the last revision:
 * the call completes as soon as the node's revision differs from `seen`. */
artillery_call artillery_owners_changed(artillery_node* node, uint64_t seen, const artillery_options* options);

#ifdef __cplusplus
}
#endif

#endif
