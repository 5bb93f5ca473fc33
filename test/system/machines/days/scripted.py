"""Days with fixed steps (see plan.py): each has shown a fault, in 0.6.0 or since."""
DAYS = {
    'quiet': '0 scale 4; 0 apply 1; 0 job 1; 0 review; 0 backup; 1 repair',
    'removed-while-cut-off': '0 scale 5; 5 cut @free; 30 remove @free; 45 repair',
    'drained-while-cut-off': '0 scale 5; 5 cut @free; 30 drain @free; 45 repair',
    'job-cut-off': '0 job 60; 10 cut @job; 11 job 8; 60 repair',
    'task-ports-closed': '0 close @db 31000-32000; 60 repair',
    'first-node-replaced': '0 power-cut h1; 3 crash h2,h3,h4 ingress; 25 apply 2; 60 repair',
    'stop-during-backup': '0 backup; 0.4 stop; 1 repair',
    'two-applies': '0 apply 1; 0.5 apply 2; 1 repair',
}
