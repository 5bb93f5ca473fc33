"""examples/company takes orders through nginx, Redis and its workers into PostgreSQL, dumps them at the set time, and
has them again after `down` and `up`. Needs root."""
import os
import sys
import time

from cluster import Cluster, Failed, wait_for, why_no_images
from compose_rig import Hub, expect, expect_in, fetch
from images import SKIPPED, enter_network
from stand_ins import StandIns

EXAMPLE = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../examples/company')


def order(cluster: Cluster, item: str, all_items: list[str]) -> None:
    def stored() -> list[str]:
        return cluster.run('exec', 'company/db', '--', 'psql', '-U', 'postgres', 'company', '-Atc',
                           'select item from orders order by id', check=False).stdout.split()
    wait_for('the API', lambda: fetch(f'http://127.0.0.1:8000/cgi-bin/order?item={item}') == f'queued {item}',
             interval=0.2)
    wait_for(f'the orders {all_items}', lambda: stored() == all_items, interval=0.2)


def story(cluster: Cluster) -> None:
    os.environ['DB_PASSWORD'] = 'of the test'
    expect_in(cluster.run('up', '--detach', '-f', EXAMPLE, timeout=300).stdout, 'nginx is published at 0.0.0.0:8000')
    order(cluster, 'tea', ['tea'])
    print(' company: an order arrives', flush=True)

    cluster.run('exec', 'company/db', '--', 'sh', '-c', 'kill -QUIT 1', check=False)
    order(cluster, 'milk', ['tea', 'milk'])
    print(' company: none is lost while the database restarts', flush=True)

    os.environ['BACKUP_AT'] = time.strftime('%H:%M:%S', time.gmtime(time.time() + 15))
    cluster.run('apply', EXAMPLE)
    wait_for('the dump', lambda: 'wrote /dumps/' in cluster.run('logs', 'company/backup').stdout, 60, interval=0.5)
    expect_in(cluster.run('exec', 'company/backup', '--', 'sh', '-c', 'cat /dumps/*.sql').stdout, '\ttea\n', '\tmilk\n')
    print(' company: the backup has them', flush=True)

    cluster.run('down', '-f', EXAMPLE)
    expect('the port after down', fetch('http://127.0.0.1:8000/cgi-bin/order?item=none'), '')
    cluster.run('apply', EXAMPLE, timeout=300)
    order(cluster, 'rice', ['tea', 'milk', 'rice'])
    expect_in(cluster.run('down', '-f', EXAMPLE, '-v').stdout, 'company_data was removed')
    print(' company: the data outlives down, but not down -v', flush=True)


def main() -> int:
    enter_network()
    if os.geteuid() != 0:
        print('company: skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        made = StandIns(hub.directory)
        for name, image in (('nginx:1.27', made.nginx()), ('busybox:1.36', made.busybox()), ('redis:7', made.redis()),
                            ('postgres:16', made.postgres())):
            hub.push(name, image)
        with Cluster(os.environ['SYNOD'], coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'company: skipped: {why_not}')
                return SKIPPED
            story(cluster)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'company: {failed}')
