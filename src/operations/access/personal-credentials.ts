/** Issues a kubeconfig and a talosconfig for one person, with a role and an expiry time. */

import { describeSetting } from "../../model/answers.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained, messageOf } from "../../model/message.ts";
import { reasonOf } from "../../util/run-tool.ts";
import { requireWithin } from "../../util/wait.ts";
import { credentialsIn, withCredentials } from "../certificates/certificates.ts";
import { issueCertificate } from "../certificates/client-certificate.ts";
import type { Api, Authority } from "../certificates/rotation-record.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { fieldManager, type Kubectl, readObject } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { sendObject } from "../clients/write-objects.ts";
import { deleteExpiredBindings } from "./bindings.ts";
import { grantsOf, newUser, type Person, type Role } from "./roles.ts";

interface Issuer {
  cluster: RunningCluster;
  /** The administrator's kubeconfig. */
  kubeconfig: KubeconfigText;
  authorityOf: (api: Api) => Authority;
  log: (message: string) => void;
}

/** Certificates are backdated by this time, because the clock of this machine can be ahead of the nodes. */
const clockSkewMs = 300_000;

/** Time until all API servers use a new binding. */
const bindingSeconds = 30;

/**
 * Issues the credentials, binds their user in Kubernetes, and tries both.
 * @param hasTalos whether the person also gets a talosconfig, which cannot be revoked
 * @throws Error if an API does not accept them, or a node ignores their role
 */
export async function issueCredentials(
  issuer: Issuer,
  person: Person,
  hasTalos: boolean,
): Promise<{ kubeconfig: KubeconfigText; talosconfig?: string }> {
  const { cluster } = issuer;
  const { name, role, untilMs } = person;
  const user = newUser(person);
  const personal = (config: string, api: Api, group: string): string => {
    const client = { user, group, fromMs: Date.now() - clockSkewMs, untilMs };
    return withCredentials(config, { ...credentialsIn(config), ...issueCertificate(issuer.authorityOf(api), client) });
  };
  const talosconfig = hasTalos ? personal(await cluster.talosconfig(), "talos", `os:${role}`) : undefined;
  const kubeconfig = personal(issuer.kubeconfig, "kubernetes", `orrery:${role}`).replaceAll(" admin@", ` ${name}@`);

  if (talosconfig) await tryOnNodes({ ...cluster, talosconfig: async () => talosconfig }, role, issuer.log);
  await explained(
    `cannot give ${name} the role ${role}`,
    bind(LiveCluster.at(issuer.kubeconfig).kubectl, user, person),
  );
  const { kubectl } = LiveCluster.at(kubeconfig);
  await explained(
    "Kubernetes does not accept the new credentials",
    requireWithin(bindingSeconds, async () => void (await kubectl("get", "nodes", "--output", "name"))),
  );
  return { kubeconfig, talosconfig };
}

async function bind(kubectl: Kubectl, user: string, person: Person): Promise<void> {
  await deleteExpiredBindings(kubectl);
  for (const object of grantsOf(user, person)) {
    if (await readObject(kubectl, object.kind.toLowerCase(), object.metadata.name)) continue;
    await sendObject(kubectl, "create", object, fieldManager);
  }
}

/**
 * Checks that the nodes accept a talosconfig and enforce its role. With RBAC enabled, only an administrator can read a
 * machine configuration.
 */
export async function tryOnNodes(cluster: RunningCluster, role: Role, log: Issuer["log"]): Promise<void> {
  const { talosctl } = await new LiveCluster(cluster).connect();
  const unrestricted: string[] = [];
  const failures: string[] = [];
  const unchecked: string[] = [];
  const attempts = cluster.nodes.map(async (node) => {
    try {
      await talosctl.machineStatus(node);
      if (role === "admin") return;
      const { code, stderr } = await talosctl.tryCall(node, ["get", "machineconfig", "v1alpha1", "-o", "json"]);
      if (code === 0) unrestricted.push(node.name);
      else if (!/PermissionDenied|not authorized/.test(stderr)) unchecked.push(`${node.name}: ${reasonOf(stderr)}`);
    } catch (error) {
      failures.push(messageOf(error));
    }
  });
  await Promise.all(attempts);
  if (failures.length === cluster.nodes.length) throw new Error(`no node accepts the new credentials: ${failures[0]}`);
  if (unrestricted.length > 0) {
    throw new Error(
      `every talosconfig is an administrator on ${unrestricted.sort().join(", ")}; set ${describeSetting("machine.features.rbac", true)} in a patch, and deploy the cluster first`,
    );
  }
  for (const failure of [...failures, ...unchecked]) log(`warning: the role was not checked on one node: ${failure}`);
}
