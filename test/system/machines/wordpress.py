"""Debian's WordPress and MariaDB as images that take the official ones' variables, and a client of that blog."""
import contextlib
import http.client
import os
import re
import urllib.parse
import xmlrpc.client

from cluster import Failed
from compose_rig import image_of
from machines.checks import demand
from machines.software import told

PACKAGES = 'wordpress, php-cli, php-xml, mariadb-server'
EXTENSIONS = 'mysqlnd', 'mysqli', 'xml', 'ctype'
CONFIG = """<?php
foreach (['HOST', 'NAME', 'USER', 'PASSWORD'] as $name) define("DB_$name", getenv("WORDPRESS_DB_$name"));
define('DISABLE_WP_CRON', true);
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('WP_CONTENT_DIR', '/var/www/html/wp-content');
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
"""
DATABASE = """set -e
server='mariadbd --no-defaults --user=root --datadir=/var/lib/mysql --socket=/tmp/socket --skip-name-resolve
  --innodb-log-file-size=16M --innodb-buffer-pool-size=32M --innodb-buffer-pool-size-max=32M
  --innodb-use-native-aio=0'
if [ ! -e /var/lib/mysql/ready ]; then
  rm -rf /var/lib/mysql/*
  { echo 'create database mysql;'; echo 'use mysql;'; cat /usr/share/mysql/mysql_system_tables.sql
    echo "flush privileges;"; echo "create database $MARIADB_DATABASE;"
    echo "grant all on *.* to $MARIADB_USER identified by '$MARIADB_PASSWORD';"; } | $server --bootstrap
  sync; touch /var/lib/mysql/ready; sync
fi
exec $server
"""


def files_of(root, programs, trees, pattern):
    paths = re.findall(r'(/\S+) \(0x', told('chroot', root, 'ldd', *programs)) + list(programs)
    paths += told('chroot', root, 'find', '-L', *trees, '-type', 'f', '-regex', pattern).splitlines()
    targets = told('chroot', root, 'realpath', *paths).splitlines()
    return {'/bin/sh': f'file:{told("which", "busybox").strip()}', '/tmp/': '0:0:1777',
            '/etc/passwd': 'root:x:0:0::/:/bin/sh\n', **{a: f'file:{root}{b}' for a, b in zip(paths, targets)}}


def push_images(registry, root):
    """`root` has the PACKAGES."""
    folder = told('chroot', root, 'php', '-r', 'echo PHP_EXTENSION_DIR;')
    modules = [f'{folder}/{name}.so' for name in (*EXTENSIONS, 'opcache')]
    web = files_of(root, ['/usr/bin/php', *modules],
                   ['/usr/share/wordpress', '/usr/share/php', '/usr/share/zoneinfo/UTC'], r'.*\(php\|json\|UTC\)')
    web['/usr/share/wordpress/wp-config.php'] = CONFIG
    web['/etc/php.ini'] = ''.join(f'extension={name}\n' for name in EXTENSIONS) + (
        'zend_extension=opcache\nopcache.validate_timestamps=0\nopcache.optimization_level=0\ndisplay_errors=0\n')
    web['/usr/share/wordpress/uploads'] = 'link:/var/www/html/wp-content/uploads'
    registry.push('library/wordpress', '6', image_of(
        web, Cmd=['php', '-c', '/etc/php.ini', '-S', '0.0.0.0:80', '-t', '/usr/share/wordpress'], StopSignal='SIGINT',
        Volumes={'/var/www/html': {}}))
    database = files_of(root, ['/usr/sbin/mariadbd'], ['/usr/share/mysql'], r'.*\(tables.sql\|english.*\)')
    registry.push('library/mariadb', '10.11', image_of(
        database, Cmd=['/bin/sh', '-c', DATABASE], Volumes={'/var/lib/mysql': {}}))


class Blog:
    def __init__(self, address, port):
        self.address, self.port, self.uploads = address, port, {}

    def request(self, path, body=None, kind='text/xml', timeout=10):
        with contextlib.closing(http.client.HTTPConnection(self.address, self.port, timeout=1)) as connection:
            try:
                connection.connect()
                connection.sock.settimeout(timeout)
                connection.request('POST' if body else 'GET', path, body, {'Content-Type': kind})
                response = connection.getresponse()
                page = response.read().decode(errors='replace')
            except (OSError, http.client.HTTPException) as error:
                raise Failed(f'{path}: {error!r}') from None
        demand(response.status == 200, f'{path}: {response.status} {page[-300:]}')
        return page

    def install(self):
        form = {'weblog_title': 'blog', 'user_name': 'ann', 'admin_password': 'secret', 'admin_password2': 'secret',
                'admin_email': 'ann@example.com', 'blog_public': 0}
        self.request('/wp-admin/install.php?step=2', urllib.parse.urlencode(form),
                     'application/x-www-form-urlencoded', 300)

    def call(self, method, *arguments, timeout=10):
        page = self.request('/xmlrpc.php', xmlrpc.client.dumps((1, 'ann', 'secret', *arguments), method),
                            timeout=timeout)
        demand('</methodResponse>' in page and '<fault>' not in page, f'{method}: {page[-400:]}')
        return xmlrpc.client.loads(page)[0][0]

    def post(self, title):
        """With an upload."""
        made = self.call('wp.uploadFile', {'name': f'{title}.txt', 'type': 'text/plain', 'bits': title.encode() * 500})
        self.uploads[title] = made['url'].partition('/wp-content')[2]
        self.call('wp.newPost', {'post_title': title, 'post_content': 'text'})

    def has(self, titles):
        posts = self.call('wp.getPosts', {'number': 10**6}, ['post_title'], timeout=120)
        lost = set(titles) - {post['post_title'] for post in posts}
        demand(not lost, f'{len(lost)} of {len(titles)} acknowledged posts are lost')
        for title, path in self.uploads.copy().items():
            demand(self.request(path) == title * 500, f'the acknowledged upload {os.path.basename(path)} is damaged')
