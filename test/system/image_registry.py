"""Images made of this machine's own programs, and a registry that serves them on loopback: also one whose connections
break, or that says nothing any more."""
import base64
import contextlib
import gzip
import hashlib
import http.server
import io
import json
import os
import re
import shutil
import socket
import subprocess
import tarfile
import threading
import time

MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
SCHEMA_1 = 'application/vnd.docker.distribution.manifest.v1+prettyjws'


def digest(data):
    return 'sha256:' + hashlib.sha256(data).hexdigest()


def with_libraries(program):
    """The program's path and those of the libraries it needs; each as it is named and where it lies."""
    said = subprocess.run(['ldd', program], capture_output=True, text=True, check=False).stdout
    return [program, *re.findall(r'(/\S+) \(0x', said)]


class Image:
    """One layer a list of files; later layers lie above earlier ones. `compression` is gzip or zstd."""

    def __init__(self, config, layers, compression='gzip', attributes=None):
        self.blobs = {}
        self.attributes = attributes or {}  # extended ones, by the path of a file
        self.compression = compression
        described = [self.layer(files) for files in layers]
        machine = 'amd64' if os.uname().machine == 'x86_64' else 'arm64'
        whole = {'architecture': machine, 'os': 'linux', 'config': config,
                 'rootfs': {'type': 'layers', 'diff_ids': [diff for _, diff in described]}}
        config_blob = self.add(json.dumps(whole).encode())
        self.manifest = json.dumps({
            'schemaVersion': 2, 'mediaType': MANIFEST,
            'config': {'mediaType': 'application/vnd.oci.image.config.v1+json', **config_blob},
            'layers': [{'mediaType': f'application/vnd.oci.image.layer.v1.tar+{compression}', **blob}
                       for blob, _ in described],
        }).encode()
        self.digest = digest(self.manifest)

    def in_dockers_format(self):
        """Itself, with the media types of Docker's manifest, schema 2."""
        for oci, docker in (('image.manifest.v1', 'distribution.manifest.v2'),
                            ('image.config.v1', 'container.image.v1'),
                            ('image.layer.v1.tar+gzip', 'image.rootfs.diff.tar.gzip')):
            self.manifest = self.manifest.replace(f'vnd.oci.{oci}'.encode(), f'vnd.docker.{docker}'.encode())
        self.digest = digest(self.manifest)
        return self

    def add(self, data):
        self.blobs[digest(data)] = data
        return {'digest': digest(data), 'size': len(data)}

    def layer(self, files):
        """`files` maps a path to a text, to a file of this machine ('file:PATH') or to a link's target ('link:PATH');
        one that ends with / is a folder: its text is 'UID:GID:MODE'."""
        out = io.BytesIO()
        with tarfile.open(fileobj=out, mode='w') as tar:
            for path, content in files.items():
                info = tarfile.TarInfo(path.strip('/'))
                info.pax_headers = {f'SCHILY.xattr.{name}': value
                                    for name, value in self.attributes.get(path, {}).items()}
                if content == 'device:0:0':
                    info.type = tarfile.CHRTYPE
                    tar.addfile(info)
                    continue
                if path.endswith('/'):
                    info.type = tarfile.DIRTYPE
                    info.uid, info.gid = (int(n) for n in content.split(':')[:2])
                    info.mode = int(content.split(':')[2], 8)
                    tar.addfile(info)
                    continue
                if content.startswith('link:'):
                    info.type, info.linkname = tarfile.SYMTYPE, content[len('link:'):]
                    tar.addfile(info)
                    continue
                if content.startswith('file:'):
                    with open(content[len('file:'):], 'rb') as f:
                        data = f.read()
                    info.mode = 0o755
                else:
                    data = content.encode()
                    info.mode = 0o644
                info.size = len(data)
                tar.addfile(info, io.BytesIO(data))
        return self.add(self.compressed(out.getvalue())), digest(out.getvalue())

    def compressed(self, data):
        if self.compression == 'zstd':
            return subprocess.run(['zstd', '-qc'], input=data, capture_output=True, check=True).stdout
        return gzip.compress(data, 1, mtime=0)

    def write_layout(self, directory):
        """As an OCI layout on disk."""
        blobs = os.path.join(directory, 'blobs', 'sha256')
        os.makedirs(blobs)
        for name, data in {**self.blobs, self.digest: self.manifest}.items():
            with open(os.path.join(blobs, name.split(':')[1]), 'wb') as f:
                f.write(data)
        with open(os.path.join(directory, 'oci-layout'), 'w') as f:
            f.write('{"imageLayoutVersion":"1.0.0"}')
        with open(os.path.join(directory, 'index.json'), 'w') as f:
            json.dump({'schemaVersion': 2, 'manifests': [
                {'mediaType': MANIFEST, 'digest': self.digest, 'size': len(self.manifest)}]}, f)


