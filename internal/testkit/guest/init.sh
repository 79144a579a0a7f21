# shellcheck shell=bash disable=SC2154 # the kernel's command line sets tree and results
# The guest's first process. It builds a writable root, runs the job and powers off.
set -e
export PATH=/usr/sbin:/usr/bin HOME=/root
trap 'busybox poweroff -f -n' EXIT

"$tree/usr/bin/busybox" insmod "$tree"/usr/lib/modules/*/kernel/fs/overlayfs/overlay.ko
mount -t proc proc /proc
mount -t tmpfs layers /mnt
cd /mnt
mkdir tree upper work root
mount -t hostfs -o "ro,$tree" none tree
mount -t overlay -o lowerdir=tree:/,upperdir=upper,workdir=work root root
cd root
mkdir -p results machine disk clients
mount -t hostfs -o "$results" none results
mount -t proc proc proc
mount -t sysfs sys sys
mount -t devtmpfs dev dev
mount -t tmpfs run run
pivot_root . machine
cd /
ln -s /proc/self/fd /dev/fd

ip link set lo up
hostname server
echo '127.0.0.1 localhost server' >/etc/hosts
: >/etc/fstab
: >/etc/resolv.conf

# The servers and the nodes need a real file system.
modprobe -a loop veth
truncate -s 1500M /run/disk
mkfs.ext4 -q -E lazy_itable_init=1,lazy_journal_init=1 /run/disk
mount -o loop,noinit_itable /run/disk /disk
mkdir -m 1777 /disk/tmp

TMPDIR=/disk/tmp bash /results/job </dev/null && exit
dmesg >/results/dmesg
cd /disk/tmp
find . -name log -type f -exec cp --parents -t /results {} +
