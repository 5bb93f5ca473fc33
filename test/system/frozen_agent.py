"""An agent freezes, and its connections stay open. No request waits for it without end, and `run` succeeds."""
import argparse
import json
import os
import signal
import sys
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, Failed


def get(url):
    request = urllib.request.Request(url, headers={'X-Synod-Console': '1'})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=90) as answer:
            return answer.status, answer.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()
    except TimeoutError:
        return None, b'no answer'


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=2) as cluster:
        master, frozen = f'http://{cluster.addresses("master")[0]}', cluster.of_role('agent')[0]
        agents = json.loads(get(f'{master}/slaves')[1])['slaves']
        agent = next(one['id'] for one in agents if one['pid'].endswith(frozen['address']))
        relayed = f'{master}/synod/v1/agents/{agent}/state'
        if (first := get(relayed))[0] != 200:
            raise Failed(f'the relay answers {first}')
        os.kill(frozen['pid'], signal.SIGSTOP)
        try:
            with ThreadPoolExecutor(1) as pool:
                answer = pool.submit(get, relayed)
                ran = cluster.run('run', '--name=web', '--instances=4', '--cpus=0.1', '--', 'sleep 999', check=False,
                                  timeout=120)
            if answer.result()[0] != 502 or ran.returncode != 0:
                raise Failed(f'the relay answers {answer.result()}; run -> {ran.returncode}: {ran.stdout}{ran.stderr}')
        finally:
            os.kill(frozen['pid'], signal.SIGCONT)
    return 0


if __name__ == '__main__':
    sys.exit(main())
