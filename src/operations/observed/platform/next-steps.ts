/**
 * Maps the reason of a fault to the user's next step. The patterns match errors of Kubernetes, registries, Git and
 * ACME.
 */
import { cli, needsRealCluster, orrery, stackFileCommand, upWithRefresh } from "../../../config/command-name.ts";
import { hasArguments, hintedStack } from "../../../config/hint-context.ts";
import { deliveryStatus } from "./delivery-status.ts";
import { typeOf } from "./lists.ts";
import { isOfEngine } from "./members.ts";
import { crashOf } from "./pod-reasons.ts";
import type { Evidence, ExpectedAddon, ObjectName } from "./types.ts";

/**
 * Returns advice if the reason alone identifies a fault, which then counts as a root cause.
 * @param source the derived object that has reported the reason, such as a Certificate's Order
 */
export function hintOf(reason: string, object: ObjectName, source?: ObjectName): string | undefined {
  const { namespace } = object.metadata;
  const [, kind = "", name] = /\b(secret|configmap)s? "([a-z0-9][a-z0-9.-]*)" not found/i.exec(reason) ?? [];
  if (name) {
    // Name no namespace if a derived object has reported this: a ClusterIssuer reads its Secrets from cert-manager's
    // namespace, and not from that of the Certificate.
    const place = namespace && !source ? ` in the namespace ${namespace}` : "";
    return `create the ${/secret/i.test(kind) ? "Secret" : "ConfigMap"} ${name}${place}, or correct its name`;
  }
  const isLogin = /authentication (required|failed)|authorization failed|unable to authenticate/i.test(reason);
  if (isLogin && isOfEngine(object)) return "correct the URL of the repository, or the credentials in its Secret";
  return hints.find(([pattern]) => pattern.test(reason))?.[1];
}

const hints: [RegExp, string][] = [
  [
    /pull.*(toomanyrequests|too many requests|rate limit)/i,
    "wait until the pull limit ends, or set `machine.registryCredentials` or `registryMirrors`",
  ],
  [/pull.* lookup (?!.*no such host)/i, "check that the nodes reach their DNS servers, or set `dnsServers`"],
  [
    /pull.*(dial tcp|no such host|i\/o timeout|x509)/i,
    "check the name of the registry, and that the nodes can resolve, reach and trust it",
  ],
  [
    /Failed to pull image|ErrImage|ImagePull|InvalidImageName/,
    "correct the name and the tag of the image; for a private image, set `machine.registryCredentials`",
  ],
  [
    /Waiting for DNS-01 challenge propagation/,
    "check that the record is public, and that cert-manager reaches its DNS servers, by default those of Cloudflare and Quad9 over HTTPS; to use others, set `addons.cert-manager.settings.dnsServers`",
  ],
  [
    /Waiting for HTTP-01 challenge propagation/,
    "check that the host name resolves to the gateway, and that both the pods and the ACME server reach its port 80",
  ],
  [/repository not found/i, "create the repository, or correct its URL or its credentials"],
  [/couldn't find key/, "add the key, or correct its name"],
  [
    /violates PodSecurity/,
    "remove these settings from the pod, or allow them in its namespace; for your own add-on, set `podSecurity` (Kubernetes can then take minutes to retry)",
  ],
  [/exceeded quota|failed quota/, "change the resources of the pod, or the ResourceQuota of its namespace"],
  [
    /storageclass\S* "[^"]*" not found|no storage class is set/,
    "create the storage class, or, if the PVC is still Pending, delete it and give it a class that exists",
  ],
  [/Insufficient /, "lower the requests of the pod, or add a node with enough room"],
  [/OOMKilled/, "raise the memory limit of the container"],
  [/no load balancer address|^AddressNotAssigned/, "check that `network.loadBalancerRanges` has a free address"],
  [/^NoMatchingListenerHostname/, "add the host name of the route to its Gateway, or correct it"],
  [/^DiskPressure/, "free space on the system disk of the node, or enlarge it"],
  [/^(Memory|PID)Pressure/, "move pods off the node, or give it more resources"],
  [/^NodeStatusUnknown/, "start the machine; if it waits for repair, set its `offline: true`"],
];

/** Returns the command that shows more about a problem. */
export function inspectionHint(reason: string, object: ObjectName, { pod, claim }: Evidence = {}): string {
  const place = object.metadata.namespace ? ` --namespace ${object.metadata.namespace}` : "";
  const command = (words: string): string => `\`${needsRealCluster(`${cli("kubectl")} ${words}${place}`)}\``;
  const crash = pod && crashOf(pod);
  if (crash) return `fix the error in its log: ${command(`logs ${pod.metadata.name} --container ${crash.name}`)}`;
  if (reason.startsWith("Unschedulable")) return "change the pod's selectors or tolerations, or add a node that fits";
  if (claim) return `check the provisioner of its storage class: ${command(`describe pvc ${claim.metadata.name}`)}`;
  const target = pod ? `pod ${pod.metadata.name}` : `${typeOf(object)} ${object.metadata.name}`;
  return `for details, run ${command(`describe ${target}`)}`;
}

/** Returns the step for a suspended object of Flux. */
export function resumeHint(object: ObjectName): string {
  const { name, namespace } = object.metadata;
  const patch = `patch ${typeOf(object)} ${name} --namespace ${namespace} --type merge --patch '{"spec":{"suspend":null}}'`;
  return `to resume it, run \`${cli("kubectl")} ${patch}\``;
}

/** Returns the step for an add-on that lacks objects, or has outdated ones. */
export function deployAgain({ fromGit }: ExpectedAddon): string {
  if (fromGit)
    return `wait for the next sync; if Git lacks its files, run ${stackFileCommand(`up ${hintedStack()} --push`)}`;
  return `run ${upWithRefresh({ isRunning: true })}`;
}

/** Returns the step for a chart whose objects or values differ from the stack file. */
export function applyChartAgain({ name, delivery }: Pick<ExpectedAddon, "name" | "delivery">): string {
  const { driftHint } = deliveryStatus(delivery);
  if (driftHint) return driftHint;
  if (!hasArguments()) return `run ${upWithRefresh({ isRunning: true })}`;
  // A cluster that a user's program defines with arguments is only deployed by plain Pulumi, which does not tell the
  // program about `--refresh`. So a changed setting must force the upgrade.
  return `to apply the chart again, set \`addons.${name}.timeoutSeconds\` to a new value, such as 601, and run \`${orrery(`up ${hintedStack()}`)}\``;
}
