"""The manual is the test: a module for each page follows it, after the disaster that it is for."""
import importlib

from machines.manual.page import Page
from machines.sandbox import save_journals

PAGES = ('install', 'nodes', 'tls', 'backup', 'disaster-recovery', 'upgrades', 'load-balancers', 'production',
         'scheduled-backups', 'readme')


def test(name, rig, check):
    page, wrong = Page(name), 0
    for part in importlib.import_module(f'machines.manual.{name.replace("-", "_")}').PARTS:
        if len(check.wrong) > wrong:
            print(f'the journals are in {save_journals(rig)}')
        wrong = len(check.wrong)
        rig.discard(*rig.machines.values())
        rig.router.repair()
        check(f'{name}: {part.__name__.replace("_", " ")}', part, rig, page, check)
    check(f'{name}: every printed command was run', page.is_done)
