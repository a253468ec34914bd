// The console: its files, which are part of the program, and the state of the cluster as JSON.
#pragma once

#include <string>
#include <string_view>

#include "server/text/now.h"
#include "server/watch/long_work.h"

namespace cartwheel::server {

extern const std::string_view kPageHtml;
extern const std::string_view kPageCss;
extern const std::string_view kPageJs;
extern const std::string_view kChartJs;
extern const std::string_view kShowJs;

// `with_keys`: the reader may see the names of keys with siblings.
std::string StatusJson(const Parts& parts, const LongWork& work, bool with_keys, Now now);

}  // namespace cartwheel::server
