"""Projects for oracle.py, as the texts of their files."""
import random

SHORT_FORMS = r'''
name: My_P.1
x-common: &common {restart: always, environment: {LOST: 1}}
services:
  a:
    <<: *common
    build: {context: ./x, args: [A=1, SET, UNSET], dockerfile_inline: "FROM x", extra_hosts: {h: 1.2.3.4}}
    command: echo "a b" 'c \ d' e\ f "g\"h" "" $$X
    entrypoint: ""
    environment: {A: 1.50, SET: , C: yes, D: 1e3, E: True, G: 1_000, H: 1e21, I: 0o17, J: .5, K: 1000000.0, L: 012,
                  M: 09, N: 123456789.5, O: 0.00001, P: 0x10, Q: 12:30, R: "012", S: -0, T: 1.2.3, U: +5, V: ""}
    ports: ["80", "1-2:3-4/udp", "127.0.0.1:8000-8002:80", "[::1]:5:6", 3000, {target: "1", published: 2},
            "127.0.0.1::7", "80", "10-11"]
    volumes: ["./a:/a:ro,z", "vv:/v/:nocopy", /x, "~/h:/h", {type: bind, source: rel, target: /r}, "../up:/up:rslave",
              {type: tmpfs, target: /t, tmpfs: {size: 1m, mode: 01777}}, "ee:/e", "ff:/f"]
    secrets: [s, {source: s, target: t, mode: 0440, uid: "5"}]
    configs: [c, {source: c, target: /d, mode: "0400"}]
    extra_hosts: ["a:1.2.3.4", "a=::1", "b:[::2]"]
    ulimits: {nofile: 5, nproc: {soft: 1, hard: 2}}
    healthcheck: {test: x, interval: 1h5m10s20ms, timeout: 1.5s, start_period: 1d, retries: "3"}
    depends_on: [b]
    links: ["c:cc"]
    mem_limit: 1.5 GiB
    shm_size: 10mb
    tmpfs: /run
    devices: ["/dev/a:/dev/b:r", /dev/c]
    sysctls: [a=1]
    labels: [a, b=c=d]
    read_only: "yes"
    deploy: {resources: {reservations: {cpus: "0.25", memory: 20M}}, replicas: "${UNSET:-2}"}
  b: {image: x, network_mode: "service:c", volumes_from: [c], command: []}
  c: {image: x, networks: {n: {aliases: [d]}}, dns: 1.1.1.1}
volumes: {vv: , ee: {external: true}, ff: {external: {name: g}}, unused: }
networks: {n: {name: other}}
secrets: {s: {file: ./s}}
configs: {c: {content: "x $$ $SET"}}
'''

ENV_FILE = r'''
# a comment
export A=plain text  # comment
B = 'single $SET \n \' quoted'
C="double $SET \n \" \$SET \\ \q" # comment
D: colon
E=a#b
F="two
lines"
G=${A}-${UNSET:-default}-$$
SET
H=
a.b-c=1
'''

VALID = {
    'short forms': {'compose.yaml': SHORT_FORMS},
    'env files': {
        'docker-compose.yml': 'services: {a: {image: $A$SET, environment: {E: own}, label_file: l, labels: {y: own}, '
                              'env_file: [e, {path: raw, format: raw}, {path: none, required: false}, crlf]}}',
        '.env': '\ufeffA=dot\nSET=loses\nCOMPOSE_PROJECT_NAME=from-env\n', 'e': ENV_FILE, 'l': 'x=1\ny=2\n',
        'raw': 'R="$SET" # kept\n', 'crlf': 'A=later\r\nW="w"\r\n'},
    'extends': {
        'compose.yaml': 'services: {a: {extends: {file: sub/base.yaml, service: b}, ports: [2], command: own}, '
                        'db: {image: x}, c: {extends: a, volumes: ["./own:/v"]}}',
        'sub/base.yaml': 'services: {b: {extends: c, build: ., ports: [1], depends_on: [db]}, '
                         'c: {command: base, volumes: ["./v:/v"], env_file: e}}', 'sub/e': 'A=1'},
    'include': {
        'compose.yaml': 'include: [sub/c.yaml, {path: [two/a.yaml, two/b.yaml], env_file: vars}]\n'
                        'services: {a: {image: x$OWN, depends_on: [b]}}',
        'sub/c.yaml': 'services: {b: {image: $OWN$SET, build: ., environment: [OWN], volumes: ["vv:/v"]}}\n'
                      'volumes: {vv: }',
        'sub/.env': 'OWN=sub\nSET=loses', 'vars': 'V=v',
        'two/a.yaml': 'services: {c: {image: $V, volumes: ["./d:/d"]}}', 'two/b.yaml': 'services: {c: {user: u}}'},
    'profiles': {
        'compose.yaml': 'services: {a: {image: x, depends_on: {b: {condition: service_healthy}}}, '
                        'b: {image: x, profiles: [on, other]}, c: {image: x, profiles: [off], env_file: none}}',
        '.env': 'COMPOSE_PROFILES=on'},
    'several documents': {'compose.yaml': 'services: {a: {image: x, dns: [a]}}\n---\nservices: {a: {dns: [b]}}'},
}

