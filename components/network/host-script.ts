/**
 * Returns a script for a Proxmox host that adds the link-local gateway of a VNet and the FRR settings of its cluster. Running
 * it again replaces this cluster's part of the files, and keeps everything else.
 */
export function hostScript(vnet: string, peer: string, frr: string): string {
  return `#!/bin/sh
set -eu
etc=\${ORRERY_ETC:-/etc}
frr=$etc/frr/frr.conf.local
begin='! begin of orrery ${vnet}'
end='! end of orrery ${vnet}'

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
ADDRESSES
chmod 755 "$etc/network/orrery-gateway"

cat >"$etc/network/interfaces.d/orrery-${vnet}" <<GATEWAY
iface ${vnet} inet6 static
    address ${peer}/64
    post-up $etc/network/orrery-gateway ${vnet}
GATEWAY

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

/** Script that prepares a host for EVPN. `apt-get` must not read the rest of a script that arrives through a pipe. */
export const hostPreparation = `#!/bin/sh
set -eu
apt-get install -y --no-upgrade frr frr-pythontools </dev/null
systemctl enable --now frr

# With several exit nodes, replies can arrive through another host.
settings=\${ORRERY_ETC:-/etc}/sysctl.d/zz-evpn.conf
for line in net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0; do
  grep -qsxF "$line" "$settings" || echo "$line" >>"$settings"
done
sysctl -qp "$settings"

`;
