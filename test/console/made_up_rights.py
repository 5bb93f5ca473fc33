"""Who may what in the cluster of made_up.py, and the quota and the secrets of its folder /shop."""
from made_up import LONG_NAME, MINUTE, now

RIGHTS = ['see', 'read', 'change', 'enter', 'own']
GRANTS = {'/shop': {'@shop': 'change', 'ci': 'change', 'gil': 'see'}, '/team': {'@search': 'change', 'ann': 'read'}}
# Of apps without a folder this says nothing, so they go by `may` alone.
ANN = {'name': 'ann', 'groups': ['shop'], 'proof': 'the page', 'rights': 'on',
       'places': [{'place': '/shop', 'right': 'change'}, {'place': '/team', 'right': 'read'}]}


def answer(path: str, query: dict[str, str]) -> object:
    """None for other paths."""
    if path == '/synod/v1/rights/who':
        grants = {**GRANTS.get('/' + query['place'].split('/')[1], {}), 'olga': 'own'}
        return {'who': [who for who, right in grants.items() if RIGHTS.index(right) >= RIGHTS.index(query['right'])]}
    if path == '/synod/v1/quotas':
        limits, wanted = {'cpus': 40, 'gpus': 2, 'mem': 131_072}, {'cpus': 38, 'mem': 19_968, 'instances': 21}
        return {'quotas': [{'folder': '/shop', 'limits': limits, 'wanted': wanted}]}
    if path == '/synod/v1/secrets':
        names = ('/shop/card-key', f'/shop/{LONG_NAME}', '/shopping/key')
        return {'secrets': [{'secret': name, 'at': now() - 9000 * MINUTE, 'by': 'olga'} for name in names]}
    return None
