FROM debian:trixie-slim AS java
# Java's package needs the folder for manual pages, which slim images may omit.
RUN mkdir -p /usr/share/man/man1 \
 && apt-get update \
 && apt-get install -y --no-install-recommends openjdk-21-jre-headless \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 1000 --create-home app

FROM java AS downloads
RUN apt-get update \
 && apt-get install -y --no-install-recommends maven python3-pip python3-setuptools
COPY ca-certificates/ /usr/local/share/ca-certificates/
RUN update-ca-certificates && dpkg-reconfigure ca-certificates-java
ARG COPY_JARS=org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies
COPY kafka/pom.xml /kafka/
RUN mvn --batch-mode --quiet --strict-checksums --file /kafka $COPY_JARS
COPY spark/pom.xml spark/requirements.txt /spark/
RUN mvn --batch-mode --quiet --strict-checksums --file /spark $COPY_JARS
RUN pip install --no-cache-dir --no-build-isolation --no-compile --no-deps \
      --target /spark --requirement /spark/requirements.txt

FROM java AS kafka
COPY --from=downloads /kafka/target/dependency/ /opt/kafka/libs/
COPY kafka/server.properties kafka/start /opt/kafka/
ENV CLASSPATH=/opt/kafka/libs/*
# A new volume inherits the owner of this folder.
RUN install -d -o app -g app /var/lib/kafka
USER app
CMD ["/opt/kafka/start"]

FROM java AS spark
RUN apt-get update \
 && apt-get install -y --no-install-recommends procps python3 \
 && rm -rf /var/lib/apt/lists/*
COPY --from=downloads /spark/pyspark/ /opt/spark/
COPY --from=downloads /spark/target/dependency/ /opt/spark/jars/
COPY spark/spark-defaults.conf /opt/spark/conf/
ENV SPARK_HOME=/opt/spark PATH=/opt/spark/bin:$PATH
ENV SPARK_DAEMON_MEMORY=256m SPARK_WORKER_DIR=/home/app/work
USER app
WORKDIR /home/app
COPY spark/report.py ./
