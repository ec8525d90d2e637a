// Credentials as NATS's own tools make them, for tests: an operator who signs an account, an account that
// signs users, each by an Ed25519 key of its own (JSON web tokens of version 2, signed `ed25519-nkey`).
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <doctest/doctest.h>
#include <openssl/evp.h>
#include <nlohmann/json.hpp>

namespace dynaplan::bus::testing {

using Json = nlohmann::ordered_json;

// Bytes as letters of `bits` bits each, without padding: 5 for the base32 of keys, 6 for the base64url of
// tokens.
inline std::string in_letters(std::string_view bytes, unsigned bits) {
    const std::string_view alphabet = bits == 5 ? "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"
                                                : "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                                  "0123456789-_";
    std::string text;
    for (std::size_t at = 0; at < bytes.size() * 8; at += bits) {
        std::size_t value = 0;
        for (std::size_t i = at; i < at + bits; ++i) {
            const bool one =
                i / 8 < bytes.size() && ((static_cast<unsigned char>(bytes[i / 8]) >> (7 - i % 8)) & 1);
            value = value * 2 + (one ? 1 : 0);
        }
        text += alphabet[value];
    }
    return text;
}

// One of NATS's identities: `kind` is the letter that its public key begins with, O, A or U.
class NatsIdentity {
public:
    explicit NatsIdentity(char kind) : kind_{kind} {
        EVP_PKEY* made = nullptr;
        const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> context{
            EVP_PKEY_CTX_new_id(EVP_PKEY_ED25519, nullptr), &EVP_PKEY_CTX_free};
        REQUIRE(EVP_PKEY_keygen_init(context.get()) == 1);
        REQUIRE(EVP_PKEY_keygen(context.get(), &made) == 1);
        key_.reset(made);
    }
    [[nodiscard]] std::string public_key() const {
        return checked(std::string(1, static_cast<char>(number() << 3U)) + raw(&EVP_PKEY_get_raw_public_key));
    }
    // "SU...", the secret that goes into a credentials file.
    [[nodiscard]] std::string seed() const {
        constexpr unsigned s = 'S' - 'A';
        const std::string kinds{static_cast<char>((s << 3U) | (number() >> 2U)),
                                static_cast<char>((number() & 3U) << 6U)};
        return checked(kinds + raw(&EVP_PKEY_get_raw_private_key));
    }
    // A token about `subject`, which this identity signs.
    [[nodiscard]] std::string token(const NatsIdentity& subject, Json about,
                                    std::optional<std::int64_t> expires = std::nullopt) const {
        about["version"] = 2;
        Json claims{{"jti", "TEST"},
                    {"iat", 1'700'000'000},
                    {"iss", public_key()},
                    {"name", "test"},
                    {"sub", subject.public_key()}};
        if (expires) claims["exp"] = *expires;
        claims["nats"] = std::move(about);
        const std::string text =
            in_letters(R"({"typ":"JWT","alg":"ed25519-nkey"})", 6) + '.' + in_letters(claims.dump(), 6);
        return text + '.' + in_letters(signature(text), 6);
    }

private:
    using Read = int (*)(const EVP_PKEY*, unsigned char*, std::size_t*);

    [[nodiscard]] unsigned number() const { return static_cast<unsigned>(kind_ - 'A'); }
    [[nodiscard]] std::string raw(Read read) const {
        std::array<unsigned char, 32> bytes{};
        std::size_t size = bytes.size();
        REQUIRE(read(key_.get(), bytes.data(), &size) == 1);
        return {bytes.begin(), bytes.end()};
    }
    [[nodiscard]] std::string signature(const std::string& text) const {
        std::array<unsigned char, 64> bytes{};
        std::size_t size = bytes.size();
        const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context{EVP_MD_CTX_new(),
                                                                              &EVP_MD_CTX_free};
        REQUIRE(EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key_.get()) == 1);
        REQUIRE(EVP_DigestSign(context.get(), bytes.data(), &size,
                               reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1);
        return {bytes.begin(), bytes.end()};
    }
    // With its CRC-16 (XMODEM) behind it, the lower byte first.
    static std::string checked(std::string bytes) {
        unsigned crc = 0;
        for (const char c : bytes) {
            crc ^= static_cast<unsigned>(static_cast<unsigned char>(c)) << 8U;
            for (int bit = 0; bit < 8; ++bit) crc = (crc << 1U) ^ ((crc & 0x8000U) != 0 ? 0x11021U : 0U);
        }
        bytes += static_cast<char>(crc & 0xffU);
        bytes += static_cast<char>(crc >> 8U);
        return in_letters(bytes, 5);
    }

    char kind_;
    std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key_{nullptr, &EVP_PKEY_free};
};

// An operator with one account: what a server has to know, and credentials for users of the account.
class NatsIssuer {
public:
    [[nodiscard]] std::string configuration() const {
        const Json account{{"type", "account"},
                           {"limits",
                            {{"subs", -1},
                             {"data", -1},
                             {"payload", -1},
                             {"imports", -1},
                             {"exports", -1},
                             {"wildcards", true},
                             {"conn", -1},
                             {"leaf", -1}}}};
        return "operator: \"" + operator_.token(operator_, {{"type", "operator"}}) +
               "\"\nresolver: MEMORY\nresolver_preload: {\n  " + account_.public_key() + ": \"" +
               operator_.token(account_, account) + "\"\n}\n";
    }
    // The text of a credentials file. `expires`: Unix time in seconds.
    [[nodiscard]] std::string credentials(std::optional<std::int64_t> expires = std::nullopt) const {
        const NatsIdentity user{'U'};
        const Json about{{"type", "user"}, {"pub", Json::object()}, {"sub", Json::object()}, {"subs", -1},
                         {"data", -1},     {"payload", -1}};
        return "-----BEGIN NATS USER JWT-----\n" + account_.token(user, about, expires) +
               "\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n" + user.seed() +
               "\n------END USER NKEY SEED------\n";
    }

private:
    NatsIdentity operator_{'O'};
    NatsIdentity account_{'A'};
};

}  // namespace dynaplan::bus::testing
