/**
 * What the pods do that a management cluster runs for a downstream cluster. The lab recognizes them by their variables
 * and arguments, and starts them only if their service account and their Secrets exist.
 * Source: github.com/kubernetes-sigs/external-dns, v0.21.0: provider/pdns/pdns.go, source/service.go.
 */
import { isDeepStrictEqual } from "node:util";
import type { Yaml } from "../../talos/interface.ts";
import { register } from "../../vault/openbao.ts";
import type { ClusterApi } from "../api.ts";
import { clusterOf } from "../external-secrets.ts";
import { isAllowed } from "../rbac.ts";

declare module "../../world/state.ts" {
  interface WorldParts {
    /** Addresses in PowerDNS, by the cluster that owns the records and by name. */
    dns: Record<string, Record<string, string>>;
  }
}

interface Pod {
  namespace: string;
  spec: Yaml;
  variables: Record<string, string>;
  args: string[];
}

export function runServices(home: ClusterApi, api: ClusterApi, cluster: string): void {
  for (const { namespace, spec, variables, args } of runningPods(home)) {
    const { CLUSTER, MOUNT = "", ENDPOINT: endpoint = "", DOMAINS = "", VAULT_ADDR = "" } = variables;
    const hasServer = !VAULT_ADDR.includes(".openbao.svc") || home.runs("StatefulSet.apps/openbao/openbao");
    if (CLUSTER === cluster && hasServer)
      register(home.world, MOUNT, { cluster, endpoint, domains: DOMAINS.split(",") });
    if (!args.includes("--provider=pdns")) continue;
    const access = { name: spec.volumes[0].secret.secretName, key: "kubeconfig" };
    if (clusterOf(home, access, namespace) === cluster) publishRecords(home, api, args);
  }
}

/** Returns whether a pod in a cluster's namespace reads its machines, and has this variable. */
export function hasMachineLoop(home: ClusterApi, cluster: string, variable: "JOB" | "REGION"): boolean {
  return machineLoopOf(home, cluster, variable) !== undefined;
}

/** Returns the variables of that pod. */
export function machineLoopOf(home: ClusterApi, cluster: string, variable: string): Record<string, string> | undefined {
  return runningPods(home).find(({ namespace, spec, variables }) => {
    const account = { name: spec.serviceAccountName, namespace };
    const request = { verb: "list", resource: "machines", namespace };
    return namespace === cluster && variable in variables && isAllowed(home, account, request);
  })?.variables;
}

function runningPods(api: ClusterApi): Pod[] {
  return [...api.all("deployments"), ...api.all("cronjobs")].flatMap(({ metadata, spec: outer }) => {
    const spec = (outer?.jobTemplate?.spec ?? outer)?.template?.spec;
    const namespace = String(metadata.namespace);
    if (!spec?.containers || !canStart(api, namespace, spec)) return [];
    const [{ env = [], args = [] }] = spec.containers;
    const variables = Object.fromEntries(env.map(({ name, value }: Yaml) => [name, value]));
    return [{ namespace, spec, variables, args }];
  });
}

function canStart(api: ClusterApi, namespace: string, { serviceAccountName, volumes = [], containers }: Yaml): boolean {
  const secrets: Yaml[] = [
    ...volumes.flatMap(
      ({ secret, projected }: Yaml) => secret ?? projected?.sources.flatMap((one: Yaml) => one.secret ?? []) ?? [],
    ),
    ...(containers[0].env ?? []).flatMap(({ valueFrom }: Yaml) => valueFrom?.secretKeyRef ?? []),
  ];
  const exists = ({ name, secretName, optional, key, items }: Yaml) => {
    const found = api.get("v1", "Secret", name ?? secretName, namespace);
    const wanted = key ?? items?.[0].key;
    return optional || (found && (!wanted || wanted in (found.data as object)));
  };
  return (
    secrets.every(exists) && (!serviceAccountName || !!api.get("v1", "ServiceAccount", serviceAccountName, namespace))
  );
}

function publishRecords(home: ClusterApi, api: ClusterApi, args: readonly string[]): void {
  const option = (name: string) => args.find((arg) => arg.startsWith(`--${name}=`))?.slice(name.length + 3) ?? "";
  const filter = new RegExp(option("regex-domain-filter"));
  const zones = zonesOf(home).filter((zone) => filter.test(zone));
  const ofServices = api.all("services").map((service) => ({
    names: service.metadata.annotations?.["external-dns.alpha.kubernetes.io/hostname"]?.split(",") ?? [],
    service,
  }));
  const routes = args.includes("--source=gateway-httproute") ? api.all("httproutes") : [];
  const ofRoutes = routes.map(({ metadata, spec }) => ({
    names: (spec.hostnames ?? []) as string[],
    service: api.get("v1", "Service", `cilium-gateway-${spec.parentRefs[0].name}`, metadata.namespace),
  }));
  const hasZone = (name: string) => filter.test(name) && zones.some((zone) => `.${name}`.endsWith(`.${zone}`));
  const entries = [...ofServices, ...ofRoutes].flatMap(({ names, service }) => {
    const address = service?.status?.loadBalancer?.ingress[0].ip;
    return address ? names.filter(hasZone).map((name) => [name, address]) : [];
  });
  const all = home.world.part("dns", () => ({}));
  const records = Object.fromEntries(entries);
  if (isDeepStrictEqual(all[option("txt-owner-id")], records)) return;
  all[option("txt-owner-id")] = records;
  home.world.touch();
}

/** Returns the zones that the add-on powerdns creates when it starts. */
function zonesOf(home: ClusterApi): string[] {
  const server = home.all("deployments").find(({ metadata }) => metadata.name === "powerdns");
  return [...JSON.stringify(server?.spec ?? "").matchAll(/create-zone (\S+)/g)].map(([, zone = ""]) => zone);
}
