#!/usr/bin/env python3
"""The data plane of one machine: virtual IPs beside the machine's own programs and a second cluster, the resolver of
tasks, and what a restart, an upgrade and a crash do to them.

    dataplane.py --synod PROGRAM [--only CHECK,...]

It has a network and an /etc of its own, and plays the machine's name server itself. Needs root; 77 without.
"""
import argparse
import concurrent.futures
import os
import pathlib
import re
import shutil
import signal
import socket
import socketserver
import struct
import subprocess
import sys
import tempfile
import threading
import time

from cluster import Cluster, Failed, wait_for
from dataplane_clients import (HTTP, LINES, Load, address_of, app_file, call_lines, call_udp, demand, exchange,
                               kept_http, kernel_state, server_app, works)
from names import pids
from names_clients import ask, dataplane_pid
from namespaces import Unavailable, enter, run

# Each prints the addresses of its arguments. Those whose tools are missing are left out.
MUSL = r'''#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
int main(int count, char **names) {
  for (int n = 1; n < count; n++) {
    struct addrinfo *found = 0;
    for (int i = 0; i < 50; i++) if (getaddrinfo(names[n], 0, 0, &found)) return 1;
    puts(inet_ntoa(((struct sockaddr_in *)found->ai_addr)->sin_addr));
  }
}'''
GO = '''package main
import ("fmt"; "net"; "os")
func main() { for _, name := range os.Args[1:] { found, _ := net.LookupHost(name); fmt.Println(found[0]) } }'''
NODE = '''(async () => { for (const name of process.argv.slice(2))
  console.log((await require("dns").promises.resolve4(name))[0]); })()'''
JAVA = '''class Ask { public static void main(String[] names) throws Exception {
  for (String name : names) System.out.println(java.net.InetAddress.getByName(name).getHostAddress()); } }'''
MANY = 60  # more addresses than a plain datagram holds


def serve_dns(host, address):
    """The machine's name server. It has outside.example, and many.example by TCP alone."""
    def response(query, by_tcp):
        end = query.index(0, 12) + 5
        name, is_a = query[12:end].lower(), query[end - 4:end - 2] == b'\0\1'
        is_many, is_known = name.startswith(b'\4many\7example\0'), b'\7example\0' in name
        count = (MANY * by_tcp if is_many else is_known) * is_a
        flags = 0x8180 | (0 if is_known else 3) | (0x200 if is_many and not by_tcp else 0)
        records = (b'\xc0\x0c\0\1\0\1\0\0\0\0\0\4' + socket.inet_aton(f'198.51.100.{i}' if is_many else address)
                   for i in range(count))
        return query[:2] + struct.pack('>5H', flags, 1, count, 0, 0) + query[12:end] + b''.join(records)

    class Udp(socketserver.BaseRequestHandler):
        def handle(self):
            self.request[1].sendto(response(self.request[0], False), self.client_address)

    class Tcp(socketserver.StreamRequestHandler):
        def handle(self):
            message = response(self.rfile.read(struct.unpack('>H', self.rfile.read(2))[0]), True)
            self.wfile.write(struct.pack('>H', len(message)) + message)

    for server in socketserver.UDPServer((host, 53), Udp), socketserver.TCPServer((host, 53), Tcp):
        threading.Thread(target=server.serve_forever, daemon=True).start()


def replace_resolv_conf(server):
    with open('/etc/resolv.new', 'w', encoding='utf-8') as file:
        file.write(f'nameserver {server}\nsearch example\n')
    os.rename('/etc/resolv.new', '/etc/resolv.conf')


def is_running(pid):
    try:
        with open(f'/proc/{pid}/stat', encoding='utf-8') as stat:
            return stat.read().rpartition(')')[2].split()[0] != 'Z'
    except OSError:
        return False


