#!/usr/bin/env python3
"""Login by OpenID Connect: whose name an account gets, and what real providers send.

    rights_provider.py --synod build/synod
"""
import itertools
import json
import os
import sys
import urllib.parse

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster  # noqa: E402
from oidc_provider import Provider  # noqa: E402
from rights_credentials import Accounts, bearer, run_steps  # noqa: E402
from rights_people import PASSWORD, demand  # noqa: E402

SECRETS = itertools.count()


class Site(Accounts):
    def __init__(self, cluster: Cluster, folder: str) -> None:
        super().__init__(cluster, folder)
        self.provider = Provider(folder)
        self.scope = self.refusal = self.session = ''
        self.configure()

    def configure(self, **settings: str) -> None:
        """With a new secret, so that the master forgets what it knows of the provider."""
        path = os.path.join(self.folder, 'provider.json')
        with open(path, 'w') as file:
            json.dump({'issuer': self.provider.issuer, 'client_id': 'synod', 'client_secret': f's{next(SECRETS)}',
                       'public_url': f'http://{self.master()}', **settings}, file)
        self.run('rights', 'provider', path)

    def comes(self, **claims: object) -> dict:
        """As a browser does. Whom the cluster then takes them for; {} if it refuses them."""
        away = self.ask(self.master(), 'GET', '/synod/v1/login')
        demand(away.status == 303, f'no way to the provider: {away.text}')
        asked = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(away.headers['Location']).query))
        self.provider.nonce, self.provider.claims, self.scope = asked['nonce'], claims, asked['scope']
        back = self.ask(self.master(), 'GET', f'/synod/v1/login?code=c&state={asked["state"]}',
                        {'Cookie': away.headers['Set-Cookie'].split(';')[0]})
        self.refusal = back.text
        if back.status != 303:
            return {}
        self.session = back.headers['Set-Cookie'].split(';')[0].split('=', 1)[1]
        return json.loads(self.ask(self.master(), 'GET', '/synod/v1/me', bearer(self.session)).text)['who']


def nobody_gets_a_name_that_has_tokens_or_grants(a: Site) -> None:
    a.new_token('sso.ci')
    a.run('rights', 'grant', 'sso.deployer', 'change', '/shop')  # the name in a certificate
    for name in ('ci', 'deployer'):
        demand(not a.comes(sub=f'stranger-{name}', preferred_username=name), f'a stranger is sso.{name}')
    demand('stranger-deployer' in a.refusal and '--subject' in a.refusal, f'no way out is named: {a.refusal}')


def nobody_gets_the_grants_of_a_local_name(a: Site) -> None:
    for name in ('synod-services', 'olga', 'later'):
        who = a.comes(sub=f'stranger-{name}', preferred_username=name)
        demand(who.get('name') == f'sso.{name}' and not who['places'], f'{who} {a.refusal}')
    a.run('rights', 'grant', 'later', 'change', '/shop')
    demand(not a.comes(sub='stranger-later')['places'], 'a stranger has the grants of a name that was unused')


def but_an_owner_links_it(a: Site) -> None:
    a.run('rights', 'grant', 'pia', 'change', '/pay')
    token = a.new_token('pia')['token']
    demand(a.run_as(token, 'user', 'add', 'pia', '--subject', 'p').returncode == 1, 'pia links herself')
    a.run('user', 'add', 'pia', '--subject', 'p')
    who = a.comes(sub='p', preferred_username='pia@example.com')
    demand(who.get('name') == 'pia' and who['places'] == [{'place': '/pay', 'right': 'change'}], f'{who} {a.refusal}')
    demand(f'{a.provider.issuer} p' in a.run('user', 'list'), 'the link is not listed')


def the_subject_is_the_identity(a: Site) -> None:
    demand(a.comes(sub='a', preferred_username='ann').get('name') == 'sso.ann', a.refusal)
    demand(not a.comes(sub='b', preferred_username='ann'), 'another account has her name')
    demand(a.comes(sub='a', preferred_username='anna').get('name') == 'sso.ann', 'renamed, she is somebody else')


