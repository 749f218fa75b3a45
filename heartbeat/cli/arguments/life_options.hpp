// What may be typed behind the verbs that change a cluster.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {

struct LifeOptions {
    std::string cluster;                 ///< init
    std::string name;                    ///< the node that is meant; empty: this one, where it can
    std::vector<std::string> addresses;  ///< init, invite: PATH=ADDR, for init also @FATE
    std::vector<std::string> devices;    ///< init, join: PATH=DEVICE
    std::string role = "voter";
    std::string profile = "default";
    std::string expires = "1h";
    std::string timeout = "30s";
    bool has_timeout = false;  ///< it was typed, so the command also waits for a node that is away
    std::optional<std::filesystem::path> output;  ///< invite: the token goes there
    std::string file;  ///< join: "-" is standard input; config; ledger backup; disk: what is meant
    std::string part;  ///< setup: the part of a plan that another `inquest setup` asks for
    bool this_node = false;  ///< setup: without ssh and a plan
    bool no_vote = false;
    bool no_start = false;
    bool guided = false;  ///< `inquest setup` runs the command, and names the next step itself
    bool yes = false;
    bool anyway = false;    ///< arm: though a fence device is not ready; invite: --force
    bool revoke = false;    ///< confirm-off: the word is taken back
    bool removed = false;   ///< confirm-off: the removed machine of that name
    bool on = false;        ///< maintenance
    bool keep_vms = false;  ///< maintenance: guarded VMs stay where they are
    bool dry_run = false;   ///< the default, said aloud
    bool for_real = false;  ///< recover-quorum, ledger restore, fence test: not only the plan
    std::string confirm;    ///< there: the cluster's name, instead of typing it
};

}  // namespace inquest::cli
