"""Plays a script on an engine, and observes its containers after each step. It knows neither Docker nor Synod."""

import json
import pathlib
import shlex
import shutil
import subprocess
import time

from day import Engine
from sequences.scripts import Services, Step

Seen = dict[str, str]  # by "SUBJECT ASPECT", as in "my_app-a-1 own"
MAIN = """trap exit TERM; trap 'exit 3' USR1; mkdir -p /own; echo ok >/own/index.html
httpd -p 80 -h /own; echo start | tee -a /own/starts; touch /dev/shm/ready; sleep 9999 & wait"""
# Each place tells the step at which it was last visited, so one difference causes no later ones.
PROBE = """until [ -e /dev/shm/ready ]; do sleep 0.05; done
for place in /own /image /anonymous /named /bind /memory /dev/shm; do
  grep -q " $place " /proc/mounts || [ $place = /own ] || continue
  echo "${place##*/}=$(cat $place/$0)"; echo $1 >$place/$0
done
echo "owner=$(stat -c %u:%a /image)"; chown 70 /image; chmod 700 /image
echo "config=$(cat /config /run/secrets/secret)"; echo "variable=$V"; echo "logs=$(wc -l </own/starts)"
for name in a b c; do echo "reaches-$name=$(timeout 2 wget -qO- $name.)" & done; wait"""


class Player:
    def __init__(self, engine: Engine) -> None:
        self.engine = engine

    def compose(self, project: str, line: str) -> subprocess.CompletedProcess[str]:
        command = ['timeout', '90', *self.engine.command, *shlex.split(line)]
        where, variables = self.engine.directory / project, self.engine.environment
        return subprocess.run(command, cwd=where, env=variables, input='', capture_output=True, text=True, check=False)

    def write(self, project: str, services: Services) -> None:
        model = {
            'services': {name: {'image': '$IMAGE', **service} for name, service in services.items()},
            'volumes': {'data': {}},
            'networks': {'back': {}},
            'configs': {'config': {'file': 'config'}},
            'secrets': {'secret': {'file': 'secret'}},
        }
        (self.engine.directory / project / 'compose.yaml').write_text(json.dumps(model))

    def edit(self, project: str, text: str) -> None:
        for name in 'config', 'secret', 'dump/file':
            path = pathlib.Path(self.engine.directory, project, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def containers(self, project: str) -> list[dict[str, str]]:
        """Once none is about to start, or after half a minute."""
        for _ in range(60):
            listed = self.compose(project, f'-p {project} ps -a --format json')
            rows = [json.loads(line) for line in listed.stdout.splitlines()]
            if listed.returncode == 0 and all(row['State'] in ('running', 'exited') for row in rows):
                break
            time.sleep(0.5)
        return rows

    def observe(self, project: str, number: int) -> Seen:
        rows = self.containers(project)
        own = [row for row in rows if '-run-' not in row['Name']]
        running = sorted(row['Name'] for row in own if row['State'] == 'running')
        seen = {
            f'{project} running': ' '.join(running),
            f'{project} services': ' '.join(sorted({row['Service'] for row in own})),
            f'{project} one-offs': str(sum(row['State'] == 'running' for row in rows if row not in own)),
        }
        for name in running:
            service, index = name.split('-')[-2:]
            which = f'--index {index} {service}'
            told = self.compose(project, f'-p {project} exec -T {which} sh -c {shlex.quote(PROBE)} {name} {number}')
            facts = dict(line.split('=', 1) for line in told.stdout.splitlines() if '=' in line)
            logged = self.compose(project, f'-p {project} logs {which}').stdout.count('| start')
            facts['logs'] = 'whole' if facts.get('logs') == str(logged) else f'{logged} of {facts.get("logs")} starts'
            seen |= {f'{name} {aspect}': value for aspect, value in facts.items()}
        return seen

    def act(self, step: Step) -> Seen:
        if step.action == 'compose':
            done = self.compose(step.project, step.detail)
            return {'command exit': str(done.returncode), 'command errors': done.stderr[-300:]}
        if step.action == 'crash':
            self.compose(step.project, f'exec -T --index 1 {step.detail} sh -c "kill -USR1 1"')
        else:
            self.engine.reboot()
        time.sleep(2)  # nothing tells that an engine has decided against a restart
        return {}

    def play(self, steps: list[Step]) -> list[Seen]:
        projects = sorted({step.project for step in steps})
        for project in projects:
            self.edit(project, 'first')
        history: list[Seen] = []
        for number, step in enumerate(steps):
            history.append({})
            if step.action in ('file', 'edit'):
                (self.write if step.action == 'file' else self.edit)(step.project, step.detail)
                continue
            history[-1] |= self.act(step)
            for project in projects:
                history[-1] |= self.observe(project, number)
        for project in projects:
            self.write(project, {name: {'volumes': ['data:/named'], 'networks': ['default', 'back']} for name in 'abc'})
            self.compose(project, 'down -v --remove-orphans')
        shutil.rmtree(self.engine.directory)
        return history
