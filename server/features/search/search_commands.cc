// The FT commands.
#include <algorithm>
#include <ranges>
#include <utility>

#include "cluster/base/stored_name.h"
#include "server/execute/key_view.h"
#include "server/features/search/search.h"
#include "server/features/search/search_state.h"
#include "server/search/argument_reader.h"
#include "server/search/search_limits.h"
#include "server/table/handlers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Clients compare these texts.
constexpr std::string_view kUnknownIndex = "Unknown index name";
constexpr std::string_view kIndexExists = "Index already exists";
constexpr std::string_view kAliasExists = "Alias already exists";

// Each function that returns false or nullptr here has replied with the error.

// An index shows all its documents, so a user needs the right to all of them.
bool MayUseKeys(CommandContext& context, const IndexDefinition& index, bool writes) {
  const User* const user = context.session.user;
  const auto allows = [&](const Selector& selector) {
    return !selector.Check(context.command, context.args, 0) &&
           std::ranges::all_of(index.prefixes, [&](const std::string& it) {
             return selector.AllowsPrefix(it, writes);
           });
  };
  if (user == nullptr || user->MayDoAll() || std::ranges::any_of(user->selectors(), allows))
    return true;
  context.reply.Error(std::string("NOPERM the user may not ") +
                      (writes ? "read and write" : "read") +
                      " all keys that begin with the prefixes of this index");
  return false;
}

bool MayUseIndexes(CommandContext& context, const SearchState& state) {
  if (context.session.database != 0) {
    context.reply.Error("ERR only database 0 has indexes");
  } else if (!AllKnowSearch(state.parts.member)) {
    context.reply.Error("TRYAGAIN search works when all members run release 0.5");
  } else {
    return true;
  }
  return false;
}

void ReplyAsRepeated(CommandContext& context, std::string_view error) {
  context.command.HasTrait(kMayRepeat) ? context.reply.Ok() : context.reply.Error(error);
}

// Returns nullptr if there is no such index, or the user may not read it.
NamedIndex* IndexToUse(CommandContext& context, const SearchState& state, std::string_view name,
                       std::string_view if_unknown = {}) {
  if (!MayUseIndexes(context, state)) return nullptr;
  NamedIndex* const named = state.definitions.Resolve(name);
  if (named == nullptr)
    ReplyAsRepeated(context, if_unknown.empty() ? Cited(name) + ": no such index" : if_unknown);
  return named != nullptr && MayUseKeys(context, named->index.definition(), false) ? named
                                                                                   : nullptr;
}

bool MayBeName(CommandContext& context, std::string_view name) {
  constexpr size_t kLongestName = 400;
  if (name.size() > kLongestName)
    context.reply.Error("ERR the name of an index or alias can have at most 400 bytes");
  return name.size() <= kLongestName;
}

void SetAliasOfIndex(CommandContext& context, SearchState& state, bool replaces) {
  const std::string_view alias = context.args[1];
  const NamedIndex* const named = IndexToUse(context, state, context.args[2], kUnknownIndex);
  if (named == nullptr || !MayBeName(context, alias)) return;
  const NamedIndex* const before = state.definitions.Resolve(alias);
  if (before != nullptr && (!replaces || before->name == alias))
    return ReplyAsRepeated(context, kAliasExists);
  if (before != nullptr && !MayUseKeys(context, before->index.definition(), false)) return;
  if (before == nullptr && state.definitions.Aliases().size() >= kMostAliases)
    return context.reply.Error("ERR there can be at most 10000 aliases");
  state.definitions.SetAlias(alias, named->name, context.now);
  state.waits.ReplyOk(context);
}

void ListAliases(CommandContext& context, const SearchState& state) {
  const NamedIndex* const named = IndexToUse(context, state, context.args[1]);
  if (named == nullptr) return;
  auto aliases = state.definitions.Aliases();
  std::erase_if(aliases, [named](const auto& alias) { return alias.second != named->name; });
  context.reply.Set(aliases.size());
  for (const auto& [alias, index] : aliases) context.reply.Bulk(alias);
}

