# docker build -t hexad .                        the image
# docker build -t hexad:redis --target redis .   the same files, with the defaults of the image of Redis
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY scripts/prepare scripts/prepare
RUN scripts/prepare build image
COPY . .
# x86-64-v3 is faster, and needs AVX2. On arm64, this has no effect.
ARG INSTRUCTION_SET=x86-64-v2
# Without NativeAOT, the build makes a program for the .NET runtime, which the image lacks.
RUN scripts/build && test ! -e out/hexad.dll && scripts/image-files out/hexad /image

FROM scratch AS base
COPY --from=build /image /
USER 999:999
WORKDIR /data
VOLUME /data
EXPOSE 6379/tcp 16379/tcp
ENV PATH=/usr/local/bin:/usr/bin
ENTRYPOINT ["/usr/local/bin/docker-entrypoint.sh"]
CMD ["run"]

FROM base AS redis
USER 0:0
ENV HEXAD_PROTECTED_MODE=no
ENV HEXAD_RUN_AS=999:999
CMD ["redis-server"]

FROM base
