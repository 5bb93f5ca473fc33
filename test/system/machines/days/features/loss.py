"""A node never returns. Operators remove it, and restore its data from the scheduled backups."""
from machines import faults
from machines.days.features.feature import Feature


class Loss(Feature):
    """plan.py gives it a round of its own."""
    chance = 0.2
    verbs = ('lose',)

    def __init__(self, day):
        super().__init__(day)
        self.host, self.stores = None, []

    def lose(self, host):
        day, [node] = self.day, faults.named(self.rig, host)
        self.host, self.stores = host, [name for name in day.stores if day.placed.get(name) == host]
        day.leaving.add(node)
        node.lose_power()
        self.rig.discard(node)
        day.removed.add(node)

    def recover(self):
        if not self.host:
            return
        day, removal = self.day, f'synod node remove {self.host}'
        if day.type(removal):
            if self.stores:
                day.report('effect', f'{self.host} was removed without consent to lose {self.stores}')
        else:
            day.insist(f'{removal} --lose-data', within=200)
        for name in self.stores:
            day.give_up(name, day.features['backups'].saved_at)
            day.insist(f'synod backups restore {day.stores[name].restored_as or day.stores[name].app} --lost --yes',
                       within=200)
        self.host = None
