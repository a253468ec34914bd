// What the operator has said with DYN.IMPORT CUTOVER.
#pragma once

namespace cartwheel::server {

struct CutoverOptions {
  bool fences = true;  // otherwise the operator has stopped the writers
  bool brings_users = false;
  bool accepts_left_out = false;
};

}  // namespace cartwheel::server
