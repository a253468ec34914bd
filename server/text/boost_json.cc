// The compiled part of Boost.JSON. So the build needs only the headers of Boost.
#include <boost/json/src.hpp>
