<!-- ZooKeeper 3.9 and newer from Maven Central: warnings only, as Debian's gets by a flag. -->
<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%level %msg%n</pattern></encoder></appender>
  <root level="WARN"><appender-ref ref="out"/></root>
</configuration>
