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
