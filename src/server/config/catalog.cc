#include "server/config/catalog.h"

#include <algorithm>

#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

constexpr VerbInfo verbs_of_job[] = {
    {"run", "NAME [-- COMMAND...]", "run a job now; with a command, create or update it first",
     "synod job run backup --cron '0 3 * * *' -- 'tar czf /backup/etc.tgz /etc'\n"
     "synod job run backup"},
    {"ls list", "", "list jobs", "synod job ls"},
    {"show describe", "NAME", "show a job's schedule and last run", "synod job show backup"},
    {"history", "NAME", "list a job's runs", "synod job history backup"},
    {"stop", "NAME [RUN...]", "stop a job's active runs", "synod job stop backup"},
    {"pause", "NAME", "pause a job's schedule", "synod job pause backup"},
    {"resume", "NAME", "resume a job's schedule", "synod job resume backup"},
    {"rm remove delete", "NAME...", "delete jobs", "synod job rm backup"},
    {"apply", "[FILE...]", "create or update jobs from files", "synod job apply backup.yaml"},
};

constexpr VerbInfo verbs_of_volume[] = {
    {"ls list", "[APP]", "list volumes with their agent and size", "synod volume ls"},
    {"backup", "APP FILE",
     "copy the volumes of an app, APP.N, project or job into a file; stops their users",
     "synod volume backup shop/db db.tar"},
    {"restore", "[APP] [FILE]", "start an app, or APP.N, with the data of a backup; or undo that",
     "synod volume restore shop/db db.tar --yes\nsynod volume restore --undo 5f3a09c2 --yes"},
    {"import", "VOLUME SOURCE", "fill a named volume from a directory or a tar file",
     "synod volume import shop_db /var/lib/docker/volumes/shop_db/_data"},
    {"move mv", "APP AGENT",
     "move the volumes of an app, APP.N, project or job to an agent; stops their users",
     "synod volume move shop/db a2"},
    {"replicate", "APP",
     "keep a second copy of the named volumes of an app or project on another node",
     "synod volume replicate shop/db"},
    {"promote", "APP AGENT", "make the standby copy of replicated volumes the primary one",
     "synod volume promote shop/db a2"},
    {"repair", "APP [AGENT]",
     "repair the file system of replicated volumes; if the copies differ, keep the agent's",
     "synod volume repair shop/db\nsynod volume repair shop/db a2"},
    {"rm remove delete", "NAME",
     "delete the data of an app or APP.N, which starts empty; or a volume of no app",
     "synod volume rm shop/db --yes\nsynod volume rm old-data --agent a1 --yes"},
};

constexpr VerbInfo verbs_of_compose[] = {
    {"up", "[SERVICE...]",
     "create or update services, and follow their logs until Ctrl-C stops them",
     "synod compose up -d\nsynod compose up -d --build web"},
    {"down", "[SERVICE...]", "remove the project, or some of its services",
     "synod compose down -v"},
    {"rm remove", "[SERVICE...]", "remove stopped services", "synod compose rm -fsv web"},
    {"scale", "SERVICE=N...", "set the number of containers", "synod compose scale web=3"},
    {"wait", "SERVICE...", "wait until services have exited, and exit as they did",
     "synod compose wait tests"},
    {"port", "SERVICE PORT", "print the address at which a port is published",
     "synod compose port web 80"},
    {"ps", "[SERVICE...]", "list the project's containers", "synod compose ps -a"},
    {"logs", "[SERVICE...]", "print the logs of services",
     "synod compose logs -f --tail 20 web db"},
    {"exec", "SERVICE [--] COMMAND...", "run a command in a running container",
     "synod compose exec web sh\nsynod compose exec -T db psql <dump.sql"},
    {"run", "SERVICE [--] [COMMAND...]", "run a command in a new container of a service",
     "synod compose run --rm web rake db:migrate"},
    {"cp", "SOURCE DESTINATION", "copy files from or to SERVICE:PATH",
     "synod compose cp web:/etc/nginx/nginx.conf ."},
    {"kill", "[SERVICE...]", "kill services, or send them another signal",
     "synod compose kill -s HUP web"},
    {"start", "[SERVICE...]", "start services that are stopped or have exited",
     "synod compose start"},
    {"stop", "[SERVICE...]", "stop services, and keep their definitions", "synod compose stop web"},
    {"restart", "[SERVICE...]", "restart services", "synod compose restart web"},
    {"pull", "[SERVICE...]", "pull the images of services; the next `up` deploys them",
     "synod compose pull"},
    {"push", "[SERVICE...]", "push built images to the registries of their `image`",
     "synod compose push"},
    {"build", "[SERVICE...]", "build the images of services", "synod compose build --no-cache"},
    {"config", "[SERVICE...]",
     "validate the project and print it, with the values of its variables",
     "synod compose config --services"},
    {"ls list", "", "list the cluster's Compose projects", "synod compose ls"},
    {"version", "", "print the version of Synod", "synod compose version --short"},
};

