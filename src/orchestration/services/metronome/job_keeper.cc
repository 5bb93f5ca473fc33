#include "orchestration/services/metronome/job_keeper.h"

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/metronome/job_json.h"
#include "orchestration/services/metronome/run_app.h"
#include "orchestration/services/metronome/run_overrides.h"
#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

// Serials and requests of jobs, among those of apps.
constexpr std::uint64_t of_jobs = std::uint64_t{1} << 63;
// Wall clocks are set, and time zones are updated.
constexpr Duration sweep_interval = Duration::seconds(60);
constexpr int looks_max = 50;
// A run whose job's record is lost may end by itself until then.
constexpr Duration unknown_run_max = Duration::seconds(600);

// The core of jobs names runs, that of apps what carries them.
std::string carrier_of(const std::string& run) { return std::string(core::run_prefix) + run; }
std::string run_of(const std::string& app) {
  return app.starts_with(core::run_prefix) ? app.substr(core::run_prefix.size()) : "";
}

}  // namespace

JobKeeper::JobKeeper(ports::Lane& lane, const core::Core& apps, ReadZone read_zone,
                     Callbacks callbacks)
    : lane_(lane),
      apps_(apps),
      callbacks_(std::move(callbacks)),
      timetable_(std::move(read_zone), lane.log()),
      core_([this](const jobs::Schedule& schedule, WallTime after) {
        return timetable_.next(schedule, after);
      }) {}

JobKeeper::~JobKeeper() {
  lane_.cancel(timer_);
  lane_.cancel(sweeper_);
}

void JobKeeper::learn(const std::string& id, const Bytes& record) {
  auto read = job_record_from_json(record);
  if (read) {
    submit(jobs::Learn{lane_.wall(), {std::move(*read)}});
  } else {
    knows_all_ = false;
    lane_.log().error("services", "the record of job {} cannot be read and is ignored: {}", id,
                      read.error().message);
  }
}

void JobKeeper::lead(RecordStore& store, const std::string& token) {
  store_ = &store;
  unknown_.clear();
  for (const auto& [id, record] : core_.jobs()) {
    if (!record.home.empty()) {
      core::App run = app_of_run(record.job, "job");
      run.name = carrier_of(id);
      callbacks_.submit(core::ChangeVolumes{
          lane_.now(), core::expected_volumes(run, {record.home, record.home_name})});
    }
  }
  submit(jobs::Lead{lane_.wall(), token, {}});
  sweep();
}

void JobKeeper::submit(const jobs::Event& event) {
  jobs::Effects effects;
  core_.step(event, effects);
  const auto is_rejection = [](const jobs::Effect& effect) {
    const auto* reply = std::get_if<jobs::Reply>(&effect);
    return reply != nullptr && reply->answer != jobs::Answer::done;
  };
  const auto* put = std::get_if<jobs::Put>(&event);
  const auto* removal = std::get_if<jobs::Remove>(&event);
  if ((put != nullptr || removal != nullptr) && std::ranges::none_of(effects, is_rejection)) {
    callbacks_.changed(put != nullptr ? put->job.id : removal->job);
  }
  const bool within = std::exchange(performing_, true);
  for (const jobs::Effect& effect : effects) {
    perform(effect);
  }
  performing_ = within;
  look();
}

void JobKeeper::perform(const jobs::Effect& effect) {
  if (const auto* store = std::get_if<jobs::Store>(&effect)) {
    store_->store_job(
        store->record.job.id, [record = store->record] { return job_record_to_json(record); },
        store->serial | of_jobs);
  } else if (const auto* erase = std::get_if<jobs::Erase>(&effect)) {
    store_->erase_job(erase->job, erase->serial | of_jobs);
    callbacks_.submit(core::ChangeVolumes{
        lane_.now(), {volumes::OwnerDeleted{{volumes::Owner::Kind::job, erase->job}}}});
  } else if (const auto* create_app = std::get_if<jobs::CreateApp>(&effect)) {
    create(*create_app);
  } else if (const auto* drop = std::get_if<jobs::DropApp>(&effect)) {
    changed_.insert(drop->app);
    refused_.erase(drop->app);
    if (apps_.apps().contains(carrier_of(drop->app))) {
      core::Deploy change;
      change.removed = {carrier_of(drop->app)};
      deploy(std::move(change));
    }
  } else if (const auto* timer = std::get_if<jobs::SetTimer>(&effect)) {
    lane_.cancel(timer_);
    timer_ = lane_.after(Duration::millis(timer->at.millis - lane_.wall().millis),
                         scope_.wrap([this] { submit(jobs::Tick{lane_.wall()}); }));
  } else if (const auto* reply = std::get_if<jobs::Reply>(&effect)) {
    callbacks_.reply(*reply);
  } else if (const auto* note = std::get_if<jobs::Note>(&effect)) {
    lane_.log().info("services", "job {}: {}", note->job, note->text);
  }
}

