# docker build -f ops/docker/Dockerfile -t akkadynamo:0.16.0 .
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /src
COPY . .
RUN dotnet publish Dynamo.Cli -c Release -o /app

FROM mcr.microsoft.com/dotnet/aspnet:11.0
COPY --from=build /app /app
ENV PATH="/app:/app/host:${PATH}"
# .NET collects the youngest generation every 64 MB in place of every 6: less CPU for a write under load, for some 50 MB.
ENV DOTNET_GCgen0size=0x4000000
# For 'docker exec' and the health check. Override it for another port, and add the DYNAMO_TLS_* variables for TLS.
ENV DYNAMO_CONTACT=127.0.0.1:7100
HEALTHCHECK --interval=30s --timeout=20s --start-period=2m CMD dynamo admin ready --timeout 10s || exit 1
RUN useradd --system --home-dir /data --create-home dynamo
USER dynamo
VOLUME /data
EXPOSE 7100 8100
# The configuration is mounted, or comes on standard input. SIGTERM drains the node and ends it.
STOPSIGNAL SIGTERM
ENTRYPOINT ["dynamo-host"]
CMD ["--config", "/etc/dynamo/node.conf"]
