# PostgreSQL with a persistent volume, and its password in a secret.
# The agents must be able to run containers and to pull the image.
#
#   openssl rand -hex 16 | synod secret set /shop/db-password
#   synod apply examples/postgres.yaml
#   synod exec -it shop/db -- psql -U postgres
id: /shop/db
instances: 1
cpus: 0.5
mem: 512
secrets:
  password: {source: shop/db-password}
env:
  POSTGRES_PASSWORD: {secret: password}
networks:
  - mode: container/bridge
container:
  type: DOCKER
  docker: {image: "postgres:16"}
  portMappings:
    - {name: sql, containerPort: 5432, hostPort: 0, servicePort: 5432}    # other apps call db.shop.synod:5432
  volumes:
    - {containerPath: data, mode: RW, persistent: {size: 1024}}           # the volume, in MiB
    - {containerPath: /var/lib/postgresql/data, hostPath: data, mode: RW} # where the container sees it
healthChecks:
  - {protocol: COMMAND, command: {value: pg_isready -h 127.0.0.1}, delaySeconds: 2, intervalSeconds: 5}
taskKillGracePeriodSeconds: 60
