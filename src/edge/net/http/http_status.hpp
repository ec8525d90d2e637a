// HTTP status codes.
#pragma once

namespace dynaplan::net::http_status {

inline constexpr unsigned ok = 200;
inline constexpr unsigned accepted = 202;
inline constexpr unsigned no_content = 204;
inline constexpr unsigned bad_request = 400;
inline constexpr unsigned unauthorized = 401;
inline constexpr unsigned forbidden = 403;
inline constexpr unsigned not_found = 404;
inline constexpr unsigned method_not_allowed = 405;
inline constexpr unsigned conflict = 409;
inline constexpr unsigned gone = 410;
inline constexpr unsigned content_too_large = 413;
inline constexpr unsigned unprocessable = 422;
inline constexpr unsigned too_many_requests = 429;
inline constexpr unsigned not_implemented = 501;
inline constexpr unsigned unavailable = 503;

}  // namespace dynaplan::net::http_status
