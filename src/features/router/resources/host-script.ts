interface HostSettings {
  vnet: string;
  /** Link-local gateway that the nodes peer with. @default none: they do not use BGP */
  peer?: string;
  frr: string;
  /** @default unknown: exit nodes are not configured */
  zone?: string;
  hostAddresses: readonly string[];
}

/**
 * Returns a script for a Proxmox host that adds what the SDN lacks for a cluster. Running it again replaces this cluster's
 * part of the files, and keeps everything else.
 * Source of the hosts' list and SSH options: github.com/proxmox/pve-cluster: src/pmxcfs/status.c, src/PVE/SSHInfo.pm.
 */
export function hostScript({ vnet, peer, frr, zone, hostAddresses }: HostSettings): string {
  return `#!/bin/sh
set -eu
etc=\${ORRERY_ETC:-/etc}
frr=$etc/frr/frr.conf.local
begin='! begin of orrery ${vnet}'
end='! end of orrery ${vnet}'

# The last line applies the SDN, with all pending changes. Applying it rewrites .running-config.
pending=
for file in "$etc"/pve/sdn/*.cfg; do
  case $file in */dns.cfg | */ipams.cfg) continue ;; esac
  [ -s "$file" ] || continue
  [ -e "$etc/pve/sdn/.running-config" ] && [ -z "$(find "$file" -newer "$etc/pve/sdn/.running-config")" ] ||
    pending="the SDN has changed since it was last applied; review and apply it in Datacenter > SDN"
done
[ ! -e "$etc/network/interfaces.new" ] ||
  pending="this host has pending network changes; apply or revert them in System > Network"
# It also reloads the other hosts over SSH. pvesh does not print their pending changes.
for member in $(sed -n 's/^ *"\\([^"]*\\)": .*"online": 1, "ip": "\\([^"]*\\)".*/\\1=\\2/p' "$etc/pve/.members" 2>/dev/null); do
  host=\${member%=*}
  ! grep -qF "\\"nodename\\": \\"$host\\"" "$etc/pve/.members" || continue
  set -- -n -o BatchMode=yes -o ConnectTimeout=10 -o "HostKeyAlias=$host"
  keys=$etc/pve/nodes/$host/ssh_known_hosts
  [ ! -f "$keys" ] || set -- "$@" -o "UserKnownHostsFile=$keys" -o GlobalKnownHostsFile=none
  status=0
  ssh "$@" "root@\${member#*=}" test ! -e /etc/network/interfaces.new || status=$?
  case $status in
    0) ;;
    1) pending="$host has pending network changes; apply or revert them in $host > System > Network" ;;
    *) pending="cannot check $host for pending network changes; repair SSH between the hosts" ;;
  esac
done
if [ -n "$pending" ]; then
  echo "$pending, then run this script again" >&2
  exit 1
fi

touch "$frr"
if [ "$(grep -cxF "$begin" "$frr")" != "$(grep -cxF "$end" "$frr")" ]; then
  echo "$frr has only one of the lines '$begin' and '$end'; restore the other one" >&2
  exit 1
fi

# All hosts have the same gateway addresses in the VNet. Duplicate address detection would disable them on all but the first.
cat >"$etc/network/orrery-gateway" <<'ADDRESSES'
#!/bin/sh
set -eu
sysctl -qw "net.ipv6.conf.$1.accept_dad=0"
for address in $(ip -6 -o address show dev "$1" tentative | awk '{ print $4 }'); do
  ip address del "$address" dev "$1"
  ip address add "$address" dev "$1" nodad
done
# Applying the SDN enables forwarding, but only until the next boot.
for key in net.ipv4.ip_forward net.ipv6.conf.all.forwarding; do
  [ "$(sysctl -n "$key")" = 1 ] || sysctl -qw "$key=1"
done
ADDRESSES
chmod 755 "$etc/network/orrery-gateway"

cat >"$etc/network/interfaces.d/orrery-${vnet}" <<GATEWAY
iface ${vnet}${peer ? ` inet6 static\n    address ${peer}/64` : ""}
    post-up $etc/network/orrery-gateway ${vnet}
GATEWAY
${zone ? exitHook(zone, hostAddresses) : ""}
cp -p "$frr" "$frr.new"
{
  awk -v begin="$begin" -v end="$end" '$0 == begin { skip = 1 } !skip { print } $0 == end { skip = 0 }' "$frr"
  echo "$begin"
  cat <<'FRR'
${frr}FRR
  echo "$end"
} >"$frr.new"
mv "$frr.new" "$frr"

ifreload -a
# Proxmox VE merges the file into FRR's configuration when it applies SDN.
pvesh set /cluster/sdn
`;
}

/**
 * Returns commands that install a hook for the pair of interfaces between an exit node and its zone.
 * Source of the pair's addresses: github.com/proxmox/pve-network, 1.3.0: src/PVE/Network/SDN/Zones/EvpnPlugin.pm.
 */
function exitHook(zone: string, hostAddresses: readonly string[]): string {
  return `
mkdir -p "$etc/network/if-up.d"
cat >"$etc/network/if-up.d/orrery-${zone}" <<'EXIT'
#!/bin/sh
set -eu
link=xvrfp_${zone}
# Only exit nodes have the link. It can join the VRF as late as the start of the VRF.
case \${IFACE:-} in "$link" | vrf_${zone}) ;; *) exit 0 ;; esac
[ -n "$(ip -o link show dev $link up vrf vrf_${zone} 2>/dev/null)" ] || exit 0
# Replies pass the host twice. After SNAT, tracking them again changes their port, which breaks the connection.
for tables in iptables ip6tables; do
  $tables -w -t raw -C PREROUTING -i $link -j CT --notrack 2>/dev/null ||
    $tables -w -t raw -A PREROUTING -i $link -j CT --notrack
done
# The host's services, such as its API, refuse connections that arrive inside the zone.
for address in ${hostAddresses.join(" ")}; do
  [ -n "$(ip -o address show to "$address")" ] || continue
  case $address in *:*) gateway=fe80::1 ;; *) gateway=10.255.255.1 ;; esac
  ip route replace "$address" via "$gateway" dev $link vrf vrf_${zone}
done
EXIT
chmod 755 "$etc/network/if-up.d/orrery-${zone}"
`;
}
