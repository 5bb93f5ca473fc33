"""An OpenID Connect provider on loopback that can behave like the real ones. It signs with `openssl`."""
import base64
import http.server
import json
import os
import subprocess
import threading
import time
import urllib.parse


def base64url(raw: bytes) -> str:
    return base64.urlsafe_b64encode(raw).rstrip(b'=').decode()


class Provider:
    def __init__(self, folder: str) -> None:
        self.key = os.path.join(folder, 'provider.pem')
        self.kid = self.modulus = self.nonce = ''
        self.claims: dict = {}           # of the next ID token
        self.user_info: dict | None = {}  # None: it fails
        self.scopes_supported = ['openid', 'profile']
        self.strict = False  # like Okta: a client names itself in one way only
        self.new_key('first')
        self.server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), self.handler())
        self.issuer = f'http://127.0.0.1:{self.server.server_port}'
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def new_key(self, kid: str) -> None:
        subprocess.run(['openssl', 'genrsa', '-out', self.key, '2048'], check=True, capture_output=True)
        told = subprocess.check_output(['openssl', 'rsa', '-in', self.key, '-noout', '-modulus'], text=True)
        self.kid, self.modulus = kid, base64url(bytes.fromhex(told.strip().split('=')[1]))

    def id_token(self) -> str:
        claims = {'iss': self.issuer, 'aud': 'synod', 'exp': int(time.time()) + 300, 'nonce': self.nonce, **self.claims}
        text = '.'.join(base64url(json.dumps(part).encode()) for part in ({'alg': 'RS256', 'kid': self.kid}, claims))
        return text + '.' + base64url(
            subprocess.check_output(['openssl', 'dgst', '-sha256', '-sign', self.key], input=text.encode()))

    def get(self, path: str) -> tuple[int, dict]:
        if path == '/keys':
            return 200, {'keys': [{'kty': 'RSA', 'kid': self.kid, 'n': self.modulus, 'e': 'AQAB'}]}
        if path == '/user':
            return (500, {}) if self.user_info is None else (200, {'sub': self.claims['sub'], **self.user_info})
        return 200, {'issuer': self.issuer, 'scopes_supported': self.scopes_supported,
                     'authorization_endpoint': self.issuer + '/authorize', 'token_endpoint': self.issuer + '/token',
                     'jwks_uri': self.issuer + '/keys', 'userinfo_endpoint': self.issuer + '/user'}

    def post(self, form: dict[str, str], has_basic: bool) -> tuple[int, dict]:
        if self.strict and has_basic == ('client_id' in form):
            return 400, {'error': 'invalid_request', 'error_description': 'Cannot supply multiple client credentials'}
        return 200, {'access_token': 'opaque', 'token_type': 'Bearer', 'id_token': self.id_token()}

    def handler(self) -> type:
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def log_message(self, *_: object) -> None:
                pass

            def answer(self, status: int, document: dict) -> None:
                raw = json.dumps(document).encode()
                self.send_response(status)
                self.send_header('Content-Length', str(len(raw)))
                self.end_headers()
                self.wfile.write(raw)

            def do_GET(self) -> None:
                self.answer(*provider.get(self.path))

            def do_POST(self) -> None:
                form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers['Content-Length'])).decode()))
                self.answer(*provider.post(form, 'Authorization' in self.headers))
        return Handler
