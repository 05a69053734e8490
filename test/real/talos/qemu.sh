#!/usr/bin/env bash
# Runs Talos nodes for `npm run test:real:talos` in QEMU, with the images of an Image Factory. See support/driver.ts.
#
# Needs Linux on amd64, 2.5 GiB of memory for each node (6 with Cilium), root or sudo without a password, and the programs of these Debian
# packages: qemu-system-x86, ovmf, genisoimage, dnsmasq-base (2.87 or newer), iptables, iproute2 and curl. It uses KVM if
# the user can open /dev/kvm. It enables IPv4 forwarding, and leaves it enabled.
set -euo pipefail

factory=${ORRERY_TALOS_FACTORY:-https://factory.talos.dev}
factory=${factory%/}
# Versions before and after the upgrade.
kubernetes=${ORRERY_TALOS_KUBERNETES:-1.34.13,1.35.12}
firmware=${ORRERY_TALOS_OVMF:-/usr/share/OVMF}
# Contains the downloads, and `nodes/<node>` with the disk and `console.log` of each node.
folder=$(realpath --canonicalize-missing "${ORRERY_TALOS_FOLDER:-$HOME/.cache/orrery-talos}")

bridge=orrery-talos
subnet=10.102.0
name=${2-}
node=$folder/nodes/$name

as_root() { if ((EUID == 0)); then "$@"; else sudo --non-interactive "$@"; fi; }

fetch() { curl --fail --silent --show-error --location --retry 3 "$@"; }

has_link() { ip link show dev "$1" >/dev/null 2>&1; }

has_kvm() { [[ -w /dev/kvm ]] && grep -qwE 'vmx|svm' /proc/cpuinfo; }

# Checks the process of a PID file. Its arguments contain that file, unless another process has the ID now.
# A process that ends can delete the file at any time.
is_running() {
  local pid
  pid=$(cat "$1" 2>/dev/null) && [[ -n $pid ]] && grep -qsF -- "$1" "/proc/$pid/cmdline"
}

terminate() {
  if is_running "$1"; then kill "$(<"$1")"; fi
  while is_running "$1"; do sleep 0.1; done
}

# Inserts (-I) or deletes (-D) the rules of the bridge. Docker makes the host drop forwarded packets, even within a bridge.
firewall() {
  local rule rules=(
    "iptables -t nat $1 POSTROUTING -s $subnet.0/24 ! -o $bridge -j MASQUERADE"
    "iptables $1 FORWARD -i $bridge -j ACCEPT"
    "iptables $1 FORWARD -o $bridge -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"
    "ip6tables $1 FORWARD -i $bridge -o $bridge -j ACCEPT"
  )
  # shellcheck disable=SC2086 # The words of a rule are arguments.
  for rule in "${rules[@]}"; do
    if as_root ${rule/ $1 / -C } 2>/dev/null; then
      [[ $1 == -I ]] || as_root $rule
    else
      [[ $1 == -D ]] || as_root $rule
    fi
  done
}

# The host is the gateway, the name server and the DHCP server. Only IPv4 reaches the Internet.
create_network() {
  # Without its own MAC address, a bridge has that of a port, which changes when nodes are removed.
  has_link "$bridge" || as_root ip link add "$bridge" address 02:00:00:00:66:fe up type bridge
  as_root ip address replace "$subnet.254/24" dev "$bridge"
  as_root ip address replace fd00:102::fffe/64 dev "$bridge" nodad
  as_root sysctl --quiet --write net.ipv4.ip_forward=1
  firewall -I
  mkdir -p "$folder/dhcp"
  is_running "$folder/dnsmasq.pid" || as_root dnsmasq --conf-file=/dev/null --pid-file="$folder/dnsmasq.pid" \
    --user="$(id -un)" --interface="$bridge" --except-interface=lo --bind-dynamic --no-hosts --filter-AAAA \
    --dhcp-range="$subnet.0,static" --dhcp-hostsdir="$folder/dhcp" --dhcp-authoritative --leasefile-ro
}

remove_network() {
  terminate "$folder/dnsmasq.pid"
  firewall -D
  if has_link "$bridge"; then as_root ip link delete "$bridge"; fi
}

# Sets `image` to a boot image. The arguments are its platform, schematic and Talos version.
download_image() {
  local schematic=$2
  [[ $schematic ]] || schematic=$(fetch --data-binary $'customization: {}\n' "$factory/schematics" | grep -oE '[0-9a-f]{64}')
  image=$folder/images/${factory#*://}/$schematic-$3-$1.iso
  [[ ! -f $image ]] || return 0
  fetch --create-dirs --output "$image.part" "$factory/image/$schematic/$3/$1-amd64.iso"
  mv "$image.part" "$image"
}

# Writes a cloud-init drive like that of Proxmox VE. The arguments are the MAC address, addresses and gateways.
write_cidata() {
  local prefixes routers index type subnets=""
  IFS=, read -ra prefixes <<<"$2"
  IFS=, read -ra routers <<<"$3"
  for index in "${!prefixes[@]}"; do
    if [[ ${prefixes[index]} == *:* ]]; then type=static6; else type=static; fi
    subnets+="{ type: $type, address: '${prefixes[index]}', gateway: '${routers[index]}' }, "
  done
  mkdir -p "$node/cidata"
  echo "instance-id: $(<"$node/uuid")" >"$node/cidata/meta-data"
  printf '#cloud-config\nhostname: %s\n' "$name" >"$node/cidata/user-data"
  cat >"$node/cidata/network-config" <<END
version: 1
config:
  - { type: physical, name: eth0, mac_address: '$1', subnets: [$subnets] }
  - { type: nameserver, address: [$subnet.254] }
END
  genisoimage -quiet -rock -volid cidata -output "$node/cidata.iso" "$node/cidata"
}

# The hardware is that of src/proxmox/vms/vm-arguments.ts, except for the sizes and the missing screen.
start() {
  local mac=$1 addresses=$2 gateways=$3 schematic=$4 talos=$5 extras=${6-} tap=tap${1//:/} image options=()
  if is_running "$node/qemu.pid"; then return; fi
  if [[ $schematic ]]; then download_image nocloud "$schematic" "$talos"; else download_image metal "" "$talos"; fi

  mkdir -p "$node"
  if [[ ! -f $node/disk.raw ]]; then
    cp "$firmware/OVMF_VARS_4M.fd" "$node/efi.fd"
    cat /proc/sys/kernel/random/uuid >"$node/uuid"
    truncate --size 40G "$node/disk.raw"
  fi
  create_network
  echo "$tap" >"$node/tap"
  has_link "$tap" || as_root ip tuntap add "$tap" mode tap user "$EUID"
  as_root ip link set "$tap" master "$bridge" up

  if [[ $schematic ]]; then
    write_cidata "$mac" "$addresses" "$gateways"
    options+=(-drive "if=none,id=ide2,media=cdrom,format=raw,file=$node/cidata.iso" -device "ide-cd,bus=ide.1,drive=ide2")
  else
    # Talos for bare metal reads no cloud-init drive, and has no serial console by default.
    echo "$mac,$(grep -oE "$subnet\.[0-9]+" <<<"$addresses"),$name" >"$folder/dhcp/$name"
    options+=(-smbios "type=11,value=io.systemd.stub.kernel-cmdline-extra=console=ttyS0")
  fi
  if [[ ,$extras, == *,agent,* ]]; then
    options+=(-chardev "socket,id=agent,path=$node/agent.sock,server=on,wait=off")
    options+=(-device virtio-serial -device "virtserialport,chardev=agent,name=org.qemu.guest_agent.0")
  fi
  local memory=2560
  if [[ ,$extras, == *,cilium,* ]]; then memory=6144; fi
  # Talos needs x86-64-v2, which the default model lacks.
  if has_kvm; then options+=(-accel kvm -cpu host); else options+=(-accel tcg -cpu SandyBridge); fi

  # The disk does not wait for the host's, so that etcd is fast. It only loses data if the host crashes.
  qemu-system-x86_64 -name "$name" -uuid "$(<"$node/uuid")" -machine q35 -smp 2 -m "$memory" -nodefaults -display none \
    -drive "if=pflash,format=raw,readonly=on,file=$firmware/OVMF_CODE_4M.fd" -drive "if=pflash,format=raw,file=$node/efi.fd" \
    -device virtio-scsi-pci,addr=5 -drive "if=none,id=scsi0,format=raw,cache=unsafe,discard=on,file=$node/disk.raw" \
    -device scsi-hd,drive=scsi0,scsi-id=0,lun=0,rotation_rate=1,bootindex=1 \
    -drive "if=none,id=ide0,media=cdrom,format=raw,file=$image" -device ide-cd,bus=ide.0,drive=ide0,bootindex=2 \
    -netdev "tap,id=net0,ifname=$tap,script=no,downscript=no" -device "virtio-net-pci,netdev=net0,mac=$mac,addr=12,romfile=" \
    -chardev "file,id=console,path=$node/console.log,append=on" -serial chardev:console \
    "${options[@]}" -pidfile "$node/qemu.pid" -daemonize
}

remove() {
  terminate "$node/qemu.pid"
  if [[ -s $node/tap ]] && has_link "$(<"$node/tap")"; then as_root ip link delete "$(<"$node/tap")"; fi
  rm -rf "$node" "$folder/dhcp/$name"
  # This only succeeds after the last node.
  if rmdir "$folder/nodes" 2>/dev/null; then remove_network; fi
}

describe() {
  as_root env PATH="$PATH:/usr/sbin" bash -c 'hash qemu-system-x86_64 genisoimage dnsmasq iptables ip curl'
  ls "$firmware" >/dev/null
  cat <<END
{ "kubernetes": ["${kubernetes/,/\", \"}"], "canReboot": true, "factory": "$factory",
  "slowdown": $(if has_kvm; then echo 1; else echo 5; fi), "machine": { "dnsServers": ["$subnet.254"] } }
END
}

usage() {
  echo "usage: $0 describe | start <node> <MAC address> <addresses> <gateways> <schematic> <Talos version> [<extras>]" \
    "| stop <node> | remove <node>" >&2
  exit 2
}

# The name of a node becomes that of a folder.
[[ ${1-} == describe || $name =~ ^[a-z0-9][a-z0-9-]*$ ]] || usage
case $1/$# in
  describe/1) describe ;;
  start/[78]) start "${@:3}" ;;
  stop/2) terminate "$node/qemu.pid" ;;
  remove/2) remove ;;
  *) usage ;;
esac
