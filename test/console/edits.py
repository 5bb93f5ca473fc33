#!/usr/bin/env python3
"""The console loses nothing that was typed, and states nothing false: edit_checks.py and truth_checks.py.

    edits.py --synod build/synod [--ui] [--only NAME,...]     # --ui: the page as it is in ui/
"""
import argparse
import os
import shutil
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), 'system')]
from browser import CHROMIUM, Browser, BrowserFailed  # noqa: E402
from checks import Checks  # noqa: E402
from cluster import Cluster, Failed  # noqa: E402
import edit_checks  # noqa: E402
import front  # noqa: E402
import truth_checks  # noqa: E402


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--ui', action='store_true')
    parser.add_argument('--only', default='')
    options = parser.parse_args()
    if not shutil.which(CHROMIUM):
        print(f'skipped: there is no {CHROMIUM}')
        return 77
    failed = []
    with Browser() as browser, Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        address = cluster.addresses('master')[0]
        checks = Checks(browser, cluster, front.serve(address) if options.ui else address)
        checks.page.look(1280)
        checks.page.open(f'http://{checks.address}/')
        checks.page.says('No apps yet')
        for check in (*edit_checks.ALL, *truth_checks.ALL):
            if not options.only or check.__name__ in options.only.split(','):
                try:
                    check(checks)
                    print(f'{check.__name__} passes', flush=True)
                except (Failed, BrowserFailed) as error:
                    print(f'{check.__name__} FAILS: {str(error)[:3000]}', flush=True)
                    failed.append(check.__name__)
        failed += checks.page.troubles()
    return f'failed: {failed}' if failed else 0


if __name__ == '__main__':
    sys.exit(main())
