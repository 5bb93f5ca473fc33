#!/usr/bin/env python3
"""Runs Check.java against three coordinators."""
import os
import subprocess
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))
from etcd_servers import EtcdServers  # noqa: E402

if __name__ == '__main__':
    with EtcdServers(os.environ['SYNOD'], 3) as servers:
        subprocess.run(['java', '-Xmx256m', '-XX:TieredStopAtLevel=1', 'Check.java', *servers.urls],
                       check=True, timeout=180)
