# The planner as an image, from a clone: docker build -f tools/deploy/Dockerfile -t dynaplan .
FROM debian:12 AS build
COPY . /source
WORKDIR /source
RUN tools/setup --for build --configure build-image -Doptimization=2 \
 && ninja -C build-image src/app/dynaplan \
 && strip build-image/src/app/dynaplan

FROM debian:12-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates libfmt9 libnats3.4 libprometheus-cpp-core1.0 libqhull-r8.0 \
    libsimdjson14 libspdlog1.10 libssl3 libstdc++6 libyaml-cpp0.7 libzip4 libzmq5 zlib1g \
 && rm -rf /var/lib/apt/lists/*
COPY --from=build /source/build-image/src/app/dynaplan /usr/local/bin/dynaplan
# The journal and decisions are written here. Group 0 covers platforms that assign their own user id.
RUN install -d -o 10001 -g 0 -m 0775 /var/lib/dynaplan
WORKDIR /var/lib/dynaplan
USER 10001:10001
ENTRYPOINT ["dynaplan"]
