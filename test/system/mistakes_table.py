"""The commands that mistakes.py tries. Scripts are run by `sh -e`, in a directory of their own, with the name in $N."""

from dataclasses import dataclass

FUNCTIONS = r'''
app() { echo "{id: ${3:-$N}, cmd: exec sleep $1, cpus: 0.01, mem: 32, instances: 1, portDefinitions: [], $2}"; }
deploy() { app "$@" | synod apply -; }
job() { echo "{id: $N, run: {cmd: sleep $1, cpus: 0.01, mem: 32}}" | synod job apply -; }
tasks() {
  synod ps -o json >ps
  awk -F'"' '$2 == "id" {id = $4} $4 ~ /^TASK_(RUNNING|KILLING)$/ {print id}' ps | grep "^$N[._]" | sort -u
}
count() { tasks >tasks; echo "tasks=$(wc -l <tasks)"; }
listed() { synod "$@" >list; grep -E "(^|[ /@])$N([ /_.]|$)" list || echo none; }
db() {
  deploy 900 'container: {type: MESOS, volumes: [{containerPath: data, mode: RW, persistent: {size: 8}}]}'
  put $1
}
put() { synod exec $N -- sh -c "echo $1 >data/f"; }
get() { synod exec $N -- sh -c 'echo data=$(cat data/f)'; }
home() { synod volume ls $N | grep 'in use' | grep -ow -e $(echo $AGENTS | sed 's/ / -e /g'); }
project() {
  test -z "$SYNOD_TOKEN" || synod acl limit /$N root=yes
  service="image: '$IMAGE', command: [sh, -c, 'sleep 900'], network_mode: host, stop_signal: SIGKILL"
  echo "{services: {a: {$service, volumes: ['v:/v']}, b: {$service, depends_on: [a]}}, volumes: {v: {}}}" >compose.yaml
}
compose() { synod compose -p $N "$@"; }
'''


@dataclass(frozen=True)
class Row:
    command: str
    setup: str  # from any state to that before the command
    probe: str  # prints the state
    done: str  # matches the state after the command, and not that before
    cleanup: str = ''
    always: str = ''  # matches the state, at least after a while, whatever became of the command
    rival: tuple[str, str] | None = None  # another command with its `done`; neither may undo the other
    adds: bool = False  # each call has an effect of its own, so `always` holds for a single call only
    swaps: bool = False  # a second call is meant to undo the first


DELETE, DOWN, JOB_RM = 'synod delete --wipe $N', 'compose down -v', 'synod job rm --stop $N'
APP = 'synod inspect $N; count'
JOB = 'synod inspect $N'
GRANTS, REVOKE = 'listed acl list', 'synod acl revoke $N /$N || :; synod acl revoke @$N /$N || :'
NO_QUOTA = 'synod quota /$N cpus=none instances=none'
SECRET, SECRET_RM = 'printf one | synod secret set /$N', 'synod secret rm /$N || :'
USER_RM = 'synod user remove $N || :'
ENSEMBLE = 'synod ensemble create $N --members 1 --cpus 0.01 --mem 64 --disk 64'
ENSEMBLE_RM = 'synod ensemble delete --wipe $N'

