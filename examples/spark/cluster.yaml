# Spark's standalone cluster: two masters that elect their leader through the coordinators, and three workers.
# For a secure cluster, see docs/spark.md.
#
#   openssl rand -hex 16 | synod secret set /shop/spark-secret
#   synod apply examples/spark/cluster.yaml
id: /shop/spark
apps:
  - &server
    id: master
    instances: 2
    stableIdentity: true                            # instance 2 is 2.master.spark.shop.synod
    unreachableStrategy: {stopAfterSeconds: 90}     # then an instance of a lost node starts on another
    constraints: [[hostname, UNIQUE]]
    cpus: 0.1
    mem: 768
    cmd: exec /opt/spark/bin/spark-class org.apache.spark.deploy.master.Master --host $SYNOD_INSTANCE_NAME
    networks: [{mode: container/bridge}]
    container:
      docker:
        image: &image apache/spark:4.3.0-scala2.13-java25-python3-ubuntu
        parameters: [{key: hostname, value: "{{ instance }}.master.spark.shop.synod"}]
      portMappings: [{name: web, containerPort: 8080}]
    healthChecks: [{path: /json/, intervalSeconds: 5, timeoutSeconds: 5, gracePeriodSeconds: 300}]
    env:
      SPARK_DAEMON_MEMORY: 384m
      # A restarted master has a new address, so Java must not remember the old one.
      JAVA_TOOL_OPTIONS: -Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1
    secrets: {spark: {source: shop/spark-secret}}
    files:
      - path: /opt/spark/conf/spark-defaults.conf
        template: |
          spark.deploy.recoveryMode     ZOOKEEPER
          spark.deploy.zookeeper.url    local.coordinators.synod:2181
          spark.deploy.zookeeper.dir    /shop/spark
          # How long a master waits for a silent worker.
          spark.worker.timeout          30
          # Other teams' tasks reach these ports too.
          spark.authenticate            true
          spark.authenticate.secret     {{ secret.spark }}
          spark.master.rest.enabled     false
          spark.ui.killEnabled          false

  - <<: *server
    id: worker
    instances: 3
    stableIdentity: false
    unreachableStrategy: {}
    cpus: 1
    mem: 2048
    cmd: >-
      SPARK_LOCAL_HOSTNAME=$(hostname -i)
      exec /opt/spark/bin/spark-class org.apache.spark.deploy.worker.Worker --cores 1 --memory 1g --work-dir /tmp/work
      spark://1.master.spark.shop.synod:7077,2.master.spark.shop.synod:7077
    container:
      docker: {image: *image, parameters: [{key: hostname, value: worker}]}
      portMappings: [{name: web, containerPort: 8081}]
