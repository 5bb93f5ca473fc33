#!/usr/bin/env python3
"""A team makes the token for its own CI, and the key that signs logins is rotated.

    team_tokens.py --synod PROGRAM
"""
import argparse
import os
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, wait_for  # noqa: E402
from rights import SLEEP, Company, Person, demand  # noqa: E402


def a_team_has_its_own_ci(story: Company) -> None:
    story.olga.run('acl', 'grant', 'ann', 'own', '/shop')
    story.olga.run('acl', 'grant', 'pia', 'see', '/pay')
    ann = story.joins('ann')
    for words in (['pia', '--only=see /shop'], ['olga', '--only=see /shop'], ['ci'], ['ci', '--only=change /pay']):
        ann.refused('token', 'new', *words)
    ci = Person(story.c, story.folder + '/ci', ann.run('token', 'new', 'ci', '--only=change /shop').stdout.strip())
    ci.run('run', '--name', 'shop/web', *SLEEP)
    ci.refused('run', '--name', 'pay/web', *SLEEP)
    ci.refused('token', 'new', 'ci2', '--only=see /shop')
    listed = ann.told('token', 'list')['tokens']
    demand({one['name'] for one in listed} == {'ann', 'ci'}, f'ann sees these tokens: {listed}')
    ann.run('token', 'revoke', next(one['id'] for one in listed if one['name'] == 'ci'))
    wait_for('the token to end', lambda: story.ask('master', 'GET', '/state', {
        'Authorization': 'Bearer ' + ci.env['SYNOD_TOKEN']})[0] == 401)
    ann.refused('token', 'rekey')


def the_forecast_of_a_loss_hides_other_teams(story: Company) -> None:
    story.olga.run('run', '--name', 'pay/ledger', '--instances', '2', *SLEEP)

    def forecast(name: str, query: str) -> str:
        status, text, _ = story.ask('services', 'GET', '/synod/v1/plan/loss' + query, story.as_bearer(name))
        demand(status == 200, f'the forecast for {name}: {status} {text}')
        return text
    for query in ('?of=a1', ''):  # of one node, and of each
        whole, part = forecast('olga', query), forecast('ann', query)
        demand('pay/ledger' in whole and 'shop/web' in whole, f'olga is told: {whole}')
        demand('pay' not in part and 'shop/web' in part, f'ann is told: {part}')


def the_login_key_is_rotated(story: Company) -> None:
    def log_in() -> dict[str, str]:
        headers = story.ask('master', 'POST', '/synod/v1/login', {'X-Synod-Console': '1'},
                            {'name': 'olga', 'password': story.tokens['olga']})[2]
        return {'Cookie': headers['Set-Cookie'].split(';')[0]}

    def status_with(cookie: dict[str, str]) -> int:
        return story.ask('master', 'GET', '/state', cookie)[0]
    before = log_in()
    story.olga.run('token', 'rekey')
    story.olga.run('logs', 'shop/web')  # agents accept the master's new signature
    demand(status_with(before) == 200 and status_with(log_in()) == 200, 'a rotation has ended a login')
    story.olga.run('token', 'rekey', '--now')
    wait_for('the old login to end', lambda: status_with(before) == 401)
    demand(status_with(log_in()) == 200, 'nobody can log in after the rotation')
    story.olga.run('logs', 'shop/web')


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, secure='true', coordinators=1, masters=1, services=1, agents=1) as cluster, \
            tempfile.TemporaryDirectory() as folder:
        story = Company(cluster, folder)
        story.olga_turns_rights_on()
        a_team_has_its_own_ci(story)
        the_forecast_of_a_loss_hides_other_teams(story)
        the_login_key_is_rotated(story)
    return 0


if __name__ == '__main__':
    sys.exit(main())