// A block's changes are in no index before it has ended.
void RunSearch(CommandContext& context, SearchState& state, SearchKind kind) {
  NamedIndex* named =
      IndexToUse(context, state, context.args[1], kind == SearchKind::kInfo ? kUnknownIndex : "");
  if (named == nullptr) return;
  const KeyView* const view = context.session.view;
  const auto is_document = [named](const cluster::KeyRef& ref) {
    return ref.database == 0 && named->index.definition().Covers(cluster::ClientNameOf(ref.key));
  };
  if (view != nullptr && view->has_changes() && std::ranges::any_of(view->keys(), is_document))
    return context.reply.Error(
        "ERR a script or transaction cannot search an index behind its own write to it");
  // Many searches of one turn go on in later ones, as a long one does.
  const int64_t most_ns = std::min(state.slice_ns, 2 * state.slice_ns - state.spent_by_commands_ns);
  Budget budget(most_ns);
  state.InSlice(budget, context.now, [&] {
    named = state.definitions.Resolve(context.args[1]);  // the feed may have made it anew
    state.calls.Begin(context, *named, kind, budget);
  });
  state.spent_by_commands_ns += most_ns - budget.left_ns();
}

OrError<std::string> ExplanationOf(const CommandContext& context, const NamedIndex& named,
                                   const Config& config) {
  const IndexDefinition& index = named.index.definition();
  return SearchRequest::Parse(context.args.subspan(2), index,
                              {.default_dialect = config.search_default_dialect})
      .transform([&index](const SearchRequest& request) { return request.query.Describe(index); });
}

}  // namespace

void FtCreate(CommandContext& context, Search& search) {
  SearchState& state = search.state();
  const std::string_view name = context.args[1];
  if (context.session.database != 0) return context.reply.Error("Cannot create index on db != 0");
  if (!MayUseIndexes(context, state) || !MayBeName(context, name)) return;
  if (state.definitions.Resolve(name) != nullptr) return ReplyAsRepeated(context, kIndexExists);
  if (state.indexer.all().size() >= kMostIndexes)
    return context.reply.Error("ERR there can be at most 1000 indexes");
  const OrError<IndexDefinition> index = IndexDefinition::Parse(context.args.subspan(2));
  if (!index) return context.reply.Error(index.error());
  if (!MayUseKeys(context, *index, false)) return;
  state.definitions.Define(name, JoinWords(context.args.subspan(2)), context.now);
  state.waits.ReplyOk(context);
}

// The schema ends a definition, so new fields are only more words.
void FtAlter(CommandContext& context, Search& search) {
  SearchState& state = search.state();
  const NamedIndex* const named = IndexToUse(context, state, context.args[1], kUnknownIndex);
  if (named == nullptr) return;
  ArgumentReader in(context.args.subspan(2));
  if (in.Take("SKIPINITIALSCAN"))
    in.FailAsMissing("SKIPINITIALSCAN: an index has all keys of its prefixes");
  if (!in.Take("SCHEMA") || !in.Take("ADD") || in.empty())
    in.Fail("FT.ALTER must be followed by SCHEMA ADD and a field");
  if (!in.ok()) return context.reply.Error(in.error());
  const std::string words = named->words + JoinWords(in.rest());
  const OrError<IndexDefinition> index = IndexDefinition::Parse(SplitWords(words));
  if (!index)
    return index.error().contains("Duplicate field") ? ReplyAsRepeated(context, index.error())
                                                     : context.reply.Error(index.error());
  state.definitions.Define(std::string(named->name), words, context.now);
  state.waits.ReplyOk(context);
}

