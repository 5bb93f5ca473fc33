"""What lint.py runs on shell scripts, Python and TypeScript: shellcheck; flake8 and mypy; eslint and tsc.

Files named in tools/lint_exempt.txt are older than that and left alone, also by the type checkers when another file
imports them. Tests are linted, their types are not checked.
"""
import json
import os
import pathlib
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterable

from source_files import source_files

TOOLS = os.path.dirname(os.path.abspath(__file__))
EXEMPT = 'tools/lint_exempt.txt'
UNLISTED = 'test/unlisted.txt'
TYPESCRIPT = os.path.join(TOOLS, 'typescript')
TSC = ['--noEmit', '--pretty', 'false', '--strict', '--target', 'es2020', '--lib', 'es2020,dom,dom.iterable',
       '--module', 'esnext', '--moduleResolution', 'bundler', '--allowImportingTsExtensions']

ENDS = {'.sh': 'shell', '.bash': 'shell', '.py': 'python', '.ts': 'typescript', '.tsx': 'typescript'}

Findings = list[str]


def check(root: str) -> Findings:
    """`path:line: rule: what is wrong`, for each."""
    kinds = new_scripts(root)
    findings = check_listed(root)
    if kinds['shell']:
        findings += told_by(root, 'shellcheck', ['shellcheck', '--format=gcc', *kinds['shell']])
    if kinds['python']:
        findings += told_by(root, 'flake8', [*python('flake8'), f'--config={TOOLS}/../.flake8', *kinds['python']])
        findings += check_python_types(root, [path for path in kinds['python'] if not is_test(path)])
    if kinds['typescript']:
        install_typescript()
        findings += check_typescript(root, kinds['typescript'])
        findings += check_typescript_types(root, [path for path in kinds['typescript'] if not is_test(path)])
    return findings


def check_listed(root: str) -> Findings:
    """ctest runs each Python program in test/, or UNLISTED says why not."""
    texts = {path: pathlib.Path(root, path).read_text(encoding='utf-8') for path in source_files(root)
             if re.fullmatch(rf'test/.*\.py|.*\.cmake|.*CMakeLists\.txt|{UNLISTED}', path)
             and os.path.isfile(os.path.join(root, path))}
    lists = '\n'.join(text for path, text in texts.items() if path.endswith(('.cmake', 'CMakeLists.txt')))
    named = set(re.findall(r'(\w+)\.py\b', lists) + re.findall(r' -m [\w.]+\.(\w+)', lists))
    named.update(' '.join(re.findall(r'foreach\(name ([^)]*)', lists)).split())
    excused = re.findall(r'(?m)^(\S+) +\S', texts.get(UNLISTED, ''))
    return [f'{path}:1: unlisted: no test of ctest runs it; add one, or a line with the reason to {UNLISTED}'
            for path, text in texts.items() if re.search(r'(?m)^(if __name__ ==|sys\.exit\()', text)
            and pathlib.PurePath(path).stem not in named and path not in excused]


def new_scripts(root: str) -> dict[str, list[str]]:
    exempt = read_exempt(os.path.join(root, EXEMPT))
    kinds = defaultdict(list)
    for path in sorted(set(source_files(root)) - exempt):
        kinds[kind_of(root, path)].append(path)
    return kinds


def read_exempt(path: str) -> set[str]:
    if not os.path.exists(path):
        return set()
    with open(path, encoding='utf-8') as lines:
        return {line.strip() for line in lines if not line.startswith('#')}


def kind_of(root: str, path: str) -> str:
    full = os.path.join(root, path)
    if not os.path.isfile(full) or os.path.islink(full):
        return ''
    kind = ENDS.get(os.path.splitext(path)[1])
    if kind:
        return kind
    if '.' in os.path.basename(path).lstrip('.'):
        return ''
    with open(full, 'rb') as file:
        first = file.readline(200)
    if re.match(rb'#!.*\b(ba|da)?sh\b', first):
        return 'shell'
    return 'python' if re.match(rb'#!.*\bpython', first) else ''


