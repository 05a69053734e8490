import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runCli } from "../../../src/cli/backend/cli.ts";
import { isLoginAccepted } from "../../../src/cli/backend/login.ts";
import { pulumiJson } from "../../../src/cli/doctor/workstation.ts";
import { openStack, openWorkspace } from "../../../src/cli/engine/workspace.ts";
import { renderTemplate } from "../../../src/operations/charts/helm.ts";
import { LiveCluster } from "../../../src/operations/clients/live-cluster.ts";
import { runInLab } from "../../lab/support/lab-command.ts";
import { userSettings } from "../../support/user-settings.ts";

describe("the user's settings of other tools", function () {
  this.timeout(120_000);
  const user = userSettings();
  const install = (tool: string, script: string) => user.write(tool, `#!/bin/sh\n${script}\n`);
  beforeEach(() => user.set({ PATH: `${user.folder}:${process.env.PATH}` }));

  it("do not cancel a deletion", async () => {
    // Like kubectl 1.34 without input, if the kuberc makes `delete` interactive.
    install("kubectl", '[ "$KUBERC" = off ] && echo deleted || echo deletion is cancelled');
    assert.equal(await LiveCluster.atFile("/dev/null").kubectl("delete", "node", "old"), "deleted\n");
  });

  it("do not send Helm to another cluster or storage", async () => {
    const names = ["HELM_KUBEAPISERVER", "HELM_KUBECONTEXT", "HELM_DRIVER", "HELM_DEBUG", "HELM_QPS"];
    user.set(Object.fromEntries(names.map((name) => [name, name])));
    const helm = install("helm", `echo $${names.join(" $")}`);
    const release = { name: "a", namespace: "a", archive: "a.tgz", values: {} };
    const options = { kubernetes: "1.34.3", apis: [], isUpgrade: false, withDefinitions: false };
    assert.deepEqual(await renderTemplate(helm, release, options), { manifest: "HELM_QPS\n" });
  });

  it("do not select the steps of Pulumi, but keep its backend and policies", async () => {
    const ignored = ["OPTION_TARGET", "OPTION_SHOW_SECRETS", "CONTINUE_ON_ERROR", "RUN_PROGRAM", "ENABLE_LEGACY_DIFF"];
    const names = [...ignored, "BACKEND_URL", "OPTION_POLICY_PACK"].map((name) => `PULUMI_${name}`);
    user.set(Object.fromEntries(names.map((name) => [name, "a"])));
    const defined = names.map((name) => `\${${name}+${name}}`).join(" ");
    install("pulumi", `[ "$1" = version ] && echo v3.279.0 && exit\necho ${defined} >> seen\nexit 1`);
    const workspace = await openWorkspace({ program: async () => ({}), workDir: user.folder, envVars: {} });
    await assert.rejects((await openStack("select", "x", workspace)).up());
    await assert.rejects(runCli(["stack", "export"], user.folder));
    await assert.rejects(pulumiJson(["whoami"], user.folder));
    await isLoginAccepted(user.folder, new AbortController().signal);
    const seen = readFileSync(join(user.folder, "seen"), "utf8");
    assert.equal(seen, "PULUMI_BACKEND_URL PULUMI_OPTION_POLICY_PACK\n".repeat(4));
  });

  it("apply under `exec`, while other commands name the flags that they ignore", () => {
    user.set({ KUBERC: "a", HELM_DRIVER: "b", PULUMI_OPTION_TARGET: "c" });
    const cwd = join(import.meta.dirname, "../../..");
    for (const file of ["Pulumi.yaml", "Pulumi.shared.yaml"]) user.write(file, readFileSync(join(cwd, file), "utf8"));
    const orrery = (...args: string[]) =>
      spawnSync(process.execPath, ["src/cli/main.ts", ...args], { cwd, encoding: "utf8" });
    const own = orrery(
      "exec",
      "--lab",
      "--folder",
      user.folder,
      install("own", "echo $KUBERC $HELM_DRIVER $PULUMI_OPTION_TARGET"),
    );
    assert.deepEqual([own.stdout, own.stderr], ["a b c\n", ""]);
    assert.match(orrery("stages").stderr, /^warning: Orrery ignores PULUMI_OPTION_TARGET: docs/);
  });

  for (const [line, flag] of [
    ["destroy x", "TARGET"],
    ["destroy x", "PREVIEW_ONLY"],
    ["up", "EXCLUDE"],
    ["images --prune", "EXCLUDE"],
  ]) {
    it(`stop \`${line}\`, which would do more than PULUMI_OPTION_${flag} allows`, async () => {
      user.set({ [`PULUMI_OPTION_${flag}`]: "true" });
      const { code, stderr } = await runInLab(user.folder, line.split(" "));
      assert.equal(code, 2);
      assert.match(stderr, new RegExp(`cannot obey PULUMI_OPTION_${flag};`));
    });
  }
});
