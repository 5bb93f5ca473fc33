"""Days with fixed steps (see plan.py): each has shown a fault, in 0.6.0 or since, or tries a feature."""
DAYS = {
    'leader-lost': '0 power-cut @master; 50 repair | 0 cut @scheduler; 50 repair',
    'removed-while-cut-off': '0 scale 5; 5 cut @free; 30 remove @free; 45 repair',
    'drained-while-cut-off': '0 scale 5; 5 cut @free; 30 drain @free; 45 repair',
    'job-cut-off': '0 job 60; 10 cut @job; 11 job 8; 60 repair',
    'task-ports-closed': '0 close @db 31000-32000; 60 repair',
    'drain-during-failover': '0 scale 5; 5 power-cut @master; 5.2 drain h3; 12 repair',
    'compose-during-failover': '0 down; 5 crash @master master; 5 stall @store; 8 recreate; 13 repair',
    'scheduled-backups': 'backups: 0 save; 12 crash @scheduler services; 15 repair | 0 rewind; 5 repair | '
                         '0 save; 10 power-cut @master; 45 repair | 0 rewind; 5 repair',
    'neighbours': 'address, routes, locks, greedy: 0 hog 15; 5 repair | 0 cut h3 h1,h2; 1 reroute 1; 50 repair | '
                  '0 cut @address; 50 repair',
    'holder-cut-off': 'address: 0 move h4; 2 repair | 0 cut @address; 60 repair',
    'data-lost': 'shared, binds, backups, loss: 0 reapply; 0 move-project @db; 5 repair | '
                 '0 move-shared @db; 0 save; 5 repair | 0 lose @db; 45 repair',
    'shop': 'shop, backups: 0 drain @replica; 30 churn; 35 repair | 0 save; 5 repair | 0 power-cut @primary; 55 repair',
    'old-data': 'archive, backups: 0 move-archive @vacant; 3 crash @scheduler services; 8 repair | '
                '0 save; 15 power-cut @archive; 25 repair',
    'releases': 'releases: 0 release 1; 0 crash-loop; 1 repair | 0 power-cut h1,h2; 45 repair',
    'upgrade': 'locks, upgrades: 0 upgrade; 1 apply 1; 20 crash @master master; 25 repair',
}