constexpr CommandInfo app_commands[] = {
    {"run", "[--] [COMMAND...]", "create an app from a command or an image",
     "synod run --name web --port 8000 -- 'exec python3 -m http.server $PORT0'\n"
     "synod run --name cache --image redis:7 --port 6379\n"
     "synod run --foreground -- curl -s web.synod:8000"},
    {"init", "[NAME]", "write a commented app file to start from", "synod init web"},
    {"validate", "FILE...", "check files or a directory without a cluster",
     "synod validate web.yaml"},
    {"plan", "FILE...", "show what `apply` would change, without changing anything",
     "synod plan web.yaml\nsynod plan --lose node2"},
    {"apply", "FILE...", "create or update apps, pods, jobs and ensembles from files",
     "synod apply web.yaml\nsynod apply web.yaml --canary 20\nsynod apply --atomic "
     "shop.yaml\nsynod apply --prune deploy/\nsynod apply compose.yaml"},
    {"wait", "NAME...", "wait until an apply, a deployment or a job's runs have ended",
     "synod wait web --timeout 5m"},
    {"promote", "APP...", "resume a paused deployment, or promote a canary to its next step",
     "synod promote web"},
    {"rollback", "APP [VERSION]", "roll an app back to its last stable version, or to a given one",
     "synod rollback web\nsynod rollback web 3"},
    {"history versions", "NAME", "list an app's versions, or a job's runs", "synod history web"},
    {"inspect", "APP...", "print an app, pod, job or ensemble as a file that `apply` accepts",
     "synod inspect web >web.yaml"},
    {"scale", "APP N", "set the number of instances of an app", "synod scale web 5"},
    {"restart", "APP...", "replace an app's instances with a rolling restart", "synod restart web"},
    {"stop", "APP...", "stop an app's instances and keep its definition", "synod stop web"},
    {"start", "APP...", "start a stopped app as it was, or its instances that have exited",
     "synod start web"},
    {"kill delete rm remove", "NAME...", "delete an app, or kill one task",
     "synod delete web\nsynod kill web.1"},
    {"compose", "", "manage a Compose project with the commands of `docker compose`",
     "synod compose up -d\nsynod compose -f compose.yaml -f prod.yaml logs -f web",
     verbs_of_compose},
    {"job", "", "run and manage cron and batch jobs", "synod job ls", verbs_of_job},
    {"volume volumes", "", "list, back up, restore, move and delete volumes", "synod volume ls",
     verbs_of_volume},
};

