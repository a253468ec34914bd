// MEMORY: what the process holds, in Redis's fields as far as they mean something here.
#include <string>
#include <string_view>

#include "cluster/replica/replica.h"
#include "server/client/clients.h"
#include "server/config/config.h"
#include "server/table/handlers.h"
#include "server/table/reply_fields.h"
#include "server/text/info_text.h"
#include "server/text/process.h"
#include "server/text/process_usage.h"

namespace cartwheel::server {
namespace {

struct Figures {
  ProcessUsage process;
  uint64_t dataset = 0;
  uint64_t clients = 0;
  uint64_t keys = 0;

  uint64_t used() const { return process.private_bytes; }
  uint64_t overhead() const { return used() > dataset ? used() - dataset : 0; }
};

Figures Measure(const Config& config, cluster::Replica& replica, Clients& clients) {
  Figures figures{.process = ReadProcessUsage(), .dataset = replica.memory_bytes()};
  for (const auto& [id, session] : clients.all()) {
    figures.clients +=
        sizeof(Session) + session->input.capacity() + session->replies.output().capacity();
  }
  for (int db = 0; db < config.databases; ++db) {
    figures.keys += replica.counts(static_cast<cluster::Database>(db)).keys;
  }
  return figures;
}

}  // namespace

void MemoryStats(CommandContext& context, const Config& config, cluster::Replica& replica,
                 Clients& clients) {
  const Figures figures = Measure(config, replica, clients);
  const ProcessUsage& process = figures.process;
  resp::ReplyWriter& reply = context.reply;
  reply.Map(18);
  AddInteger(reply, "peak.allocated", process.peak_private_bytes);
  AddInteger(reply, "total.allocated", figures.used());
  AddInteger(reply, "startup.allocated", 0);
  AddInteger(reply, "replication.backlog", 0);
  AddInteger(reply, "clients.slaves", 0);
  AddInteger(reply, "clients.normal", figures.clients);
  AddInteger(reply, "cluster.links", 0);
  AddInteger(reply, "aof.buffer", 0);
  AddInteger(reply, "lua.caches", 0);
  AddInteger(reply, "functions.caches", 0);
  AddInteger(reply, "overhead.total", figures.overhead());
  AddInteger(reply, "keys.count", figures.keys);
  AddInteger(reply, "keys.bytes-per-key", figures.keys == 0 ? 0 : figures.dataset / figures.keys);
  AddInteger(reply, "dataset.bytes", figures.dataset);
  AddDouble(reply, "dataset.percentage", 100 * Ratio(figures.dataset, figures.used()));
  AddDouble(reply, "peak.percentage", 100 * Ratio(figures.used(), process.peak_private_bytes));
  AddDouble(reply, "fragmentation", Ratio(process.resident_bytes, figures.used()));
  AddInteger(reply, "fragmentation.bytes", process.resident_bytes - figures.used());
}

void MemoryDoctor(CommandContext& context, const Config& config, cluster::Replica& replica,
                  Clients& clients) {
  const Figures figures = Measure(config, replica, clients);
  context.reply.Verbatim(
      "The process holds " + FormatBytes(figures.used()) + " of memory, with mapped files " +
          FormatBytes(figures.process.resident_bytes) + ", at its peak " +
          FormatBytes(figures.process.peak_private_bytes) + ". The store holds " +
          FormatBytes(figures.dataset) + " of it for " + std::to_string(figures.keys) +
          " keys, clients " + FormatBytes(figures.clients) + ".\n",
      "txt");
}

void MemoryPurge(CommandContext& context) {
  ReturnFreedMemory();
  context.reply.Ok();
}

}  // namespace cartwheel::server
