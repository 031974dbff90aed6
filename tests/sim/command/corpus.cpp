#include "corpus.hpp"

#include "exit_code.hpp"
#include "run_words.hpp"
#include "sim/runner/corpus_file.hpp"

namespace simulator {

std::string corpus_file(const std::string& folder, const std::string& room) {
  return folder + "/" + room + ".txt";
}

std::vector<corpus_line> read_corpus(const std::string& file) {
  std::vector<corpus_entry> entries;
  if (read_corpus_entries(file, entries)) throw tool::failure{tool::exit_code::wrong_use, "there is no corpus " + file};
  std::vector<corpus_line> lines;
  for (const auto& [words, found, number] : entries) {
    try {
      lines.push_back({parse_corpus_words(words), found, number});
    } catch (const tool::failure& wrong) {
      throw tool::failure{wrong.code(), file + ":" + std::to_string(number) + ": " + wrong.what()};
    }
  }
  return lines;
}

std::string corpus_text(const seed_and_options& run, const std::string& found) {
  const std::string draws = run.draws ? " --draws " + hash_text(*run.draws) : "";
  return corpus_line_of("--seed " + std::to_string(run.seed) + words_of(run.fixed) + draws, found);
}

void append_to_corpus(const std::string& file, const std::string& line) {
  if (append_corpus_line(file, line)) throw tool::failure{tool::exit_code::failed, "cannot write to " + file};
}

}  // namespace simulator