constexpr CommandInfo debugging_commands[] = {
    {"ps ls list", "[APP...]", "list tasks with their version, health and resource usage",
     "synod ps\nsynod ps web -o json"},
    {"explain describe", "[NAME...]", "show the status of an app, task or job, and its cause",
     "synod describe web"},
    {"logs", "NAME", "print the logs of an app, task or job",
     "synod logs -f --tail 20 web\nsynod logs --previous web.1"},
    {"get", "KIND [NAME]", "list objects of any kind, with their conditions",
     "synod get conditions\nsynod get apps -l tier=web --watch"},
    {"events", "[NAME]", "list what has happened to apps, nodes and leaders",
     "synod events\nsynod events -f web"},
    {"exec", "TASK [--] COMMAND...", "run a command in a running task",
     "synod exec -it web.1 -- sh"},
    {"debug", "TASK [-- COMMAND...]", "run a container with tools in a task's namespaces",
     "synod debug web.1\nsynod debug web --image nicolaka/netshoot -- ss -tn"},
    {"port-forward", "TASK [LOCAL:]PORT...", "forward local ports to a task",
     "synod port-forward web 8080:80"},
    {"cp", "SOURCE DESTINATION", "copy files to or from a running task",
     "synod cp web.1:/etc/nginx ./nginx\nsynod cp ./dump.sql db:/tmp/"},
    {"attach", "TASK", "stream a task's output until it exits", "synod attach web.1"},
    {"top", "[TASK]", "show the CPU and memory usage of tasks, or one task's processes",
     "synod top\nsynod top web.1"},
    {"files", "TASK [PATH]", "list, print or copy the files in a task's sandbox",
     "synod files web.1\nsynod files cp web.1:report.csv ."},
    {"names", "[APP]", "list service discovery names, their endpoints and traffic",
     "synod names\nsynod names web --calls"},
};

constexpr VerbInfo verbs_of_nodes[] = {
    {"ls list", "", "list the nodes", "synod nodes ls"},
    {"remove rm", "NAME", "drain a live or dead node, and take it out of the cluster for good",
     "synod node remove 10.0.0.3"},
    {"promote", "NAME", "move the control plane onto a spare, and keep it there",
     "synod node promote h4"},
    {"demote", "NAME", "move the control plane off a node",
     "synod node demote h1\nsynod node demote --off h1"},
    {"label", "NAME [LABEL...]",
     "show a node's attributes, set labels (NAME=VALUE) or remove them (NAME-)",
     "synod node label h2 disk=ssd\nsynod node label h2 disk-"},
    {"token", "", "create a token with which machines join",
     "synod node token\nsynod node token --control-plane --for 1h"},
    {"tokens", "", "list the join tokens", "synod node tokens"},
    {"revoke", "ID", "revoke a join token", "synod node revoke 5f0c1e2a"},
    {"set", "", "change the control plane's size and replacement delay, or the overlay's range",
     "synod node set --size 5 --replace-after 30m"},
};

constexpr VerbInfo verbs_of_alerts[] = {
    {"status", "", "show the webhook, and what it was told", "synod alerts status"},
    {"enable", "URL", "post conditions there as they begin and end",
     "synod alerts enable https://hooks.example.com/synod"},
    {"disable", "", "stop that", "synod alerts disable"},
};

constexpr VerbInfo verbs_of_backups[] = {
    {"status", "", "show the schedule, and the last backup of each app", "synod backups status"},
    {"enable", "[REPOSITORY]", "store or change the schedule, and make a backup",
     "synod backups enable sftp:nas:/synod --password-file restic.pw --every 6h"},
    {"now", "", "make a backup, and wait for it", "synod backups now"},
    {"disable", "", "stop the schedule", "synod backups disable"},
    {"list ls", "[REPOSITORY] [APP...]", "list your backups, or those in a repository",
     "synod backups list\nsynod backups list sftp:nas:/synod --password-file restic.pw"},
    {"verify", "[REPOSITORY]", "read the newest backups back", "synod backups verify"},
    {"download", "REPOSITORY APP FILE", "write a backup to a file, for `synod volume restore`",
     "synod backups download sftp:nas:/synod shop/db db.tar --password-file restic.pw"},
    {"restore-cluster", "REPOSITORY", "start the cluster again on this new machine",
     "synod backups restore-cluster sftp:nas:/synod --password-file restic.pw --yes"},
    {"restore", "[REPOSITORY] [APP...]", "restore lost volumes, or replace an app's or project's",
     "synod backups restore shop/db\n"
     "synod backups restore shop/db --backup 17 --yes\n"
     "synod backups restore sftp:nas:/synod --password-file restic.pw"},
};

