"""What the tests of Compose files share: a stand-in for Docker Hub, an image for it, and projects on disk."""
import json
import os
import shutil
import subprocess
import tempfile

from cluster import Failed
from image_registry import Image, Registry, digest, shell_files

# resolve NAME: its addresses, by musl. resolve NAME PORT: what a datagram to it brings back. resolve - PORT: echoes.
RESOLVE = r'''
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <unistd.h>
int main(int argc, char** argv) {
  struct addrinfo hints = {.ai_flags = AI_PASSIVE, .ai_socktype = SOCK_DGRAM}, *found;
  if (getaddrinfo(argv[1][0] == '-' ? "0.0.0.0" : argv[1], argv[2], &hints, &found)) return 1;
  for (struct addrinfo* one = found; argc == 2 && one; one = one->ai_next)
    puts(inet_ntoa(((struct sockaddr_in*)one->ai_addr)->sin_addr));
  if (argc == 2) return 0;
  int s = socket(AF_INET, SOCK_DGRAM, 0);
  char text[16];
  struct sockaddr from;
  socklen_t size = sizeof from;
  if (argv[1][0] != '-') {
    alarm(5);
    return connect(s, found->ai_addr, size) || write(s, "datagram", 8) != 8 || write(1, text, read(s, text, 16)) != 8;
  }
  if (bind(s, found->ai_addr, size)) return 1;
  for (;;) {
    int n = recvfrom(s, text, sizeof text, 0, &from, &size);
    sendto(s, text, n, 0, &from, size);
  }
}
'''
# Serves its host name at port 80 and echoes datagrams at 7777; neither is declared anywhere.
SERVE = '''#!/bin/sh
trap 'exit 0' TERM INT
mkdir -p /www && hostname >/www/index.html
resolve - 7777 &
httpd -f -p 80 -h /www &
wait
'''


def busybox_files(scratch: str) -> dict[str, str]:
    """busybox, glibc's getent and a resolver of musl. The shell of Debian's static busybox finds its applets itself."""
    program, serve = os.path.join(scratch, 'resolve'), os.path.join(scratch, 'serve')
    subprocess.run(['musl-gcc', '-static', '-x', 'c', '-', '-o', program], input=RESOLVE, text=True, check=True)
    with open(serve, 'w', encoding='utf-8') as f:
        f.write(SERVE)
    return {**shell_files('getent'), '/bin/sh': f'file:{shutil.which("busybox")}', '/bin/resolve': f'file:{program}',
            '/bin/serve': f'file:{serve}', '/tmp/': '0:0:1777'}


def image_of(files: dict[str, str], **config: object) -> Image:
    """With a history, which buildah needs in a base image."""
    image = Image({'Env': ['PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin'], **config}, [files])
    manifest = json.loads(image.manifest)
    whole = json.loads(image.blobs.pop(manifest['config']['digest']))
    whole['history'] = [{'created': '2020-01-01T00:00:00Z'}]
    manifest['config'].update(image.add(json.dumps(whole).encode()))
    image.manifest = json.dumps(manifest).encode()
    image.digest = digest(image.manifest)
    return image


class Hub:
    """A registry on loopback that agents and buildah take for docker.io, once they start with this environment."""

    def __init__(self, *hosts: str) -> None:
        self.directory = tempfile.mkdtemp(prefix='synod_compose_')
        os.chmod(self.directory, 0o755)
        self.registry = Registry()
        self.write('home/.config/containers', {
            'registries.conf': ''.join(f'[[registry]]\nprefix = "{host}"\nlocation = "{self.registry.host}"\n'
                                       'insecure = true\n' for host in ('docker.io', *hosts)),
            'storage.conf': f'[storage]\ndriver = "vfs"\ngraphroot = "{self.directory}/layers"\n'
                            f'runroot = "{self.directory}/run"\n'})
        os.environ['HOME'] = os.path.join(self.directory, 'home')
        os.environ['CONTAINERS_STORAGE_CONF'] = os.path.join(os.environ['HOME'], '.config/containers/storage.conf')
        for name in [name for name in os.environ if name.lower().endswith('_proxy')]:
            del os.environ[name]

    def push(self, reference: str, image: Image) -> None:
        name, _, tag = reference.partition(':')
        self.registry.push(name if '/' in name else f'library/{name}', tag or 'latest', image)

    def write(self, project: str, files: dict[str, str]) -> str:
        """The project's directory."""
        directory = os.path.join(self.directory, project)
        for name, content in files.items():
            os.makedirs(os.path.dirname(os.path.join(directory, name)), exist_ok=True)
            with open(os.path.join(directory, name), 'w', encoding='utf-8') as f:
                f.write(content)
        return directory

    def close(self) -> None:
        self.registry.close()
        shutil.rmtree(self.directory)


def fetch(url: str) -> str:
    """'' if nobody answers."""
    return subprocess.run(['curl', '-sf', '-m', '2', '--noproxy', '*', url], capture_output=True, text=True,
                          check=False).stdout.strip()


def expect(what: str, got: object, wanted: object) -> None:
    if got != wanted:
        raise Failed(f'{what}: {got!r}, not {wanted!r}')


def expect_in(text: str, *parts: str) -> None:
    for part in parts:
        if part not in text:
            raise Failed(f'{part!r} is not in: {text}')
