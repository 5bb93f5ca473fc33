# A small company's system. nginx passes orders to an API, which queues them in Redis. Workers
# store them in PostgreSQL, which is dumped every night.
#
#   export DB_PASSWORD=$(openssl rand -hex 16)
#   sudo -E synod up -f examples/company --detach       # or on a cluster: synod apply examples/company
#   curl 'http://127.0.0.1:8000/cgi-bin/order?item=tea'
#   sudo synod logs company/worker
#   sudo synod down -f examples/company                 # -v also removes the data
#
# Its files are configs and not bind mounts, so it can span machines.
name: company

x-sql-client: &sql-client
  image: postgres:16
  secrets: [db-password]
  environment: &sql-environment
    PGHOST: db
    PGUSER: postgres
    PGDATABASE: company
  # Stops on SIGTERM, which a shell as the first process would ignore.
  init: true
  stop_signal: SIGTERM

services:
  nginx:
    image: nginx:1.27
    restart: always
    ports: ["${PORT:-8000}:80"]
    configs: [{source: nginx, target: /etc/nginx/nginx.conf}]
    networks: [front]
    depends_on: [api]

  api:
    image: busybox:1.36
    command: httpd -f -p 8000 -h /www
    init: true
    restart: always
    scale: 2
    configs: [{source: order, target: /www/cgi-bin/order, mode: 0555}]
    networks: [front, default]
    depends_on:
      redis: {condition: service_healthy}

  redis:
    image: redis:7
    command: redis-server --appendonly yes --protected-mode no
    restart: always
    volumes: [queue:/data]
    healthcheck: {test: [CMD, redis-cli, ping], interval: 10s}

  db:
    image: postgres:16
    restart: always
    environment: {POSTGRES_DB: company, POSTGRES_PASSWORD_FILE: /run/secrets/db-password}
    secrets: [db-password]
    volumes: [data:/var/lib/postgresql/data]
    # By TCP: while the image sets a new database up, only the Unix socket answers.
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1], interval: 10s}

  migrate:
    <<: *sql-client
    command:
      - bash
      - -c
      - PGPASSWORD=$$(</run/secrets/db-password)
        psql -c 'create table if not exists orders (id serial primary key, item text)'
    depends_on:
      db: {condition: service_healthy}

  worker:
    <<: *sql-client
    command: bash /worker
    restart: always
    scale: 2
    configs: [worker]
    depends_on:
      migrate: {condition: service_completed_successfully}
      redis: {condition: service_healthy}

  backup:
    <<: *sql-client
    command: bash /backup
    restart: always
    environment:
      <<: *sql-environment
      BACKUP_AT: ${BACKUP_AT:-03:00}
    configs: [backup]
    volumes: [dumps:/dumps]
    depends_on:
      migrate: {condition: service_completed_successfully}

networks:
  front:

volumes:
  data:
  dumps:
  queue:

secrets:
  db-password: {environment: DB_PASSWORD}

configs:
  nginx: {file: nginx.conf}
  order: {file: order.sh}
  worker: {file: worker.sh}
  backup: {file: backup.sh}
