import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { issueCredentials } from "../../operations/access/personal-credentials.ts";
import type { Person } from "../../operations/access/roles.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import { notDeployed, withStoredCluster } from "../context/with-cluster.ts";
import type { Terminal } from "../progress/terminal.ts";

/** `kubeconfig` and `talosconfig` are paths. */
type Written = Record<"cluster" | "name" | "role" | "expires" | "kubeconfig", string> & { talosconfig?: string };

/** Issues a person's kubeconfig and talosconfig from the cluster's CAs, and saves them in the cluster's folder. */
export async function writeCredentials(
  cluster: string,
  person: Person,
  request: ProjectRequest & { talos?: boolean },
  terminal: Terminal,
): Promise<Written> {
  const { name, role, untilMs } = person;
  const paths = await withStoredCluster(cluster, { ...request, action: "credentials" }, terminal, async (found) => {
    const kubeconfig = await found.kubeconfig();
    if (!kubeconfig) throw new Error(`cluster ${cluster} has no kubeconfig yet`);
    const authorities = { talos: await found.authority("talos"), kubernetes: await found.authority("kubernetes") };
    // Other roles always get a talosconfig, because they operate nodes or can read all keys anyway.
    const hasTalos = request.talos === true || role !== "reader";
    const issued = await issueCredentials(
      { ...found, kubeconfig, authorityOf: (api) => authorities[api] },
      person,
      hasTalos,
    );
    mkdirSync(found.files, { recursive: true, mode: 0o700 });
    const pathOf = (kind: keyof typeof issued): string => join(found.files, `${name}.${kind}`);
    const save = (kind: keyof typeof issued, text: string): string => {
      writeAtomically(pathOf(kind), text, 0o600);
      return pathOf(kind);
    };
    // An earlier talosconfig can have another role, and would be handed over with the new kubeconfig.
    rmSync(pathOf("talosconfig"), { force: true });
    return {
      kubeconfig: save("kubeconfig", issued.kubeconfig),
      talosconfig: issued.talosconfig && save("talosconfig", issued.talosconfig),
    };
  });
  const expires = new Date(untilMs).toISOString().replace(/\.\d+/, "");
  return { cluster, name, role, expires, ...(paths ?? notDeployed(cluster)) };
}
