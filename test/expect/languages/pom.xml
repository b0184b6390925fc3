<!-- The jars for Sdk.java. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>lockstep</groupId>
  <artifactId>sdk</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>com.antithesis</groupId>
      <artifactId>sdk</artifactId>
      <version>1.4.4</version>
    </dependency>
  </dependencies>
</project>
