#!/usr/bin/env python3
"""README.md and README.zh-CN.md say the same, and links between documents lead somewhere.

No program compares two languages. What both pages must share is compared piece by piece: the levels of headings, the
blocks of code without their comments, the rows and columns of tables, and in each paragraph, item and cell the links,
the `code` and the numbers. So whoever changes a fact in one of them alone fails here.
"""
import functools
import os
import re
import subprocess
import sys
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
ENGLISH, CHINESE = 'README.md', 'README.zh-CN.md'


def pieces(text: str) -> list[tuple[int, str]]:
    """(line, text) of each heading, row, item, paragraph and line of code; lines of code begin with a tabulator."""
    found: list[tuple[int, str]] = []
    in_code = goes_on = False
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith('```'):
            in_code, goes_on = not in_code, False
            found.append((number, '\t```'))
        elif in_code:
            found.append((number, '\t' + line))
        elif goes_on and line and not re.match(r'#|\||\s*(?:-|\d+\.) ', line):
            found[-1] = (found[-1][0], f'{found[-1][1]}\n{line}')
        elif line:
            found.append((number, line))
            goes_on = not line.startswith(('#', '|'))
        else:
            goes_on = False
    return found


# ---- the same in two languages

def shared(text: str) -> list[str]:
    """What a translation leaves as it is, in an order of its own: links, `code`, numbers."""
    links = re.findall(r'\]\(([^)]*)\)', text)
    text = re.sub(r'\]\([^)]*\)', ']', text)
    code = re.findall(r'`[^`]*`', text)
    numbers = re.findall(r'\d+(?:[.,-]\d+)*', re.sub(r'`[^`]*`', '', text))
    return sorted(links + code + numbers)


def fact(piece: str) -> str:
    if piece.startswith('\t'):
        return 'code ' + re.sub(r'(^|\s+)# .*', '', piece[1:]).rstrip()
    if piece.startswith('|'):
        return f'row {[shared(cell) for cell in piece.strip("|").split("|")]}'
    kind = re.match(r'#+|-|\d+\.|', piece)
    return f'{kind.group() if kind else ""} text with {shared(piece)}'


def difference(english: str, chinese: str) -> str:
    """The first one, in words; empty where there is none."""
    ours = [(line, fact(piece)) for line, piece in pieces(english.replace(f']({CHINESE})', '](the other)'))]
    theirs = [(line, fact(piece)) for line, piece in pieces(chinese.replace(f']({ENGLISH})', '](the other)'))]
    ours.append((english.count('\n'), 'the end'))
    theirs.append((chinese.count('\n'), 'the end'))
    for (line, one), (other_line, other) in zip(ours, theirs):
        if one != other:
            return f'{ENGLISH}:{line}: {one}\n{CHINESE}:{other_line}: {other}'
    return ''


# ---- links

@functools.cache
def read(path: str) -> str:
    with open(os.path.join(ROOT, path), encoding='utf-8') as f:
        return f.read()


@functools.cache
def anchors(path: str) -> frozenset[str]:
    """As GitHub makes them of headings, and those that are written out."""
    found: list[str] = []
    for _, piece in pieces(read(path)):
        if re.match(r'#+ ', piece):
            words = re.sub(r'\]\([^)]*\)', '', piece.lstrip('#').strip().lower())
            name = re.sub(r'[^\w\- ]', '', words).replace(' ', '-')
            found.append(f'{name}-{found.count(name)}' if name in found else name)
    return frozenset(found + re.findall(r'<a id="([^"]*)">', read(path)))


def dead_links(path: str) -> list[str]:
    found = []
    for line, piece in pieces(read(path)):
        if piece.startswith('\t'):
            continue
        for link in re.findall(r'\]\(([^)\s]+)\)', re.sub(r'`[^`]*`', '', piece)):
            file, _, anchor = link.partition('#')
            target = os.path.normpath(os.path.join(os.path.dirname(path), file)) if file else path
            if re.match(r'[a-z]+:', link):
                continue
            if not os.path.exists(os.path.join(ROOT, target)):
                found.append(f'{path}:{line}: no file {target}')
            elif anchor and target.endswith('.md') and anchor not in anchors(target):
                found.append(f'{path}:{line}: {target} has no heading #{anchor}')
    return found


def documents() -> list[str]:
    listed = subprocess.run(['git', '-C', ROOT, 'ls-files', '-co', '--exclude-standard', '*.md'],
                            capture_output=True, text=True)
    if listed.returncode == 0:
        return [path for path in listed.stdout.split() if os.path.exists(os.path.join(ROOT, path))]
    return [ENGLISH, CHINESE, *(f'docs/{name}' for name in os.listdir(f'{ROOT}/docs') if name.endswith('.md'))]


class DocumentsTest(unittest.TestCase):
    def test_both_readmes_say_the_same(self) -> None:
        found = difference(read(ENGLISH), read(CHINESE))
        self.assertEqual(found, '', f'Bring the other page up to date, too.\n{found}')

    def test_a_change_of_one_page_alone_is_found(self) -> None:
        page = ('Since 0.3.\n\n## Start\n\n```\n./dev up   # starts it\n```\n\n'
                '| a | [b](b.md) |\n| --- | --- |\n| `c` | 3 ms |\n')
        other = page.replace('Since', '自').replace('Start', '启动').replace('starts it', '启动它').replace('[b]', '[乙]')
        self.assertEqual(difference(page, other), '')
        for before, after in {
                '0.3': '0.4', '## Start': '### Start', './dev up ': './dev up --secure ', '[b](b.md)': '[b](c.md)',
                '`c`': '`d`', '3 ms': '4 ms', '| 3 ms |': '| 3 ms | |', '| `c` | 3 ms |\n': '',
                '```\n./dev': '```\n./dev test\n./dev', 'Since': 'Moved.\n\nSince'}.items():
            self.assertIn(before, page)
            self.assertNotEqual(difference(page.replace(before, after), other), '', f'{before} -> {after}')

    def test_every_decision_is_in_the_index(self) -> None:
        notes = [name for name in os.listdir(f'{ROOT}/docs/decisions') if name != 'README.md']
        self.assertEqual([name for name in notes if f']({name})' not in read('docs/decisions/README.md')], [])

    def test_links_lead_somewhere(self) -> None:
        self.assertEqual([dead for path in documents() for dead in dead_links(path)], [])


if __name__ == '__main__':
    sys.exit(unittest.main())
