// The commands of the program, and what they share: exit codes and printing.
#pragma once

#include <cstdio>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace dynaplan::app {

// Each registers a command, whose callback sets the exit code.
void add_control_command(CLI::App&, int& exit_code);
void add_decisions_command(CLI::App&, int& exit_code);
void add_decisions_list_command(CLI::App& decisions, int& exit_code);
void add_estimate_command(CLI::App&, int& exit_code);
void add_forecast_command(CLI::App&, int& exit_code);
void add_forget_command(CLI::App&, int& exit_code);
void add_pause_commands(CLI::App&, int& exit_code);
void add_profile_command(CLI::App&, int& exit_code);
void add_publish_command(CLI::App&, int& exit_code);
void add_record_command(CLI::App&, int& exit_code);
void add_replay_command(CLI::App&, int& exit_code);
void add_report_command(CLI::App&, int& exit_code);
void add_serve_command(CLI::App&, int& exit_code);
void add_simulate_command(CLI::App&, int& exit_code);
void add_status_command(CLI::App&, int& exit_code);
void add_step_command(CLI::App&, int& exit_code);
void add_usage_command(CLI::App&, int& exit_code);

namespace exit_code {
inline constexpr int done = 0;
inline constexpr int failed = 1;
inline constexpr int usage = 2;
inline constexpr int diverged = 3;
inline constexpr int timed_out = 4;
inline constexpr int check_failed = 5;
inline constexpr int interrupted = 130;
}  // namespace exit_code

inline void print_output(const std::string& text) {
    std::fwrite(text.data(), 1, text.size(), stdout);
    std::fflush(stdout);
}

// To standard error. Problems of a configuration get no prefix, so that editors find file and line.
inline void tell_lines(const char* prefix, const std::vector<std::string>& lines) {
    for (const std::string& line : lines) std::fprintf(stderr, "%s%s\n", prefix, line.c_str());
}

// Writes "command: message" to standard error, and returns `code`.
inline int tell_failure(const char* command, const std::string& message, int code = exit_code::failed) {
    std::fprintf(stderr, "%s: %s\n", command, message.c_str());
    return code;
}

}  // namespace dynaplan::app
