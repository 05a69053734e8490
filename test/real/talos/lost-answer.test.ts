/** A single bare-metal node takes its first configuration and leaves its `maintenanceAddress`, but Pulumi gets an error. */
import assert from "node:assert/strict";
import { talosctlPath } from "../../../machines/tools/required-tools.ts";
import { run } from "../../../machines/tools/run-tool.ts";
import { bootMachine, hardwareOf, machineName } from "./support/metal.ts";
import { ipv4Network, realCluster, removeAfterSuite } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const suffix = 11;
const metal = [{ name: "one", suffix, role: "controlplane", ...hardwareOf(suffix) }];
const cluster = await realCluster({ network: ipv4Network, controlPlanes: { count: 0 }, workers: {}, metal });

describe("a first configuration whose answer is lost, on real Talos", () => {
  before(() => cluster.open());
  removeAfterSuite(cluster, [machineName(suffix)]);

  it("is finished by the next `up`, with the same stack file", async () => {
    await bootMachine(cluster, suffix);
    process.env.ORRERY_TALOS_LOSE_ANSWERS = "true";
    const reasons = await cluster.fail("up luna").finally(() => delete process.env.ORRERY_TALOS_LOSE_ANSWERS);
    assert.match(reasons, /the answer was lost/);

    // The stack has no outputs yet. A configured machine rejects a request without a certificate.
    await within(300 * cluster.driver.slowdown, async () => {
      const args = ["-n", cluster.addressOf("one"), "get", "machinestatus", "--insecure"];
      const { stderr } = await run(talosctlPath(cluster.facts.release.talos, true), args);
      return stderr.includes("certificate required") ? [] : [stderr || "it has no configuration"];
    });

    await cluster.succeed("up luna --only");
    await cluster.saveCredentials();
    await cluster.assertComplete();
    assert.deepEqual((await cluster.succeed("preview luna --only")).changes, []);
  });
});
