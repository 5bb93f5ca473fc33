# A shop that survives the loss of any machine: a web app, and PostgreSQL under Patroni with synchronous replication.
# It needs a secure cluster of three nodes, and a fourth as a spare. docs/high-availability.md explains the choices.
#
#   apt install patroni postgresql python3-kazoo libnss-wrapper keepalived  # on each node
#   openssl rand -hex 16 | synod secret set /shop/db-password
#   synod apply examples/ha-shop/shop.yaml
#   synod ingress enable --address 10.0.0.200
#   curl -fX PUT -H 'Host: shop.example.com' http://10.0.0.200/orders/first
id: /shop
apps:
  - id: db
    instances: 3
    stableIdentity: true
    constraints: [[hostname, UNIQUE]]
    minAvailable: 2
    cpus: 0.25
    mem: 512
    portDefinitions:
      - {name: sql, port: 5432}           # db.shop.synod:5432 is the primary, replicas.db.shop.synod:5432 the others
      - {name: patroni}
    container:
      type: MESOS
      volumes: [{containerPath: data, mode: RW, persistent: {size: 1024}}]
    primaryCheck: {protocol: HTTP, path: /primary, portIndex: 1}
    healthChecks:                         # never kills: copying the data may take hours
      - protocol: COMMAND                 # Patroni's /readiness also passes on a replica that no longer replicates
        command: {value: /usr/bin/python3 member.py check}
        intervalSeconds: 2
        maxConsecutiveFailures: 0
    unreachableStrategy: {stopAfterSeconds: 240, replaceLostAfterSeconds: 300}
    taskKillGracePeriodSeconds: 30
    labels:
      backup.mode: one                    # of one replica, while the others serve
      backup.znodes: /shop/patroni        # Patroni elects no server whose log is behind the position there
      primary.handover-command: /usr/bin/python3 member.py hand-over
    secrets: &secrets
      password: {source: shop/db-password}
    cmd: |
      echo "postgres:x:$(id -u):$(id -g)::$PWD:/bin/sh" >passwd     # initdb wants a name for the namespace's user
      export LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD=$PWD/passwd NSS_WRAPPER_GROUP=/etc/group
      export PATH=$(ls -dv /usr/lib/postgresql/*/bin | tail -n 1):$PATH
      export PATRONI_POSTGRESQL_DATA_DIR=$PWD/data/postgres PATRONI_POSTGRESQL_PGPASS=$PWD/pgpass
      exec patroni patroni.yaml
    files:
      - path: patroni.yaml
        template: |
          namespace: /shop/patroni        # it elects the primary in the coordinators, where only /shop's tasks may write this
          scope: shop
          name: db{{ instance }}
          zookeeper: {hosts: ["local.coordinators.synod:2181"]}
          restapi:
            listen: 0.0.0.0:{{ port.patroni }}
            connect_address: {{ node.ip }}:{{ port.patroni }}
            authentication: {username: patroni, password: "{{ secret.password }}"}
          postgresql:
            listen: 0.0.0.0:{{ port.sql }}
            connect_address: {{ node.ip }}:{{ port.sql }}
            authentication:
              superuser: {username: postgres, password: "{{ secret.password }}"}
              replication: {username: replicator, password: "{{ secret.password }}"}
            pg_hba: [host all all all scram-sha-256, host replication replicator all scram-sha-256]
            basebackup: {checkpoint: fast}
            parameters: {unix_socket_directories: "", shared_buffers: 64MB}
          bootstrap:
            initdb: [data-checksums, {encoding: UTF8}, {locale: C}]
            dcs:
              ttl: 20
              loop_wait: 2
              retry_timeout: 9
              synchronous_mode: true
              synchronous_mode_strict: true     # no commit without a second copy
              postgresql:
                use_pg_rewind: true
                parameters: {wal_sender_timeout: 10s, wal_receiver_timeout: 10s, max_wal_size: 256MB}
      - {path: password, secret: password, mode: "0400"}
      - path: member.py
        content: |
          """check: passes on the primary, and on a replica that has its log. hand-over: makes a replica the primary."""
          import base64
          import json
          import os
          import sys
          import time
          import urllib.request

          NAME, OWN = 'db' + os.environ['SYNOD_INSTANCE'], 'http://127.0.0.1:' + os.environ['PORT1']
          PASSWORD = open('password').read()
          # A segment's name has its timeline, and then its number.
          IS_GONE = """SELECT min(substr(name, 9)) > substr(pg_walfile_name('0/1'::pg_lsn + %s), 9)
                       FROM pg_ls_waldir() WHERE length(name) = 24"""


          def get(url: str) -> dict:
              return json.load(urllib.request.urlopen(url, timeout=3))


          def post(path: str, **body: str) -> None:
              login = {'Authorization': 'Basic ' + base64.b64encode(f'patroni:{PASSWORD}'.encode()).decode()}
              urllib.request.urlopen(urllib.request.Request(OWN + path, json.dumps(body).encode(), login))


          def position_of(replica: dict) -> int:
              """After a restart it has replayed more than it has received."""
              return max(replica.get('xlog', {}).get(f'{kind}_location', 0) for kind in ('received', 'replayed'))


          def rebuild_if_behind(primary: dict, position: int) -> None:
              import psycopg2
              cursor = psycopg2.connect(host=primary['host'], port=primary['port'], user='postgres', password=PASSWORD).cursor()
              cursor.execute(IS_GONE, [position])
              if cursor.fetchone()[0]:
                  post('/reinitialize')


          def problem() -> str | None:
              own = get(OWN + '/patroni')
              if own['state'] != 'running':
                  return 'the state of PostgreSQL is ' + own['state']
              if own['role'] != 'replica':
                  return None
              primary = next((one for one in get(OWN + '/cluster')['members'] if one['role'] == 'leader'), None)
              sender = get(primary['api_url']) if primary else {}
              if primary and primary['name'] == NAME:
                  return None                 # it is being promoted
              if 'location' not in sender.get('xlog', {}):
                  return 'there is no primary'
              if not any(one['application_name'] == NAME for one in sender.get('replication', [])):
                  rebuild_if_behind(primary, position_of(own))
                  return 'it does not replicate'
              for _ in range(25):
                  if position_of(get(OWN + '/patroni')) >= sender['xlog']['location']:
                      return None
                  time.sleep(0.2)
              return 'it is more than five seconds behind'


          try:
              sys.exit(problem() if sys.argv[1] == 'check' else post('/switchover', leader=NAME))
          except OSError as error:
              sys.exit(f'member.py: {error}')

  - id: web
    instances: 2
    constraints: [[hostname, UNIQUE]]
    cpus: 0.1
    mem: 128
    portDefinitions: [{name: http}]
    labels: {ingress: shop.example.com}
    healthChecks: [{protocol: HTTP, path: /, intervalSeconds: 5}]
    secrets: *secrets
    env: {PGHOST: db.shop.synod, PGUSER: postgres, PGPASSWORD: {secret: password}}
    cmd: exec /usr/bin/python3 shop.py
    files:
      - path: shop.py
        content: |
          """PUT /orders/ID places an order, and may be repeated. GET /orders lists them."""
          import contextlib
          import http.server
          import os

          import psycopg2

          # A repeated order writes again, so that it too waits for the replica.
          PLACE = 'INSERT INTO orders VALUES (%s) ON CONFLICT (id) DO UPDATE SET id = excluded.id RETURNING id'


          class Shop(http.server.BaseHTTPRequestHandler):
              def do_GET(self) -> None:
                  if self.path == '/orders':
                      self.query('SELECT id FROM orders')
                  else:
                      self.answer(200, 'the shop is open\n')

              def do_PUT(self) -> None:
                  self.query(PLACE, self.path.removeprefix('/orders/'))

              def query(self, sql: str, *values: str) -> None:
                  try:
                      with contextlib.closing(psycopg2.connect('connect_timeout=3')) as db, db, db.cursor() as cursor:
                          cursor.execute('CREATE TABLE IF NOT EXISTS orders (id text PRIMARY KEY)')
                          cursor.execute(sql, values)
                          rows = cursor.fetchall()
                  except psycopg2.Error as error:
                      self.answer(503, str(error))
                  else:
                      self.answer(200, ''.join(f'{row[0]}\n' for row in rows))

              def answer(self, status: int, text: str) -> None:
                  self.send_response(status)
                  self.send_header('Content-Length', str(len(text.encode())))
                  self.end_headers()
                  self.wfile.write(text.encode())


          http.server.ThreadingHTTPServer(('', int(os.environ['PORT0'])), Shop).serve_forever()
