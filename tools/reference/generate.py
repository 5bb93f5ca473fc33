#!/usr/bin/env python3
"""Rewrites the generated parts of the reference in docs/.

    generate.py PROGRAM

cli.md and server-flags.md come from `synod help`; app-spec.md and job-spec.md from docs/schema/; http-api.md
and openapi.json from http_api.yaml. Text outside the `generated` comments of a page is written by hand and stays.
"""
# Debian's PyYAML comes without type stubs.
# mypy: disable-error-code="import"
import json
import os
import sys
from pathlib import Path

import yaml

import help_tables
import http_tables
import spec_tables
from markup import fill_sections, json_text

HERE = Path(__file__).resolve().parent
DOCS = HERE.parent.parent / 'docs'


def documents(program: str) -> dict[Path, str]:
    """What each file should contain."""
    commands = help_tables.read_commands(os.path.abspath(program))
    specs = {kind: json.loads((DOCS / 'schema' / f'{kind}.json').read_text('utf-8')) for kind in spec_tables.SECTIONS}
    fields = {kind: spec_tables.sections(kind, spec, specs['app']) for kind, spec in specs.items()}
    api = yaml.safe_load((HERE / 'http_api.yaml').read_text('utf-8'))
    pages = {
        'cli.md': help_tables.cli_sections(commands),
        'server-flags.md': help_tables.server_sections(commands),
        'app-spec.md': fields['app'] | fields['pod'],
        'job-spec.md': fields['job'],
        'http-api.md': http_tables.sections(api),
    }
    texts = {DOCS / name: fill_sections((DOCS / name).read_text('utf-8'), sections) for name, sections in pages.items()}
    return texts | {DOCS / 'openapi.json': json_text(http_tables.openapi(api, specs)) + '\n'}


def rewrite(program: str) -> None:
    for path, text in documents(program).items():
        path.write_text(text, 'utf-8')


if __name__ == '__main__':
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    rewrite(sys.argv[1])
