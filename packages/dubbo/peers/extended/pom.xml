<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>org.acme</groupId>
  <artifactId>nacos-peer</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>com.alibaba.nacos</groupId>
      <artifactId>nacos-client</artifactId>
      <!-- The latest release whose own dependencies are all available. -->
      <version>3.3.1</version>
      <exclusions>
        <!-- An optional adapter for Logback 1.2, which the peer does not use. -->
        <exclusion>
          <groupId>com.alibaba.nacos</groupId>
          <artifactId>nacos-logback-adapter-12</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>
