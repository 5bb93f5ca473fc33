"""Jobs, on the cluster of wanted.py: each start gives one run, whichever scheduler falls meanwhile."""
import json
import os
import subprocess
from typing import TYPE_CHECKING, Any

from cluster import Failed, wait_for

if TYPE_CHECKING:
    from wanted import World

FALLS = 3


def job_of(world: 'World', name: str) -> Any:
    """As our own commands see it; None if nobody answers."""
    answer = world.ask('s', f'/synod/v1/jobs?job={name}')
    return answer and answer['jobs'] and answer['jobs'][0]


def runs_of(job: Any) -> int:
    return job['successes'] + job['failures'] if job else 0


def leader(world: 'World') -> str | None:
    answer = world.ask('s', '/v2/leader')
    return answer and next(name for name, port in world.ports.items() if answer['leader'].endswith(f':{port}'))


def every_start_runs_once(world: 'World') -> None:
    """A job every two seconds; its runs write down who they are, and the leading scheduler is killed among them."""
    written = os.path.join(world.directory, 'runs')
    schedule = {'id': 'often', 'cron': '@every 2s'}
    often = {'id': 'often', 'schedules': [schedule],
             'run': {'cmd': f'echo $MARATHON_APP_ID >>{written}', 'cpus': 0.1, 'mem': 32, 'disk': 0}}
    after = {'id': 'after', 'dependencies': [{'id': 'often'}], 'run': {'cmd': 'true', 'cpus': 0.1, 'mem': 32}}
    for job in (often, after):
        wait_for(f'job {job["id"]}', lambda: world.ask('s', '/v0/scheduled-jobs', method='POST', body=job) or
                 job_of(world, str(job['id'])))
    dues: dict[str, int] = {}

    def look() -> int:
        job = job_of(world, 'often')
        for run in job['succeeded'] + job['failed'] + job['runs'] if job else []:
            dues[run['id']] = run['due_ms']
        return runs_of(job)
    for _ in range(FALLS):
        before = wait_for('the job', look)
        wait_for('two more runs', lambda: look() >= before + 2)
        fallen = wait_for('a leader', lambda: leader(world))
        world.end(fallen)
        wait_for('another leader', lambda: leader(world) not in (None, fallen))
        world.start(fallen)
    before = wait_for('the job', look)
    wait_for('two more runs', lambda: look() >= before + 2)
    wait_for('its schedule to end', lambda: world.ask('s', '/v1/jobs/often/schedules/often', method='PUT',
                                                      body={**schedule, 'enabled': False}))
    wait_for('the last run', lambda: all(job and not job['runs'] and not job['leftovers']
                                         for job in (job_of(world, 'often'), job_of(world, 'after'))))
    job = job_of(world, 'often')
    look()
    with open(written, encoding='utf-8') as f:
        lines = f.read().split()
    if job['failures'] or len(lines) != job['successes'] or len(set(lines)) != len(lines):
        raise Failed(f'{job["successes"]} runs succeeded, {job["failures"]} failed; {len(lines)} ran, '
                     f'{len(set(lines))} different ones: {json.dumps(job)}')
    if len(set(dues.values())) != len(dues) or len(dues) != len(lines):
        raise Failed(f'a start had several runs, or none: {dues}, {lines}')
    if job_of(world, 'after')['successes'] == 0:
        raise Failed('what depends on it never ran')
    print(f' {len(lines)} starts of a job ran once each, while {FALLS} leading schedulers fell', flush=True)


def synod(world: 'World', *arguments: str) -> tuple[int, str]:
    """`synod job`, with a command behind its flags."""
    master = f'--master=127.0.0.1:{world.ports[wait_for("a leader", world.leader)]}'
    done = subprocess.run([world.synod, arguments[0], master, *arguments[1:]], capture_output=True, text=True,
                          timeout=60)
    return done.returncode, done.stdout + done.stderr


def commands(world: 'World') -> None:
    for arguments, code, expected in [
            (['job', 'run', 'hello', '--', 'echo out; echo err >&2'], 0, 'hello: succeeded after'),
            (['logs', 'hello'], 0, 'out\n'),
            (['job', 'run', 'wrong', '--', 'exit 7'], 7, 'exit status 7'),
            (['job', 'run', 'nightly', '--cron', '0 3 * * *', '--timezone', 'Europe/Berlin', '--', 'true'], 0,
             'next in '),
            (['job', 'run', 'nightly', '--', 'false'], 1, 'exit status 1'),
            (['job', 'show', 'nightly'], 0, '0 3 * * * Europe/Berlin'),
            (['job', 'run', 'never', '--cron', '0 0 31 2 *', '--', 'true'], 2,
             'schedules.0.cron specifies a date that never'),
            (['job', 'run', 'mars', '--cron', '@daily', '--timezone', 'Mars/Base', '--', 'true'], 2, 'not a time zone'),
            (['job', 'run', 'long', '--detach', '--', 'exec sleep 80000'], 0, 'started'),
            (['job', 'rm', 'long'], 1, 'long has active runs'),
            (['job', 'stop', 'long'], 0, 'stopped'),
            (['job', 'history', 'long'], 0, 'stopped by its user'),
            (['job', 'ls'], 0, '0 3 * * * Europe/Berlin'),
            (['job', 'rm', 'hello', 'wrong', 'nightly', 'long', 'after', 'often'], 0, 'often removed'),
            (['job', 'show', 'hello'], 1, 'there is no job "hello"')]:
        got, said = synod(world, *arguments)
        if got != code or expected not in said:
            raise Failed(f'synod {" ".join(arguments)} -> {got}, and not {code} with "{expected}":\n{said}')
    wait_for('the end of what was stopped', lambda: world.runs(80000) == 0)
