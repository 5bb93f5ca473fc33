"""Images that stand in for those of Docker Hub: Debian's programs, started as the official images start theirs."""
import glob
import os
import re
import shutil
import subprocess

from compose_rig import busybox_files, image_of
from image_registry import Image

DEBIAN = os.path.abspath(os.environ['SYNOD_DEBIAN'])
POSTGRES_ENTRY = '''#!/bin/sh
set -e
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  chown -R postgres "$PGDATA"
  exec /usr/bin/setpriv --reuid=postgres --regid=postgres --clear-groups "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  export POSTGRES_USER="${POSTGRES_USER:-postgres}"
  export POSTGRES_DB="${POSTGRES_DB:-$POSTGRES_USER}"
  echo "${POSTGRES_PASSWORD:-$(cat "$POSTGRES_PASSWORD_FILE")}" >/tmp/password
  initdb --no-sync --username="$POSTGRES_USER" --pwfile=/tmp/password --auth=trust
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  pg_ctl --wait --options="-c listen_addresses=" start
  [ "$POSTGRES_DB" = postgres ] || psql -U "$POSTGRES_USER" postgres -c "create database \\"$POSTGRES_DB\\""
  for script in /docker-entrypoint-initdb.d/*.sh; do [ ! -e "$script" ] || bash "$script"; done
  pg_ctl --wait stop
fi
exec postgres -c listen_addresses='*'
'''
NGINX_CONF = 'events {}\nhttp { include /etc/nginx/conf.d/*.conf; }\n'


def with_libraries(programs: dict[str, str]) -> dict[str, str]:
    """`programs` maps paths in the image to files here."""
    libraries = ':'.join(glob.glob(f'{DEBIAN}/usr/lib/*-linux-gnu') + glob.glob(f'{DEBIAN}/lib/*-linux-gnu'))
    said = subprocess.run(['ldd', *programs.values()], capture_output=True, text=True, check=False,
                          env={**os.environ, 'LD_LIBRARY_PATH': libraries}).stdout
    files = {path.removeprefix(DEBIAN): path for path in re.findall(r'(/\S+) \(0x', said)}
    return {path: f'file:{os.path.realpath(source)}' for path, source in {**files, **programs}.items()}


class StandIns:
    def __init__(self, scratch: str) -> None:
        self.scratch = scratch
        applets = subprocess.run(['busybox', '--list'], capture_output=True, text=True, check=True).stdout.split()
        # busybox takes the name of the script for that of an applet.
        self.base = {**dict.fromkeys((f'/bin/{name}' for name in applets), self.script('#!/bin/busybox\n')),
                     **busybox_files(scratch), '/bin/busybox': f'file:{shutil.which("busybox")}',
                     **with_libraries({'/bin/bash': '/bin/bash'}), '/run/': '0:0:755',
                     '/etc/passwd': 'root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\n'
                                    'nobody:x:65534:65534::/:/bin/sh\n',
                     '/etc/group': 'root:x:0:\npostgres:x:999:\nnogroup:x:65534:\n'}

    def script(self, text: str) -> str:
        path = os.path.join(self.scratch, f'script-{len(os.listdir(self.scratch))}')
        with open(path, 'w', encoding='utf-8') as f:
            f.write(text)
        return f'file:{path}'

    def busybox(self) -> Image:
        return image_of(self.base, Cmd=['sh'])

    def nginx(self) -> Image:
        programs = {'/usr/sbin/nginx': '/usr/sbin/nginx', '/usr/bin/envsubst': f'{DEBIAN}/usr/bin/envsubst'}
        return image_of({**self.base, **with_libraries(programs),
                         '/var/lib/nginx/': '0:0:755', '/var/log/nginx/': '0:0:755',
                         '/etc/nginx/nginx.conf': NGINX_CONF,
                         '/etc/nginx/conf.d/default.conf': 'server { return 200 nginx; }\n'},
                        Cmd=['nginx', '-g', 'daemon off;'], StopSignal='SIGQUIT')

    def redis(self) -> Image:
        # Debian's server is this program under another name.
        programs = {'/usr/bin/redis-server': f'{DEBIAN}/usr/bin/redis-check-rdb',
                    '/usr/bin/redis-cli': f'{DEBIAN}/usr/bin/redis-cli'}
        return image_of({**self.base, **with_libraries(programs), '/data/': '0:0:755'}, WorkingDir='/data',
                        Cmd=['redis-server', '--protected-mode', 'no'], Volumes={'/data': {}})

    def postgres(self) -> Image:
        home, = glob.glob(f'{DEBIAN}/usr/lib/postgresql/*')
        names = ['bin/postgres', 'bin/initdb', 'bin/pg_ctl', 'bin/psql', 'bin/pg_dump', 'bin/pg_isready',
                 'lib/plpgsql.so', 'lib/dict_snowball.so']
        programs = {f'{home}/{name}'.removeprefix(DEBIAN): f'{home}/{name}' for name in names}
        shared = {path.removeprefix(DEBIAN): f'file:{path}'
                  for path in glob.glob(f'{DEBIAN}/usr/share/postgresql/**', recursive=True)
                  if os.path.isfile(path) and '/man/' not in path}
        data = '/var/lib/postgresql/data'
        return image_of({**self.base, **with_libraries({**programs, '/usr/bin/setpriv': '/usr/bin/setpriv'}), **shared,
                         '/usr/share/zoneinfo/UTC': 'file:/usr/share/zoneinfo/UTC', f'{data}/': '999:999:700',
                         '/var/run/postgresql/': '999:999:777', '/entry': self.script(POSTGRES_ENTRY)},
                        Env=[f'PATH={home.removeprefix(DEBIAN)}/bin:/usr/bin:/bin', f'PGDATA={data}'],
                        Entrypoint=['/entry'], Cmd=['postgres'], StopSignal='SIGINT', Volumes={data: {}})
