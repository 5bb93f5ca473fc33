"""With one node lost or cut off, what is replicated works again before any repair."""
from machines.faults import FAULTS

RECOVERY_SECONDS = 30  # docs/placement.md, "Node failure"
SHOP_RECOVERY_SECONDS = 40  # as in ha_shop.py
JUDGED_SECONDS_MIN = 12
FAILED_SHARE_MAX = 0.1


def single_loss(steps):
    """The node, and the times between which clients must work; None if the round is not of that kind.

    `steps`: when each was taken, with its verb and words.
    """
    faults = [step for step in steps if step[1] in (*FAULTS, 'lose')]
    if len(faults) != 2:  # the second is the repair
        return None
    (begin, verb, (host, *others)), (end, _, _) = faults
    # A cut from both other coordinators leaves it reachable for the fourth node.
    is_isolated = not others or {host, *others[0].split(',')} == {'h1', 'h2', 'h3'}
    is_one_node = verb in ('power-cut', 'cut', 'stall', 'lose') and host[1:].isdigit() and is_isolated
    # An operator may take away the remaining redundancy.
    is_disturbed = any(words == ['1'] if verb == 'scale' else
                       verb in ('drain', 'remove', 'upgrade', 'hand-over') and words != [host]
                       for _, verb, words in steps)
    if not is_one_node or is_disturbed or end - begin < RECOVERY_SECONDS + JUDGED_SECONDS_MIN:
        return None
    return host, begin + RECOVERY_SECONDS, end


def failed_share(attempts, interval, begin, end):
    """Of the requests that were due: one that hangs counts for all that it has kept from being sent."""
    judged = [(ended - began + interval, ok) for began, ended, ok in attempts if begin <= began and ended <= end]
    return sum(weight for weight, ok in judged if not ok) / sum(weight for weight, _ in judged) if judged else 1


def judge_client(day, service, node, host, begin, end):
    client = day.clients[service, node]
    share = failed_share(client.attempts.copy(), client.interval, begin, end)
    text = f'without {host}, {share:.0%} of the requests for {service} at {node or "any node"} failed'
    day.note(text)
    if share > FAILED_SHARE_MAX:
        day.report('availability', f'{text}: {client.errors[-1:]}')


def judge(day, steps, web_instances):
    if not (loss := single_loss(steps)):
        return
    host, recovered, end = loss
    for service, node in day.clients:
        is_replicated = service in ('zookeeper', 'orders') or (service in ('web', 'routed') and web_instances > 1)
        begin = recovered + (SHOP_RECOVERY_SECONDS - RECOVERY_SECONDS if service == 'orders' else 0)
        if is_replicated and end - begin >= JUDGED_SECONDS_MIN and str(node) != host and node not in day.leaving:
            judge_client(day, service, node, host, begin, end)
