# The planner as an image, from a clone: docker build -f tools/deploy/Dockerfile -t dynaplan .
FROM debian:12 AS build
COPY . /source
WORKDIR /source
RUN tools/package --output /packages

FROM debian:12-slim
COPY --from=build /packages/dynaplan_*.deb /tmp/dynaplan.deb
# The link is for manifests that start the program as /usr/local/bin/dynaplan.
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates /tmp/dynaplan.deb \
 && rm -rf /var/lib/apt/lists/* /tmp/dynaplan.deb \
 && ln -s /usr/bin/dynaplan /usr/local/bin/dynaplan
# The journal and decisions are written here. Group 0 covers platforms that assign their own user id.
RUN install -d -o 10001 -g 0 -m 0775 /var/lib/dynaplan
WORKDIR /var/lib/dynaplan
USER 10001:10001
ENTRYPOINT ["dynaplan"]
