# The service's image. Nothing of the lab is in it: `.dockerignore` keeps that out.
# Build from the clone's root: docker build --file compose/Dockerfile --tag store-manager .
ARG BASE_IMAGE=python:3.14-slim

FROM ${BASE_IMAGE} AS build
RUN python3.14 -m venv /opt/store-manager
ENV PATH=/opt/store-manager/bin:$PATH PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1
WORKDIR /source
# Where a build reaches no registry, the wheels of requirements.lock lie in compose/wheels, and PIP_NO_INDEX is 1.
ARG PIP_NO_INDEX=
COPY requirements.lock compose/wheels* wheels/
RUN pip install --require-hashes --only-binary :all: --find-links wheels --requirement wheels/requirements.lock
COPY pyproject.toml setup.py README.md LICENSE ./
COPY migrations migrations
COPY store_manager store_manager
# The build fetches the pages' libraries, unless the clone has them already (`python3.14 -m store_manager.vendor`).
ARG NPM_CONFIG_REGISTRY=
# What installs packages has no place in a running service.
RUN pip install --no-deps --no-build-isolation . && pip uninstall --yes pip setuptools

FROM ${BASE_IMAGE}
# Three nodes add a Java for repairs, and compose/machine also keepalived.
ARG DEBIAN_PACKAGES=
RUN [ -z "$DEBIAN_PACKAGES" ] || { apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends $DEBIAN_PACKAGES \
    && apt-get clean && rm -r /var/lib/apt/lists/*; }
COPY --from=build /opt/store-manager /opt/store-manager
ENV PATH=/opt/store-manager/bin:$PATH PYTHONUNBUFFERED=1
# Settings come from the environment; a file of settings, secrets included, may be mounted here as `.env`.
WORKDIR /srv/store-manager
USER 10001:10001
EXPOSE 5000
# The check ends by itself, two seconds after CASSANDRA_PROBE_TIMEOUT_S.
HEALTHCHECK --interval=5s --timeout=60s --start-period=30s --retries=6 \
    CMD ["python", "-m", "store_manager.readiness"]
ENTRYPOINT ["store-manager"]
CMD ["serve"]
