#include "wire/trace/json_splitter.hpp"

#include "wire/trace/request_columns.hpp"

namespace dynaplan::wire {

bool JsonSplitter::add(std::string_view text) {
    constexpr std::size_t depth_max = 1024;
    for (const char c : text) {
        if (string_bytes_ > 0) {
            add_to_string(c);
        } else if (c == ' ' || c == '\t' || c == '\r' || c == '\n') {
            // "1 2" must not become 12.
            if (!text_.empty() && text_.back() >= '-' && text_.back() <= '9') text_ += ' ';
        } else if (c == '{' || c == '[') {
            if (open_.size() == depth_max) return false;
            if (c == '{') last_object_ = text_.size();
            open_.push_back({text_.size(), text_.size() + 1});
            text_ += c;
        } else if (open_.empty()) {
            if (c != ',') return false;
        } else if (c == '}' || c == ']') {
            close(c);
        } else if (c == ',') {
            add_comma();
        } else {
            text_ += c;
            if (c == '"') string_bytes_ = 1;
        }
    }
    return true;
}

void JsonSplitter::add_to_string(char c) {
    constexpr std::size_t string_bytes_max = 256;
    if (c == '"' && !escaped_) {
        text_ += c;
        string_bytes_ = 0;
        return;
    }
    escaped_ = c == '\\' && !escaped_;
    if (string_bytes_ < string_bytes_max) text_ += c;
    if (string_bytes_ == string_bytes_max)
        text_.replace(text_.size() - string_bytes_ + 1, string_bytes_, "long text");
    ++string_bytes_;
}

void JsonSplitter::add_comma() {
    const bool full =
        in_array() && text_.back() == '}' && text_.size() - open_.back().bracket > array_bytes_max_;
    const bool scalar = !in_array() && text_.back() != '}' && text_.back() != ']';
    if (!full) text_ += ',';
    const std::size_t member = open_.back().member;
    if (scalar && text_[member] == '"') scalars_.emplace_back(member, text_.size() - member);
    open_.back().member = text_.size();
    if (full) cut();
}

void JsonSplitter::close(char bracket) {
    // People leave a comma after the last item.
    if (text_.back() == ',') text_.pop_back();
    const std::size_t start = open_.back().bracket;
    const bool has_objects = last_object_ >= start;
    open_.pop_back();
    while (!scalars_.empty() && scalars_.back().first > start) scalars_.pop_back();
    if (!has_objects && !open_.empty() && in_array()) text_.resize(start + 1);
    text_ += bracket;
    if (open_.empty()) take_(std::exchange(text_, {}));
}

// The next document starts with the open brackets, the keys between them, and the times of the open objects.
// Their other members are left out, or an object that is a record would count twice.
void JsonSplitter::cut() {
    std::string next;
    std::string closing;
    const auto scalars = std::exchange(scalars_, {});
    auto scalar = scalars.begin();
    for (std::size_t i = 0; i < open_.size(); ++i) {
        const Level level = open_[i];
        open_[i].bracket = next.size();
        next += text_[level.bracket];
        for (; scalar != scalars.end() && scalar->first < level.member; ++scalar) {
            const auto member = std::string_view{text_}.substr(scalar->first, scalar->second);
            if (!is_time_name(member.substr(1, member.find('"', 1) - 1))) continue;
            scalars_.emplace_back(next.size(), member.size());
            next += member;
        }
        open_[i].member = next.size();
        const std::size_t end = i + 1 < open_.size() ? open_[i + 1].bracket : level.member;
        next.append(text_, level.member, end - level.member);
        closing.insert(0, 1, text_[level.bracket] == '[' ? ']' : '}');
    }
    take_(std::exchange(text_, next) + closing);
    last_object_ = text_.size();
}

}  // namespace dynaplan::wire
