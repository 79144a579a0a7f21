#!/usr/bin/env bash
# Runs the commands of the how-to pages, as written, on three simulated machines. Each has its own
# network address, host name, /etc, /run and /var/lib. TestHowToCommands starts this script in
# throwaway namespaces. BIN is the directory of the programs, and DIR is an empty directory.
set -euo pipefail
export PATH="$DIR/tools:$BIN:$PATH" FAIRLEAD_NODE__ADAPTER_DIRS="$BIN/adapters"
export XDG_CONFIG_HOME=/var/lib/config # saved contexts stay on the simulated machine
declare -A pid

# A fake systemctl that can only restart fairlead. It returns when the node's socket exists.
mkdir "$DIR/tools"
cat >"$DIR/tools/systemctl" <<'END'
#!/bin/sh
set -e
[ "$1 $2" = "restart fairlead" ]
if [ -e /run/fairlead.pid ]; then
  kill "$(cat /run/fairlead.pid)"
  while kill -0 "$(cat /run/fairlead.pid)" 2>/dev/null; do sleep 0.05; done
fi
# Each command runs once, so a stall on a busy machine must not cause an election.
export FAIRLEAD_CLUSTER__PROFILE=wan
setsid fairlead run -c /etc/fairlead/node.yaml >>/var/lib/log 2>&1 </dev/null &
echo $! >/run/fairlead.pid
while ! [ -S /run/fairlead/fairlead.sock ]; do sleep 0.05; done
END
chmod +x "$DIR/tools/systemctl"

machine() { # NAME ADDRESS
  unshare --mount --net --uts sleep infinity &
  pid[$1]=$!
  while [ "$(readlink "/proc/${pid[$1]}/ns/net")" = "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
  ip link add "cable-$1" type veth peer name eth0 netns "${pid[$1]}"
  ip link set "cable-$1" master br0 up
  mkdir -p "$DIR/$1/run" "$DIR/$1/lib"
  cp -a /etc "$DIR/$1/etc"
  on "$1" "hostname $1; ip link set lo up; ip addr add $2/24 dev eth0; ip link set eth0 up
    mount --bind $DIR/$1/etc /etc; mount --bind $DIR/$1/run /run; mount --bind $DIR/$1/lib /var/lib; mkdir -p /etc/fairlead"
}

on() { nsenter -t "${pid[$1]}" -m -n -u bash -c "set -e; cd /etc/fairlead 2>/dev/null || cd /; $2"; }

# typed runs a line from a page, with the last join token in place of the placeholder.
typed() { # MACHINE LINE
  echo "$1 \$ $2"
  out=$(on "$1" "${2/fairlead_join_.../$token}" 2>&1) || { echo "$out"; echo "exit status $?"; return 1; }
  echo "$out"
}

wait_for() { # MACHINE TEXT COMMAND: repeats the command until its output contains the text
  for _ in $(seq 600); do
    out=$(on "$1" "$3" 2>&1) || true
    case $out in *"$2"*) return 0 ;; esac
    sleep 0.1
  done
  echo "$1: $3 never printed '$2'; last output:"; echo "$out"; on "$1" "tail -20 /var/lib/log"; return 1
}

ip link add br0 type bridge
ip link set br0 up
token=
machine node-a 10.0.0.11
machine node-b 10.0.0.12
machine node-c 10.0.0.13