ROWS = [
    Row('synod volume backup $N db.tar', 'db saved; rm -f db.tar',
        'get; test ! -e db.tar || { tar -xOf db.tar manifest.json volume-1.tar | grep -ac saved || echo damaged; }',
        r'^1$', DELETE, always=r'\Adata=saved\n(?!.*damaged)'),
    Row('synod volume restore $N db.tar --yes', 'db saved; synod volume backup $N db.tar --live; put newer', 'get',
        'data=saved', DELETE, always='data=(saved|newer)'),
    Row('synod volume move $N $(cat $N.to || echo ${AGENTS%% *})',
        'db saved; printf "%s\n" $AGENTS | grep -vx -m1 $(home) >$N.to', 'get; echo $(home)=$(cat $N.to)',
        r'^(\w+)=\1$', DELETE, always='data=saved'),
    Row('synod volume rm $N --yes', 'db saved', 'get', 'data=$', DELETE, always='data=(saved)?$'),
    Row('compose up -d', 'project; compose down', 'count', 'tasks=2', DOWN),
    Row('compose down', 'project; compose up -d', 'count; listed volume ls | wc -w', 'tasks=0', DOWN,
        always=r'^(?!1$)\d+$'),
    Row(DOWN, 'project; compose up -d', 'count; listed volume ls | wc -w', 'tasks=0\n1$', DOWN),
    Row(ENSEMBLE, ENSEMBLE_RM + ' || :', 'listed ensemble list', 'Healthy', ENSEMBLE_RM),
    Row(ENSEMBLE_RM, ENSEMBLE + ' || synod ensemble scale $N 1', 'listed ensemble list', '^none', ENSEMBLE_RM),
    Row('synod run --name $N --cpus 0.01 --mem 32 -- sleep 900', DELETE + ' || :', 'count', 'tasks=1', DELETE),
    Row('deploy 902', 'deploy 901', APP, 'sleep 902.*tasks=1', DELETE, always='tasks=1'),
    Row('synod apply --prune $N', 'mkdir -p $N; for a in a b; do app 900 "" $N/$a >$N/$a.yaml; done; '
        'synod apply --prune $N; rm $N/b.yaml', 'count; cat tasks', 'tasks=1', 'synod delete $N/a $N/b',
        always=r'_a\.'),
    Row('synod scale $N 2', 'deploy 900; synod scale $N 1', APP, 'instances: 2.*tasks=2', DELETE,
        rival=('echo "{id: $N, cmd: exec sleep 903}" | synod apply -', 'sleep 903')),
    Row('synod stop $N', 'deploy 900 "" $N/a; synod start $N', 'count', 'tasks=0', 'synod delete $N/a'),
    Row('synod start $N', 'deploy 900; synod stop $N', 'count', 'tasks=1', DELETE),
    Row('synod restart $N', 'deploy 900; tasks >$N.old', 'count; grep -Ff $N.old tasks || echo new', 'tasks=1\nnew',
        DELETE, always='tasks=1'),
    Row('synod rollback $N 1', 'deploy 901; deploy 902', APP, 'sleep 901.*tasks=1', DELETE, always='tasks=1'),
    Row('synod delete $N', 'deploy 900', 'count', 'tasks=0', DELETE),
    Row('job 2', 'job 1', JOB, 'sleep 2', JOB_RM),
    Row('synod job run $N --detach', JOB_RM + ' || :; job 900',
        'synod job history $N >list; echo runs=$(grep -cE "[0-9]{14}" list)', 'runs=[1-9]', JOB_RM,
        always='runs=[01]$', adds=True),
    Row(JOB_RM, 'job 900; synod job run $N --detach', 'listed job ls | cut -c1-5', '^none', JOB_RM),
    Row('printf three | synod secret set /$N', SECRET, 'listed secret ls', r'\d +5 ', SECRET_RM),
    Row('synod secret rollback /$N', SECRET + '; printf three | synod secret set /$N', 'listed secret ls', r'\d +3 ',
        SECRET_RM, swaps=True),
    Row('synod secret rm /$N', SECRET, 'listed secret ls', '^none', SECRET_RM),
    Row('synod acl grant $N change /$N', REVOKE, GRANTS, 'change', REVOKE,
        rival=('synod acl grant @$N read /$N', 'read')),
    Row('synod acl revoke $N /$N', 'synod acl grant $N change /$N', GRANTS, r'\A(?!.*change)', REVOKE),
    Row('synod acl limit /$N ports+=81', 'synod acl limit /$N ports=80 roles=none', GRANTS, r'[=,]81\b', always='=80',
        rival=('synod acl limit /$N ports+=82', r'[=,]82\b')),
    Row('synod quota /$N cpus=3', NO_QUOTA, 'synod quota /$N', 'of 3', NO_QUOTA,
        rival=('synod quota /$N instances=7', 'of 7')),
    Row('synod user add $N --groups night', USER_RM, 'listed user list', '@night', USER_RM),
    Row('synod token new $N', USER_RM + '; synod user add $N', 'listed token list', r'\A(?!none)', USER_RM),
    Row('synod user remove $N', 'synod user add $N; synod token new $N', 'listed user list; listed token list',
        'none\nnone', USER_RM),
    Row('synod cluster backup $N.backup $AUTH', 'rm -f $N.backup', 'find . -name $N.backup -size +0', 'backup'),
]

# These concern all apps, so they run alone. $N is the last agent.
CORDON = Row('synod drain --keep $N', 'synod drain --off $N || :', 'listed nodes | grep -cw active || :', '^0',
             'synod drain --off $N')
SPREAD = 'synod drain --off $N || :; deploy 900 "" pair; synod scale pair 2'
ON_AGENT = 'synod ps pair >list; echo here=$(grep -cw $N list) all=$(grep -c "pair\\.[0-9]" list)'
DRAIN = Row('synod drain $N', SPREAD + '; synod rebalance', ON_AGENT, 'here=0', 'synod drain --off $N', always='all=2')
REBALANCE = Row('synod rebalance', SPREAD + '; synod rebalance --auto off; synod drain $N; synod drain --off $N',
                ON_AGENT, 'here=1', 'synod delete pair', always='all=2')
