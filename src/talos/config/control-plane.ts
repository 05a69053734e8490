/** Orrery's own patches for control plane nodes: certificates, the API server, etcd and scheduling. */
import { podsOnControlPlanes } from "../../model/scheduling.ts";
import { nodeMasks } from "./node-masks.ts";
import type { MachinePatch, PatchContext } from "./types.ts";

/**
 * Sets names in the certificates of the Talos and Kubernetes APIs: VIP, reserved addresses, and those of the stack
 * file.
 */
export function certificatesPatch({ facts, config }: PatchContext): MachinePatch {
  const { vip, reservedAddresses } = facts.addresses;
  const others = [...new Set([...reservedAddresses, ...config.machine.certificateNames])];
  // Talos adds the endpoint's host, the VIP, to the Kubernetes certificate.
  return { machine: { certSANs: [vip, ...others] }, cluster: { apiServer: { certSANs: others } } };
}

export function oidcArguments(oidc: NonNullable<PatchContext["config"]["machine"]["oidc"]>): Record<string, string> {
  return {
    "oidc-client-id": oidc.clientId,
    "oidc-groups-claim": oidc.groupsClaim,
    "oidc-issuer-url": oidc.issuerUrl,
    "oidc-username-claim": oidc.usernameClaim,
    ...(oidc.usernamePrefix ? { "oidc-username-prefix": oidc.usernamePrefix } : {}),
    ...(oidc.groupsPrefix ? { "oidc-groups-prefix": oidc.groupsPrefix } : {}),
  };
}

/** Sends requests for aggregated APIs to pods, because control planes do not forward service addresses. */
export function apiServerPatch({ config }: PatchContext): MachinePatch {
  const { oidc, auditPolicy } = config.machine;
  return {
    cluster: {
      apiServer: {
        extraArgs: { "enable-aggregator-routing": "true", ...(oidc && oidcArguments(oidc)) },
        ...(auditPolicy ? { auditPolicy } : {}),
      },
    },
  };
}

/** Sets the size of the nodes' pod ranges, and optionally exposes the metrics of both managers. */
export function managersPatch({ facts, config }: PatchContext): MachinePatch {
  const masks = nodeMasks(facts.addresses.podSubnets);
  if (!config.machine.exposeControlPlaneMetrics) return { cluster: { controllerManager: { extraArgs: masks } } };
  const hasIpv6 = facts.addresses.nodeSubnets.some(({ family }) => family === "ipv6");
  const bind = { "bind-address": hasIpv6 ? "::" : "0.0.0.0" };
  return { cluster: { controllerManager: { extraArgs: { ...bind, ...masks } }, scheduler: { extraArgs: bind } } };
}

/** Makes etcd use the primary family of the node network, and never a loopback or a virtual IP. */
export function etcdPatch({ facts, config }: PatchContext): MachinePatch {
  const primary = facts.addresses.nodeSubnets[0];
  const anywhere = facts.addresses.nodeSubnets.some(({ family }) => family === "ipv6") ? "[::]" : "0.0.0.0";
  return {
    cluster: {
      etcd: {
        advertisedSubnets: primary ? [primary.cidr] : [],
        ...(config.machine.etcdMetrics ? { extraArgs: { "listen-metrics-urls": `http://${anywhere}:2381` } } : {}),
      },
    },
  };
}

/** Allows ordinary pods on control planes, which then also receive traffic from load balancers. */
export function schedulingPatch({ facts, config }: PatchContext): MachinePatch | undefined {
  if (!podsOnControlPlanes(config.machine.scheduleOnControlPlanes, facts.nodes)) return undefined;
  return {
    machine: { nodeLabels: { "node.kubernetes.io/exclude-from-external-load-balancers": { $patch: "delete" } } },
    cluster: { allowSchedulingOnControlPlanes: true },
  };
}
