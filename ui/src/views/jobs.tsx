// Jobs: the last failure, the day as a line, the last runs, the next one.
import { Fragment, h } from 'preact';
import { deletingJob, endingRun, isPaused, pauseJob, pausing, runJob } from '../actions';
import { placeOfJob } from '../data/rights';
import { Job, Run } from '../data/shapes';
import { Store } from '../data/store';
import { changingJob, creatingJob } from '../definitions';
import { ConditionsOf } from '../parts/conditions';
import { Act, Name } from '../parts/marks';
import { More } from '../parts/menu';
import { Ranked } from '../parts/order';
import { whoSaid } from '../parts/page';
import { Column, plain, Table } from '../parts/table';
import { to } from '../route';
import { age, amount, capital, fully, inLetters, mebibytes, moment, plural, span, stop, when } from '../words';
import { hasFailed } from './overview';

const shown_runs = 12;
const hour_ms = 3_600_000;

// Those that ended, the latest first.
export function pastRuns(job: Job): Run[] {
  return [...job.succeeded, ...job.failed].sort((a, b) => b.finished_ms - a.finished_ms);
}

// One that has not started waits for capacity, a quota or its image.
const stateSaid = (run: Run) => (run.started ? 'running' : 'waiting');

export function nextSaid(job: Job, now: number): string {
  const run = job.runs[0];
  if (run) {
    return `${stateSaid(run)}, ${age(now - run.created_ms)}`;
  }
  if (isPaused(job)) {
    return 'paused';
  }
  if (job.next_ms === 0) {
    return 'on demand';
  }
  return job.next_ms - now < 24 * hour_ms ? `in ${age(job.next_ms - now)}` : when(job.next_ms, now);
}

// "paused by ann@desk since 12 Dec: “until the new tax rates are in”", as far as somebody said it.
export function pausedSaid(job: Job, now: number): string {
  const { since_ms = 0, by = '', why = '' } = job.pause ?? {};
  const said = ['paused', by && `by ${whoSaid(by)}`, since_ms && `since ${when(since_ms, now)}`].filter(Boolean);
  return said.join(' ') + (why && `: “${why}”`);
}

const scheduleOf = (job: Job, withZone = false) =>
  (job.job.schedules ?? [])
    .map((one) => one.cron + (withZone ? ` ${one.timezone ?? 'UTC'}` : '') + (one.enabled === false ? ', off' : ''))
    .join(', ') || 'on demand';

function Day({ job, now }: { job: Job; now: number }) {
  const midnight = new Date(now).setHours(0, 0, 0, 0);
  const hours = (at: number) => (at - midnight) / hour_ms;
  const today = pastRuns(job).filter((run) => run.finished_ms > midnight);
  const piece = (run: Run, shape: string, end: number) => {
    const begin = Math.max(midnight, run.created_ms);
    return <i class={shape} style={{ '--x': hours(begin), '--w': hours(end) - hours(begin) }} />;
  };
  const next = job.next_ms > now && hours(job.next_ms) < 24;
  return (
    <span class="day" role="img" aria-label={`Today: ${plural(today.length, 'run')} so far`}>
      {today.map((run) => piece(run, run.succeeded ? '' : 'x', run.finished_ms))}
      {job.runs.map((run) => piece(run, 's', now))}
      {next && <i class="f" style={{ '--x': hours(job.next_ms), '--w': 0.1 }} />}
      <i class="t" style={{ '--x': hours(now) }} />
    </span>
  );
}

function Runs({ job }: { job: Job }) {
  const past = pastRuns(job)
    .slice(0, shown_runs - Math.min(job.runs.length, 1))
    .reverse();
  const said = `${past.filter((run) => run.succeeded).length} of the last ${past.length} succeeded`;
  return (
    <span class="ps" role="img" aria-label={said} title={said}>
      {past.map((run) => (
        <i class={run.succeeded ? '' : 'x'} />
      ))}
      {job.runs.length > 0 && <i class="s" />}
    </span>
  );
}

