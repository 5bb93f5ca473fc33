"""What operators type during a day. If a command exits with 0, it must have had its effect.

A verb returns False if it has failed, and is then repeated after the repair.
"""
import time

from machines import faults
from machines.days import workloads


def scale(day, count):
    return day.type(f'synod scale shop/web {count}', 'ann', web=int(count))


def apply(day, version):
    return day.type(workloads.apply_directory(day.rig, version), 'ann', version=version)


def restart(day, name):
    old = day.heartbeats.running(name)
    if succeeded := day.type(f'synod restart shop/{name}', 'ann'):
        day.replaced.update(old)
    return succeeded


def stop(day):
    day.may_be_down.add('db')
    return day.type('synod stop shop/db', 'ann', db=0)


def move(day, host):
    return day.type(f'synod volume move shop/db {host}', 'ann', db_node=faults.named(day.rig, host)[0].address)


def backup(day):
    written, file = day.acknowledged('db'), f'db{time.monotonic_ns()}.tar'
    if not day.type(f'synod volume backup shop/db {file}', 'ann'):
        return False
    saved = day.rig.laptop.shell(f'tar -xOf {file}', 'ann')
    if missing := [value for value in written if value not in saved]:
        day.report('effect', f'the backup lacks {len(missing)} of {len(written)} earlier writes')
    return file


def restore(day):
    """With consent to lose what was written since the backup began."""
    begin = time.monotonic()
    if not (file := backup(day)):
        return False
    day.give_up('db', begin)
    return day.type(f'synod volume restore shop/db {file} --all --yes', 'ann')


def drain(day, host):
    node = faults.named(day.rig, host)[0]
    day.drained.add(str(node))
    if succeeded := day.type(f'synod drain {host}'):
        time.sleep(3)
        if left := [one.name for one in day.heartbeats.running() if one.address == node.address]:
            day.report('effect', f'{host} is drained, and runs {left}')
    return succeeded


def remove(day, host):
    node = faults.named(day.rig, host)[0]
    day.leaving.add(node)
    if succeeded := day.type(f'synod node remove {host}'):
        day.removed.add(node)
    return succeeded


def job(day, seconds):
    begin = time.monotonic()
    succeeded = day.type(f'synod job run shop/job --env LASTS={seconds}', 'ann')
    if succeeded and not day.heartbeats.running('job', begin):
        day.report('effect', 'the job succeeded without running')
    return succeeded


def recreate(day):
    if succeeded := day.type(f'{workloads.COMPOSE} up -d --spread --force-recreate', 'pia'):
        day.recreated |= day.project_tasks
    return succeeded


def down(day):
    """Its volume stays."""
    day.may_be_down.add('store')
    day.afterwards.append((f'{workloads.COMPOSE} up -d --spread', 'pia'))
    return day.type(f'{workloads.COMPOSE} down', 'pia')


def review(day):
    """A project that lives for one round."""
    name = f'review{len(day.log)}'
    workloads.write_project(day.rig, name)
    compose = f'synod compose -f /srv/{name}/compose.yaml --group /pay/{name}'
    day.afterwards.append((f'{compose} down -v', 'pia'))
    return day.type(f'{compose} up -d', 'pia')


COMMANDS = {does.__name__: does for does in (
    scale, apply, restart, stop, move, backup, restore, drain, remove, job, recreate, down, review)}
