#include "cluster/replica/promises.h"

#include <string>
#include <string_view>

#include "cluster/base/byte_fields.h"
#include "cluster/base/encoding.h"
#include "cluster/record/record_checksum.h"
#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

constexpr std::string_view kPromisePrefix = "term";

std::string EncodePromise(std::string_view key, Term term) {
  std::string bytes;
  ByteWriter(bytes).U64(term);
  ByteWriter(bytes).Little<kChecksumBytes>(RecordChecksum(key, bytes));
  return bytes;
}

}  // namespace

std::vector<Partition> Promises::Load() {
  std::vector<Partition> damaged;
  const auto cursor = engine_.NewCursor(storage::Keyspace::kMeta);
  for (cursor->Seek(kPromisePrefix); cursor->Valid() && cursor->key().starts_with(kPromisePrefix);
       cursor->Next()) {
    ByteReader key(cursor->key().substr(kPromisePrefix.size()));
    const auto partition = static_cast<Partition>(key.Little<2>());
    if (!key.ok() || partition >= kPartitions) continue;
    has_any_ = true;
    const Term term = ByteReader(cursor->value()).U64();
    if (term <= kMaxTerm && cursor->value() == EncodePromise(cursor->key(), term)) {
      promised_[partition] = term;
    } else {
      damaged.push_back(partition);
      unstored_.insert(partition);
    }
  }
  return damaged;
}

void Promises::Promise(Partition partition, Term term) {
  if (term <= promised(partition)) return;
  has_any_ = true;
  promised_[partition] = term;

  unstored_.insert(partition);
}

bool Promises::HasNumbersLeft(Partition partition, Term term) const {
  constexpr DecisionNumber kHalf = DecisionNumber{1} << (kDecisionBits - 1);
  return term >= promised(partition) &&
         (drawn(partition) != term || (next_[partition] & kHalf) == 0);
}

DecisionNumber Promises::Draw(Partition partition, Term term) {
  storage::Check(term != kNoTerm && term >= promised(partition), "numbers grow");
  Promise(partition, term);
  if (drawn(partition) != term) next_[partition] = term << kDecisionBits;
  return next_[partition]++;
}

// Terms are stored on a full disk too, because decisions that free space, such as GETDEL and LPOP,
// need a term.
void Promises::Stage() {
  for (const Partition partition : unstored_) {
    std::string key(kPromisePrefix);
    ByteWriter(key).Little<2>(partition);
    engine_.PutRemains(storage::Keyspace::kMeta, key, EncodePromise(key, promised_[partition]));
  }
}

}  // namespace cartwheel::cluster