function reasonOf(job: Job, now: number) {
  const last = pastRuns(job)[0];
  if (!last || !hasFailed(job)) {
    return null;
  }
  const task = last.tasks[last.tasks.length - 1];
  return (
    <p class="why bad">
      <b>because</b> its run of {when(last.created_ms, now)} failed{last.why && `: ${stop(last.why)}`}{' '}
      {task && (
        <a class="link" href={to.task('', task.id)}>
          Logs
        </a>
      )}
    </p>
  );
}

function Action({ job, now, small }: { job: Job; now: number; small?: boolean }) {
  const run = job.runs[0];
  return run ? (
    <Act
      small={small}
      label="Stop run"
      right="change_apps"
      at={placeOfJob(job.job.id)}
      text={`Stops the run of ${age(now - run.created_ms)} ago`}
      question={() => endingRun(job, run.id, age(now - run.created_ms))}
    />
  ) : (
    <Act
      small={small}
      label="Run now"
      right="change_apps"
      at={placeOfJob(job.job.id)}
      text="Starts a run now; the schedule is not affected"
      now={() => runJob(job)}
    />
  );
}

function tookOf(job: Job): number {
  const last = job.succeeded[0];
  return last ? last.finished_ms - last.created_ms : 0;
}

export function Jobs({ store }: { store: Store }) {
  const now = store.now();
  const jobs = [...store.rows.jobs.values()];
  const failed = jobs.filter(hasFailed).length;
  const running = jobs.filter((job) => job.runs.some((run) => run.started)).length;
  const next = jobs.filter((job) => job.next_ms > now).sort((a, b) => a.next_ms - b.next_ms)[0];
  const columns: Column<Job>[] = [
    { head: 'Job', value: (job) => job.job.id, width: '17%' },
    { head: 'Schedule', value: (job) => scheduleOf(job), width: '120px', hide: true },
    { head: 'Today', hide: true },
    { head: 'Last runs', width: '168px' },
    { head: 'Duration', value: tookOf, width: '64px', hide: true },
    { head: 'Next', value: (job) => job.next_ms || Infinity, width: '120px' },
    { head: 'Action', width: '88px', hide: true, num: true },
  ];
  const rows: Ranked<Job>[] = jobs.map((row) => ({
    key: row.job.id,
    group: hasFailed(row) ? 0 : 1,
    name: row.job.id,
    row,
  }));
  return (
    <Fragment>
      <div class="title">
        <div>
          <h1>
            {jobs.length === 0
              ? 'No jobs'
              : failed
                ? `${failed === 1 ? 'One' : inLetters(failed)} of ${jobs.length} jobs failed last time`
                : `${plural(jobs.length, 'job')}, none failed last time`}
          </h1>
          <div class="soft">
            {running > 0 && `${capital(inLetters(running))} ${running === 1 ? 'is' : 'are'} running. `}
            {next && `Next: ${next.job.id} in ${age(next.next_ms - now)}.`}
            {jobs.length === 0 && 'A job is a command that runs on a cron schedule or on demand.'}
          </div>
        </div>
        <div class="acts">
          <Act label="New job" right="change_apps" text="Paste a definition" question={creatingJob} />
        </div>
      </div>
      {jobs.length > 0 && (
        <Table
          label="Jobs"
          class="jobs"
          columns={columns}
          rows={rows}
          stamp={(job) => `${nextSaid(job, now)} ${pausedSaid(job, now)} ${Math.floor(now / 60_000)}`}
          cells={(job) => [
            <Name href={to.job(job.job.id)}>{job.job.id}</Name>,
            <span class="cut" title={scheduleOf(job)}>
              {scheduleOf(job)}
            </span>,
            <Day job={job} now={now} />,
            <Runs job={job} />,
            tookOf(job) ? span(tookOf(job)) : '-',
            nextSaid(job, now),
            <Action small job={job} now={now} />,
          ]}
          because={(job) => {
            const reason = reasonOf(job, now);
            return reason || job.pause ? (
              <Fragment>
                {reason}
                {job.pause && <p class="why so">{pausedSaid(job, now)}</p>}
              </Fragment>
            ) : null;
          }}
        />
      )}
    </Fragment>
  );
}

