"""A task's TCP to another node's task, beside WireGuard that was set up by hand between the same two machines.

The runs take turns, and the median counts.
"""
import pathlib
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'test/system'))
from machines import sandbox  # noqa: E402
from machines.checks import Checks, eventually  # noqa: E402
from machines.rig import Rig  # noqa: E402

ROUNDS, PORT = 7, 31500
SERVER = '''import socket, sys
server, buffer = socket.create_server(('', int(sys.argv[1])), backlog=4096), bytearray(1 << 20)
while True:
    with server.accept()[0] as caller:
        while caller.recv_into(buffer):
            pass
'''
CLIENT = '''import socket, sys, time
def rate(block, seconds, repeats):
    count, began = 0, time.monotonic()
    while time.monotonic() - began < seconds:
        with socket.create_connection((sys.argv[1], int(sys.argv[2])), 5) as link:
            for _ in range(repeats):
                link.sendall(block)
            link.shutdown(socket.SHUT_WR)
            link.recv(1)
        count += 1
    return count / (time.monotonic() - began)
print(32 * rate(bytes(1 << 20), 1, 32), rate(b'x', 1, 1))
'''


def set_up_by_hand(rig: Rig) -> None:
    keys = [node.shell('umask 077; wg genkey | tee key | wg pubkey').strip() for node in rig.nodes]
    for own, other in (1, 2), (2, 1):
        rig[own].shell(f'''ip link add hand{own} type wireguard 2>/dev/null ||
              systemd-run -p Type=forking wireguard-go hand{own}
            wg set hand{own} private-key key listen-port 51820 peer {keys[other - 1]} \\
              endpoint {rig[other].address}:51820 allowed-ips 172.31.0.{other}/32
            ip address add 172.31.0.{own}/24 dev hand{own}; ip link set hand{own} mtu 1440 up
            nft add rule inet filter input udp dport 51820 accept''')
    rig[2].shell(f'systemd-run python3 /srv/server.py {PORT + 1}')


def deploy(rig: Rig) -> None:
    def app(name: str, host: str, cmd: str, **more: object) -> dict[str, object]:
        return {'id': name, 'cmd': cmd, 'constraints': [['hostname', 'IS', host]], 'portDefinitions': [], **more}

    def server(name: str, port: int, rules: int) -> dict[str, object]:
        others = [f'10.{100 + i // 250}.{i % 250}.7' for i in range(rules - 1)]
        return app(name, 'h2', 'exec python3 /srv/server.py $PORT0', portDefinitions=[{'port': port}],
                   requirePorts=True, allowFrom=[*others, '/pay'])
    rig.apply(server('/shop/few', PORT, 10), server('/shop/many', PORT + 2, 1000),
              *(app(f'/{team}/client', 'h1', 'exec sleep 9999') for team in ('shop', 'pay')))


def test(rig: Rig, _: Checks) -> None:
    rig.up(control=1, workers=1)
    for node in rig.nodes:
        node.write('/srv/server.py', SERVER)
        node.write('/srv/client.py', CLIENT)
    set_up_by_hand(rig)
    deploy(rig)
    client, far = 'python3 /srv/client.py', rig[2].address
    ways = {'WireGuard by hand': (rig[1], f'{client} 172.31.0.2 {PORT + 1}'),
            'within a namespace': (rig.laptop, f'synod exec shop/client -- {client} {far} {PORT}'),
            'by one of 10 rules': (rig.laptop, f'synod exec pay/client -- {client} {far} {PORT}'),
            'by one of 1,000 rules': (rig.laptop, f'synod exec pay/client -- {client} {far} {PORT + 2}')}
    rates: dict[str, list[list[float]]] = {name: [] for name in ways}
    for machine, command in ways.values():
        eventually(lambda: machine.shell(command))
    for name, (machine, command) in list(ways.items()) * ROUNDS:
        rates[name].append([float(word) for word in machine.shell(command).split()])
    for name, runs in rates.items():
        mebibytes, connections = (statistics.median(column) for column in zip(*runs))
        print(f'{name:24} {mebibytes:6.0f} MiB/s {connections:7.0f} connections/s')


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
