# The image of the sidecar: its program, the shared objects that it loads, and their package records and licences.
# It has no shell and no package manager. The user is a number, so that runAsNonRoot can be checked; any other one will do.
#   docker build -t ticdc-drain .
#
# Every command runs on the builder's own architecture, so another one needs no emulation. Older builders (Docker without
# BuildKit, buildah 1.28) do not set BUILDPLATFORM. On an arm64 machine, give them --build-arg BUILDPLATFORM=linux/arm64.
FROM --platform=${BUILDPLATFORM:-linux/amd64} docker.io/library/debian:trixie-slim AS deps
ARG TARGETARCH
RUN arch=${TARGETARCH:-$(dpkg --print-architecture)} && \
    export DEBIAN_FRONTEND=noninteractive && \
    dpkg --add-architecture "$arch" && \
    apt-get update -qq --error-on=any && \
    apt-get dist-upgrade -y -qq >/dev/null && \
    apt-get install -y -qq --no-install-recommends make pkgconf "gcc-for-host:$arch" "libc6-dev:$arch" \
      "libcurl4-openssl-dev:$arch" "libevent-dev:$arch" "libjansson-dev:$arch" "libssl-dev:$arch" "libyaml-dev:$arch" >/dev/null && \
    rm -rf /var/lib/apt/lists/*
# The links give the target's tools and libraries the names and places that make looks for.
RUN for tool in gcc as ld ar readelf strip; do ln -s /usr/bin/*-linux-gnu-$tool /usr/local/bin/$tool || exit; done && \
    ln -s "/usr/lib/$(gcc -dumpmachine)/pkgconfig" /usr/local/lib/pkgconfig

FROM deps AS objects
# Debian 13 has no GCC 16. Its GCC 14 compiles C23, and comes as a cross-compiler that matches the image's libraries.
ENV OLDEST_GCC=14
WORKDIR /src
COPY Makefile ./
COPY cmd cmd
COPY pkg-c pkg-c
RUN make -j"$(nproc)" all CC=gcc

# A stage of its own: for a new version, only one file is compiled again.
FROM objects AS build
COPY LICENSE ./
ARG VERSION=0.18.0
RUN make all CC=gcc VERSION="$VERSION" && sh cmd/release/image-root.sh /image build/release/ticdc-drain-sidecar "$VERSION"

FROM scratch
COPY --from=build /image /
ARG VERSION=0.18.0
LABEL org.opencontainers.image.title="ticdc-drain" \
      org.opencontainers.image.description="Drains a TiCDC capture before its pod stops. All licences are in /usr/share/doc" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION"
USER 65532:65532
EXPOSE 8320
ENTRYPOINT ["/usr/local/bin/ticdc-drain-sidecar"]
