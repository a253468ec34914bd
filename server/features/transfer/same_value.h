// Whether two payloads of DUMP hold the same value, in whichever forms.
//
// What a replica of Redis need not have alike is left aside: the stored estimate of a HyperLogLog,
// and the times and counts of a stream's deliveries.
#pragma once

#include <string_view>

namespace cartwheel::server {

bool HoldSameValue(std::string_view one, std::string_view other);

}  // namespace cartwheel::server