def an_absent_claim_means_no_groups(a: Site) -> None:
    demand(a.comes(sub='c', preferred_username='cem', groups=['shop']).get('groups') == ['shop'], a.refusal)
    earlier = a.session
    demand(a.comes(sub='c', preferred_username='cem').get('groups') == [], 'he keeps his last group')
    demand(not a.is_valid(earlier), 'his earlier session keeps it')


def they_get_no_password(a: Site) -> None:
    a.comes(sub='d', preferred_username='dan', groups=['shop'])
    for token in (a.session, a.env['SYNOD_TOKEN']):
        answer = a.ask(a.master(), 'PUT', '/synod/v1/names/sso.dan/password', bearer(token), {'password': PASSWORD})
        demand(answer.status == 403, f'a way past the provider: {answer.status} {answer.text}')


def removal_ends_a_session_for_good(a: Site) -> None:
    a.comes(sub='e', preferred_username='eve', groups=['shop'])
    earlier = a.session
    a.run('user', 'remove', 'sso.eve')
    demand(a.comes(sub='e', preferred_username='eve', groups=['shop']) and a.is_valid(a.session), a.refusal)
    demand(not a.is_valid(earlier), 'her old session is back')


def groups_have_spaces_and_colons(a: Site) -> None:
    a.run('rights', 'grant', '@Shop Admins', 'change', '/one')
    a.run('rights', 'grant', '@org:team', 'read', '/two')
    who = a.comes(sub='f', preferred_username='fay', groups=['Shop Admins', 'org:team'])
    demand([one['place'] for one in who.get('places', [])] == ['/one', '/two'], f'{who} {a.refusal}')


def the_key_rotates(a: Site) -> None:
    for kid in ('second', 'third', 'third'):  # some keep its id
        demand(a.comes(sub='g', preferred_username='gus'), a.refusal)
        a.provider.new_key(kid)
    demand(a.comes(sub='g', preferred_username='gus'), a.refusal)
    a.provider.modulus, right = a.provider.modulus[:9] + a.provider.modulus[9:-1][::-1] + 'Q', a.provider.modulus
    a.configure()
    forged = a.comes(sub='g', preferred_username='gus')
    a.provider.modulus = right
    demand(not forged, 'a signature by a key that is not published counts')


def user_info_is_optional(a: Site) -> None:
    a.configure()
    try:
        a.provider.user_info = {'groups': ['shop']}
        demand(a.comes(sub='h', preferred_username='hal').get('groups') == ['shop'], a.refusal)
        a.provider.user_info = None
        demand(a.comes(sub='h', preferred_username='hal').get('groups') == [], a.refusal)
    finally:
        a.provider.user_info = {}


def the_client_authenticates_in_one_way(a: Site) -> None:
    a.provider.strict = True
    try:
        for settings in ({}, {'client_secret': ''}):
            a.configure(**settings)
            demand(a.comes(sub='i', preferred_username='ida'), f'{settings}: {a.refusal}')
    finally:
        a.provider.strict = False


def google_and_dex_need_no_settings(a: Site) -> None:
    """Neither sends preferred_username; Dex sends groups only if asked, and Google knows no such scope."""
    for offered in (['email'], ['email', 'groups']):
        a.provider.scopes_supported = ['openid', 'profile', 'offline_access', *offered]
        a.configure()
        who = a.comes(sub='j', email='jo@example.com', email_verified=True)
        demand(who.get('name') == 'sso.jo@example.com', a.refusal)
        demand(a.scope.split() == ['openid', 'profile', *offered], f'scopes: {a.scope}')
    demand(not a.comes(sub='k', email='boss@example.com', email_verified=False), 'an unverified address is a name')
    a.configure(scopes='openid')
    a.comes(sub='j')
    demand(a.scope == 'openid', f'the configured scopes are not those asked for: {a.scope}')


if __name__ == '__main__':
    sys.exit(run_steps(Site, [
        the_subject_is_the_identity, an_absent_claim_means_no_groups, they_get_no_password,
        removal_ends_a_session_for_good, groups_have_spaces_and_colons, but_an_owner_links_it, the_key_rotates,
        user_info_is_optional, the_client_authenticates_in_one_way, google_and_dex_need_no_settings,
        nobody_gets_a_name_that_has_tokens_or_grants, nobody_gets_the_grants_of_a_local_name,
    ], masters=1))
