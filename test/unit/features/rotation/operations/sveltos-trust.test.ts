import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { publishToSveltos } from "../../../../../src/features/rotation/operations/sveltos-trust.ts";

const kubeconfig = (authorities: string, token: string) =>
  btoa(
    `clusters:\n- cluster:\n    certificate-authority-data: "${btoa(authorities)}"\nusers:\n- user:\n    token: ${token}`,
  );

async function patchesFor(data?: object): Promise<unknown[]> {
  const patches: unknown[] = [];
  const kubectl = async (verb: string, ...args: string[]) => {
    if (verb === "patch") patches.push(JSON.parse(readFileSync(args[args.indexOf("--patch-file") + 1] ?? "", "utf8")));
    return data ? JSON.stringify({ metadata: { resourceVersion: "7" }, data }) : "";
  };
  await publishToSveltos("old\nnew\n", kubectl);
  return patches;
}

describe("Sveltos' kubeconfig in a rotation", () => {
  it("gets the authorities in every key, and keeps its tokens", async () => {
    const secret = (authorities: string) => ({
      kubeconfig: kubeconfig(authorities, "first"),
      "re-kubeconfig": kubeconfig(authorities, "renewed"),
    });
    const data = secret("old\nnew\n");
    assert.deepEqual(await patchesFor(secret("old\n")), [{ metadata: { resourceVersion: "7" }, data }]);
    assert.deepEqual(await patchesFor(data), []);
    assert.deepEqual(await patchesFor(), []);
  });
});
