import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type RotateRequest, rotate } from "../../../src/features/rotation/cli/rotate.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { credentialsIn, withCredentials } from "../../../src/operations/certificates/certificates.ts";
import { run } from "../../../src/util/run-tool.ts";
import { neverStopped, silent, type TestSite } from "./site.ts";

/** Rotates authorities of `luna` in this process. */
export function rotateLuna(
  site: TestSite,
  request: Pick<RotateRequest, "apis"> & Partial<RotateRequest>,
  { faults, log = () => {} }: { faults?: FaultRule[]; log?: (line: string) => void } = {},
) {
  const options = { display: () => silent, stop: neverStopped, faults };
  return rotate("luna", { lab: true, folder: site.folder, without: [], reboot: true, ...request }, { options, log });
}

export function credentialsOf(site: TestSite) {
  const [talosconfig = "", kubeconfig = ""] = ["talos", "kube"].map((api) =>
    site.read(`.orrery/lab/luna/${api}config`),
  );
  return { talosconfig, kubeconfig };
}

/**
 * Returns the errors of a request to each node and one to Kubernetes; empty texts for those that succeed.
 * @param client whose certificates are used. It trusts the current authorities, as an attacker would. @default the current one
 */
export async function errorsOf(site: TestSite, addresses: string[], client = credentialsOf(site)): Promise<string[]> {
  const [talosconfig = "", kubeconfig = ""] = (["talosconfig", "kubeconfig"] as const).map((name) => {
    const current = credentialsOf(site)[name];
    const path = join(site.folder, ".orrery", `test-${name}`);
    writeFileSync(path, withCredentials(current, { ...credentialsIn(client[name]), ca: credentialsIn(current).ca }));
    return path;
  });
  const errors: string[] = [];
  await site.withEngine("luna", async () => {
    const requests = addresses.map((node) => [
      "talosctl",
      "--talosconfig",
      talosconfig,
      "-n",
      node,
      "-e",
      node,
      "version",
    ]);
    for (const [program = "", ...args] of [...requests, ["kubectl", "--kubeconfig", kubeconfig, "get", "nodes"]]) {
      const { code, stderr } = await run(program, args);
      assert.equal(code === 0, stderr === "", stderr);
      errors.push(/tls: [\w ]+|Unauthorized/.exec(stderr)?.[0] ?? stderr);
    }
  });
  return errors;
}
