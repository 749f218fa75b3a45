// Asks the wizard's questions at a terminal, or takes the answers from a file.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/cli/setup/steps/answers.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <functional>
#include <set>
#include <string>

namespace inquest::cli::setup {

/// Ends the wizard. Its reason is printed already.
struct Stop {
    wire::Exit exit = wire::Exit::failed;
};

[[noreturn]] void stop(const std::string& why, const std::string& remedy);

/// Prints a paragraph.
void tell(const std::string& text);
void heading(const std::string& title);

struct Question {
    std::string key;
    std::string prompt;
    std::string proposal{};  ///< taken for Enter, and where the file lacks the key
    /// A further check, which returns what is expected instead; nothing if the answer fits.
    std::function<std::optional<Error>(const std::string&)> check{};
};

class Dialogue {
 public:
    /// Without a file it asks at standard input. The file `-` is standard input.
    explicit Dialogue(std::string file);

    bool is_scripted() const { return !file_.empty(); }
    /// False also for answers that come through a pipe.
    bool is_at_terminal() const;
    bool has_answer(const std::string& key) const { return answers_.contains(key); }
    /// What the answer file says; empty if it lacks the key.
    std::string written_answer(const std::string& key) const {
        return has_answer(key) ? answers_.at(key).text : "";
    }
    /// The answer file will say yes to this question.
    bool will_confirm(const std::string& key) const;
    /// From now on, these keys are yes where the answer file lacks them, and all others are no.
    void assume(std::set<std::string> keys);
    /// True if the answer file lacks this key, and it is yes.
    bool assumes(const std::string& key) const;

    /// A terminal takes these answers of the inviting node, and is not asked for them.
    void inherit(Answers choices);
    /// The inviting node's wizard has asked the questions that concern the whole cluster.
    bool follows_inviter() const { return !inherited_.empty(); }

    /// Asks again after a wrong answer. A wrong answer of the file ends the wizard.
    std::string ask(const Question& question) const;
    bool confirms(const Question& question) const;
    /// Asks for yes or no, with the proposal of config/defaults.hpp.
    bool chooses(const std::string& key, const std::string& prompt) const;
    /// The same, but a pipe is not asked: its lines may be written for a release without this
    /// question.
    bool offers(const std::string& key, const std::string& prompt) const;

 private:
    std::string file_;
    Answers answers_;
    Answers inherited_;
    std::set<std::string> assumed_;
};

}  // namespace inquest::cli::setup
