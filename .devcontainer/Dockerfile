# Python, Node.js and Java 11. For ARM, the requirements have only Java 21. All three images also exist for ARM.
FROM python:3.14-trixie
COPY --from=node:26-trixie-slim /usr/local /opt/node
ENV PATH=$PATH:/opt/node/bin
COPY --from=eclipse-temurin:11-jre /opt/java/openjdk /opt/java/openjdk
ENV JAVA_HOME=/opt/java/openjdk
RUN apt-get update \
    && apt-get install --yes --no-install-recommends chromium chromium-driver iproute2 iptables \
    && rm -r /var/lib/apt/lists/*
