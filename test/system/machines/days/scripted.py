"""Days with fixed steps (see plan.py): all but the first two have shown a fault, in 0.6.0 or since."""
DAYS = {
    'leader-lost': '0 power-cut @master; 50 repair | 0 cut @scheduler; 50 repair',
    'scheduled-backups': '0 schedule; 5 repair | 0 rewind; 12 crash @scheduler services; 15 repair | '
                         '0 rewind; 10 power-cut @master; 45 repair',
    'removed-while-cut-off': '0 scale 5; 5 cut @free; 30 remove @free; 45 repair',
    'drained-while-cut-off': '0 scale 5; 5 cut @free; 30 drain @free; 45 repair',
    'job-cut-off': '0 job 60; 10 cut @job; 11 job 8; 60 repair',
    'task-ports-closed': '0 close @db 31000-32000; 60 repair',
    'drain-during-failover': '0 scale 5; 5 power-cut @master; 5.2 drain h3; 12 repair',
    'compose-during-failover': '0 down; 5 crash @master master; 5 stall @store; 8 recreate; 13 repair',
}