constexpr VerbInfo verbs_of_cluster[] = {
    {"backup", "FILE", "save apps, jobs, users, secrets and all znodes in an encrypted file",
     "synod cluster backup synod.backup\nsynod cluster backup /srv/backups/ --keep 72"},
    {"restore", "FILE", "create a cluster on this machine from such a file; others then join it",
     "synod cluster restore synod.backup --auth digest:super:PASSWORD --yes"},
    {"recover", "", "continue from this control plane node after a quorum is lost for good",
     "synod cluster recover\nsynod cluster recover --yes"},
    {"upgrade", "[FILE]", "install a package on all nodes in turn; without FILE, follow that",
     "synod cluster upgrade synod_0.7.1_amd64.deb\nsynod cluster upgrade --cancel"},
};

constexpr CommandInfo cluster_commands[] = {
    {"up", "", "start a highly available cluster on this machine",
     "synod up --detach\nsynod up -f compose.yaml"},
    {"down", "", "stop the cluster that `synod up` started; its state is kept",
     "synod down\nsynod down -f compose.yaml --volumes"},
    {"status", "", "summarize the health of the cluster",
     "synod status\nsynod status -q leader.master.address"},
    {"nodes node", "", "list and remove nodes, and manage join tokens", "synod nodes",
     verbs_of_nodes, "ls"},
    {"join", "HOST[:PORT]", "add this machine to a cluster",
     "synod join --first 10.0.0.1\nsynod join 10.0.0.1 --token TOKEN"},
    {"leave", "", "drain this machine and remove it from its cluster", "synod leave"},
    {"drain", "AGENT", "move tasks off an agent and cordon it, for maintenance",
     "synod drain a1\nsynod drain a1 --off"},
    {"rebalance", "", "move instances so that apps are spread over zones and nodes",
     "synod rebalance --dry-run\nsynod rebalance\nsynod rebalance --auto on"},
    {"cluster", "", "back up, restore, recover or upgrade the whole cluster",
     "synod cluster backup synod.backup", verbs_of_cluster},
    {"backups", "", "schedule backups of the cluster and its volumes, and restore them",
     "synod backups status", verbs_of_backups, "status"},
    {"alerts", "", "send conditions to a webhook", "synod alerts status", verbs_of_alerts,
     "status"},
    {"doctor", "", "check the cluster against the production checklist", "synod doctor"},
};

constexpr VerbInfo verbs_of_context[] = {
    {"ls list", "", "list the contexts; `login --context NAME` makes one", "synod context ls"},
    {"use", "NAME", "make a context the current one", "synod context use prod"},
    {"namespace", "PATH", "set the namespace of short names; / is none",
     "synod context namespace shop"},
    {"copy", "NAME", "save the current context under another name", "synod context copy prod-pay"},
    {"rm remove", "NAME", "delete a context; its login stays", "synod context rm prod"},
};

constexpr VerbInfo verbs_of_rights[] = {
    {"list ls", "", "list all grants", "synod acl list"},
    {"grant", "WHO PERMISSION PATH",
     "grant a user or @group a permission: see, read, change, enter or own",
     "synod acl grant @shop change /shop"},
    {"revoke rm remove", "WHO PATH", "revoke a grant", "synod acl revoke @shop /shop"},
    {"who", "PERMISSION PATH", "list who has a permission on a path", "synod acl who change /shop"},
    {"may", "WHO PERMISSION PATH", "check whether a user has a permission",
     "synod acl may ann change /shop/web"},
    {"limit", "PATH [NAME=VALUE...]",
     "limit the users, host paths, published ports and roles that tasks below a path use",
     "synod acl limit /shop run_as=shop host_paths=/srv/shop:ro\nsynod acl limit /shop "
     "ports=80,9000-9100 roles=shop\nsynod acl limit /shop ports+=443"},
    {"on", "", "turn access control on", "synod acl on --admin ann"},
    {"open", "", "turn access control off, except in a cluster of `synod join`", "synod acl open"},
    {"rehearse", "", "turn audit mode on: record what would be denied, deny nothing",
     "synod acl rehearse"},
    {"rehearsed", "", "list what audit mode would have denied", "synod acl rehearsed"},
    {"confirm", "", "accept the tokens, passwords and certificates of a restored backup",
     "synod acl confirm"},
    {"provider", "FILE", "configure single sign-on (OIDC) from a file; `none` removes it",
     "synod acl provider oidc.json"},
};

