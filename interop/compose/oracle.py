"""Loads Compose projects with Synod's loader and with `docker compose config`: both must give the same model, or both
reject the project.

Without arguments it takes the projects of cases.py and seeded random ones. Keys that Synod ignores or rejects without
reading them are left out of the comparison.
"""
import argparse
import json
import os
import random
import re
import subprocess
import sys
import tempfile
from typing import Any, Iterator

import cases

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
ENVIRONMENT = {'HOME': '/home/ann', 'SET': 'value', 'EMPTY': ''}
MILLISECONDS = {'h': 3_600_000, 'm': 60_000, 's': 1000, 'ms': 1}
# Synod has merged these into others, keeps them for later, or does not imply them.
UNCOMPARED = ('services.*.label_file', 'services.*.volumes.*.bind.create_host_path', 'secrets.*.content',
              'services.*.depends_on.*.restart')
DEFAULTS = {'services.*.ports.*.mode': 'ingress', 'services.*.build.dockerfile': 'Dockerfile'}


def forms_of_keys() -> dict[str, str]:
    with open(os.path.join(ROOT, 'src/orchestration/compose/keys.cc'), encoding='utf-8') as f:
        return dict(re.findall(r'\{"([\w.*]+)",\s+(\w+)', f.read()))


FORMS = forms_of_keys()


def oracle_scalar(value: Any, form: str) -> str:
    """In the units of Synod's model."""
    if form == 'decimal':
        return str(round(float(value) * 1000))
    if form == 'duration':
        parts = re.findall(r'([\d.]+)(ms|h|m|s)', value)
        return str(round(sum(float(number) * MILLISECONDS[unit] for number, unit in parts)))
    if form == 'mode' and isinstance(value, str):
        return str(int(value, 8))
    return json.dumps(value) if isinstance(value, bool) else str(value).replace('$$', '$')


def comparable(value: Any, pattern: str, is_oracle: bool) -> Any:
    """None for what says nothing."""
    form = FORMS.get(pattern, 'text' if pattern else 'section')
    if form == 'opaque' or pattern in UNCOMPARED or value is None:
        return None
    if pattern == 'services.*.ulimits.*' and not isinstance(value, dict):
        value = {'soft': value, 'hard': value}
    if isinstance(value, list):
        items = [comparable(item, pattern + '.*', is_oracle) for item in value]
        return items if form == 'command' else (sorted(items) if pattern.endswith('_hosts') else items) or None
    if not isinstance(value, dict):
        text = oracle_scalar(value, form) if is_oracle else value
        if pattern == 'services.*.volumes.*.source':
            text = os.path.normpath(text)
        is_unset = (form == 'boolean' and text == 'false') or (form != 'text' and text == '0') or text == ''
        return None if pattern in FORMS and (is_unset or text == DEFAULTS.get(pattern)) else text
    members = {}
    for name, member in value.items():
        if form == 'section' and name.startswith('x-'):
            continue
        below = comparable(member, f'{pattern}.{name if form == "section" else "*"}'.lstrip('.'), is_oracle)
        if below is not None or form == 'named' or pattern.endswith(('labels', 'sysctls')):
            members[name] = below or ('' if form == 'pairs' else below)
    if pattern == 'services.*.secrets.*' and 'target' not in members:
        members['target'] = '/run/secrets/' + members['source']
    if pattern == 'configs.*' and 'environment' in members:
        members.pop('content', None)
    return members or None


def differences(ours: Any, theirs: Any, path: str = '') -> Iterator[str]:
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for name in sorted(ours.keys() | theirs.keys()):
            yield from differences(ours.get(name, '(absent)'), theirs.get(name, '(absent)'), f'{path}.{name}')
    elif ours != theirs:
        yield f'{path}: Synod has {ours!r}, Compose {theirs!r}'


def compare(options: argparse.Namespace, directory: str, files: list[str]) -> tuple[bool, list[str]]:
    """Whether Compose takes the project, and the differences."""
    def run(*command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(command, cwd=directory, env=ENVIRONMENT, capture_output=True, text=True, timeout=60,
                              check=False)
    theirs = run(options.oracle, *(f'--file={name}' for name in files), 'config', '--format=json')
    ours = run(options.model, *(f'{name}={value}' for name, value in ENVIRONMENT.items()), *(files or ['.']))
    if ours.returncode != 0 or theirs.returncode != 0:
        is_same = ours.returncode == 1 and theirs.returncode != 0
        return False, [] if is_same else [f'Synod: {ours.stderr or "valid"}', f'Compose: {theirs.stderr or "valid"}']
    return True, list(differences(comparable(json.loads(ours.stdout), '', False),
                                  comparable(json.loads(theirs.stdout), '', True)))


def compare_made(options: argparse.Namespace, files: dict[str, str]) -> tuple[bool, list[str]]:
    with tempfile.TemporaryDirectory() as scratch:
        directory = os.path.join(scratch, 'My Dir.9')
        for name, content in files.items():
            os.makedirs(os.path.dirname(os.path.join(directory, name)), exist_ok=True)
            with open(os.path.join(directory, name), 'w', encoding='utf-8', newline='') as f:
                f.write(content)
        is_valid, found = compare(options, directory, [])
    return is_valid, found + ([json.dumps(files)] if found else [])


def results(options: argparse.Namespace) -> Iterator[tuple[str, bool, list[str]]]:
    for path in options.files:
        yield path, *compare(options, os.path.dirname(os.path.abspath(path)), [os.path.basename(path)])
    if options.files:
        return
    for name, files in cases.VALID.items():
        is_valid, found = compare_made(options, files)
        yield name, is_valid, found or ([] if is_valid else ['both reject it'])
    for keys in cases.INVALID:
        is_valid, found = compare_made(options, {'compose.yaml': f'services:\n  a:\n    image: x\n    {keys}\n'})
        yield keys, is_valid, found or (['both take it'] if is_valid else [])
    for seed in range(options.seeds):
        yield f'seed {seed}', *compare_made(options, cases.random_project(random.Random(seed)))


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--oracle', required=True)
    parser.add_argument('--model', required=True)
    parser.add_argument('--seeds', type=int, default=100)
    parser.add_argument('files', nargs='*')
    options = parser.parse_args()
    options.oracle, options.model = os.path.abspath(options.oracle), os.path.abspath(options.model)
    counts = {'the same': 0, 'rejected by both': 0, 'different': 0}
    for name, is_valid, found in results(options):
        counts['different' if found else 'the same' if is_valid else 'rejected by both'] += 1
        for line in found:
            print(f'{name}: {line.strip()}')
    print('compose: ' + ', '.join(f'{count} {what}' for what, count in counts.items()))
    return 1 if counts['different'] else 0


if __name__ == '__main__':
    sys.exit(main())
