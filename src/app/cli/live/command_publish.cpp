// `dynaplan publish`: sends recorded FPMs to a bus, as engines would.
#include <CLI/CLI.hpp>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "app/cli/commands.hpp"
#include "app/cli/help.hpp"
#include "app/cli/live/publish_outlet.hpp"
#include "app/config/config_load.hpp"
#include "app/input/files.hpp"
#include "app/serve/serve_clock.hpp"
#include "core/plural.hpp"
#include "wire/fpm/fpm_encode.hpp"
#include "wire/trace/fpm_trace_reader.hpp"

namespace dynaplan::app {

namespace {

struct PublishOptions {
    std::vector<std::string> files;
    OutletRequest outlet;
    std::string era = "august";
    std::string component;
    double speed = 1.0;  // 0: as fast as the readers take it
    int subscribers = 1;
    double wait_s = 30.0;
};

constexpr std::chrono::milliseconds look_again{5};

// Sends records at their times, the first one at once.
class Sender {
public:
    Sender(Outlet& outlet, const PublishOptions& options) : outlet_{outlet}, options_{options} {}

    // Fails where the bus is lost.
    Result<void> take(const wire::TraceRecord& record) {
        if (!options_.component.empty() && record.component != options_.component) {
            ++left_out_;
            return {};
        }
        keep_pace(record.observed_at_unix_ms);
        bytes_.clear();
        wire::encode_fpm(record.fpm, bytes_);
        for (;;) {
            const auto sent = outlet_.send(record.component, bytes_, clock_.wall_ms());
            if (!sent) return tl::unexpected{sent.error()};
            if (*sent) break;
            if (interrupted()) return {};  // a reader is behind: nothing is dropped
            std::this_thread::sleep_for(look_again);
        }
        ++sent_;
        return {};
    }
    [[nodiscard]] std::uint64_t sent() const { return sent_; }
    [[nodiscard]] std::uint64_t left_out() const { return left_out_; }

private:
    void keep_pace(std::int64_t at_ms) {
        using std::chrono::steady_clock;
        if (options_.speed <= 0.0) return;
        if (sent_ == 0) {
            first_ms_ = at_ms;
            started_ = steady_clock::now();
        }
        const std::chrono::duration<double, std::milli> after{static_cast<double>(at_ms - first_ms_) /
                                                              options_.speed};
        const auto due = started_ + std::chrono::duration_cast<steady_clock::duration>(after);
        while (steady_clock::now() < due && !interrupted())
            std::this_thread::sleep_for(
                std::min<steady_clock::duration>(due - steady_clock::now(), std::chrono::milliseconds{100}));
    }

    Outlet& outlet_;
    const PublishOptions& options_;
    ServeClock clock_;
    std::string bytes_;
    std::int64_t first_ms_ = 0;
    std::chrono::steady_clock::time_point started_;
    std::uint64_t sent_ = 0;
    std::uint64_t left_out_ = 0;
};

bool wait_for_readers(Outlet& outlet, const PublishOptions& options) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::duration<double>{options.wait_s};
    while (outlet.readers().value_or(options.subscribers) < options.subscribers) {
        if (interrupted() || std::chrono::steady_clock::now() >= deadline) return false;
        std::this_thread::sleep_for(look_again);
    }
    return true;
}

// The number of lines that could not be used; a file that cannot be read at all is an error.
Result<std::uint64_t> publish_file(const std::string& path, Sender& sender) {
    auto input = InputFile::open(path);
    if (!input) return failure(input.error().message);
    wire::TraceReader reader;
    std::uint64_t refused = 0;
    using Step = wire::TraceReader::Step;
    // Lines of the step protocol are not for a bus.
    for (Step step = reader.next(); step != Step::end && !interrupted(); step = reader.next()) {
        if (step == Step::need_more) {
            if (const auto fed = input->feed(reader); !fed) return tl::unexpected{fed.error()};
        } else if (step == Step::record) {
            if (const auto taken = sender.take(reader.record()); !taken) return tl::unexpected{taken.error()};
        } else if (step == Step::refused) {
            ++refused;
        }
    }
    return refused + reader.counts().damages;
}

// What the environment says counts as far as the command line has not said another way to log in.
bus::NatsLogin with_environment(bus::NatsLogin login) {
    const Environment environment = process_environment();
    const auto take = [&](std::optional<std::string>& to, std::string_view variable) {
        if (!to) to = environment(variable);
        if (to && to->empty()) to.reset();
    };
    if (login.token || login.nkey_seed || login.credentials_file) return login;
    const bool by_name = login.user || login.password;
    take(login.user, "NATS_AUTH_USERNAME");
    take(login.password, "NATS_AUTH_PASSWORD");
    if (by_name) return login;
    take(login.token, "NATS_AUTH_TOKEN");
    take(login.nkey_seed, "NATS_AUTH_NKEY");
    take(login.credentials_file, "NATS_AUTH_CREDENTIALS_FILE");
    return login;
}

int run_publish(const PublishOptions& options) {
    watch_interrupt();
    const auto outlet = open_outlet(options.outlet);
    if (!outlet) return tell_failure("publish", outlet.error().message);
    print_output("publishing on " + (*outlet)->where() + "\n");
    if (!wait_for_readers(**outlet, options)) {
        if (interrupted()) return exit_code::interrupted;
        std::fprintf(
            stderr,
            "publish: no subscriber connected within %g s; check that bus.endpoints of serve includes %s\n",
            options.wait_s, (*outlet)->where().c_str());
        return exit_code::timed_out;
    }
    Sender sender{**outlet, options};
    int code = 0;
    for (const std::string& path : expand_paths(options.files)) {
        const Result<std::uint64_t> refused = publish_file(path, sender);
        if (!refused) {
            code = tell_failure("publish", refused.error().message);
        } else if (*refused > 0) {
            std::fprintf(stderr, "publish: %s: invalid lines or corrupt sections skipped: %llu\n",
                         path.c_str(), static_cast<unsigned long long>(*refused));
        }
    }
    if (const auto finished = (*outlet)->finish(); !finished)
        code = tell_failure("publish", finished.error().message);
    const std::string skipped = ", skipped " + std::to_string(sender.left_out()) + " from other components";
    print_output("published " + pluralized(sender.sent(), "FPM") + (sender.left_out() > 0 ? skipped : "") +
                 "\n");
    return interrupted() ? exit_code::interrupted : code;
}

}  // namespace