export function JobView({ store, id }: { store: Store; id: string }) {
  const now = store.now();
  const job = store.rows.jobs.get(id);
  if (!job) {
    return (
      <Fragment>
        <h1>{id}</h1>
        <p class="nothing">
          There is no job with this name.{' '}
          <a class="link" href={to.jobs}>
            All jobs
          </a>
        </p>
      </Fragment>
    );
  }
  const runs = [...job.runs, ...pastRuns(job)];
  const run = job.job.run ?? {};
  return (
    <Fragment>
      <nav class="crumb" aria-label="Breadcrumb">
        <a href={to.jobs}>Jobs</a> /
      </nav>
      <div class="title">
        <div>
          <h1>
            {id}{' '}
            <span class="soft">
              {job.runs.length === 0 && job.next_ms ? 'runs ' : ''}
              {isPaused(job) ? pausedSaid(job, now) : nextSaid(job, now)}
            </span>
          </h1>
          {reasonOf(job, now)}
          <ConditionsOf kind="job" name={id} stamp={job} />
          {job.job.description && <p class="soft">{job.job.description}</p>}
        </div>
        <div class="acts">
          <Action job={job} now={now} />
          {(job.job.schedules ?? []).length > 0 && (
            <Act
              label={isPaused(job) ? 'Resume' : 'Pause'}
              right="change_apps"
              at={placeOfJob(job.job.id)}
              text={isPaused(job) ? 'Resumes its schedule' : 'Suspends its schedule'}
              {...(isPaused(job) ? { now: () => pauseJob(job, false) } : { question: () => pausing(job) })}
            />
          )}
          <Act
            label="Edit"
            right="change_apps"
            at={placeOfJob(job.job.id)}
            text="Edit its definition as JSON"
            question={() => changingJob(job)}
          />
          <More>
            <Act
              label="Delete"
              right="change_apps"
              at={placeOfJob(job.job.id)}
              text="Deletes the job and its schedule"
              question={() => deletingJob(job)}
            />
          </More>
        </div>
      </div>
      <div class="cols">
        {runs.length === 0 ? (
          <p class="nothing sheet">It has not run yet.</p>
        ) : (
          <Table
            label={`Runs of ${id}`}
            class="keys"
            rows={plain(runs, (one) => one.id)}
            stamp={(one) => (one.finished_ms ? '' : age(now - one.created_ms))}
            columns={[
              { head: 'Started', width: '130px' },
              { head: 'Finished' },
              { head: 'Duration', width: '100px', hide: true },
              { head: 'Logs', width: '80px', num: true },
            ]}
            cells={(one) => {
              const task = one.tasks[one.tasks.length - 1];
              return [
                <time title={fully(one.created_ms)}>{moment(one.created_ms, now)}</time>,
                one.finished_ms === 0 ? (
                  stateSaid(one)
                ) : one.succeeded ? (
                  'succeeded'
                ) : (
                  <span class="trouble">{one.why || 'failed'}</span>
                ),
                span((one.finished_ms || now) - one.created_ms),
                task ? (
                  <a class="link" href={to.task('', task.id)}>
                    Logs
                  </a>
                ) : (
                  '-'
                ),
              ];
            }}
          />
        )}
        <div>
          <section>
            <h2>Specification</h2>
            <dl>
              {run.cmd && (
                <Fragment>
                  <dt>Command</dt>
                  <dd>
                    <code>{run.cmd}</code>
                  </dd>
                </Fragment>
              )}
              <dt>Schedule</dt>
              <dd>{scheduleOf(job, true)}</dd>
              <dt>Resources</dt>
              <dd>
                {amount(run.cpus ?? 0)} CPUs, {mebibytes(run.mem ?? 0)}
              </dd>
              <dt>History</dt>
              <dd>
                {job.successes} succeeded, {job.failures} failed
              </dd>
              {job.skipped_ms > 0 && (
                <Fragment>
                  <dt>Skipped</dt>
                  <dd>
                    {fully(job.skipped_ms)}: {job.skipped_why}
                  </dd>
                </Fragment>
              )}
            </dl>
          </section>
        </div>
      </div>
    </Fragment>
  );
}
