/**
 * external-dns for a downstream cluster. It runs in the management cluster, because the API of PowerDNS has one key for
 * all zones.
 * Source: github.com/kubernetes-sigs/external-dns, v0.21.0: provider/pdns/pdns.go (`partitionZones`: the filter must also
 * match the name of the zone), endpoint/domain_filter.go, docs/flags.md.
 */

import { usualPrefix } from "../../../../addons/external-dns.ts";
import { compareVersions } from "../../../../config/compatibility.ts";
import type { DefaultsFacts } from "../../../../model/defaults/defaults.ts";
import { imageOf, imageVersion } from "../../../../model/defaults/images.ts";
import { servicesNamespace } from "../../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { deployment, podSpec } from "./objects.ts";
import { accessSecret } from "./secrets.ts";

interface DnsServer {
  url: string;
  serverId: string;
  insecure: boolean;
  /** Source of the API key. */
  apiKey: string;
}

/**
 * Returns the external-dns that publishes a downstream cluster's names in PowerDNS.
 * @param zone of PowerDNS that contains the cluster's domain
 */
export function clusterDns(
  management: DefaultsFacts,
  { name, domain, hasRoutes }: { name: string; domain: string; hasRoutes: boolean },
  zone: string,
  { url, serverId, insecure, apiKey }: DnsServer,
): KubernetesObject {
  const literal = (text: string) => text.replaceAll(".", "[.]");
  const names = [`(.+[.])?${literal(domain)}`, ...(zone === domain ? [] : [literal(zone)])];
  const hasOtherPrefix = compareVersions(imageVersion("external-dns", management), "0.22") >= 0;
  const container = {
    name: "external-dns",
    image: imageOf("external-dns", management),
    args: [
      "--kubeconfig=/cluster/kubeconfig",
      ...["service", "ingress", ...(hasRoutes ? ["gateway-httproute"] : [])].map((source) => `--source=${source}`),
      `--regex-domain-filter=^(${names.join("|")})$`,
      ...["--policy=sync", "--events", "--interval=5m"],
      ...["--registry=txt", `--txt-owner-id=${name}`, "--txt-prefix=%{record_type}-owner."],
      "--txt-wildcard-replacement=_wildcard",
      ...["--provider=pdns", `--pdns-server=${url}`, `--pdns-server-id=${serverId}`],
      ...(insecure ? ["--pdns-skip-tls-verify"] : []),
      ...(hasOtherPrefix ? [`--annotation-prefix=${usualPrefix}`] : []),
    ],
    env: [{ name: "EXTERNAL_DNS_PDNS_API_KEY", valueFrom: { secretKeyRef: { name: apiKey, key: "value" } } }],
    volumeMounts: [{ name: "cluster", mountPath: "/cluster", readOnly: true }],
  };
  const volumes = [{ name: "cluster", secret: { secretName: accessSecret(name) } }];
  return deployment(
    `${name}-dns`,
    servicesNamespace,
    podSpec(container, { automountServiceAccountToken: false, volumes }),
  );
}
