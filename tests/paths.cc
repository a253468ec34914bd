#include "tests/paths.h"

namespace cartwheel {

const char* const kTestsDirectory = CARTWHEEL_TESTS_DIR;
const char* const kServerProgram = CARTWHEEL_SERVER;

}  // namespace cartwheel