# Of the service `a`.
INVALID = ['imagee: x', 'image: y', 'depends_on: [b]', 'depends_on: [a]', 'networks: [n]', 'volumes: ["vv:/v"]',
           'secrets: [s]', 'user: ${UNSET:?}', 'user: ${EMPTY:?}', 'user: ${bad', 'stop_grace_period: 5',
           'mem_limit: lots', 'ports: ["1-2:3-5"]', 'ports: ["70000"]', 'healthcheck: {test: [up]}', 'env_file: none',
           'extends: a', 'extends: b', 'command: echo "open', 'read_only: maybe', 'environment: {A: [1]}',
           'scale: 2\n    deploy: {replicas: 3}', 'network_mode: host\n    networks: [default]', 'profiles: 1x: y']

VALUES = {
    'command': ['a b', '[c]', '[]', '""'],
    'environment': ['[A=1, SET]', '{A: 2, B: }', '{C: "@"}', '["B=@"]'],
    'labels': ['[a=1]', '{a: 2, b: "@"}'],
    'ports': ['["1:2"]', '["1:2/udp", 3]', '[{target: 2, published: "1"}]', '["1-2:2-3"]'],
    'volumes': ['["./a:/a"]', '["./b:/a:ro", /b]', '[{type: tmpfs, target: /b}]'],
    'dns': ['1.1.1.1', '[2.2.2.2, 1.1.1.1]'],
    'cap_add': ['[A]', '[B, A]'],
    'healthcheck': ['{test: a, retries: 2}', '{test: [CMD, b], interval: 5s}'],
    'depends_on': ['[b]', '{b: {condition: service_healthy}}'],
    'networks': ['[n]', '{n: {aliases: [x]}}', '{n: {aliases: [y]}, m: }'],
    'build': ['./a', '{target: t, args: [A=1]}', '{context: b, args: {B: 2}}'],
    'extra_hosts': ['["a:1.1.1.1"]', '{b: 2.2.2.2}'],
    'user': ['"@"'],
}


def random_reference(rng: random.Random, depth: int = 0) -> str:
    name = rng.choice(['SET', 'EMPTY', 'UNSET', 'DOT'])
    if depth == 2 or rng.random() < 0.3:
        return rng.choice([f'${name} ', f'${{{name}}}', '$$', 'text'])
    return f'${{{name}{rng.choice([":-", "-", ":+", "+"])}{random_reference(rng, depth + 1)}}}'


def random_keys(rng: random.Random, tags: list[str]) -> str:
    lines = [f'    {key}: {rng.choice(tags)}{rng.choice(VALUES[key])}\n' for key in rng.sample(sorted(VALUES), 7)]
    return ''.join(lines).replace('@', random_reference(rng) + random_reference(rng))


def random_project(rng: random.Random) -> dict[str, str]:
    """A service that extends another, and an override file."""
    tags = ['', '', '', '', '!override ', '!reset ']
    return {
        '.env': 'DOT=dot\n',
        'compose.yaml': f'networks: {{n: , m: }}\nservices:\n  b: {{image: x}}\n  base:\n    image: x\n'
                        f'{random_keys(rng, [""])}  a:\n    extends: base\n{random_keys(rng, tags)}',
        'compose.override.yaml': f'services:\n  a:\n{random_keys(rng, tags)}',
    }
