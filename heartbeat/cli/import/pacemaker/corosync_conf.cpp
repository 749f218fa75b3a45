#include "heartbeat/cli/import/pacemaker/corosync_conf.hpp"

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/saved_text.hpp"
#include "heartbeat/base/trimmed.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <sstream>

namespace inquest::cli::importing::pacemaker {
namespace {

class CorosyncParser {
 public:
    explicit CorosyncParser(const std::string& file) : conf_{file} {}

    CorosyncConf parse(const std::string& text) {
        if (is_utf16(text)) fail("the file is UTF-16", "save it as UTF-8");
        std::istringstream lines{std::string(without_byte_order_mark(text))};
        for (std::string line; std::getline(lines, line);) {
            ++line_;
            read_line(std::string(trimmed(line)));
        }
        if (!sections_.empty()) fail("the section is not closed", "add the missing }");
        return conf_;
    }

 private:
    [[noreturn]] void fail(const std::string& what, const std::string& remedy) const {
        reject(conf_.file, line_, path(), what, remedy);
    }

    std::string path() const { return join(sections_, "."); }

    void read_line(const std::string& line) {
        if (line.empty() || line.front() == '#') return;
        if (line == "}") {
            if (sections_.empty()) fail("this } closes no section", "remove it");
            return sections_.pop_back();
        }
        const std::size_t end = line.find_first_of(":{");
        const std::string name(trimmed(line.substr(0, end)));
        const bool is_name = !name.empty() && name.find_first_of(" \t<=") == std::string::npos;
        if (end == std::string::npos || !is_name || (line[end] == '{' && end + 1 < line.size()))
            fail("expected `name {`, `key: value` or `}`", "write each on a line of its own");
        if (path().size() + name.size() > 255)
            fail("the key is longer than corosync's 255 bytes", "look for a missing }");
        if (line.back() == '{') return open_section(name);
        const std::string value(trimmed(line.substr(end + 1)));
        if (path() == "nodelist.node")
            conf_.nodes.back().keys.values[name] = value;
        else
            conf_.keys.values[sections_.empty() ? name : path() + "." + name] = value;
    }

    void open_section(const std::string& name) {
        sections_.push_back(name);
        if (path() != "nodelist.node") return;
        if (conf_.nodes.size() == members_max)
            fail(fmt::format("Inquest supports {} nodes", members_max), "split the cluster");
        conf_.nodes.push_back({line_});
    }

    CorosyncConf conf_;
    Words sections_;
    int line_ = 0;
};

}  // namespace

CorosyncConf parse_corosync_conf(const InputFile& file) {
    return CorosyncParser(file.name).parse(file.text);
}

}  // namespace inquest::cli::importing::pacemaker
