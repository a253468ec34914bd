// A cluster of three to seven nodes beside a lone node as its model. Commands come one at a time,
// at any node and on keys of several slots. So each has one right reply, and the model gives it.
//
// Between calm stretches come episodes: a bit changes on a disk, a cut heals link by link, a hint
// outlasts a deletion, a node dies while it renames a large collection. An error that promises that
// nothing was done is allowed then. A wrong reply never is, and in the end all nodes show what the
// model shows. That checks R5, R14, R15, P5, P10 and P13 of docs/internals/versions.md, and WATCH.
//
// In one episode three writes race, and some order of them in the model must explain their replies.
// Three nodes also run scripts on undeclared keys of any slot, while their coordinator changes.
#pragma once

#include "tests/sim/world.h"

namespace cartwheel::sim {

// Of the options the seed and the number of operations count. The seed chooses four, five or seven
// nodes, unless the options ask for three.
WorldResult RunModelWorld(const WorldOptions& options);

}  // namespace cartwheel::sim
