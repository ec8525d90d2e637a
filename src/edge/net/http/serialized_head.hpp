// The start line and header fields of a request or response, as sent on the wire.
#pragma once

#include <cstddef>
#include <string>

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/serializer.hpp>

namespace dynaplan::net {

template <bool is_request>
std::string serialized_head(
    const boost::beast::http::message<is_request, boost::beast::http::empty_body>& head) {
    std::string bytes;
    boost::beast::http::serializer<is_request, boost::beast::http::empty_body> serializer{head};
    boost::beast::error_code error;
    while (!serializer.is_done() && !error) {
        std::size_t size = 0;
        serializer.next(error, [&](boost::beast::error_code&, const auto& buffers) {
            for (auto at = boost::asio::buffer_sequence_begin(buffers);
                 at != boost::asio::buffer_sequence_end(buffers); ++at) {
                const boost::asio::const_buffer piece{*at};
                bytes.append(static_cast<const char*>(piece.data()), piece.size());
                size += piece.size();
            }
        });
        serializer.consume(size);
    }
    return bytes;
}

}  // namespace dynaplan::net
