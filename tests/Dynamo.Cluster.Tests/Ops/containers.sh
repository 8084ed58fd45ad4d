# Stands in for a container engine. ManifestTests runs it in new network, mount and PID namespaces.
set -eEu
trap 'echo "failed in line $LINENO: $BASH_COMMAND" >&2; tail -n 5 ./*/log >&2' ERR
mount -t tmpfs none /run
echo '127.0.0.1 localhost' | tee hosts >outside-hosts
printf 'hosts: files\npasswd: files\n' >nsswitch
mount --bind hosts /etc/hosts
mount --bind nsswitch /etc/nsswitch.conf
ip link set lo up
ip link add br0 up type bridge
ip address add 192.0.2.1/24 dev br0
for i in 0 1 2 3; do
  ip netns add "c$i"
  ip link add "v$i" up master br0 type veth peer name eth0 netns "c$i"
  ip -n "c$i" -batch - <<<"link set lo up
    link set eth0 up
    address add 192.0.2.1$i/24 dev eth0"
  mkdir "c$i"
done

start() { (cd "c$1" && exec ip netns exec "c$1" "${@:2}" >>log 2>&1) & }
await() { local end=$((SECONDS + 90)); until "$@"; do [ $SECONDS -lt $end ]; sleep 0.3; done; }
health() { curl -sk --noproxy '*' "${scheme:-http}://192.0.2.1$1:8100/health/ready" | grep -q "$2"; }
ready() { health "$1" '"ready"'; }
outside() { unshare --mount sh -c 'mount --bind outside-hosts /etc/hosts && exec dynamo "$@" --timeout 30s' sh "$@"; }

compose() {
  for i in 1 2 3; do echo "192.0.2.1$i n$i" >>hosts; start $i dynamo-host --config "../n$i.conf"; done
  await outside admin init --contact 192.0.2.11:7100
  for i in 1 2 3; do await ready $i; done
  await outside put cart apple --contact 192.0.2.11:7100
  [ "$(outside get cart --contact 192.0.2.12:7100 | sort -u)" = apple ]
}

pod() { start "$1" env "POD=dynamo-$1" DOMAIN=.shop.svc 'SECRET=a"b$c' sh ../pod.sh; }
admin() { outside admin "$@" --contact dynamo-0.dynamo.shop.svc:7100; }

kubernetes() {
  local scheme=https tls=$PWD/credentials/nodes/dynamo
  dynamo credentials init
  dynamo credentials issue node dynamo --host '*.dynamo.shop.svc'
  export DYNAMO_TLS_CERTIFICATE=$tls/node.p12 DYNAMO_TLS_AUTHORITIES=$tls/authority.pem DYNAMO_HTTP_TOKENS=$tls/tokens
  for i in 0 1 2 3; do echo "192.0.2.1$i dynamo-$i.dynamo.shop.svc" | tee -a hosts >>outside-hosts; done
  pod 0
  await health 0 'waits for a cluster'
  for i in 1 2 3; do pod $i; done
  await admin init
  for i in 0 1 2 3; do await ready $i; done
  await outside put cart apple --w 3 --contact dynamo-1.dynamo.shop.svc:7100

  admin join dynamo-3.dynamo.shop.svc:7100
  admin commit --wait
  admin leave dynamo-3
  admin commit --wait
  wait $!

  # The old volume stays barred, and an empty one joins.
  pod 3
  wait $! || true
  tail -n 1 c3/log | grep -E 'has left|left the|removed'
  rm -r c3/data
  pod 3
  await ready 3
  admin join dynamo-3.dynamo.shop.svc:7100
  admin commit --wait
  kill $! && wait $!
  pod 3
  await health 3 '"dynamo-3.2"'
}

"$1"
