# The planner's image. `tools/package --image` builds it without Docker, and supplies its own BASE and the stage `build`.
# With Docker, from the root of a clone: docker build -f tools/deploy/Dockerfile -t REGISTRY/dynaplan:VERSION .
# The chart expects the VERSION of meson.build.
ARG BASE=debian:12-slim

FROM ${BASE} AS build
COPY . /source
WORKDIR /source
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates \
 && tools/package --output /packages

FROM ${BASE} AS install
COPY --from=build /packages/ /tmp/packages/
# The link is for manifests that start the program as /usr/local/bin/dynaplan.
# The journal and decisions go to /var/lib/dynaplan. Group 0 covers platforms that assign their own user ID.
RUN export DEBIAN_FRONTEND=noninteractive \
 && apt-get update \
 && apt-get upgrade -y \
 && apt-get install -y --no-install-recommends ca-certificates /tmp/packages/dynaplan_*.deb \
 && ln -s /usr/bin/dynaplan /usr/local/bin/dynaplan \
 && install -d -o 10001 -g 0 -m 0775 /var/lib/dynaplan \
 && rm -rf /tmp/* /var/cache/apt/* /var/lib/apt/lists/* /var/log/* /usr/share/info/* /usr/share/locale/* /usr/share/man/* \
 && find /usr/share/doc -mindepth 2 ! -type d ! -name copyright -delete \
 && find /usr/share/doc -mindepth 1 -type d -empty -delete

# Only the files are copied. That leaves out the deleted ones, and the environment and history of the build.
FROM scratch
COPY --from=install / /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
WORKDIR /var/lib/dynaplan
USER 10001:10001
ENTRYPOINT ["dynaplan"]
