// Where the files of this checkout and build lie.
#pragma once

namespace cartwheel {

extern const char* const kTestsDirectory;
extern const char* const kServerProgram;

}  // namespace cartwheel
