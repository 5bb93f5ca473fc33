#!/usr/bin/env python3
"""A coordinator where the tests of ZooKeeper's clients start a ZooKeeper of their own.

They call a `zkServer.sh start-foreground FILE`, or `java ... QuorumPeerMain FILE`: a link of that name leads here.
What they set by system properties is added to the file, and key stores of Java's own format become PEM.
"""
import os
import re
import shlex
import sys

# Of the JVM and its log.
LEFT_OUT = ('zookeeper.log.dir', 'zookeeper.root.logger', 'log4j.configuration', 'file.encoding', 'java.awt.headless')


def pem(kind, data):
    import base64
    body = base64.encodebytes(data).decode()
    return f'-----BEGIN {kind}-----\n{body}-----END {kind}-----\n'


def converted(path, password):
    """The key store beside itself as PEM."""
    import jks  # whoever writes such files has it
    store = jks.KeyStore.load(path, password)
    text = ''.join(pem('CERTIFICATE', entry.cert) for entry in store.certs.values())
    for entry in store.private_keys.values():
        text += pem('PRIVATE KEY', entry.pkey_pkcs8) + ''.join(pem('CERTIFICATE', c) for _, c in entry.cert_chain)
    with open(path + '.pem', 'w') as f:
        f.write(text)
    return path + '.pem'


def with_pem(text):
    """Key stores have a password; files of PEM here have none."""
    for store in ('keyStore', 'trustStore'):
        location = re.search(rf'^ssl\.{store}\.location=(.*\.jks)$', text, re.MULTILINE)
        password = re.search(rf'^ssl\.{store}\.password=(.*)\n', text, re.MULTILINE)
        if location and password:
            text = text.replace(password[0], '').replace(location[1], converted(location[1], password[1]))
    return text


def main():
    words = [*shlex.split(os.environ.get('SERVER_JVMFLAGS', '')), *sys.argv]
    properties = dict(word[2:].split('=', 1) for word in words if word.startswith('-D') and '=' in word)
    path = sys.argv[-1]
    with open(path) as f:
        text = f.read()
    logins = properties.get('java.security.auth.login.config')
    if logins and os.path.getsize(logins) == 0:
        del properties['java.security.auth.login.config']
    text = with_pem(text) + ''.join(f'{key}={value}\n' for key, value in properties.items() if key not in LEFT_OUT)
    with open(path + '.synod', 'w') as f:
        f.write(text)
    synod = os.environ['SYNOD']
    os.execv(synod, [synod, 'coordinator', '--config', path + '.synod'])


if __name__ == '__main__':
    main()
