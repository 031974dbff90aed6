#pragma once

/// @file
/// Lists all deprecated names. They stay valid, and cause no warning. Each is declared in the header that always had
/// it, so a program need not include this one.
///
///     Deprecated                                               Use instead
///     none() of endpoint, node_id, version and session_token   is_none()
///     errc::other_genesis                                      errc::genesis_mismatch
///     async_feed_seeds                                         async_forward_seeds
///     async_feed_hints                                         async_forward_hints
///     give_hint                                                forward_hint
///     async_back_up(node, ...)                                 node::async_back_up
///     use_key(node, ...)                                       node::use_key
///     retire_key(node, ...)                                    node::retire_key
///     disregard_other_keys(node), before forcing a chain       force_options::ignore_other_keys
///     disregard_other_keys(node), before restarting a chain    call_options::ignore_other_keys
///     replication::consistency::within                         bounded_time
///     replication::consistency::lacking                        bounded_records
///     replication::consistency::any                            eventual
///     replication::local_read::outcome::ask                    inconclusive
///     replication::event::kind::displaced                      replaced
///     replication::tail_state::gated                           waiting_for_leases
///     replication::replica::stay                               cancel_retire
///     replication::voter_place                                 voter_address
///     sim::happening                                           trace_event
///     sim::world::mend, sim::trace_event::kind::mend           uncut
///     sim::world::clog, sim::trace_event::kind::clog           hold
///     sim::world::unclog, sim::trace_event::kind::unclog       release