# cluster.md
typed node-a 'fairlead cluster init edi -c /etc/fairlead/node.yaml'
typed node-a 'systemctl restart fairlead'
for other in node-b node-c; do
  typed node-a 'fairlead cluster token create'
  token=${out##* }
  typed $other 'fairlead cluster join 10.0.0.11:7947 fairlead_join_... -c /etc/fairlead/node.yaml'
  typed $other 'systemctl restart fairlead'
done
for node in node-a node-b node-c; do wait_for $node 'nothing needs attention' 'fairlead status'; done

# deploy.md
mkdir "$DIR/in" "$DIR/out"
for node in node-a node-b node-c; do
  on $node "cat >app.yaml" <<END
hosts: {intake: {clustered: true, group: edi}, mail: {clustered: true}}
receive_locations:
  orders: {host: intake, adapter: file, endpoint: {directory: $DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [archive]}
send_ports:
  archive: {host: intake, adapter: file, endpoint: {directory: $DIR/out, name: "{{file.name}}", if_exists: replace}}
END
done
typed node-b 'fairlead validate app.yaml'
typed node-b 'fairlead deploy --dry-run app.yaml'
typed node-b 'fairlead deploy app.yaml'
echo content >"$DIR/order"
mv "$DIR/order" "$DIR/in/"
while ! [ -e "$DIR/out/order" ]; do sleep 0.1; done
on node-a 'cat >hosts.yaml' <<<'hosts: {intake: {clustered: true, group: edi}, mail: {clustered: true}}'
on node-a 'cat >suppliers.yaml' <<<'send_ports: {erp: {host: intake, adapter: ftp, endpoint: {address: "erp.example:21", user: edi}}}'
on node-a 'cat >test.yaml' <<<'send_ports: {erp: {endpoint: {user: tester}}}'
typed node-a 'fairlead validate --together hosts.yaml suppliers.yaml --values test.yaml'
typed node-a 'fairlead application diff hosts.yaml suppliers.yaml --values test.yaml'
typed node-a 'fairlead deploy hosts.yaml suppliers.yaml --values test.yaml --set send_ports.erp.endpoint.address=test.example:21'
typed node-a 'fairlead application history'
typed node-a 'fairlead application rollback'
for host in first second; do
  on node-a 'cat >billing.yaml' <<<"{application: billing, hosts: {$host: {clustered: true}}}"
  typed node-a 'fairlead deploy billing.yaml'
done
typed node-a 'fairlead application history billing'
typed node-a 'fairlead application rollback billing'
typed node-a 'fairlead application remove billing --yes'
typed node-a 'fairlead validate --live app.yaml'

# monitoring.md, and readiness and drills from maintenance.md
typed node-a 'fairlead status'
wait_for node-a 'running' 'fairlead host show intake'
typed node-a 'fairlead host show intake'
typed node-a 'fairlead node show node-a'
typed node-a 'fairlead host drill intake'
typed node-a 'fairlead message list --state suspended'
typed node-a 'fairlead traffic --since yesterday --until today'
typed node-a 'fairlead location traffic orders'
typed node-a 'fairlead port traffic archive --period month --svg > archive.svg'
typed node-a 'fairlead application graph > flow.svg'
typed node-a 'timeout 2 fairlead events --follow || [ $? = 124 ]'
typed node-a 'fairlead doctor -c /etc/fairlead/node.yaml || [ $? = 1 ]' # fsync can be slow on a busy machine

# access.md
typed node-a 'fairlead token create night-shift --role operator --hosts intake,mail --valid-for 720h'
wait_for node-c "night-shift" "FAIRLEAD_TOKEN=$out fairlead --address http://127.0.0.1:7948 token list"

# maintenance.md
typed node-a 'fairlead host move intake node-b'
typed node-a 'fairlead host unpin intake'
typed node-a 'fairlead node drain node-c'
typed node-a 'fairlead node uncordon node-c'
typed node-a 'fairlead events --group edi --since 24h'
typed node-a 'timeout 2 fairlead events --follow --node node-a -o json || [ $? = 124 ]'

# backup.md, with paths inside the machine's own /etc
on node-a 'echo secret >/etc/backup.pass'
typed node-a 'fairlead backup /etc/edi.age --passphrase-file /etc/backup.pass'
wait_for node-a 'nothing needs attention' 'fairlead status'

# access.md: a client certificate, used from another machine
on node-a 'sed -i "s/http: .127.0.0.1:7948./http: 10.0.0.11:7948\n  http_tls: true/" node.yaml; systemctl restart fairlead'
typed node-a 'fairlead token create anna --role admin --certificate anna.pem'
cp "$DIR/node-a/etc/fairlead/anna.pem" "$DIR/node-b/etc/fairlead/"
wait_for node-b 'night-shift' 'fairlead --address https://10.0.0.11:7948 --cert anna.pem token list'
wait_for node-a 'quorum, leader' 'fairlead status'
typed node-b 'fairlead --address https://10.0.0.11:7948 --cert anna.pem status'
typed node-b 'fairlead context create prod --address https://10.0.0.11:7948 --cert anna.pem'
typed node-b 'fairlead context use prod'
typed node-a 'fairlead token list'
typed node-a 'fairlead token revoke night-shift'

# monitoring.md: credentials for Prometheus
typed node-b 'fairlead token create prometheus > fairlead.token'
typed node-b 'fairlead cluster ca -c /etc/fairlead/node.yaml > fairlead-ca.pem'
wait_for node-b fairlead_cluster_quorum 'curl -sS --noproxy "*" --cacert fairlead-ca.pem --oauth2-bearer "$(cat fairlead.token)" https://10.0.0.11:7948/metrics | grep quorum'

# monitoring.md: notifications. The machines have no route to any other network.
on node-a 'echo http://127.0.0.1:9/hook >webhook'
typed node-a 'fairlead cluster set notify.smtp=smtp.example:587 notify.from=fairlead@example.com notify.to=oncall@example.com'
typed node-a "fairlead cluster set 'notify.url=\${file:/etc/fairlead/webhook}'"
echo "all steps passed"