void add_publish_command(CLI::App& app, int& exit_code) {
    CLI::App* command = app.add_subcommand("publish", "Publish recorded FPMs to ZeroMQ or NATS");
    const auto options = std::make_shared<PublishOptions>();
    command->add_option("FILE", options->files, "FPM traces, plain or gzip, sent in the order given")
        ->required();
    OutletRequest& outlet = options->outlet;
    command->add_option("--bus", outlet.bus, "Message bus")
        ->check(CLI::IsMember({"zmq", "nats"}))
        ->capture_default_str();
    command
        ->add_option("--plane", outlet.plane,
                     "ZeroMQ framing: an engine's (3 frames) or Dynamo's event plane (4 frames)")
        ->check(CLI::IsMember({"engine", "event"}))
        ->capture_default_str();
    command->add_option("--bind", outlet.bind, "ZeroMQ address to bind; port * selects a free port")
        ->type_name("ADDRESS")
        ->capture_default_str();
    command->add_option("--broker", outlet.broker,
                        "ZeroMQ brokers for --plane event: xsub=URL[;URL...],xpub=URL[;URL...]");
    command->add_option("--server", outlet.nats.server, "NATS server URL")
        ->type_name("URL")
        ->envname("NATS_SERVER")
        ->capture_default_str();
    // One way to log in, of the command line or else of NATS_AUTH_*.
    command->add_option("--user", outlet.nats.login.user, "NATS username (env: NATS_AUTH_USERNAME)");
    command->add_option("--password", outlet.nats.login.password, "NATS password (env: NATS_AUTH_PASSWORD)");
    command->add_option("--token", outlet.nats.login.token, "NATS token (env: NATS_AUTH_TOKEN)");
    command->add_option("--nkey", outlet.nats.login.nkey_seed, "NATS NKey seed (env: NATS_AUTH_NKEY)");
    command->add_option("--credentials", outlet.nats.login.credentials_file,
                        "NATS credentials file (env: NATS_AUTH_CREDENTIALS_FILE)");
    command->add_option("--tls-ca", outlet.nats.tls_ca_path, "NATS CA certificate file, for tls://")
        ->envname("NATS_TLS_CA_CERT_PATH");
    command->add_option("--tls-client-cert", outlet.nats.tls_client_cert_path, "NATS client certificate file")
        ->envname("NATS_TLS_CLIENT_CERT_PATH");
    command->add_option("--tls-client-key", outlet.nats.tls_client_key_path, "NATS client key file")
        ->envname("NATS_TLS_CLIENT_KEY_PATH");
    command->add_flag("--tls-insecure", outlet.nats.tls_insecure, "Skip NATS certificate verification")
        ->envname("NATS_TLS_INSECURE");
    command->add_option("--namespace", outlet.name_space, "Dynamo namespace, for subjects and routing keys")
        ->envname("DYN_NAMESPACE")
        ->capture_default_str();
    command->add_option("--era", options->era, "Dynamo's naming scheme for subjects and routing keys")
        ->check(CLI::IsMember({"april", "august"}))
        ->capture_default_str();
    command->add_option("--component", options->component,
                        "Publish only this component's FPMs (prefill, backend)");
    command->add_option("--speed", options->speed, "Speed multiplier; 0 sends as fast as subscribers read")
        ->check(CLI::Range(0.0, 1e6))
        ->capture_default_str();
    command->add_option("--subscribers", options->subscribers, "Subscribers to wait for before the first FPM")
        ->check(CLI::Range(0, 1000))
        ->capture_default_str();
    command->add_option("--wait", options->wait_s, "Seconds to wait for subscribers")->capture_default_str();
    for (const char* name : {"--broker", "--user", "--password", "--token", "--nkey", "--credentials",
                             "--tls-ca", "--tls-client-cert", "--tls-client-key", "--tls-insecure", "--era"})
        command->get_option(name)->group(help_group_advanced);
    command->footer(
        "The recorded component (prefill, backend) determines the NATS subject and broker routing key.\n"
        "Examples:\n"
        "  dynaplan publish trace.jsonl.gz --bus nats --server nats://127.0.0.1:4222\n"
        "  dynaplan publish trace.jsonl.gz --bind tcp://127.0.0.1:20380 --component backend --speed 10");
    command->callback([options, &exit_code] {
        options->outlet.era = options->era == "april" ? wire::Era::april : wire::Era::august;
        options->outlet.nats.login = with_environment(options->outlet.nats.login);
        exit_code = run_publish(*options);
    });
}

}  // namespace dynaplan::app
