#include "heartbeat/config/fence_reader.hpp"

#include "heartbeat/config/known_keys.hpp"
#include "heartbeat/config/section.hpp"
#include "heartbeat/config/suggestion.hpp"
#include "heartbeat/core/settings/fence_text.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace inquest::config {
namespace {

std::string key_of(std::string_view list, std::size_t place) {
    return std::string(list) + "." + std::to_string(place + 1);
}

class FenceReader {
 public:
    FenceReader(const Value& root, ClusterConfig& cluster, Complaints& complaints)
        : root_(root), cluster_(cluster), complaints_(complaints) {}

    void read() {
        const Section top(cluster_file, "", root_, complaints_);
        if (const Value* table = top.table("fence")) read_all(*table);
        const auto nodes = top.tables("node");
        for (std::size_t i = 0; i < nodes.size() && i < cluster_.members.size(); ++i) {
            const Section node(cluster_file, key_of("node", i), *nodes[i], complaints_);
            if (const Value* plan = node.table("fence")) read_plan(i, *plan);
        }
    }

 private:
    void read_all(const Value& table) {
        const Section fence(cluster_file, "fence", table, complaints_);
        fence.complain_of_unknown(keys_of_cluster_table("[fence]"));
        FenceRateLimit& storm = cluster_.storm;
        storm.limit = static_cast<std::uint8_t>(
            fence.number("limit", 1, static_cast<std::int64_t>(storm_limit_max))
                .value_or(storm.limit));
        storm.window = fence.duration("window").value_or(storm.window);
        const auto devices = fence.tables("device");
        for (std::size_t i = 0; i < devices.size(); ++i) {
            if (i == fence_devices_max) {
                fence.complain(*devices[i], "device",
                               "has more than " + std::to_string(fence_devices_max) + " entries",
                               "remove the excess");
                return;
            }
            read_device(i, *devices[i]);
        }
    }

    void read_device(std::size_t place, const Value& table) {
        const std::string key = key_of("fence.device", place);
        const Section device(cluster_file, key, table, complaints_);
        device.complain_of_unknown(keys_of_cluster_table("[[fence.device]]"));
        FenceDevice read;
        read.name = device.text("name").value_or("");
        read.agent = device.text("agent").value_or("");
        if (!table.find("agent"))
            device.complain(table, "agent", "is missing", "add agent = \"fence_ipmilan\"");
        read.proves = device.choice<FenceProof>("proves").value_or(FenceProof::power);
        read.secrets = device.text("secrets").value_or("");
        read.timeout = device.duration("timeout").value_or(read.timeout);
        if (const Value* options = device.table("options"))
            read_options(key + ".options", *options, read);
        if (const Value* plugs = device.table("plugs")) read_plugs(key + ".plugs", *plugs, read);
        for (const std::string& name : texts(device, "run_by")) {
            if (const auto member = member_named(device, "run_by", name))
                read.run_by.push_back(*member);
        }
        if (table.find("run_by") && read.run_by.empty())
            device.complain(*table.find("run_by"), "run_by", "is empty",
                            "name the nodes that may run it, or remove it");
        std::sort(read.run_by.begin(), read.run_by.end());
        read.run_by.erase(std::unique(read.run_by.begin(), read.run_by.end()), read.run_by.end());
        read_covers(device, read);
        cluster_.devices.push_back(std::move(read));
    }

    /// Of reservations on disks that are named by their WWN it is known what they cut.
    void read_covers(const Section& section, FenceDevice& device) {
        device.covers = texts(section, "covers");
        const Value* written = section.value().find("covers");
        if (written != nullptr && device.proves != FenceProof::storage)
            section.complain(*written, "covers", "applies only with proves = \"storage\"",
                             "remove it");
        const bool fit = device.covers.size() <= fence_covers_max &&
                         std::all_of(device.covers.begin(), device.covers.end(), is_storage);
        if (!fit)
            section.complain(*written, "covers", "is not a list of storages",
                             "write up to " + std::to_string(fence_covers_max) +
                                 " as `inquest vm show VM` names them: [\"rbd:vms\"]");
        if (written == nullptr && device.proves == FenceProof::storage)
            device.covers = disks_by_wwn(device);
        std::sort(device.covers.begin(), device.covers.end());
        device.covers.erase(std::unique(device.covers.begin(), device.covers.end()),
                            device.covers.end());
    }

    static bool is_storage(const std::string& storage) {
        return storage.size() <= fence_word_bytes_max && storage.find(':') != std::string::npos &&
               std::all_of(storage.begin(), storage.end(),
                           [](unsigned char letter) { return letter > ' ' && letter != 0x7f; });
    }