constexpr VerbInfo verbs_of_user[] = {
    {"add", "NAME", "add a user, or set a user's groups", "synod user add ann --groups shop,ops"},
    {"password", "NAME", "set a user's password", "synod user password ann"},
    {"list ls", "", "list users", "synod user list"},
    {"remove rm delete", "NAME", "remove a user", "synod user remove ann"},
};

constexpr VerbInfo verbs_of_token[] = {
    {"new create", "USER", "create a token for a user",
     "synod token new ci --for 30d --only 'change /shop'"},
    {"list ls", "", "list tokens", "synod token list"},
    {"end revoke rm remove", "ID", "revoke a token, by the ID that `list` shows",
     "synod token revoke ID"},
    {"rekey", "", "rotate the key that signs logins and workload identities; tokens stay valid",
     "synod token rekey"},
};

constexpr VerbInfo verbs_of_secret[] = {
    {"set", "PATH", "store a secret, read from standard input or a prompt",
     "synod secret set /shop/db-password <password.txt"},
    {"back rollback", "PATH", "roll a secret back to its previous value",
     "synod secret rollback /shop/db-password --restart"},
    {"list ls", "", "list secrets, without their values", "synod secret list"},
    {"remove rm delete", "PATH", "delete a secret", "synod secret remove /shop/db-password"},
    {"rekey", "", "rotate the key that encrypts secrets", "synod secret rekey"},
};

constexpr VerbInfo verbs_of_tls[] = {
    {"init", "HOST...", "create a CA and server certificates; commas join the names of one server",
     "synod tls init node1.example.com,10.0.0.1 node2.example.com,10.0.0.2"},
    {"client", "NAME...", "create client certificates; their identity in ACLs is x509:CN=NAME",
     "synod tls client ann"},
    {"ls list", "",
     "list the certificates of the cluster, or of the CA's directory, with their expiry",
     "synod tls ls\nsynod tls ls --dir synod-tls"},
    {"renew", "[NAME...]",
     "issue certificates again, in the CA's directory; by default those that expire soon",
     "synod tls renew ann"},
    {"auto", "", "let the masters renew node certificates, with an intermediate CA",
     "synod tls auto --master 10.0.0.1"},
    {"add-name", "NAME", "add a DNS name or IP address to the control plane's certificates",
     "synod tls add-name synod.example.com"},
    {"remove-name", "NAME", "remove a name from the control plane's certificates",
     "synod tls remove-name synod.example.com"},
    {"revoke", "NAME", "make all nodes reject the certificates of a node or user",
     "synod tls revoke h3"},
    {"rotate", "", "replace the CA without downtime, in two steps",
     "synod tls rotate --master 10.0.0.1\nsynod tls rotate --finish --master 10.0.0.1"},
};

constexpr CommandInfo security_commands[] = {
    {"login", "", "log in to a cluster with a token, or through the web console",
     "synod login --master master.example.com"},
    {"logout", "", "remove the stored login; one made through the web console is revoked",
     "synod logout"},
    {"context", "", "switch between clusters, and set a default namespace",
     "synod context use prod", verbs_of_context, "ls"},
    {"whoami", "", "show your identity and permissions", "synod whoami"},
    {"rights acl", "", "manage access control (RBAC)", "synod acl grant @shop change /shop",
     verbs_of_rights, "list"},
    {"user", "", "manage users and their groups", "synod user add ann --groups shop",
     verbs_of_user},
    {"token", "", "manage API tokens", "synod token new ci", verbs_of_token},
    {"secret", "", "manage the secrets of apps and jobs", "synod secret set /shop/db-password",
     verbs_of_secret},
    {"quota", "[NAMESPACE [NAME=VALUE...]]", "show or set the resource quota of a namespace",
     "synod quota\nsynod quota /shop cpus=40 mem=128GB instances=500\n"
     "synod quota /shop znodes=64MB keys=10% private=no"},
    {"audit", "[PATH]", "show the audit log", "synod audit /shop"},
    {"tls", "", "create, list, renew and revoke certificates", "synod tls init node1.example.com",
     verbs_of_tls},
};

