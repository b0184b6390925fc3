# The jars of the release $1 of ZooKeeper, and the libraries that its server needs.
mkdir "$2"
cat >"$2/pom.xml" <<END
<project>
  <modelVersion>4.0.0</modelVersion><groupId>lockstep</groupId><artifactId>zookeeper</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>$1</version></dependency>
    <dependency><groupId>io.dropwizard.metrics</groupId><artifactId>metrics-core</artifactId><version>4.1.12.1</version></dependency>
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.5</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>2.0.13</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.13</version></dependency>
  </dependencies>
</project>
END
mvn --quiet --file "$2/pom.xml" dependency:copy-dependencies -DexcludeGroupIds=ch.qos.logback -DoutputDirectory="$2" >&2
