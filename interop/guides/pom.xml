<!-- What docs/spring-cloud.md adds to the program of interop/spring. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>synod</groupId>
  <artifactId>interop-guides</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.springframework.retry</groupId>
      <artifactId>spring-retry</artifactId>
      <version>2.0.12</version>
    </dependency>
  </dependencies>
</project>
