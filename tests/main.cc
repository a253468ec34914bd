// The main function of every test program. With --plant=NAME all tests run with that fault of
// storage/mutation.h, so that `make sim-mutations` can see one of them fail.
#include <algorithm>
#include <iostream>
#include <string_view>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/mutation.h"

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  constexpr std::string_view kPlant = "--plant=";
  if (argc > 1 && std::string_view(argv[1]).starts_with(kPlant)) {
    const auto& names = cartwheel::kMutationNames;
    const auto* const name = std::ranges::find(names, std::string_view(argv[1] + kPlant.size()));
    if (!cartwheel::kHasMutations || name == names.end()) {
      std::cerr << argv[1] << ": this build has no such fault\n";
      return 2;
    }
    Plant(static_cast<cartwheel::Mutation>(name - names.begin()));
  }
  return RUN_ALL_TESTS();
}
