<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>lockstep</groupId>
  <artifactId>compression</artifactId>
  <version>1</version>
  <dependencies>
    <!-- It brings snappy-java, zstd-jni and lz4-java in the versions that Kafka's users have. -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <version>4.3.2</version>
    </dependency>
  </dependencies>
</project>
