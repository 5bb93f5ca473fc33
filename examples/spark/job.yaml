# A program for the Spark of cluster.yaml. Its driver is a task too. See docs/spark.md.
#
#   synod apply examples/spark/job.yaml        # returns when the program has ended
#   synod logs shop/spark-job
id: /shop/spark-job
restart: {policy: never}
cpus: 0.25
mem: 1024
cmd: SPARK_LOCAL_HOSTNAME=$(hostname -i) exec /opt/spark/bin/spark-submit /job.py
networks: [{mode: container/bridge}]
container:
  docker:
    image: apache/spark:4.3.0-scala2.13-java25-python3-ubuntu
    parameters: [{key: hostname, value: driver}]
env: {JAVA_TOOL_OPTIONS: -Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1}
secrets: {spark: {source: shop/spark-secret}}
files:
  - path: /opt/spark/conf/spark-defaults.conf
    template: |
      spark.master                  spark://1.master.spark.shop.synod:7077,2.master.spark.shop.synod:7077
      spark.authenticate            true
      spark.authenticate.secret     {{ secret.spark }}
      spark.driver.memory           512m
      spark.ui.enabled              false
      spark.log.level               WARN
      # The work of a lost node is repeated elsewhere after this time, plus up to a minute.
      spark.network.timeout         60s
  - path: /job.py
    content: |
      from operator import add
      from pyspark import SparkContext

      with SparkContext(appName='wordcount') as spark:
          lines = spark.parallelize(['to be or not to be'] * 300000, 6)
          for word, count in sorted(lines.flatMap(str.split).map(lambda word: (word, 1)).reduceByKey(add).collect()):
              print(word, count)