// With DD the index stays until its documents are gone, so the command can be repeated after an
// error.
void FtDropIndex(CommandContext& context, Search& search) {
  SearchState& state = search.state();
  ArgumentReader in(context.args.subspan(2));
  const bool deletes = in.Take("DD");
  in.Take("_FORCEKEEPDOCS");
  if (!in.empty()) return in.FailAsUnknown("FT.DROPINDEX"), context.reply.Error(in.error());
  const NamedIndex* const named = IndexToUse(context, state, context.args[1], kUnknownIndex);
  if (named == nullptr || (deletes && !MayUseKeys(context, named->index.definition(), true)))
    return;
  const std::string name = named->name;
  if (!deletes) return state.definitions.Drop(name, context.now), state.waits.ReplyOk(context);
  if (context.session.exec.is_running)
    return context.reply.Error("ERR FT.DROPINDEX with DD is not allowed inside a transaction");
  const ReplyPlace place = state.replies.Await(context.session, context.command);
  state.eraser.EraseAll(
      name, [&state, name, place](const std::string& error, size_t /*deleted*/, Now now) {
        if (!error.empty()) return state.replies.Give(place, ErrorReply(error).bytes, now);
        state.definitions.Drop(name, now);
        state.waits.ReplyOk(place);
      });
}

void FtAliasAdd(CommandContext& context, Search& search) {
  SetAliasOfIndex(context, search.state(), /*replaces=*/false);
}

void FtAliasUpdate(CommandContext& context, Search& search) {
  SetAliasOfIndex(context, search.state(), /*replaces=*/true);
}

void FtAliasDel(CommandContext& context, Search& search) {
  constexpr std::string_view kNoAlias = "Alias does not exist";
  SearchState& state = search.state();
  if (!state.definitions.IsAlias(context.args[1])) return ReplyAsRepeated(context, kNoAlias);
  if (IndexToUse(context, state, context.args[1], kNoAlias) == nullptr) return;
  state.definitions.SetAlias(context.args[1], std::nullopt, context.now);
  state.waits.ReplyOk(context);
}

// With the name of an index, it lists the aliases of that.
void FtList(CommandContext& context, Search& search) {
  if (context.args.size() > 1) return ListAliases(context, search.state());
  const Indexer::ByName& indexes = search.state().indexer.all();
  context.reply.Set(indexes.size());
  for (const auto& [name, named] : indexes) context.reply.Bulk(name);
}

void FtInfo(CommandContext& context, Search& search) {
  RunSearch(context, search.state(), SearchKind::kInfo);
}

void FtSearch(CommandContext& context, Search& search) {
  RunSearch(context, search.state(), SearchKind::kSearch);
}

void FtAggregate(CommandContext& context, Search& search) {
  RunSearch(context, search.state(), SearchKind::kAggregate);
}

void FtCursor(CommandContext& context, Search& search) {
  ArgumentReader in(context.args.subspan(1));
  AskCursor question{.deletes = in.Take("DEL"), .protocol = context.reply.protocol()};
  if (!question.deletes && !in.Take("READ")) in.FailAsUnknown("FT.CURSOR");
  const std::string_view name = in.Word("FT.CURSOR");
  question.cursor = in.Integer("the cursor");
  if (!question.deletes && in.Take("COUNT")) question.count = in.Integer("COUNT");
  if (!in.empty()) in.FailAsUnknown("FT.CURSOR");
  if (!in.ok()) return context.reply.Error(in.error());
  const NamedIndex* const named = IndexToUse(context, search.state(), name);
  if (named == nullptr) return;
  question.index = named->name;
  search.state().calls.UseCursor(context, std::move(question));
}

void FtExplain(CommandContext& context, Search& search) {
  const NamedIndex* const named = IndexToUse(context, search.state(), context.args[1]);
  if (named == nullptr) return;
  const OrError<std::string> text = ExplanationOf(context, *named, search.state().parts.config);
  text ? context.reply.Bulk(*text) : context.reply.Error(text.error());
}

void FtExplainCli(CommandContext& context, Search& search) {
  const NamedIndex* const named = IndexToUse(context, search.state(), context.args[1]);
  if (named == nullptr) return;
  const OrError<std::string> text = ExplanationOf(context, *named, search.state().parts.config);
  if (!text) return context.reply.Error(text.error());
  context.reply.Array(static_cast<size_t>(std::ranges::count(*text, '\n')) + 1);
  for (const auto line : std::views::split(*text, '\n')) context.reply.Bulk(std::string_view(line));
}

}  // namespace cartwheel::server
