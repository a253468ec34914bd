#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

const cluster::Seen* CoordinatedCall::SeenOf(size_t key) const {
  if (options.session != nullptr) return options.session->Find(request.keys[key]);
  if (seen == nullptr) return nullptr;
  const cluster::Seen* const named = seen->Find(request.keys[key]);
  return named == nullptr && key == 0 && !seen->of_only_key.empty() ? &seen->of_only_key : named;
}

CoordinatedCall& CallTable::Add(const Origin& origin, const Command& command, Args args,
                                const CallOptions& options) {
  if (spares_.empty()) spares_.push_back(std::make_unique<CoordinatedCall>());
  CoordinatedCall& call = *calls_.emplace(next_id_, std::move(spares_.back())).first->second;
  spares_.pop_back();
  call.id = next_id_++;
  call.command = &command;
  call.options = options;
  call.result.origin = origin;
  call.kept.Assign(args, options.request);
  call.kept.List(call.args);
  return call;
}

void CallTable::Remove(CoordinatedCall& call) {
  constexpr size_t kMostSpares = 64;
  constexpr size_t kMostSpareBytes = 16UL << 10;
  if (running_block_ == &call) running_block_ = nullptr;
  const auto found = calls_.find(call.id);
  std::unique_ptr<CoordinatedCall> ended = std::move(found->second);
  calls_.erase(found);
  const size_t bytes = call.kept.bytes() + call.args.size() * sizeof(call.args[0]) +
                       call.request.keys.size() * sizeof(cluster::KeyRef);
  if (spares_.size() == kMostSpares || bytes > kMostSpareBytes) return;
  static_cast<CallProgress&>(call) = {};
  call.kept.ReleaseRequest();
  call.request.keys.clear();
  call.request.more_keys.clear();
  call.partitions.clear();
  call.request.operation = {};
  spares_.push_back(std::move(ended));
}

}  // namespace cartwheel::server
