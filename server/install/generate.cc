// Prints what is installed with the server and is made from the table of options:
//
//   generate manual CONFIGURATION DATA PAGES > cartwheel-server.1
//   generate completion > cartwheel-server
//
// CONFIGURATION, DATA and PAGES are the paths that the manual names. The completion is for bash.
#include <algorithm>
#include <iostream>
#include <iterator>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/config/config.h"
#include "server/config/config_table.h"
#include "server/text/version.h"

namespace cartwheel::server {
namespace {

std::vector<std::string_view> Split(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> parts;
  for (size_t end = text.find(separator); end != std::string_view::npos;
       end = text.find(separator)) {
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end + separator.size());
  }
  parts.push_back(text);
  return parts;
}

// `text` as troff shows it literally.
std::string Troff(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool begins_line = out.empty() || out.back() == '\n';
    if (begins_line && (c == '.' || c == '\'')) out += "\\&";
    if (c == '\\') {
      out += "\\e";
    } else if (c == '-') {
      out += "\\-";
    } else {
      out += c;
    }
  }
  return out;
}

// What --help says before the options, whose paragraphs are the usage, the description and
// examples.
std::string ManualIntroduction() {
  const std::string help = HelpText();
  const std::string_view before = Split(help, "\n\nOptions, ")[0];
  std::string out;
  for (const std::string_view paragraph : Split(before, "\n\n")) {
    const bool is_usage = paragraph.starts_with("Usage: ");
    const bool is_example = paragraph.starts_with(' ');
    out += is_usage ? ".SH SYNOPSIS\n" : is_example ? ".SH EXAMPLES\n" : ".SH DESCRIPTION\n";
    if (!is_usage && !is_example) {
      out += Troff(paragraph) + '\n';
      continue;
    }
    out += ".nf\n";
    for (std::string_view line : Split(paragraph, "\n")) {
      if (is_usage) line.remove_prefix(std::string_view("Usage: ").size());
      if (is_example) line.remove_prefix(2);
      out += Troff(line) + '\n';
    }
    out += ".fi\n";
  }
  return out;
}

constexpr std::string_view kManualCluster = R"(.SH STARTING A CLUSTER
Three nodes hold every key, and serve all keys while one of them is down.
Put these lines into the configuration of each machine, with its own address in
.BR bind :
.PP
.nf
bind 127.0.0.1 10.0.0.5
requirepass a\-long\-password
cluster\-join 10.0.0.5:16379,10.0.0.6:16379,10.0.0.7:16379
cluster\-secret a\-long\-text\-that\-only\-the\-nodes\-know
.fi
.PP
Open port 16379 between the machines, for TCP and UDP.
Then start or restart the nodes, in any order.
Only the first node of the list may hold keys already.
.B redis\-cli \-3 CLUSTER RING
shows the nodes.
.PP
A further node gets the same lines.
.B CLUSTER COMMIT
gives it its share of the keys, and
.B CLUSTER WAIT
waits until it has them.
)";

std::string ManualOption(const Option& option) {
  const std::string value = FormatField(option.field, Config{});
  return fmt::format(".TP\n\\fB\\-\\-{}\\fR \\fI{}\\fR\n{}\n(Default: {}{})\n", Troff(option.name),
                     Troff(DescribeField(option.field)), Troff(option.help),
                     value.empty() ? "\"\"" : Troff(value),
                     option.change == WhenSet::kAnyTime ? "; CONFIG SET changes it" : "");
}

std::string Manual(std::string_view configuration, std::string_view data, std::string_view pages) {
  std::string out = fmt::format(
      ".TH CARTWHEEL\\-SERVER 1 \"\" \"Cartwheel {}\" \"User Commands\"\n.SH NAME\n"
      "cartwheel\\-server \\- key\\-value server that speaks the Redis protocol, alone or in a "
      "cluster\n",
      kVersion);
  out += ManualIntroduction();
  out += kManualCluster;
  out +=
      ".SH OPTIONS\nEach option may also stand in the configuration file, without its dashes: "
      "\\fBport 7000\\fR.\n";
  for (const auto& [section, title] : kConfigSections) {
    out += fmt::format(".SS {}\n", title);
    for (const Option& option : Options()) {
      if (option.section == section) out += ManualOption(option);
    }
  }
  out += fmt::format(
      ".SH FILES\n.TP\n.I {}\nThe configuration of the service cartwheel.\n"
      ".TP\n.I {}\nIts data.\n"
      ".TP\n.I {}\nThe manual, beginning with README.md and docs/tutorial.md.\n"
      ".SH SEE ALSO\n.BR redis\\-cli (1)\n",
      Troff(configuration), Troff(data), Troff(pages));
  return out;
}

// The words from which an option takes one; none if it takes anything else.
std::vector<std::string_view> ChoicesIn(std::string_view description) {
  std::vector<std::string_view> words = Split(description, ", ");
  const bool are_words = std::ranges::none_of(
      words, [](std::string_view word) { return word.find(' ') != std::string_view::npos; });
  if (words.size() < 2 || !are_words) words.clear();
  return words;
}

std::string Completion() {
  std::string names = "--help --version --check-config --check-data --check-backup --export-backup";
  std::string paths = "--check-config|--check-data|--check-backup|--export-backup";
  std::string choices;
  for (const Option& option : Options()) {
    const std::string description = DescribeField(option.field);
    fmt::format_to(std::back_inserter(names), " --{}", option.name);
    if (description == "a path") fmt::format_to(std::back_inserter(paths), "|--{}", option.name);
    if (const auto words = ChoicesIn(description); !words.empty()) {
      fmt::format_to(std::back_inserter(choices), "    --{}) words='{}' ;;\n", option.name,
                     fmt::join(words, " "));
    }
  }
  return fmt::format(R"(# Completes the command line of cartwheel-server {} in bash.
_cartwheel_server() {{
  local word=${{COMP_WORDS[COMP_CWORD]}} before=${{COMP_WORDS[COMP_CWORD - 1]}}
  local words='{}'
  [[ $COMP_CWORD != 1 || $word == -* ]] || before=--check-config
  case $before in
    {})
      compopt -o filenames
      mapfile -t COMPREPLY < <(compgen -f -- "$word")
      return
      ;;
{}    --*) words= ;;
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
}}
complete -F _cartwheel_server cartwheel-server
)",
                     kVersion, names, paths, choices);
}

int Generate(std::span<const std::string_view> args) {
  if (args.size() == 4 && args[0] == "manual") {
    std::cout << Manual(args[1], args[2], args[3]);
  } else if (args.size() == 1 && args[0] == "completion") {
    std::cout << Completion();
  } else {
    std::cerr << "usage: generate manual CONFIGURATION DATA PAGES | completion\n";
    return 2;
  }
  return 0;
}

}  // namespace
}  // namespace cartwheel::server

// NOLINTNEXTLINE(bugprone-exception-escape): fmt throws for a bad format, and the build then fails
int main(int argc, char** argv) {
  const std::vector<std::string_view> args(argv + 1, argv + argc);
  return cartwheel::server::Generate(args);
}
