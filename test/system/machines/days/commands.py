"""What operators type during a day. A command may fail; if it exits with 0, it must have had its effect."""
import time

from machines import faults
from machines.days import workloads


def scale(day, count):
    day.type(f'synod scale shop/web {count}', 'ann', web=int(count))


def apply(day, version):
    day.type(workloads.apply_directory(day.rig, version), 'ann', version=version)


def restart(day, name):
    old = day.heartbeats.running(name)
    if day.type(f'synod restart shop/{name}', 'ann'):
        day.replaced.update(old)


def stop(day):
    day.may_be_down.add('db')
    day.type('synod stop shop/db', 'ann', db=0)


def move(day, host):
    day.type(f'synod volume move shop/db {host}', 'ann', db_node=faults.named(day.rig, host)[0].address)


def backup(day):
    written, file = day.acknowledged('db'), f'db{time.monotonic_ns()}.tar'
    if not day.type(f'synod volume backup shop/db {file}', 'ann'):
        return None
    saved = day.rig.laptop.shell(f'tar -xOf {file}', 'ann')
    if missing := [value for value in written if value not in saved]:
        day.report('effect', f'the backup lacks {len(missing)} of {len(written)} earlier writes')
    return file


def restore(day):
    """With consent to lose what was written since the backup began."""
    begin = time.monotonic()
    if file := backup(day):
        day.give_up('db', begin)
        day.type(f'synod volume restore shop/db {file} --yes', 'ann')


def drain(day, host):
    node = faults.named(day.rig, host)[0]
    day.drained.add(str(node))
    if day.type(f'synod drain {host}'):
        time.sleep(3)
        if left := [one.name for one in day.heartbeats.running() if one.address == node.address]:
            day.report('effect', f'{host} is drained, and runs {left}')


def remove(day, host):
    node = faults.named(day.rig, host)[0]
    day.leaving.add(node)
    if day.type(f'synod node remove {host}'):
        day.removed.add(node)


def job(day, seconds):
    begin = time.monotonic()
    if day.type(f'synod job run shop/job --env LASTS={seconds}', 'ann') and not day.heartbeats.running('job', begin):
        day.report('effect', 'the job succeeded without running')


def recreate(day):
    if day.type(f'{workloads.COMPOSE} up -d --spread --force-recreate', 'pia'):
        day.recreated |= day.project_tasks


def down(day):
    """Its volume stays."""
    day.may_be_down.add('store')
    day.afterwards.append((f'{workloads.COMPOSE} up -d --spread', 'pia'))
    day.type(f'{workloads.COMPOSE} down', 'pia')


def review(day):
    """A project that lives for one round."""
    name = f'review{len(day.log)}'
    workloads.write_project(day.rig, name)
    compose = f'synod compose -f /srv/{name}/compose.yaml --group /pay/{name}'
    day.afterwards.append((f'{compose} down -v', 'pia'))
    day.type(f'{compose} up -d', 'pia')


COMMANDS = {does.__name__: does for does in (
    scale, apply, restart, stop, move, backup, restore, drain, remove, job, recreate, down, review)}
