#pragma once

#include <string_view>

/// Methods and field numbers of etcd's v3 API (etcdserverpb/rpc.proto).
namespace tool::bench::etcd_api {

inline constexpr std::string_view range = "/etcdserverpb.KV/Range";
inline constexpr std::string_view put = "/etcdserverpb.KV/Put";
inline constexpr std::string_view delete_range = "/etcdserverpb.KV/DeleteRange";
inline constexpr std::string_view status = "/etcdserverpb.Maintenance/Status";
inline constexpr std::string_view member_list = "/etcdserverpb.Cluster/MemberList";

inline constexpr unsigned request_key = 1;  ///< of Range, Put and DeleteRange
inline constexpr unsigned put_value = 2;
inline constexpr unsigned range_end = 2;
inline constexpr unsigned range_limit = 3;
inline constexpr unsigned range_serializable = 7;

inline constexpr unsigned response_header = 1;
inline constexpr unsigned header_cluster_id = 1;
inline constexpr unsigned header_member_id = 2;
inline constexpr unsigned range_kvs = 2;
inline constexpr unsigned status_version = 2;
inline constexpr unsigned status_leader = 4;
inline constexpr unsigned status_size_in_use = 9;
inline constexpr unsigned status_is_learner = 10;
inline constexpr unsigned status_size_quota = 12;  ///< only in newer versions
inline constexpr unsigned member_list_members = 2;
inline constexpr unsigned member_is_learner = 5;

}  // namespace tool::bench::etcd_api