def is_test(path: str) -> bool:
    name = os.path.basename(path).rsplit('.', 1)[0]
    return path.startswith(('test/', 'interop/')) or name.endswith(('_test', '.test')) or name.startswith('test_')


def python(module: str) -> list[str]:
    return [sys.executable, '-m', module]


def told_by(root: str, rule: str, command: list[str]) -> Findings:
    """Findings as compilers print them: path:line[:column]: text."""
    out = subprocess.run(command, cwd=root, capture_output=True, text=True)
    findings = []
    for line in out.stdout.splitlines():
        match = re.match(r'(?:\./)?([^:]+):(\d+):(?:\d+:)? (.*)', line)
        # A note of mypy explains the error before it; one of shellcheck is a finding.
        if match and not (rule == 'mypy' and match.group(3).startswith('note: ')):
            findings.append(f'{match.group(1)}:{match.group(2)}: {rule}: {match.group(3)}')
    if out.returncode != 0 and not findings:
        findings.append(f'{rule}:0: {rule}: ended with {out.returncode}: {(out.stderr or out.stdout).strip()}')
    return findings


def check_python_types(root: str, paths: Iterable[str]) -> Findings:
    """Folder by folder: scripts import what lies beside them, and two folders may have files of one name."""
    folders = defaultdict(list)
    for path in paths:
        folders[os.path.dirname(path)].append(path)
    findings: Findings = []
    for folder, files in folders.items():
        cache = os.path.join(root, 'build/mypy', folder)
        findings += told_by(root, 'mypy', [*python('mypy'), f'--config-file={TOOLS}/../.mypy.ini',
                                           f'--cache-dir={cache}', '--no-error-summary', *files])
    return findings


def install_typescript() -> None:
    """The checkers, and the console's libraries for their types."""
    for folder in TYPESCRIPT, f'{TOOLS}/../ui':
        subprocess.run([f'{TOOLS}/npm_install', folder], check=True)


def check_typescript(root: str, paths: list[str]) -> Findings:
    out = subprocess.run([f'{TYPESCRIPT}/node_modules/.bin/eslint', '--format=json',
                          f'--config={TYPESCRIPT}/eslint.config.mjs', *paths], cwd=root, capture_output=True, text=True)
    if out.returncode > 1:
        return [f'eslint:0: eslint: ended with {out.returncode}: {out.stderr.strip()}']
    return [f'{os.path.relpath(file["filePath"], os.path.realpath(root))}:{message.get("line", 0)}: eslint: '
            f'{message["message"]} [{message["ruleId"]}]'
            for file in json.loads(out.stdout) for message in file['messages']]


def check_typescript_types(root: str, paths: list[str]) -> Findings:
    """By the settings of the project that a file is part of, if it is part of one."""
    projects = defaultdict(list)
    for path in paths:
        projects[project_of(root, path)].append(path)
    return [finding for project, files in projects.items()
            for finding in run_tsc(root, ['-p', project, '--pretty', 'false'] if project else [*TSC, *files], files)]


def project_of(root: str, path: str) -> str:
    folder = os.path.dirname(path)
    while folder and not os.path.exists(os.path.join(root, folder, 'tsconfig.json')):
        folder = os.path.dirname(folder)
    return folder


def run_tsc(root: str, arguments: list[str], paths: list[str]) -> Findings:
    out = subprocess.run([f'{TYPESCRIPT}/node_modules/@typescript/native/bin/tsc', *arguments], cwd=root,
                         capture_output=True, text=True)
    findings, elsewhere = [], False
    for line in out.stdout.splitlines():
        match = re.match(r'(.+?)\((\d+),\d+\): error (.*)', line)
        if match and match.group(1) in paths:
            findings.append(f'{match.group(1)}:{match.group(2)}: tsc: {match.group(3)}')
        elsewhere = elsewhere or match is not None
    if out.returncode != 0 and not findings and not elsewhere:
        findings.append(f'tsc:0: tsc: ended with {out.returncode}: {(out.stderr or out.stdout).strip()}')
    return findings