constexpr VerbInfo verbs_of_zk[] = {
    {"ls list", "PATH", "list the children of a znode", "synod zk ls /"},
    {"get", "PATH", "print the data of a znode", "synod zk get /config/limit"},
    {"set", "PATH DATA", "set the data of a znode; - reads it from standard input",
     "synod zk set -c /config/limit 100"},
    {"create", "PATH [DATA]", "create a znode", "synod zk create -c -s /queue/item- hello"},
    {"rm remove delete", "PATH", "delete a znode", "synod zk rm -r /queue"},
    {"stat", "PATH", "print the metadata of a znode", "synod zk stat /config/limit"},
    {"watch", "PATH", "print changes as they happen", "synod zk watch /config"},
    {"config", "", "print the members of the ensemble", "synod zk config"},
    {"reconfig", "", "add or remove members of the ensemble",
     "synod zk reconfig --remove 3 --auth digest:super:PASSWORD"},
    {"copy", "PATH", "copy a subtree to another ensemble",
     "synod zk copy /config --to zk://10.0.0.9:2181"},
    {"quota", "[PATH]", "show or set the quota of a subtree", "synod zk quota /queue --nodes 1000"},
    {"share", "PATH NAMESPACE", "let another namespace's tasks read a subtree",
     "synod zk share /shop/services /pay"},
    {"unshare", "PATH NAMESPACE", "remove a namespace from the ACL of a znode",
     "synod zk unshare /shop/services /pay"},
};

constexpr VerbInfo verbs_of_keys[] = {
    {"ls list", "[PREFIX]", "list keys", "synod keys ls /shop/"},
    {"get", "KEY", "print the value of a key", "synod keys get /shop/limit"},
    {"set put", "KEY VALUE", "set a key; - reads the value from standard input",
     "synod keys set /shop/limit 100"},
    {"rm remove delete", "KEY", "delete keys", "synod keys rm --prefix /shop/queue/"},
    {"compact", "", "discard the history of all keys", "synod keys compact"},
};

constexpr VerbInfo verbs_of_data[] = {
    {"verify", "", "check all files and change nothing; exits with 1 if any is damaged",
     "synod data verify --dir /var/lib/synod/coordinator"},
    {"dump", "", "print every record of the log",
     "synod data dump --dir /var/lib/synod/coordinator"},
    {"repair", "", "repair a damaged log from this server's snapshots; the damaged files are kept",
     "synod data repair --dir /var/lib/synod/coordinator"},
    {"recover", "", "start a new ensemble from this server after a permanent loss of quorum",
     "synod data recover --dir /var/lib/synod/coordinator"},
};

constexpr VerbInfo verbs_of_ensemble[] = {
    {"create", "NAME", "create an ensemble, and wait until all its members vote",
     "synod ensemble create shop/zk --members 3"},
    {"list ls", "", "list ensembles", "synod ensemble list"},
    {"show describe", "NAME", "show an ensemble's state, addresses and members",
     "synod ensemble show shop/zk -o json"},
    {"scale", "NAME N", "change the number of members", "synod ensemble scale shop/zk 5"},
    {"restart", "NAME", "restart its members one at a time, with the installed release",
     "synod ensemble restart shop/zk"},
    {"delete rm remove", "NAME", "delete an ensemble", "synod ensemble delete --wipe shop/zk"},
};

constexpr CommandInfo zookeeper_commands[] = {
    {"ensemble", "", "run ZooKeeper-compatible ensembles on the cluster",
     "synod ensemble create shop/zk", verbs_of_ensemble},
    {"zk", "", "read and write znodes, as a ZooKeeper client", "synod zk ls /", verbs_of_zk},
    {"keys", "", "read and write etcd's keys on a secure cluster", "synod keys ls /shop/",
     verbs_of_keys},
    {"data", "", "check or repair a coordinator's data directory",
     "synod data verify --dir /var/lib/synod/coordinator", verbs_of_data},
    {"backup", "", "back up one coordinator; for apps, see backups and volume",
     "synod backup --config /etc/synod/zoo.cfg --to /backup/synod"},
    {"restore", "", "restore such a backup to a point in time, as a new ensemble",
     "synod restore --from /backup/synod --to /srv/restored"},
    {"import", "", "convert Apache ZooKeeper's data, or an etcd snapshot, into a coordinator's",
     "synod import --from /var/lib/zookeeper --to /srv/coordinator"},
    {"mirror", "", "replicate a live Apache ZooKeeper ensemble, then replace it",
     "synod mirror --zk zk1:2181,zk2:2181,zk3:2181 --to /srv/coordinator"},
    {"export", "", "convert a coordinator's data directory into Apache ZooKeeper's",
     "synod export --from /srv/coordinator --to /var/lib/zookeeper"},
};

