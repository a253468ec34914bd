// Builds all features for a Server. A new feature is a folder here, and a few lines in this file's
// source.
#pragma once

#include <memory>

#include "server/core/server.h"

namespace cartwheel::server {

// A FeatureBuilder.
std::unique_ptr<Features> BuildFeatures(Server& server, const CoreParts& core, TurnParts& turn,
                                        Now now);

}  // namespace cartwheel::server
