# Ubuntu's own archive has the .NET SDK 10.
FROM ubuntu:24.04
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        dotnet-sdk-10.0 dotnet-sdk-aot-10.0 clang zlib1g-dev ca-certificates curl git openssh-client \
        busybox-static crun e2fsprogs iproute2 nftables slirp4netns \
    && rm -rf /var/lib/apt/lists/*
