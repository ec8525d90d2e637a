#include "net/base64.hpp"

#include <openssl/evp.h>

namespace dynaplan::net {

namespace {

int convert(decltype(::EVP_EncodeBlock) block, std::string_view in, std::string& out) {
    return block(reinterpret_cast<unsigned char*>(out.data()),
                 reinterpret_cast<const unsigned char*>(in.data()), static_cast<int>(in.size()));
}

}  // namespace

std::string base64_encode(std::string_view bytes) {
    std::string out((bytes.size() + 2) / 3 * 4 + 1, '\0');  // OpenSSL writes a terminator
    out.resize(static_cast<std::size_t>(convert(::EVP_EncodeBlock, bytes, out)));
    return out;
}

std::optional<std::string> base64_decode(std::string_view text) {
    if (text.empty()) return std::string{};
    std::string out(text.size() / 4 * 3, '\0');
    if (text.size() % 4 != 0 || convert(::EVP_DecodeBlock, text, out) != std::ssize(out)) return std::nullopt;
    // OpenSSL decodes the padding as zeros.
    out.resize(out.size() - (text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0));
    return out;
}

}  // namespace dynaplan::net
