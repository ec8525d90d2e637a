// A journal segment as one range of bytes, of which only the part being read is resident.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "app/input/files.hpp"

namespace dynaplan::app {

class MappedSegment {
public:
    // Reads what cannot be mapped, such as a pipe, into memory. If a mapped file becomes unreadable, the
    // process exits with a message, so this is not for `serve`.
    static Result<MappedSegment> open(InputFile&);

    [[nodiscard]] std::string_view bytes() const {
        return map_ ? std::string_view{map_.get(), size_} : std::string_view{copy_};
    }
    // Evicts the bytes before `offset`. They stay readable.
    void release(std::size_t offset);
    // The same for all bytes, so that they can be read again from the start.
    void release_all();

private:
    std::shared_ptr<char> map_;
    std::size_t size_ = 0;
    std::size_t released_ = 0;
    std::string copy_;
};

}  // namespace dynaplan::app
