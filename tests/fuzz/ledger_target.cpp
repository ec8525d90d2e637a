#include "fuzz/targets.hpp"
#include "usage/ledger_record.hpp"
#include "usage/summary.hpp"
#include "wire/journal/journal_bytes.hpp"

namespace dynaplan::fuzz {

std::string try_ledger(std::string_view bytes) {
    static_cast<void>(usage::decode_record(bytes));
    std::string sealed{bytes};
    sealed.resize(usage::record_bytes - sizeof(std::uint32_t));
    wire::put_fixed(sealed, wire::crc32_of(sealed));
    const auto hour = usage::decode_record(sealed);
    if (!hour) return "";
    usage::Hours hours{{hour->index, *hour}};
    usage::Rates rates;
    rates.role.decode.need = 1.0;
    usage::record(hours, {hour->counted_until, hour->counted_until + 1.0, rates, true});
    if (usage::summarize(hours).fixed_replicas.decode.value_or(0) < 0) return "a negative fixed fleet";
    const std::string written = usage::encode_record(*hour);
    return usage::decode_record(written).map(usage::encode_record) == written ? "" : "does not read back";
}

}  // namespace dynaplan::fuzz