    /// `devices = "/dev/disk/by-id/wwn-0x5000c500a1b2c3d4,..."` of fence_scsi and fence_mpath.
    static std::vector<std::string> disks_by_wwn(const FenceDevice& device) {
        constexpr std::string_view before = "/dev/disk/by-id/wwn-";
        std::vector<std::string> disks;
        for (const FenceOption& option : device.options) {
            if (option.name != "devices") continue;
            std::string_view rest = option.value;
            while (!rest.empty() && disks.size() < fence_covers_max) {
                const std::string_view one = rest.substr(0, rest.find(','));
                rest.remove_prefix(std::min(one.size() + 1, rest.size()));
                const std::size_t place = one.find(before);
                if (place != std::string_view::npos)
                    disks.push_back("wwn:" + std::string(one.substr(place + before.size())));
            }
        }
        return disks;
    }

    /// Agents take words: numbers and yes or no are written for them.
    void read_options(const std::string& key, const Value& table, FenceDevice& device) {
        const Section section(cluster_file, key, table, complaints_);
        for (const Field& field : table.fields) {
            const Value& value = field.value;
            if (value.type == Value::Type::text)
                device.options.push_back({field.name, value.text});
            else if (value.type == Value::Type::integer)
                device.options.push_back({field.name, std::to_string(value.integer)});
            else if (value.type == Value::Type::boolean)
                device.options.push_back({field.name, value.boolean ? "1" : "0"});
            else
                section.complain(value, field.name, "is " + std::string(word(value.type)),
                                 "write a string, a whole number, true or false");
        }
        std::sort(device.options.begin(), device.options.end(),
                  [](const FenceOption& a, const FenceOption& b) { return a.name < b.name; });
    }

    void read_plugs(const std::string& key, const Value& table, FenceDevice& device) {
        const Section section(cluster_file, key, table, complaints_);
        for (const Field& field : table.fields) {
            const auto member = member_named(section, field.name, field.name);
            const auto plug = section.text(field.name);
            if (member && plug) device.plugs.push_back({*member, *plug});
        }
        std::sort(device.plugs.begin(), device.plugs.end(),
                  [](const FencePlug& a, const FencePlug& b) { return a.member < b.member; });
    }

    void read_plan(std::size_t place, const Value& table) {
        const Section plan(cluster_file, key_of("node", place) + ".fence", table, complaints_);
        plan.complain_of_unknown(keys_of_cluster_table("[node.fence]"));
        FenceTopology& read = cluster_.members[place].fence;
        for (const std::string& written : texts(plan, "levels")) {
            if (auto level = parse_level(written))
                read.levels.push_back(std::move(*level));
            else
                plan.complain(*table.find("levels"), "levels", "\"" + written + "\" is not a level",
                              "write devices, `self` or `operator`, with + between those that "
                              "must all succeed");
        }
        read.delay = plan.duration("delay").value_or(read.delay);
        read.panic_delay = plan.duration("panic_delay").value_or(read.panic_delay);
        read.priority =
            static_cast<std::uint8_t>(plan.number("priority", 0, 255).value_or(read.priority));
        read.fate = plan.text("fate").value_or("");
        read.any_outlet_suffices = plan.flag("any_outlet_suffices").value_or(false);
    }

    std::vector<std::string> texts(const Section& section, std::string_view name) {
        std::vector<std::string> all;
        const Value* list = section.value().find(name);
        if (list == nullptr) return all;
        const bool of_texts =
            list->type == Value::Type::list &&
            std::all_of(list->items.begin(), list->items.end(),
                        [](const Value& item) { return item.type == Value::Type::text; });
        if (!of_texts) {
            section.complain(*list, name, "is not a list of strings",
                             "write it as " + std::string(name) + " = [\"...\", \"...\"]");
            return all;
        }
        for (const Value& item : list->items) all.push_back(item.text);
        return all;
    }

    std::optional<MemberId> member_named(const Section& section, std::string_view key,
                                         const std::string& name) {
        std::vector<std::string_view> names;
        for (const MemberConfig& member : cluster_.members) {
            if (member.name == name) return member.id;
            names.push_back(member.name);
        }
        section.complain(*section.value().find(key), key,
                         "\"" + name + "\" is not a node of this file", suggestion(name, names));
        return std::nullopt;
    }

    const Value& root_;
    ClusterConfig& cluster_;
    Complaints& complaints_;
};

}  // namespace

void read_fence(const Value& root, ClusterConfig& cluster, Complaints& complaints) {
    FenceReader(root, cluster, complaints).read();
}

}  // namespace inquest::config
