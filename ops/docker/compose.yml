# Three nodes in one network: docker compose -f ops/docker/compose.yml up --build
# Once, to create the cluster: docker compose -f ops/docker/compose.yml exec n1 dynamo admin init
# Then, on the host: dynamo put cart:1 apple --contact 127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102
x-node: &node
  image: akkadynamo:0.16.0
  # The node sizes its caches by this limit.
  mem_limit: 1g
  # The drain of a node takes a few seconds.
  stop_grace_period: 40s
  # A reboot stops the nodes cleanly, and on-failure would leave them stopped.
  restart: unless-stopped

# Ports are published to this machine only, since they need no authentication. n1 builds the image for all.
services:
  n1:
    <<: *node
    build: { context: ../.., dockerfile: ops/docker/Dockerfile }
    hostname: n1
    configs: [{ source: n1, target: /etc/dynamo/node.conf }]
    volumes: ["n1:/data"]
    ports: ["127.0.0.1:7100:7100", "127.0.0.1:8100:8100"]
  n2:
    <<: *node
    pull_policy: never
    depends_on: [n1]
    hostname: n2
    configs: [{ source: n2, target: /etc/dynamo/node.conf }]
    volumes: ["n2:/data"]
    ports: ["127.0.0.1:7101:7100", "127.0.0.1:8101:8100"]
  n3:
    <<: *node
    pull_policy: never
    depends_on: [n1]
    hostname: n3
    configs: [{ source: n3, target: /etc/dynamo/node.conf }]
    volumes: ["n3:/data"]
    ports: ["127.0.0.1:7102:7100", "127.0.0.1:8102:8100"]

# Each node binds to all addresses of its container and advertises the container's name.
configs:
  n1:
    content: |
      dynamo { node.name = n1, storage.data-dir = /data, network.trusted = on, http { hostname = 0.0.0.0, port = 8100 } }
      dynamo.cluster { name = compose, founders = [n1, n2, n3], seeds = ["n1:7100", "n2:7100", "n3:7100"] }
      akka.remote.dot-netty.tcp { hostname = 0.0.0.0, public-hostname = n1, port = 7100 }
  n2:
    content: |
      dynamo { node.name = n2, storage.data-dir = /data, network.trusted = on, http { hostname = 0.0.0.0, port = 8100 } }
      dynamo.cluster { name = compose, founders = [n1, n2, n3], seeds = ["n1:7100", "n2:7100", "n3:7100"] }
      akka.remote.dot-netty.tcp { hostname = 0.0.0.0, public-hostname = n2, port = 7100 }
  n3:
    content: |
      dynamo { node.name = n3, storage.data-dir = /data, network.trusted = on, http { hostname = 0.0.0.0, port = 8100 } }
      dynamo.cluster { name = compose, founders = [n1, n2, n3], seeds = ["n1:7100", "n2:7100", "n3:7100"] }
      akka.remote.dot-netty.tcp { hostname = 0.0.0.0, public-hostname = n3, port = 7100 }

volumes: { n1: , n2: , n3: }
