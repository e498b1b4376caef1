<!-- Spark's Kafka connector. Its version must match requirements.txt. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>spark</artifactId>
  <version>1</version>
  <properties>
    <!-- PySpark already contains the connector's other dependencies. -->
    <includeArtifactIds>spark-sql-kafka-0-10_2.13,spark-token-provider-kafka-0-10_2.13,kafka-clients,commons-pool2</includeArtifactIds>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-sql-kafka-0-10_2.13</artifactId>
      <version>4.3.0</version>
    </dependency>
  </dependencies>
</project>
