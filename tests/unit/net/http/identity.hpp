// Certificates of the tests' own making.
#pragma once

#include <string>

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace dynaplan::net::testing {

struct Identity {
    std::string certificate;
    std::string key;
};

inline std::string text_of(BIO* bio) {
    char* data = nullptr;
    const long size = BIO_get_mem_data(bio, &data);
    std::string text{data, static_cast<std::size_t>(size)};
    BIO_free(bio);
    return text;
}

// Valid for an hour, with one extension. Without an issuer, it is self-signed.
inline Identity make_certificate(const std::string& common_name, int extension_id, const std::string& value,
                                 const Identity* issuer) {
    EVP_PKEY* key = EVP_EC_gen("P-256");
    X509* certificate = X509_new();
    X509_set_version(certificate, 2);
    ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1);
    X509_gmtime_adj(X509_getm_notBefore(certificate), -60);
    X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
    X509_set_pubkey(certificate, key);
    X509_NAME* name = X509_get_subject_name(certificate);
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1, 0);
    X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, nullptr, extension_id, value.c_str());
    X509_add_ext(certificate, extension, -1);
    X509_EXTENSION_free(extension);
    if (issuer == nullptr) {
        X509_set_issuer_name(certificate, name);
        X509_sign(certificate, key, EVP_sha256());
    } else {
        const std::string pem = issuer->certificate + issuer->key;
        BIO* in = BIO_new_mem_buf(pem.c_str(), -1);
        X509* signer = PEM_read_bio_X509(in, nullptr, nullptr, nullptr);
        EVP_PKEY* signer_key = PEM_read_bio_PrivateKey(in, nullptr, nullptr, nullptr);
        X509_set_issuer_name(certificate, X509_get_subject_name(signer));
        X509_sign(certificate, signer_key, EVP_sha256());
        EVP_PKEY_free(signer_key);
        X509_free(signer);
        BIO_free(in);
    }
    BIO* certificate_out = BIO_new(BIO_s_mem());
    PEM_write_bio_X509(certificate_out, certificate);
    BIO* key_out = BIO_new(BIO_s_mem());
    PEM_write_bio_PrivateKey(key_out, key, nullptr, nullptr, 0, nullptr, nullptr);
    X509_free(certificate);
    EVP_PKEY_free(key);
    return {text_of(certificate_out), text_of(key_out)};
}

inline Identity make_identity(const std::string& alternative_name, const Identity* issuer = nullptr) {
    return make_certificate("test", NID_subject_alt_name, alternative_name, issuer);
}

inline Identity make_authority(const std::string& name, const Identity* issuer = nullptr) {
    return make_certificate(name, NID_basic_constraints, "critical,CA:TRUE", issuer);
}

}  // namespace dynaplan::net::testing