class Checks:
    def __init__(self, cluster, folder):
        self.c, self.folder = cluster, folder
        self.work_dir = f'{cluster.directory}/a1'
        port = cluster.base_port + 49
        self.dns, self.resolver = ('127.0.0.1', port), (f'127.{port >> 8}.{port & 255}.53', 53)
        cluster.run('apply', app_file(folder, server_app('/web', 2)))
        self.address = address_of(self.dns, 'web.synod')

    def load(self):
        def look_up(name, wanted):
            return lambda: demand(ask(self.resolver, name) == (0, [wanted]), 'a wrong answer')
        return Load(tcp=lambda: call_lines(self.address), http=kept_http(self.address),
                    udp=lambda: call_udp(self.address), inside=look_up('web.synod', self.address),
                    outside=look_up('outside.example', '192.0.2.7'))

    def restart_agent(self, by):
        old, = pids(self.c, 'agent').values()
        os.kill(old, by)
        wait_for('the next agent', lambda: old not in pids(self.c, 'agent').values())
        self.c.run('run', '--foreground', '--', 'true')

    def programs_of_the_machine_keep_their_ports(self):
        with socket.create_server(('', LINES)), socket.create_server(('', HTTP)), socket.create_server(('', 6379)):
            for call in call_lines, call_udp:
                demand(call(self.address).startswith('web.'), 'the app does not answer')
            with socket.socket() as caller:
                demand(caller.connect_ex((self.address, 6379)) != 0, "a virtual IP leads to the machine's program")
            former = re.sub(r'^\d+', '127', self.address)
            demand(call_lines(former).startswith('web.'), 'the address that release 0.4.0 gave out has stopped working')

    def a_kept_http_connection_reaches_all_instances(self):
        get = kept_http(self.address)
        demand(len({get() for _ in range(6)}) == 2, 'all requests went to one instance')

    def a_slow_reader_gets_everything(self):
        """It reads nothing for longer than a closing connection tries to send."""
        size = 20 << 20
        with socket.create_connection((self.address, LINES), 10) as caller:
            caller.sendall(b'flood %d\n' % size)
            caller.shutdown(socket.SHUT_WR)
            reader = caller.makefile('rb')
            got = len(reader.read(size - (4 << 20)))
            time.sleep(3.5)
            demand(got + len(reader.read()) == size, 'the end is missing')

    def load_is_spread_over_threads(self):
        """And the agent starts a task meanwhile."""
        tasks = f'/proc/{dataplane_pid(self.work_dir)}/task'

        def cpu_times():
            return {path: int(path.read_text().split()[0]) for path in pathlib.Path(tasks).glob('*/schedstat')}

        def download():
            with socket.create_connection((self.address, LINES), 30) as caller:
                caller.sendall(b'flood %d\n' % (8 << 20))
                demand(len(caller.makefile('rb').read()) == 8 << 20, 'a download is incomplete')
        before = cpu_times()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            downloads = [pool.submit(download) for _ in range(32)]
            self.c.run('run', '--foreground', '--', 'true')
            for one in downloads:
                one.result()
        used = sorted(spent - before.get(thread, 0) for thread, spent in cpu_times().items())
        demand(used[-1] < 0.75 * sum(used), f'one thread did nearly all the work: {used} ns')
        print(f'  the busiest thread did {used[-1] / sum(used):.0%} of the work')

    def resolver_commands(self):
        def write(name, text):
            with open(f'{self.folder}/{name}', 'w', encoding='utf-8') as file:
                file.write(text)
            return file.name
        commands = {'glibc': 'sh -c \'getent hosts "$@" | cut -d" " -f1\' sh'}
        if shutil.which('musl-gcc'):
            run('musl-gcc', '-static', '-o', f'{self.folder}/musl', write('ask.c', MUSL))
            commands['musl'] = f'{self.folder}/musl'
        if shutil.which('go'):
            run('env', 'CGO_ENABLED=0', 'go', 'build', '-o', f'{self.folder}/go', write('ask.go', GO))
            commands['Go'] = f'{self.folder}/go'
        if shutil.which('node'):
            commands['Node'] = f'{shutil.which("node")} {write("ask.js", NODE)}'
        if shutil.which('javac'):
            commands['Java'] = f'{shutil.which("java")} -XX:TieredStopAtLevel=1 {write("Ask.java", JAVA)}'
        return commands

    def every_resolver_finds_names_inside_and_outside(self):
        commands = self.resolver_commands()
        script = '; '.join(f'echo {name} $({command} web.synod outside.example)' for name, command in commands.items())
        script += '; echo $(getent ahostsv4 many.example | grep -c STREAM) $(getent hosts outside | cut -d" " -f1)'
        out = self.c.run('run', '--foreground', '--mem', '512', '--', script)
        wanted = [f'{name} {self.address} 192.0.2.7' for name in commands] + [f'{MANY} 192.0.2.7']
        demand(out.stdout.splitlines() == wanted, f'{out.stdout}{out.stderr}')
        print(f'  tried: {", ".join(commands)}')

    def connections_and_lookups_outlive_the_agent(self):
        with socket.create_connection((self.address, LINES), 10) as kept, self.load():
            for by in signal.SIGTERM, signal.SIGKILL:
                self.restart_agent(by)
                exchange(kept)

    def an_upgrade_hands_over_and_lets_connections_finish(self):
        old = dataplane_pid(self.work_dir)
        with self.load() as load:
            with socket.create_connection((self.address, LINES), 10) as kept:
                exchange(kept)
                os.utime(self.c.synod)
                self.restart_agent(signal.SIGTERM)
                wait_for('a successor', lambda: dataplane_pid(self.work_dir) != old)
                load.await_more()
                exchange(kept)
            wait_for('the old process to exit', lambda: not is_running(old))

    def a_successor_that_cannot_run_nft_keeps_the_rules(self):
        old, nft = dataplane_pid(self.work_dir), shutil.which('nft')
        with self.load():
            run('mount', '--bind', '/bin/false', nft)
            os.utime(self.c.synod)
            self.restart_agent(signal.SIGTERM)
            wait_for('a successor', lambda: dataplane_pid(self.work_dir) != old)
            wait_for('a warning', lambda: 'nftables failed' in self.c.run('explain', 'web').stdout, 10, 0.2)
            run('umount', '--lazy', nft)

    def a_crashed_data_plane_is_started_again(self):
        old = dataplane_pid(self.work_dir)
        os.kill(old, signal.SIGKILL)
        wait_for('the next one', lambda: dataplane_pid(self.work_dir) != old)
        wait_for('its virtual IPs', lambda: works(lambda: call_lines(self.address)))
        # The process that the previous check replaced is still there, and must not keep the UDP ports.
        demand(works(lambda: ask(self.resolver, 'web.synod')), 'no DNS after the crash')

    def flushed_rules_come_back(self):
        run('nft', 'flush', 'ruleset')
        wait_for('the rules', lambda: works(lambda: call_lines(self.address)))

    def a_second_cluster_has_addresses_of_its_own(self):
        before = kernel_state()
        with self.load(), Cluster(self.c.synod, coordinators=1, masters=1, agents=2, services=1) as other:
            other.run('apply', app_file(self.folder, server_app('/web', 1)))
            address = address_of(('127.0.0.1', other.base_port + 49), 'web.synod')
            task = wait_for('its app', lambda: works(lambda: call_lines(address)))
            demand(task not in {call_lines(self.address) for _ in range(6)}, 'one cluster answers for the other')
        demand(sorted(kernel_state()) == sorted(before), f'it left {kernel_state()}')

    def tasks_follow_a_replaced_resolv_conf(self):
        self.c.run('run', '--name', 'asks', '--', 'exec sleep 1000')
        replace_resolv_conf('127.0.0.54')
        wait_for('both names in a running task', lambda: self.c.run(
            'exec', 'asks', '--', 'getent', 'hosts', 'web.synod', 'outside.example', check=False).stdout.split()[::2] ==
            [self.address, '192.0.2.8'])
        replace_resolv_conf('127.0.0.53')

    def bad_flags_are_rejected_by_name(self):
        for flag in ('--virtual_ips=240.96.0.0/16', '--virtual_ips=10.0.0.0/12', '--virtual_ips=10.80.0.0/12',
                     '--container_overlay=10.128.0.0/9', '--container_overlay=x', '--dataplane_threads=-1'):
            out = subprocess.run([self.c.synod, 'agent', '--master=zk://127.0.0.1:1/mesos', '--port=0', flag,
                                  f'--work_dir={self.folder}/unused'], capture_output=True, text=True, timeout=20)
            demand(out.returncode == 2 and flag.split('=')[0] in out.stderr, f'{flag}: {out}')


