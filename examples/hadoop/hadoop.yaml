# A Hadoop cluster in one file: HDFS with automatic failover, YARN with its state in a managed ensemble, and a word count.
# For a secure cluster, see docs/hadoop.md. A trial on one machine, as root:
#
#   mvn -f examples/hadoop/pom.xml -DoutputDirectory=/opt/hadoop
#   synod up --agents 3 --detach
#   synod apply examples/hadoop/hadoop.yaml        # returns when the words are counted
#   synod logs hadoop/wordcount
#
# Instance 2 of the app hadoop/namenode is 2.namenode.hadoop.synod, and keeps that name and its volume.
# Hadoop's authentication is off: whoever reaches its ports runs programs in its containers.
id: /hadoop
apps:
  - id: zk
    ensemble: {members: 3, replaceAfterSeconds: 120}
    cpus: 0.05
    mem: 128

  - &server
    id: journal
    instances: 3
    stableIdentity: true
    constraints: [["@agent", UNIQUE]]
    # An instance of a lost node starts on another, with an empty volume. Allow for a reboot of your machines.
    unreachableStrategy: {stopAfterSeconds: 90, replaceLostAfterSeconds: 120}
    cpus: 0.05
    mem: 512
    cmd: exec java org.apache.hadoop.hdfs.qjournal.server.JournalNode
    initSteps: [{name: format, cmd: bash /etc/hadoop/journal.sh format}]
    networks: [{mode: container/bridge}]
    container:
      docker: &image {image: "eclipse-temurin:25-jre"}
      volumes: &with-data
        - &jars {containerPath: /opt/hadoop, hostPath: /opt/hadoop, mode: RO}
        - {containerPath: data, mode: RW, persistent: {size: 512}}
        - {containerPath: /data, hostPath: data, mode: RW}
      portMappings: [{name: rpc, containerPort: 8485}]
    healthChecks:
      - &listens {protocol: TCP, delaySeconds: 0, intervalSeconds: 5, gracePeriodSeconds: 600}
      - {<<: *listens, protocol: COMMAND, command: {value: bash /etc/hadoop/journal.sh check}}
    env:
      CLASSPATH: /etc/hadoop:/opt/hadoop/*
      # A restarted instance has a new address, so Java must not remember the old one.
      JDK_JAVA_OPTIONS: >-
        -Xmx200m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true
        -Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1 --add-opens=java.base/java.lang=ALL-UNNAMED
    files:
      - path: /etc/hadoop/core-site.xml
        content: |
          <configuration>
            <property name="fs.defaultFS" value="hdfs://hadoop"/>
            <property name="hadoop.tmp.dir" value="/data"/>
            <property name="ha.zookeeper.quorum" value="zk.hadoop.synod:2181"/>
            <property name="ipc.client.connect.timeout" value="2000"/>
            <property name="ipc.client.connect.max.retries.on.timeouts" value="2"/>
            <property name="ipc.client.rpc-timeout.ms" value="20000"/>
          </configuration>
      - path: /etc/hadoop/hdfs-site.xml
        content: |
          <configuration>
            <property name="dfs.nameservices" value="hadoop"/>
            <property name="dfs.ha.namenodes.hadoop" value="1,2"/>
            <property name="dfs.namenode.rpc-address.hadoop.1" value="1.namenode.hadoop.synod:8020"/>
            <property name="dfs.namenode.rpc-address.hadoop.2" value="2.namenode.hadoop.synod:8020"/>
            <property name="dfs.namenode.http-address.hadoop.1" value="1.namenode.hadoop.synod:9870"/>
            <property name="dfs.namenode.http-address.hadoop.2" value="2.namenode.hadoop.synod:9870"/>
            <property name="dfs.namenode.rpc-bind-host" value="0.0.0.0"/>
            <property name="dfs.namenode.http-bind-host" value="0.0.0.0"/>
            <property name="dfs.namenode.shared.edits.dir"
              value="qjournal://1.journal.hadoop.synod:8485;2.journal.hadoop.synod:8485;3.journal.hadoop.synod:8485/hadoop"/>
            <property name="dfs.journalnode.edits.dir" value="/data/journal"/>
            <property name="dfs.ha.automatic-failover.enabled" value="true"/>
            <!-- The journal nodes admit one writer, which is fence enough. -->
            <property name="dfs.ha.fencing.methods" value="shell(true)"/>
            <property name="dfs.client.failover.proxy.provider.hadoop"
              value="org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider"/>
            <property name="dfs.namenode.datanode.registration.ip-hostname-check" value="false"/>
            <property name="dfs.namenode.safemode.extension" value="0"/>
            <!-- A new journal node gets edits from the next segment on. -->
            <property name="dfs.ha.log-roll.period" value="30"/>
            <property name="dfs.ha.tail-edits.period" value="10"/>
            <!-- A silent data node is dead after a minute. Writes continue on the other two. -->
            <property name="dfs.namenode.heartbeat.recheck-interval" value="15000"/>
            <property name="dfs.client.block.write.replace-datanode-on-failure.best-effort" value="true"/>
            <property name="dfs.client.socket-timeout" value="20000"/>
          </configuration>
      - path: /etc/hadoop/yarn-site.xml
        content: |
          <configuration>
            <property name="yarn.resourcemanager.cluster-id" value="hadoop"/>
            <property name="yarn.resourcemanager.ha.enabled" value="true"/>
            <property name="yarn.resourcemanager.zk-address" value="zk.hadoop.synod:2181"/>
            <property name="yarn.resourcemanager.ha.rm-ids" value="1,2"/>
            <property name="yarn.resourcemanager.hostname.1" value="1.resourcemanager.hadoop.synod"/>
            <property name="yarn.resourcemanager.hostname.2" value="2.resourcemanager.hadoop.synod"/>
            <property name="yarn.resourcemanager.webapp.address.1" value="1.resourcemanager.hadoop.synod:8088"/>
            <property name="yarn.resourcemanager.webapp.address.2" value="2.resourcemanager.hadoop.synod:8088"/>
            <property name="yarn.resourcemanager.bind-host" value="0.0.0.0"/>
            <property name="yarn.resourcemanager.connect.retry-interval.ms" value="1000"/>
            <property name="yarn.resourcemanager.recovery.enabled" value="true"/>
            <property name="yarn.resourcemanager.store.class"
              value="org.apache.hadoop.yarn.server.resourcemanager.recovery.ZKRMStateStore"/>
            <property name="yarn.resourcemanager.am.max-attempts" value="4"/>
            <property name="yarn.am.liveness-monitor.expiry-interval-ms" value="90000"/>
            <property name="yarn.nm.liveness-monitor.expiry-interval-ms" value="60000"/>
            <property name="yarn.client.nodemanager-connect.max-wait-ms" value="20000"/>
            <property name="yarn.scheduler.capacity.root.queues" value="default"/>
            <property name="yarn.scheduler.capacity.root.default.capacity" value="100"/>
            <property name="yarn.scheduler.minimum-allocation-mb" value="512"/>
            <property name="yarn.scheduler.maximum-allocation-mb" value="1024"/>
            <property name="yarn.nodemanager.bind-host" value="0.0.0.0"/>
            <property name="yarn.nodemanager.resource.memory-mb" value="1024"/>
            <property name="yarn.nodemanager.vmem-check-enabled" value="false"/>
            <property name="yarn.nodemanager.log-dirs" value="/data/logs"/>
            <property name="yarn.nodemanager.aux-services" value="mapreduce_shuffle"/>
            <property name="yarn.nodemanager.env-whitelist" value="JAVA_HOME,PATH,JDK_JAVA_OPTIONS"/>
          </configuration>
      - path: /etc/hadoop/mapred-site.xml
        content: |
          <configuration>
            <property name="mapreduce.framework.name" value="yarn"/>
            <property name="mapreduce.application.classpath" value="/etc/hadoop,/opt/hadoop/*"/>
            <property name="yarn.app.mapreduce.am.resource.mb" value="512"/>
            <property name="yarn.app.mapreduce.am.command-opts" value="-Xmx300m"/>
            <property name="mapreduce.am.max-attempts" value="4"/>
            <property name="mapreduce.task.timeout" value="180000"/>
            <property name="mapreduce.task.stuck.timeout-ms" value="180000"/>
            <property name="mapreduce.map.memory.mb" value="512"/>
            <property name="mapreduce.reduce.memory.mb" value="512"/>
          </configuration>
      - path: /etc/hadoop/log4j.properties
        content: |
          log4j.rootLogger=INFO, out
          log4j.appender.out=org.apache.log4j.ConsoleAppender
          log4j.appender.out.layout=org.apache.log4j.PatternLayout
          log4j.appender.out.layout.ConversionPattern=%d{ISO8601} %p %c{1}: %m%n
      # Hadoop formats journal nodes only all at once. So a replacement copies the file system's identity from another,
      # and is healthy once a name node writes to it.
      - path: /etc/hadoop/journal.sh
        content: |
          current=/data/journal/hadoop/current
          if [ -s $current/VERSION ]; then
            [ $1 = format ] || [ ! -e /data/replacement ] || [ -e $current/last-writer-epoch ]
            exit
          fi
          identity='ClusterId=(CID[^,]+), CreationTime=([0-9]+), NamespaceId=([0-9]+), LayoutVersion=(-[0-9]+)'
          for peer in 1 2 3; do
            info=$(timeout 5 bash -c "exec 3<>/dev/tcp/$peer.journal.hadoop.synod/8480 &&
              printf 'GET /jmx?qry=Hadoop:service=JournalNode,name=JournalNodeInfo HTTP/1.0\r\n\r\n' >&3 && cat <&3")
            [[ $info = *CID-* ]] || continue
            [ $1 = format ] && [[ $info =~ $identity ]] && mkdir -p $current/paxos && : >/data/replacement &&
              printf 'storageType=JOURNAL_NODE\nclusterID=%s\ncTime=%s\nnamespaceID=%s\nlayoutVersion=%s\n' \
                "${BASH_REMATCH[@]:1}" >$current/VERSION
            exit
          done
      # The servers want these directories, and the jars lack them.
      - {path: /etc/hadoop/webapps/hdfs/index.html, content: NameNode}
      - {path: /etc/hadoop/webapps/journal/index.html, content: JournalNode}
      - {path: /etc/hadoop/webapps/datanode/index.html, content: DataNode}

  - <<: *server
    id: namenode
    instances: 2
    healthChecks: [*listens]
    mem: 1024
    container:
      docker: *image
      volumes: *with-data
      portMappings: [{name: rpc, containerPort: 8020}, {name: web, containerPort: 9870}]
    # Formatting fails if the journal nodes hold a file system. Then the other name node has a copy.
    initSteps:
      - name: format
        timeoutSeconds: 600
        cmd: |
          namenode="java org.apache.hadoop.hdfs.server.namenode.NameNode -D dfs.ha.namenode.id=$SYNOD_INSTANCE"
          [ -d /data/dfs/name/current ] && exit
          if [ $SYNOD_INSTANCE = 1 ]; then
            java org.apache.hadoop.hdfs.tools.DFSZKFailoverController -D dfs.ha.namenode.id=1 -formatZK -nonInteractive
            $namenode -format -nonInteractive && exit
          fi
          until $namenode -bootstrapStandby -nonInteractive; do sleep 10; done
    cmd: |
      exec bash -c '
        java org.apache.hadoop.hdfs.server.namenode.NameNode -D dfs.ha.namenode.id=$SYNOD_INSTANCE &
        java org.apache.hadoop.hdfs.tools.DFSZKFailoverController -D dfs.ha.namenode.id=$SYNOD_INSTANCE &
        wait -n'

  - <<: *server
    id: datanode
    initSteps: []
    healthChecks: [*listens]
    container: {docker: *image, volumes: *with-data, portMappings: [{name: data, containerPort: 9866}]}
    cmd: exec java org.apache.hadoop.hdfs.server.datanode.DataNode -D dfs.datanode.hostname=$SYNOD_INSTANCE_NAME

  - &stateless
    <<: *server
    id: resourcemanager
    instances: 2
    unreachableStrategy: {stopAfterSeconds: 90}
    initSteps: []
    healthChecks: [*listens]
    container: {docker: *image, volumes: [*jars], portMappings: [{name: web, containerPort: 8088}]}
    cmd: >-
      exec java org.apache.hadoop.yarn.server.resourcemanager.ResourceManager
      -D yarn.resourcemanager.ha.id=$SYNOD_INSTANCE

  - <<: *stateless
    id: nodemanager
    instances: 2
    mem: 1536
    container: {docker: *image, volumes: [*jars], portMappings: [{name: web, containerPort: 8042}]}
    cmd: >-
      exec java org.apache.hadoop.yarn.server.nodemanager.NodeManager
      -D yarn.nodemanager.hostname=$SYNOD_INSTANCE_NAME

  - <<: *stateless
    id: wordcount
    instances: 1
    restart: {policy: never, runToCompletion: true}
    container: {docker: *image, volumes: [*jars]}
    healthChecks: []
    cmd: |
      set -e
      fs="java org.apache.hadoop.fs.FsShell"
      mkdir /tmp/plays
      for act in 1 2 3; do yes to be or not to be | head -n 100000 >/tmp/plays/$act; done
      $fs -put -f /tmp/plays /
      words=/words-$(date +%s)
      java org.apache.hadoop.examples.WordCount /plays $words
      $fs -cat "$words/part-*"
