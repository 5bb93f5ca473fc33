"""What a day may have beside its basic workloads. They are set up and settled in this order."""
from machines.days.features import archive, backups, data, greedy, locks, loss, releases, shop, traffic, upgrades

FEATURES = {kind.__name__.lower(): kind for kind in (
    traffic.Address, traffic.Routes, data.Shared, data.Binds, shop.Shop, locks.Locks, greedy.Greedy, upgrades.Upgrades,
    archive.Archive, releases.Releases, backups.Backups, loss.Loss)}
FEATURE_OF = {verb: name for name, kind in FEATURES.items() for verb in kind.verbs}
