#include "wire/profile/npz.hpp"

#include <memory>
#include <string>
#include <utility>

#include <zip.h>

#include "wire/base/json_nearest.hpp"
#include "wire/profile/npy.hpp"

namespace dynaplan::wire {

namespace {

struct Discard {
    void operator()(zip_t* archive) const { zip_discard(archive); }
    void operator()(zip_file_t* file) const { zip_fclose(file); }
};
using Archive = std::unique_ptr<zip_t, Discard>;
using MemberFile = std::unique_ptr<zip_file_t, Discard>;

std::string text_of(zip_error_t& error) {
    std::string text = zip_error_strerror(&error);
    zip_error_fini(&error);
    return text;
}

Result<Archive> open(std::string_view bytes) {
    zip_error_t error;
    zip_error_init(&error);
    zip_source_t* const source = zip_source_buffer_create(bytes.data(), bytes.size(), 0, &error);
    if (source == nullptr) return failure("cannot be read: " + text_of(error));
    Archive archive{zip_open_from_source(source, ZIP_RDONLY, &error)};
    if (!archive) {
        zip_source_free(source);
        return failure("is not an NPZ file: " + text_of(error));
    }
    zip_error_fini(&error);
    return archive;
}

// The unpacked member. One byte more than announced is asked for: at its end libzip compares the checksum.
Result<std::string> unpack(zip_t* archive, std::uint64_t index, std::uint64_t size) {
    const MemberFile file{zip_fopen_index(archive, index, 0)};
    if (!file) return failure(std::string{"cannot be decompressed: "} + zip_strerror(archive));
    std::string bytes(size + 1, '\0');
    std::uint64_t used = 0;
    while (used <= size) {
        const zip_int64_t n = zip_fread(file.get(), bytes.data() + used, bytes.size() - used);
        if (n < 0) return failure(std::string{"cannot be decompressed: "} + zip_file_strerror(file.get()));
        if (n == 0) break;
        used += static_cast<std::uint64_t>(n);
    }
    if (used != size) return failure("does not decompress to its declared size");
    bytes.resize(size);
    return bytes;
}

}  // namespace

Result<std::vector<NamedArray>> read_npz(std::string_view bytes, const NpzLimits& limits) {
    const Result<Archive> archive = open(bytes);
    if (!archive) return tl::unexpected{archive.error()};
    const auto members = static_cast<std::uint64_t>(zip_get_num_entries(archive->get(), 0));
    if (members == 0) return failure("is not an NPZ file: the archive is empty");
    if (members > limits.members)
        return failure("has " + std::to_string(members) + " members (limit " +
                       std::to_string(limits.members) + ")");
    std::vector<NamedArray> arrays;
    std::uint64_t total = 0;
    for (std::uint64_t i = 0; i < members; ++i) {
        zip_stat_t about;
        zip_stat_init(&about);
        constexpr zip_uint64_t needed = ZIP_STAT_NAME | ZIP_STAT_SIZE;
        if (zip_stat_index(archive->get(), i, 0, &about) != 0 || (about.valid & needed) != needed)
            return failure("member " + std::to_string(i) + " has no name or no size");
        const std::string member = about.name;
        const auto refused = [&](const std::string& what) {
            return failure("member " + in_quotes(member) + ' ' + what);
        };
        constexpr std::string_view ending = ".npy";
        if (!member.ends_with(ending)) return refused("is not an NPY array");
        std::string name = member.substr(0, member.size() - ending.size());
        if (find_array(arrays, name) != nullptr) return refused("is duplicated");
        if (about.size > limits.member_bytes || total + about.size > limits.total_bytes)
            return refused("decompresses to " + std::to_string(about.size) +
                           " bytes, which exceeds the profile size limit");
        total += about.size;
        auto array = unpack(archive->get(), i, about.size).and_then(read_npy);
        if (!array) return refused(array.error().message);
        array->name = std::move(name);
        arrays.push_back(std::move(*array));
    }
    return arrays;
}

}  // namespace dynaplan::wire