def shell_files(*programs):
    """A shell and those programs with their libraries, and users of the image's own."""
    files = {'/bin/sh': 'file:' + os.path.realpath('/bin/sh')}
    for program in ('/bin/sh', *(shutil.which(name) for name in programs)):
        for path in with_libraries(program):
            files.setdefault(path, 'file:' + os.path.realpath(path))
    files['/etc/passwd'] = 'root:x:0:0::/root:/bin/sh\napp:x:1234:1235::/home/app:/bin/sh\n'
    files['/etc/group'] = 'root:x:0:\napp:x:1235:\nmore:x:77:app\n'
    return files


class Registry:
    """Serves images by name and tag or digest; those in `private` to whoever knows the password."""

    def __init__(self, address='127.0.0.1'):
        self.images = {}  # (name, reference) -> Image
        self.private = {}  # name -> 'user:password'
        self.asked = []  # paths, in order
        self.sent = 0  # bytes
        self.flows = threading.Event()  # while it is not set, layers wait
        self.flows.set()
        self.cut_after = None  # bytes of a layer, after which its connection breaks
        self.still_after = None  # bytes of a layer, after which nothing more comes
        registry = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = 'HTTP/1.1'

            def log_message(self, *_):
                pass

            def handle(self):
                with contextlib.suppress(ConnectionError):  # skopeo goes without a word
                    super().handle()

            def do_HEAD(self):
                self.do_GET()

            def do_GET(self):
                registry.asked.append(f'{self.command} {self.path}')
                status, headers, body = registry.answer(self.path, self.headers.get('Authorization', ''))
                wanted = re.fullmatch(r'bytes=(\d+)-', self.headers.get('Range', ''))
                if wanted and status == 200 and '/blobs/' in self.path:
                    begin = int(wanted[1])
                    headers['Content-Range'] = f'bytes {begin}-{len(body) - 1}/{len(body)}'
                    status, body = 206, body[begin:]
                self.send_response(status)
                for name, value in {**headers, 'Content-Length': str(len(body))}.items():
                    self.send_header(name, value)
                self.end_headers()
                if self.command != 'HEAD':
                    is_layer = '/blobs/' in self.path
                    if is_layer and registry.still_after is not None and len(body) > registry.still_after:
                        self.send(body[:registry.still_after], None)
                        registry.wait_while_still()
                        self.close_connection = True
                    else:
                        self.send(body, registry.cut_after if is_layer else None)

            def send(self, body, most):
                registry.sent += len(body[:most])
                with contextlib.suppress(ConnectionError):  # whoever asked was ended
                    self.wfile.write(body[:most])
                    if most is not None and len(body) > most:
                        self.wfile.flush()
                        self.connection.shutdown(socket.SHUT_RDWR)
                        self.close_connection = True

        self.server = http.server.ThreadingHTTPServer((address, 0), Handler)
        self.host = f'{address}:{self.server.server_port}'
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def wait_while_still(self):
        while self.still_after is not None:
            time.sleep(0.05)

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def push(self, name, tag, image):
        self.images[name, tag] = image
        self.images[name, image.digest] = image

    def answer(self, path, authorization):
        login = {'WWW-Authenticate': 'Basic realm="test"'}
        if path == '/v2/':
            open_to_all = not self.private or authorization
            return (200, {}, b'{}') if open_to_all else (401, login, b'{}')
        found = re.fullmatch(r'/v2/(.+)/(manifests|blobs)/([^/]+)', path)
        if not found:
            return 404, {}, b'{}'
        name, kind, reference = found.groups()
        if name in self.private:
            wanted = 'Basic ' + base64.b64encode(self.private[name].encode()).decode()
            if authorization != wanted:
                return 401, login, b'{"errors":[{"code":"UNAUTHORIZED","message":"who are you?"}]}'
        if kind == 'manifests' and (name, reference) in self.images:
            image = self.images[name, reference]
            read = json.loads(image.manifest)
            media_type = SCHEMA_1 if 'fsLayers' in read else read.get('mediaType', MANIFEST)
            return 200, {'Content-Type': media_type, 'Docker-Content-Digest': image.digest}, image.manifest
        for (owner, _), image in self.images.items():
            if kind == 'blobs' and owner == name and reference in image.blobs:
                self.flows.wait()
                return 200, {'Content-Type': 'application/octet-stream'}, image.blobs[reference]
        return 404, {}, b'{"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]}'

    def pulls_of(self, image):
        """How often its layers were fetched."""
        layers = [layer['digest'] for layer in json.loads(image.manifest)['layers']]
        return [sum(line.startswith('GET') and line.endswith(layer) for line in self.asked) for layer in layers]
