/**
 * Supported subset of VyOS' configuration. Source: vyos/vyos-1x, `interface-definitions/`, branches sagitta (1.4) and
 * current (1.5).
 */

/** One word of a configuration path. */
export interface ConfigNode {
  /**
   * Type of the word: `tag` is followed by a name, `leaf` by one value, `multi` by several, `flag` by none; `node` is a
   * group.
   */
  kind: "node" | "tag" | "leaf" | "multi" | "flag";
  children?: Record<string, ConfigNode>;
}

export type VyosVersion = "1.4" | "1.5";

const leaf: ConfigNode = { kind: "leaf" };
const multi: ConfigNode = { kind: "multi" };
const flag: ConfigNode = { kind: "flag" };
const node = (children: Record<string, ConfigNode>): ConfigNode => ({ kind: "node", children });
const tag = (children: Record<string, ConfigNode>): ConfigNode => ({ kind: "tag", children });

const prefixList = tag({
  description: leaf,
  rule: tag({ action: leaf, description: leaf, ge: leaf, le: leaf, prefix: leaf }),
});
const routeMap = tag({
  rule: tag({
    action: leaf,
    set: node({ "ip-next-hop": leaf, "ipv6-next-hop": node({ global: leaf, "prefer-global": flag }) }),
  }),
});
const groupFamily = node({
  weight: leaf,
  "default-originate": node({ "route-map": leaf }),
  "prefix-list": node({ export: leaf, import: leaf }),
  "route-map": node({ export: leaf, import: leaf }),
});
const groupFamilies = node({ "ipv4-unicast": groupFamily, "ipv6-unicast": groupFamily });
const globalFamily = node({ "maximum-paths": node({ ebgp: leaf, ibgp: leaf }), network: tag({}) });
const timers = node({ holdtime: leaf, keepalive: leaf });
const peer: Record<string, ConfigNode> = {
  "address-family": groupFamilies,
  bfd: node({ profile: leaf }),
  capability: node({ dynamic: flag, "extended-nexthop": flag }),
  description: leaf,
  password: leaf,
  "remote-as": leaf,
  timers,
  "ttl-security": node({ hops: leaf }),
};

function dhcpSubnet(version: VyosVersion): ConfigNode {
  const range = tag({ start: leaf, stop: leaf });
  return version === "1.4"
    ? tag({
        "default-router": leaf,
        exclude: multi,
        lease: leaf,
        "name-server": multi,
        range,
        "static-mapping": tag({ "ip-address": leaf, "mac-address": leaf }),
      })
    : tag({
        exclude: multi,
        lease: leaf,
        option: node({ "default-router": leaf, "name-server": multi }),
        range,
        "static-mapping": tag({ duid: leaf, "ip-address": leaf, mac: leaf }),
        "subnet-id": leaf,
      });
}

export function schemaOf(version: VyosVersion): ConfigNode {
  return node({
    interfaces: node({
      ethernet: tag({
        address: multi,
        description: leaf,
        mtu: leaf,
        vif: tag({ address: multi, description: leaf, mtu: leaf }),
      }),
    }),
    nat: node({
      source: node({
        rule: tag({
          "outbound-interface": node({ name: leaf }),
          source: node({ address: leaf }),
          translation: node({ address: leaf }),
        }),
      }),
    }),
    policy: node({ "prefix-list": prefixList, "prefix-list6": prefixList, "route-map": routeMap }),
    protocols: node({
      bgp: node({
        "address-family": node({ "ipv4-unicast": globalFamily, "ipv6-unicast": globalFamily }),
        listen: node({ limit: leaf, range: tag({ "peer-group": leaf }) }),
        neighbor: tag({ ...peer, interface: node({ "source-interface": leaf }), "peer-group": leaf }),
        parameters: node({ bestpath: node({ "as-path": node({ "multipath-relax": flag }) }), "router-id": leaf }),
        "peer-group": tag(peer),
        "system-as": leaf,
      }),
      static: node({ route: tag({ interface: tag({}) }), route6: tag({ interface: tag({}) }) }),
    }),
    service: node({
      "dhcp-server": node({
        disable: flag,
        "hostfile-update": flag,
        "listen-address": multi,
        "shared-network-name": tag({ authoritative: flag, disable: flag, subnet: dhcpSubnet(version) }),
      }),
      ssh: node({ port: leaf }),
    }),
    system: node({ "host-name": leaf }),
  });
}
