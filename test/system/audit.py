#!/usr/bin/env python3
"""Two teams with rights: whose secrets are whose, and what servers write down of who did what.

    audit.py --synod build/synod
"""
import argparse
import hashlib
import json
import os
import sys
import tempfile
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from rights import Company, Person, demand  # noqa: E402

VALUE = 'planted-in-the-shop'
DIGEST = hashlib.sha256(VALUE.encode()).hexdigest()


def set_secret(person: Person, place: str, code: int = 0) -> str:
    out = person.run('secret', 'set', place, code=code, typed=VALUE)
    return out.stdout + out.stderr


def lines_at(person: Person, place: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in person.run('audit', place, '--output=json').stdout.splitlines()]


def secrets_belong_to_a_team(story: Company) -> None:
    set_secret(story.ann, '/shop/key')
    demand('change' in set_secret(story.pia, '/shop/key', code=1), 'pia sets a secret of /shop')
    demand('/shop/key' in story.gil.run('secret', 'list').stdout, 'gil may see /shop, and not that there is a secret')
    demand('/shop/key' not in story.pia.run('secret', 'list').stdout, 'pia sees a secret of /shop')
    story.ann.run('run', '--name', 'shop/uses', '--mem=32', '--cpus=0.1', '--secret', 'PW=/shop/key', '--',
                  f'test "$(printf %s "$PW" | sha256sum)" = "{DIGEST}  -" && exec sleep 1000')
    why = story.pia.run('run', '--name', 'pay/uses', '--secret', 'PW=/shop/key', '--', 'exec sleep 1000', code=2).stderr
    demand('there is no secret /shop/key for /pay/uses' in why, f'pia uses a secret of /shop: {why}')


def who_did_what_is_written_down(story: Company) -> None:
    story.pia.refused('kill', 'shop/web')
    story.olga.run('exec', 'pay/db', '--', 'true')
    told = lines_at(story.olga, '/shop')
    is_set = [line for line in told if line['did'] == 'PUT /synod/v1/secrets/shop/key' and line['result'] == 'done']
    demand(is_set and is_set[0]['who'] == 'ann' and is_set[0]['at'] == '/shop/key'
           and is_set[0]['proof'].startswith('token '), f'no set: {told}')
    demand(any(line['who'] == 'pia' and line['result'] == 'refused' and line['why'] for line in told), f'{told}')
    demand(not any(line['at'].startswith('/pay') for line in told), f'/pay is told with /shop: {told}')

    def ended() -> bool:
        results = [line['result'] for line in lines_at(story.olga, '/pay')
                   if line['who'] == 'olga' and line['at'] == '/pay/db' and line['did'].endswith('/api/v1')]
        return 'begun' in results and 'ended' in results
    wait_for('begin and end of the exec', ended)
    demand('own' in story.ann.refused('audit', '/shop'), 'ann owns nothing, and reads the audit')


def from_elsewhere_it_is_whole(story: Company) -> None:
    """Somebody who knows a master alone hears also what the schedulers did."""
    master = story.c.addresses('master')[0]
    told = story.olga.run('audit', '/shop', f'--master={master}', '--output=json').stdout
    demand('"did":"POST /v2/apps"' in told, f'no app was begun: {told}')


def it_holds_no_secret(story: Company) -> None:
    for folder, _, names in os.walk(story.c.directory):
        for name in names:
            path = os.path.join(folder, name)
            if os.path.isfile(path) and not os.path.islink(path):
                with open(path, 'rb') as file:
                    text = file.read()
                demand(VALUE.encode() not in text, f'{path} has the secret')
                for token in story.tokens.values():
                    demand(token.encode() not in text, f'{path} has a token')


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as folder, \
                Cluster(options.synod, secure='true', services=1, masters=2, agents=1) as cluster:
            story = Company(cluster, folder)
            story.olga_turns_rights_on()
            story.two_teams_begin()
            for step in (secrets_belong_to_a_team, who_did_what_is_written_down, from_elsewhere_it_is_whole,
                         it_holds_no_secret):
                step(story)
                print(f' {step.__name__.replace("_", " ")}', flush=True)
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