void JobKeeper::deploy(core::Deploy change) {
  change.now = lane_.now();
  change.request = ++requests_ | of_jobs;
  change.id = to_string(lane_.entropy().uuid());
  change.at_ms = std::max(lane_.wall().millis, apps_.next_version_ms());
  change.force = true;
  change.passing = true;
  callbacks_.submit(change);
}

void JobKeeper::create(const jobs::CreateApp& effect) {
  created_[(requests_ + 1) | of_jobs] = effect.app;
  changed_.insert(effect.app);
  const jobs::Record& record = core_.jobs().at(effect.job);
  core::Deploy change;
  const auto run = std::ranges::find(record.runs, effect.run, &jobs::Run::id);
  const std::string overrides = run == record.runs.end() ? "" : run->overrides;
  change.apps = {app_of_run(with_overrides(record.job, overrides), effect.app)};
  change.apps.front().name = carrier_of(effect.app);
  deploy(std::move(change));
}

bool JobKeeper::on_reply(const core::Reply& reply) {
  if ((reply.request & of_jobs) == 0) {
    return false;
  }
  const auto created = created_.find(reply.request);
  if (created != created_.end()) {
    if (!reply.error.empty()) {
      refused_[created->second] = reply.error;
      changed_.insert(created->second);
    }
    created_.erase(created);
  }
  return true;
}

void JobKeeper::on_note(const core::Note& note) {
  if (core_.apps().contains(run_of(note.app))) {
    changed_.insert(run_of(note.app));
  }
}

bool JobKeeper::on_stored(std::uint64_t serial) {
  if ((serial & of_jobs) == 0) {
    return false;
  }
  submit(jobs::Stored{lane_.wall(), serial & ~of_jobs});
  return true;
}

// One at a time: all that a step wants is done before the core of jobs sees what came of it.
void JobKeeper::look() {
  if (performing_ || std::exchange(looking_, true)) {
    return;
  }
  for (int looked = 0; !changed_.empty(); ++looked) {
    if (looked == looks_max) {  // others have their turns
      if (!std::exchange(looks_later_, true)) {
        lane_.after(Duration(), scope_.wrap([this] {
          looks_later_ = false;
          look();
        }));
      }
      break;
    }
    const std::string name = *changed_.begin();
    changed_.erase(changed_.begin());
    const auto app = apps_.apps().find(carrier_of(name));
    jobs::Seen seen = seen_from(app == apps_.apps().end() ? nullptr : &app->second);
    seen.now = lane_.wall();
    seen.app = name;
    if (seen.sight == jobs::Sight::waiting && app != apps_.apps().end()) {
      const std::string quota = apps_.waits_for_quota(app->second);
      seen.why = quota.empty() ? seen.why : quota;
    }
    if (const auto refused = refused_.find(name); refused != refused_.end()) {
      seen.sight = jobs::Sight::refused;
      seen.why = refused->second;
    }
    submit(seen);
  }
  looking_ = false;
}

void JobKeeper::sweep() {
  timetable_.forget();
  for (const auto& [app, job] : core_.apps()) {
    changed_.insert(app);
  }
  submit(jobs::Tick{lane_.wall(), true});
  end_unknown_runs();
  sweeper_ = lane_.after(sweep_interval, scope_.wrap([this] { sweep(); }));
}

// Apps that carry a run of which no job knows: nobody would ever take them down.
void JobKeeper::end_unknown_runs() {
  core::Deploy change;
  for (const auto& [app, entry] : apps_.apps()) {
    const std::string run = run_of(app);
    if (!knows_all_ || run.empty() || entry.removed || core_.apps().contains(run)) {
      continue;
    }
    const bool over =
        !entry.instances.empty() && core::is_over(entry.instances.begin()->second.phase);
    const auto [known, is_new] = unknown_.try_emplace(app, lane_.now() + unknown_run_max);
    if (over || known->second <= lane_.now()) {
      change.removed.push_back(app);
      unknown_.erase(known);
    } else if (is_new) {
      lane_.log().warning("services", "run {} belongs to no job: it will be stopped in {} s", run,
                          unknown_run_max.seconds());
    }
  }
  if (!change.removed.empty()) {
    deploy(std::move(change));
  }
}

std::string JobKeeper::job_of(const std::string& app) const {
  const auto job = core_.apps().find(run_of(app));
  return job == core_.apps().end() ? "" : job->second;
}

std::string JobKeeper::why_not_priority(const jobs::Job& job) const {
  const core::App app = app_of_run(job, "job");
  core::App placed = app;
  placed.name = job.id.substr(0, job.id.find('.'));
  const auto known = core().jobs().find(job.id);
  const bool has_it = known != core().jobs().end() && !known->second.removed &&
                      app_of_run(known->second.job, "job").priority >= app.priority;
  return has_it ? "" : apps_.quotas().why_not_priority(placed);
}

}  // namespace synod::services
