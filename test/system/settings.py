"""Single servers of the image, each told something else: what it obeys, and what it refuses by name."""
import os
from dataclasses import dataclass, field

from cluster import Failed, wait_for
from pods import Pod

OLD_DATA = 'holds the tree of an Apache ZooKeeper. Run this image once'


@dataclass
class Case:
    env: dict
    says: str = ''  # in its log
    words: tuple = ()
    files: dict = field(default_factory=dict)  # text by path
    user: int = 0
    command: str = ''  # in the container, once it serves; '': it ends with an error
    answer: str = ''


CASES = {
    'words-of-synod': Case({}, words=('coordinator', '/etc/synod/zoo.cfg'), command='echo ruok | nc localhost 2181',
                           answer='imok'),
    'packages': Case({'ZOO_MY_ID': '1'}, answer='IST\n1\n',
                     command='TZ=Asia/Calcutta date +%Z; grep -c ^Package:.libssl3 /var/lib/dpkg/status'),
    'own-file': Case({'ZOO_TICK_TIME': '1'}, says='/conf/zoo.cfg is there and counts',
                     command='zkServer.sh status; stat -c %u /conf/zoo.cfg', answer='Mode: standalone\n0\n',
                     files={'/conf/zoo.cfg': 'dataDir=/data\nclientPort=2345\n'}),
    'any-user': Case({'ZOO_MY_ID': '7'}, user=4321, command='id -u; cat /data/myid', answer='4321\n7'),
    'admin-server': Case({}, words=('zkServer.sh', 'start-foreground'), answer='"command":"ruok"',
                         command='curl -s localhost:8080/commands/ruok'),
    'java-properties': Case({'ZOO_MY_ID': '1', 'JVMFLAGS': '-Xmx1g -Dzookeeper.4lw.commands.whitelist=srvr,ruok'},
                            says='these words are: -Xmx1g', command='echo mntr | nc localhost 2181',
                            answer='not in the whitelist'),
    'main-class': Case({}, words=('bash', '-c', 'exec java -cp "/lib/*" -Xmx1g '
                                  'org.apache.zookeeper.server.quorum.QuorumPeerMain /conf/zoo.cfg'),
                       files={'/conf/zoo.cfg': 'dataDir=/data\nclientPort=2181\n', '/data/myid': '3\n3\n'},
                       command='zkServer.sh status', answer='Mode: standalone'),
    'master-of-others': Case({}, words=('master', '--zk=zk://zoo1:2181/mesos'), says='pass --ip=0.0.0.0'),
    'unknown': Case({'ZOO_MY_ID': '1', 'ZOO_NOT_KNOWN': 'x'}, says='no effect here: ZOO_NOT_KNOWN',
                    command='zkServer.sh status', answer='Mode: standalone'),
    'logins': Case({'ZOO_ENABLE_AUTH': 'yes', 'ZOO_SERVER_USERS': 'ann', 'ZOO_SERVER_PASSWORDS': 'secret'},
                   command='zkCli.sh ls / 2>&1 || true', answer='REQUIRESASLAUTH'),
    'open-to-all': Case({'ZOO_SERVER_ID': '1'}, says='ALLOW_ANONYMOUS_LOGIN=yes'),
    'logins-of-servers': Case({'ALLOW_ANONYMOUS_LOGIN': 'yes', 'ZOO_ENABLE_QUORUM_AUTH': 'yes'},
                              says='quorum.auth.enableSasl: not supported'),
    'data-of-zookeeper': Case({'ZOO_MY_ID': '1'}, says=OLD_DATA, files={'/data/version-2/snapshot.0': ''}),
}


def check_settings(directory, image):
    os.mkdir(f'{directory}/settings')
    for name, case in CASES.items():
        pod = Pod(image, f'{directory}/settings', [name], words=[*image.config['Entrypoint'], *case.words],
                  env=case.env, user=(case.user, 0, []), mounts=[])
        with open(pod.hosts_file, 'w') as f:
            f.write(f'127.0.0.1 localhost {name}\n')
        try:
            pod.start(None, case.files)
            check(name, case, pod)
        except BaseException:
            print(pod.log()[-3000:])
            raise
        finally:
            pod.end()
    print(f'{len(CASES)} servers took what they were told, or refused it by name', flush=True)


def check(name, case, pod):
    if case.command:
        def answered():
            if pod.process.poll() is not None:
                raise Failed(f'{name} ended with {pod.process.returncode}')
            return case.answer in pod.run('sh', '-c', case.command).stdout
        wait_for(f'{name}: {case.answer}', answered, timeout=20, interval=0.2)
    elif pod.process.wait(timeout=30) == 0:
        raise Failed(f'{name} ended as if all were well')
    if case.says not in pod.log():
        raise Failed(f'{name} does not say: {case.says}')
