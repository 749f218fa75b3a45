#include "heartbeat/cli/text/config_keys_text.hpp"

#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/config/known_keys.hpp"

namespace inquest::cli {

std::string config_keys_text(const Screen& screen) {
    std::string all;
    for (const config::KeyTable& known : config::key_tables()) {
        Column names{"key", {}}, meanings{"meaning", {}};
        for (const config::KnownKey& key : known.keys) {
            names.cells.emplace_back(key.name);
            std::string& meaning = meanings.cells.emplace_back(key.meaning);
            if (key.preset == "required")
                meaning += " Required.";
            else if (!key.preset.empty())
                meaning += " Default: " + key.preset + ".";
        }
        all.append(all.empty() ? "" : "\n").append(known.file);
        all.append(known.header.empty() ? "" : " ").append(known.header).append("\n");
        all += table(screen, {names, meanings});
    }
    return all;
}

Json config_keys_json() {
    Json keys = Json::array();
    for (const config::KeyTable& known : config::key_tables()) {
        for (const config::KnownKey& key : known.keys)
            keys.push_back({{"file", known.file},
                            {"table", known.header},
                            {"name", key.name},
                            {"default", key.preset},
                            {"meaning", key.meaning}});
    }
    return {{"keys", keys}};
}

}  // namespace inquest::cli
