FROM mcr.microsoft.com/dotnet/sdk:11.0
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        clang zlib1g-dev ca-certificates curl git openssh-client \
        busybox-static crun e2fsprogs iproute2 nftables slirp4netns \
    && rm -rf /var/lib/apt/lists/*