def tasks_keep_the_machines_servers_if_port_53_is_taken(program):
    with socket.socket(type=socket.SOCK_DGRAM) as other:
        other.bind(('', 53))
        with Cluster(program, coordinators=1, masters=1, agents=1, services=1) as cluster:
            seen = cluster.run('run', '--foreground', '--', 'cat /etc/resolv.conf').stdout
    demand('nameserver 127.0.0.53' in seen, seen)


CHECKS = [name for name in vars(Checks) if name.strip('_').count('_') > 2]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', default=','.join(CHECKS))
    options = parser.parse_args()
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    try:
        if os.geteuid() != 0:
            raise Unavailable('not root')
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return 77
    run('sh', '-ec', '''ip link set lo up; ip addr add 10.0.0.1/32 dev lo; mkdir /run/upper /run/work
        mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work /etc''')
    replace_resolv_conf('127.0.0.53')
    tasks_keep_the_machines_servers_if_port_53_is_taken(options.synod)
    serve_dns('127.0.0.53', '192.0.2.7')
    serve_dns('127.0.0.54', '192.0.2.8')
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        program = shutil.copy(options.synod, f'{folder}/synod')  # one that can be upgraded
        with Cluster(program, coordinators=1, masters=1, agents=1, services=1) as cluster:
            checks = Checks(cluster, folder)
            for name in options.only.split(','):
                began = time.monotonic()
                getattr(checks, name)()
                print(f' {name} ({time.monotonic() - began:.1f} s)', flush=True)
    demand(not kernel_state(), f'synod down left {kernel_state()}')
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'dataplane.py: {failed}')