constexpr VerbInfo verbs_of_ingress[] = {
    {"enable", "", "run it on the control plane nodes, optionally at one address",
     "synod ingress enable --address 10.0.0.200"},
    {"disable", "", "undo that", "synod ingress disable"},
    {"status", "", "show these nodes, and which holds the address", "synod ingress status"},
    {"routes hosts ls list", "", "list the routes of all apps", "synod ingress routes"},
    {"assign", "HOST NAMESPACE", "reserve a host name for the apps of a namespace",
     "synod ingress assign shop.example.com /shop"},
    {"unassign rm remove", "HOST", "remove such a reservation",
     "synod ingress unassign shop.example.com"},
    {"certificates certs", "", "list the cluster's certificates and their problems",
     "synod ingress certificates"},
    {"retry", "HOST", "repeat a failed ACME order now", "synod ingress retry shop.example.com"},
};

constexpr CommandInfo server_commands[] = {
    {"coordinator", "", "run a coordinator: a ZooKeeper-compatible server",
     "synod coordinator --config /etc/synod/zoo.cfg"},
    {"etcd", "", "run a coordinator from etcd's flags: an etcd-compatible server",
     "synod etcd --name m1 --data-dir /var/lib/synod/m1"},
    {"master", "", "run a master: a Mesos-compatible resource manager",
     "synod master --zk zk://10.0.0.1:2181/mesos"},
    {"agent", "", "run an agent, which runs tasks on this machine",
     "synod agent --master zk://10.0.0.1:2181/mesos --work_dir /var/lib/synod/agent"},
    {"services", "", "run an app scheduler: Marathon's and Metronome's APIs",
     "synod services --zk zk://10.0.0.1:2181/mesos"},
    {"ingress", "", "run an ingress, which routes HTTP requests to apps by host and path",
     "synod ingress --port 8000", verbs_of_ingress},
};

constexpr CommandInfo other_commands[] = {
    {"completion", "bash|zsh|fish", "print the completion script for a shell",
     "source <(synod completion bash)\nsource <(synod completion zsh)\n"
     "synod completion fish | source"},
    {"version", "", "print the version", "synod version"},
    {"help", "[COMMAND [VERB]]", "show the help of a command", "synod help token new"},
};

constexpr CommandGroup all_groups[] = {
    {"Apps and jobs", app_commands},   {"Logs and debugging", debugging_commands},
    {"Cluster", cluster_commands},     {"Security", security_commands},
    {"ZooKeeper", zookeeper_commands}, {"Servers", server_commands},
    {"Other", other_commands},
};

template <typename Info>
const Info* find_by_name(std::span<const Info> all, std::string_view name) {
  for (const Info& one : all) {
    const std::vector<std::string> names = split_words(one.names);
    if (std::ranges::contains(names, name)) {
      return &one;
    }
  }
  return nullptr;
}

}  // namespace

std::span<const CommandGroup> command_groups() { return all_groups; }

const CommandInfo* find_command(std::string_view name) {
  for (const CommandGroup& group : all_groups) {
    if (const CommandInfo* found = find_by_name(group.commands, name)) {
      return found;
    }
  }
  return nullptr;
}

const VerbInfo* find_verb(const CommandInfo& command, std::string_view name) {
  return find_by_name(command.verbs, name);
}

std::vector<std::string> split_words(std::string_view text) {
  return text::to_strings(text::fields(text, " "));
}

std::string first_name(std::string_view names) {
  return std::string(names.substr(0, names.find(' ')));
}

}  // namespace synod::cli
