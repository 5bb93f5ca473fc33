// What it costs to leave out of a list of 10,000 apps what its caller may not see.
#include <benchmark/benchmark.h>
#include <fmt/format.h>

#include <algorithm>

#include "platform/access/area.h"

namespace synod::access {
namespace {

constexpr std::int64_t listed_apps = 10'000;

// The apps lie in so many folders, each of a team with a grant. The caller is in ten of the teams.
struct Company {
  explicit Company(std::int64_t teams) {
    auto book = std::make_shared<Book>();
    book->state = State::on;
    book->places["/"].push_back({"olga", Right::own, "/", 0, "", ""});
    Who who{.name = "ann"};
    for (std::int64_t team = 0; team < teams; ++team) {
      const std::string name = fmt::format("team-{:05}", team);
      book->places["/" + name].push_back({"@" + name, Right::change, "/" + name, 0, "", ""});
      if (team % (teams / 10) == 0) {
        who.groups.push_back(name);
      }
    }
    for (std::int64_t app = 0; app < listed_apps; ++app) {
      apps.push_back(fmt::format("team-{:05}/app-{:05}", app % teams, app));
    }
    std::sort(apps.begin(), apps.end());
    pass = Pass(std::move(who), std::move(book), 0);
  }

  std::vector<std::string> apps;
  Pass pass;
};

// As lists do: whether each is seen, and whether what is seen is read.
void rights_by_place(benchmark::State& state) {
  const Company company(state.range(0));
  for (auto _ : state) {
    const Area sees(company.pass, Right::see);
    const Area reads(company.pass, Right::read);
    benchmark::DoNotOptimize(
        std::count_if(company.apps.begin(), company.apps.end(),
                      [&](const std::string& app) { return sees.holds(app) && reads.holds(app); }));
  }
}
BENCHMARK(rights_by_place)->Arg(20)->Arg(1'000)->Arg(10'000)->Unit(benchmark::kMillisecond);

// To compare with.
void rights_by_app(benchmark::State& state) {
  const Company company(state.range(0));
  for (auto _ : state) {
    benchmark::DoNotOptimize(
        std::count_if(company.apps.begin(), company.apps.end(), [&](const std::string& app) {
          return company.pass.may(Right::see, "/" + app) &&
                 company.pass.may(Right::read, "/" + app);
        }));
  }
}
BENCHMARK(rights_by_app)->Arg(20)->Arg(1'000)->Arg(10'000)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace synod::access
