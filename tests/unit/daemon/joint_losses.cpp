// Which losses say that two paths share something, and which only say that a peer was gone.
#include "heartbeat/daemon/network/joint_losses.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <sstream>
#include <string>

namespace inquest::daemon::joint_losses_test {

using namespace std::chrono_literals;

namespace {

/// Words, each of them an instant later than the one before:
///   +2a  peer 2 is heard on path a        -2a  it is not any more      ?2a  this node cannot say
///   !2   peer 2 begins anew               -a   this node's own half of path a breaks
///   .    nothing happens for a while
class Teller {
 public:
    void report(const std::string& story) {
        std::istringstream words(story);
        for (std::string word; words >> word;) {
            now_ += word == "." ? Duration(10s) : Duration(50ms);
            if (word != ".") tell_one(word);
        }
    }

    /// "ab 3/4": so often together, out of so many times.
    std::string found() {
        losses_.tick(now_ + 10s);
        std::string text;
        for (const JointLosses::Pair& pair : losses_.meaningful())
            text += fmt::format("{}{}{} {}/{}", text.empty() ? "" : ", ", letter(pair.one),
                                letter(pair.other), pair.together, pair.times);
        return text;
    }

 private:
    static char letter(PathId path) { return static_cast<char>('a' + path.value); }
    static PathId path(char letter) { return PathId(static_cast<std::uint8_t>(letter - 'a')); }

    void tell_one(const std::string& word) {
        if (word.size() == 2 && word[0] == '-') return losses_.broke(path(word[1]), now_);
        const MemberId peer(static_cast<std::uint16_t>(word[1] - '0'));
        if (word[0] == '!') return losses_.started_over(peer, now_);
        if (word[0] == '+') return losses_.heard(peer, path(word[2]), now_);
        if (word[0] == '-') return losses_.lost(peer, path(word[2]), now_);
        losses_.unseen(peer, path(word[2]), now_);
    }

    JointLosses losses_;
    Instant now_ = at(1h);
};

}  // namespace

TEST_CASE("joint losses: what four times the same says of the paths") {
    struct Row {
        const char* why;
        const char* before;  ///< told once
        const char* story;   ///< told four times
        const char* found;
    };
    const Row rows[] = {
        {"one switch under two of three paths", "+2a +2b +2c +3a +3b +3c",
         "-2a -2b -3a -3b . +2a +2b +3a +3b .", "ab 4/4"},
        {"a card of one peer with two ports: still heard on the third path", "+2a +2b +2c +3a +3b",
         "-2a -2b . +2a +2b .", "ab 4/4"},
        {"losses in quick succession", "+2a +2b +2c", "-2a -2b +2a +2b", "ab 4/4"},
        {"only one path", "+2a +2b +3a +3b", "-2a -3a . +2a +3a .", ""},
        {"one after the other", "+2a +2b +2c", "-2a . -2b . +2a +2b .", ""},
        {"a peer that dies takes all its paths", "+2a +2b +3a +3b", "-2a -2b . !2 +2a +2b .", ""},
        {"and so does one that stands still", "+2a +2b +3a +3b", "-2a -2b . +2a +2b .", ""},
        {"a daemon that restarts quickly", "+2a +2b +3a +3b", "-2a -2b !2 +2a +2b .", ""},
        {"the same beside a path with a longer limit", "+2a +2b +2c", "-2a -2b !2 +2a +2b .", ""},
        {"a peer that stalls for a moment", "+2a +2b +3a +3b", "-2a -2b +2a +2b .", ""},
        {"a network that stalls for a moment", "+2a +2b +3a +3b",
         "-2a -2b -3a -3b +2a +2b +3a +3b .", "ab 4/4"},
        {"two peers that lose their power", "+2a +2b +3a +3b",
         "-2a -2b -3a -3b . !2 +2a +2b !3 +3a +3b .", ""},
        {"everybody is gone, and had been there all along: the network", "+2a +2b +3a +3b",
         "-2a -2b -3a -3b . +2a +2b +3a +3b .", "ab 4/4"},
        {"the same where one of them has booted: one alone may have stood still", "+2a +2b +3a +3b",
         "-2a -2b -3a -3b . !2 +2a +2b +3a +3b .", ""},
        {"the witness is on one path only", "+2a +2b +3a", "-2a -2b -3a . +2a +2b +3a .", "ab 4/4"},
        {"everybody is gone for good", "+2a +2b +3a +3b", "-2a -2b -3a -3b .", ""},
        {"both own cables lose their light", "+2a +2b", "-a -b ?2a ?2b . +2a +2b .", "ab 4/4"},
        {"one goes dark, the other one silent", "+2a +2b +2c +3a +3b +3c",
         "-a ?2a ?3a -2b -3b . +2a +2b +3a +3b .", "ab 4/4"},
        {"an own cable, while a peer dies", "+2a +2b +3a +3b", "-a ?2a ?3a -2b . !2 +2a +2b +3a .",
         ""},
        {"this node woke late: it cannot say", "+2a +2b", "?2a ?2b . +2a +2b .", ""},
        {"two cables of two peers, by chance", "+2a +2b +3a +3b", "-2a -3b . +2a +3b .", ""},
        {"all three paths hang on one thing", "+2a +2b +2c +2d", "-2a -2b -2c . +2a +2b +2c .",
         "ab 4/4, ac 4/4, bc 4/4"},
        {"what was never heard cannot be lost", "+2c", "-2a -2b .", ""},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Teller teller;
        teller.report(row.before);
        for (int i = 0; i < 4; ++i) teller.report(row.story);
        CHECK(teller.found() == row.found);
    }
}

TEST_CASE("joint losses: a peer's restart does not split a loss that follows it") {
    for (int instants = 0; instants < 45; ++instants) {
        CAPTURE(instants);
        std::string story = "-3a !3 +3a";
        for (int i = 0; i < instants; ++i) story += " +2c";
        Teller teller;
        teller.report("+2a +2b +2c +3a");
        for (int i = 0; i < 3; ++i) teller.report(story + " -2a -2b . +2a +2b .");
        CHECK(teller.found() == "ab 3/3");
    }
}

TEST_CASE("joint losses: several times, and seldom one alone") {
    const std::string both = " -2a -2b . +2a +2b .";
    const std::string one = " -2a . +2a .";
    const auto found = [&](int together, int alone) {
        Teller teller;
        teller.report("+2a +2b +2c");
        for (int i = 0; i < together; ++i) teller.report(both);
        for (int i = 0; i < alone; ++i) teller.report(one);
        return teller.found();
    };
    CHECK(found(2, 0).empty());
    CHECK(found(3, 0) == "ab 3/3");
    CHECK(found(3, 3) == "ab 3/6");
    CHECK(found(3, 4).empty());
}

}  // namespace inquest::daemon::joint_losses_test
