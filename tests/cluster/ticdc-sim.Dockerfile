# The "cdc container" of the cluster tests: it serves one capture's port and dies with its container. See tests/fakes/ticdc_sim.
# curl is the preStop hook's, as in TiCDC's own images.
# The image is built without a registry, from Debian's packages. So ticdc_sim must also run on Debian 13's Python 3.13.
FROM docker.io/library/debian:trixie-slim
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends python3 curl >/dev/null && rm -rf /var/lib/apt/lists/*
COPY tests/fakes/ticdc_sim /usr/lib/python3/dist-packages/ticdc_sim
RUN python3 -m compileall -q /usr/lib/python3/dist-packages/ticdc_sim
ENV PYTHONUNBUFFERED=1 PYTHONDONTWRITEBYTECODE=1
USER 1000:1000
ENTRYPOINT ["/usr/bin/python3", "-m", "ticdc_sim"]
