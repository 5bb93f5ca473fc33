"""With the package: certificates by ACME reach port 443 of every ingress, also after the leader loses its power."""
import json
import shutil
import sys

from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.router import CLIENTS
from pebble import Pebble, presented


def test(rig, check):
    rig.up(control=3, workers=1)

    def route(host):
        rig.apply({'id': f'/shop/{host}', 'cmd': 'sleep 1000', 'instances': 0, 'labels': {'ingress': f'{host}.test'}},
                  user='ann')

    def serves(host, nodes):
        def all_do():
            for node in nodes:
                demand(presented((node.address, 443), f'{host}.test', pebble.root), f'{node} lacks {host}.test')
        eventually(all_do, 120)

    def names_what_is_missing():
        route('web')
        rig.laptop.write('/srv/issuer.json', json.dumps(pebble.issuer()))
        rig.synod('apply /srv/issuer.json')
        eventually(lambda: demand('lacks lego' in rig.laptop.attempt('synod status').stdout, 'status is silent'))
        for node in rig.nodes:
            shutil.copy(shutil.which('lego'), f'{node.root}/usr/bin')
            node.shell('sync -f /')
        rig.synod('ingress retry web.test')

    def outlives_the_leader():
        lost = next(node for node in rig.nodes if 'web.test: issued' in node.shell('journalctl -u synod-services'))
        faults.power_cut(rig, str(lost))
        eventually(lambda: route('late'))
        serves('late', [node for node in rig.nodes if node is not lost])
        faults.repair(rig)
        serves('late', [lost])

    def a_new_node_has_them():
        node = rig.boot(5)
        rig.join(node, 'worker', through=2)
        node.shell('systemctl enable --now synod-ingress')
        serves('web', [node])

    def they_outlive_all_power():
        faults.power_cut(rig, 'all')
        faults.repair(rig)
        serves('late', rig.nodes)
        demand(pebble.count('Issued certificate') == 2, 'it has ordered more than it needs')

    with Pebble(rig.directory, rig.router.address(CLIENTS), 14000, (rig[4].address, 80)) as pebble:
        check('a missing lego is named', names_what_is_missing)
        check('every ingress has the certificate', serves, 'web', rig.nodes)
        check('the next leader orders too', outlives_the_leader)
        check('a new node has them', a_new_node_has_them)
        check('they outlive a power cut of all machines', they_outlive_all_power)


sys.exit(sandbox.main(test))
