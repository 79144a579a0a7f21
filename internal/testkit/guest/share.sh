# shellcheck shell=bash
# share.sh PROTOCOL COMMAND [CLIENT] [DURATION]: controls the server and the clients in the guest.
set -euo pipefail
protocol=$1 command=$2 client=${3:-}
state=/run/clients/$client

serve() {
  install -d -m 777 -o nobody -g nogroup /disk/share
  mkdir /run/clients
  mount -t tmpfs --make-shared clients /clients
  if [ "$protocol" = smb ]; then
    modprobe -a cifs nls_utf8 cmac gcm ccm sha512_generic sha256_generic hmac md5 ecb ctr aes_generic
    mkdir -p /etc/samba /run/samba /var/{log,cache}/samba /var/lib/samba/private
    printf '%s\n' '[global]' 'load printers = no' '[share]' 'path = /disk/share' 'read only = no' >/etc/samba/smb.conf
    printf 'secret\nsecret\n' | smbpasswd -s -a nobody
  else
    modprobe -a nfsd nfsv3 nfsv4
    echo '_rpc:x:2002:65534::/:/bin/false' >>/etc/passwd
    echo '/disk/share 10.0.0.0/8(rw,no_subtree_check,fsid=0)' >/etc/exports
    start_rpc
    mkdir /var/lib/nfs/{nfsdcld,rpc_pipefs}
    touch /var/lib/nfs/{etab,rmtab}
    mount -t nfsd nfsd /proc/fs/nfsd
    mount -t rpc_pipefs rpc_pipefs /var/lib/nfs/rpc_pipefs
    exportfs -r
    rpc.mountd
    nfsdcld --pipefsdir /var/lib/nfs/rpc_pipefs # ends the grace period once the known clients are back
  fi
  start_server
}

# NFS 3 needs these daemons for locks, on the server and on each client.
start_rpc() {
  mkdir -p /run/rpcbind /var/lib/nfs
  mount -t tmpfs nfs /var/lib/nfs
  mkdir /var/lib/nfs/{sm,sm.bak}
  rpcbind
  [ "$protocol" != nfs3 ] || rpc.statd --no-notify
}

start_server() {
  if [ "$protocol" = smb ]; then
    smbd -D
    until (: <>/dev/tcp/127.0.0.1/445) 2>/dev/null; do sleep 0.1; done
  else
    rpc.nfsd 8
  fi
}

stop_server() {
  if [ "$protocol" = smb ]; then
    kill -KILL -- "-$(cat /run/samba/smbd.pid)"
    rm /run/samba/smbd.pid
    while (: <>/dev/tcp/127.0.0.1/445) 2>/dev/null; do sleep 0.1; done
  else
    rpc.nfsd 0
  fi
}

restart_server() { stop_server; sleep "$1"; start_server; }

# A client is a set of namespaces. Its /mnt is the test's /clients/NAME.
add_client() {
  [ ! -d "$state" ] || return 0
  mkdir -p "$state" "/clients/$client/share"
  local all=(/run/clients/*)
  local subnet=10.0.${#all[@]}
  echo "$subnet" >"$state/subnet"
  touch "$state"/{mnt,net,uts}
  unshare --mount="$state/mnt" --net="$state/net" --uts="$state/uts" --propagation unchanged \
    bash "$0" "$protocol" boot_client "$client"
  ip link add "v$subnet" type veth peer eth0 netns "$state/net"
  ip address add "$subnet.1/24" dev "v$subnet"
  restore_route
  on_client sh -ec "ip address add $subnet.2/24 dev eth0; ip link set eth0 up"
  mount_share
}

boot_client() {
  hostname "$client" # NFS 4 identifies a client by its name
  ip link set lo up
  mount --bind "/clients/$client" /mnt
  mount --make-rprivate /clients
  umount --lazy /clients
  mount -t tmpfs run /run
  [ "$protocol" != nfs3 ] || start_rpc
}

on_client() { nsenter --mount="$state/mnt" --net="$state/net" --uts="$state/uts" "$@"; }

mount_share() {
  local server
  server=$(cat "$state/subnet").1
  case $protocol in
    nfs4) on_client mount -t nfs -o vers=4.2 "$server:/" /mnt/share ;;
    nfs3) on_client mount -t nfs -o vers=3 "$server:/disk/share" /mnt/share ;;
    smb) on_client mount -t cifs -o user=nobody,password=secret "//$server/share" /mnt/share ;;
  esac
}

unmount_share() { on_client umount --lazy /mnt/share; }
cut_route() { ip link set "v$(cat "$state/subnet")" down; }
restore_route() { ip link set "v$(cat "$state/subnet")" up; }
delay_replies() { modprobe sch_netem && tc qdisc replace dev "v$(cat "$state/subnet")" root netem delay "$2"; }

"$command" "${@:3}"
