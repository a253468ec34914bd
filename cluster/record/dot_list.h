// A short list of dots. Most lists have one dot, and up to two need no allocation.
#pragma once

#include <boost/container/small_vector.hpp>

#include "cluster/record/dot.h"

namespace cartwheel::cluster {

using DotList = boost::container::small_vector<Dot, 2>;

}  // namespace cartwheel::cluster
