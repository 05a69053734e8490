import { readFileSync } from "node:fs";
import { join } from "node:path";
import { writeAtomically } from "../../machines/tools/write-atomically.ts";
import { issueCredentials, type Person } from "../../operations/access/personal-credentials.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import type { Terminal } from "../command-line/terminal.ts";
import { notDeployed, withStoredCluster } from "../picture/with-cluster.ts";
import { authorityIn } from "../rotation/state-edits.ts";
import { resourcesOf } from "../state/format.ts";

/** `kubeconfig` and `talosconfig` are paths. */
type Written = Record<"cluster" | "name" | "role" | "expires" | "kubeconfig" | "talosconfig", string>;

/** Issues a person's credentials with the authorities in the state, and saves them beside the administrator's. */
export async function writeCredentials(
  cluster: string,
  person: Person,
  request: ProjectRequest,
  terminal: Terminal,
): Promise<Written> {
  const { name, role, untilMs } = person;
  const paths = await withStoredCluster(cluster, { ...request, action: "credentials" }, terminal, async (found) => {
    const resources = resourcesOf(found.picture.state);
    const kubeconfig = readFileSync(join(found.files, "kubeconfig"), "utf8");
    const issued = await issueCredentials(
      { ...found, kubeconfig, authorityOf: (api) => authorityIn(resources, api) },
      person,
    );
    const save = (kind: keyof typeof issued): string => {
      const path = join(found.files, `${name}.${kind}`);
      writeAtomically(path, issued[kind], 0o600);
      return path;
    };
    return { kubeconfig: save("kubeconfig"), talosconfig: save("talosconfig") };
  });
  const expires = new Date(untilMs).toISOString().replace(/\.\d+/, "");
  return { cluster, name, role, expires, ...(paths ?? notDeployed(cluster)) };
}
