import assert from "node:assert/strict";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { testGuard, toolReplies, withHooks } from "../../support/guards.ts";
import { checkUp } from "../../support/plan-guards.ts";
import { document, planned } from "../talos/config/planned.ts";

describe("the guards of disks", () => {
  const replies = toolReplies();
  const planOf = () =>
    planned({
      controlPlanes: { count: 0 },
      metal: [{ name: "one", role: "controlplane", suffix: 11, installDisk: "/dev/sda" }],
      nodes: { userVolumes: [{ name: "bulk", diskMatch: "!system_disk", minSizeGiB: 100 }] },
      addons: { openebs: { settings: { path: "/var/mnt/bulk/local" } } },
    }).plan ?? assert.fail();
  function up(deployed: object): Promise<void> {
    const plan = planOf();
    plan.addons = plan.addons.filter(({ name }) => name === "openebs");
    return withHooks(() => checkUp(plan, { ...deployedIn(StoredResources.none), ...deployed }));
  }

  testGuard("install-disks", /would erase \/dev\/sda/, async (isHarmful) => {
    replies.set(/machinestatus/, { spec: { stage: "maintenance" } });
    replies.set(/securitystate/, { spec: {} });
    replies.set(/get disks/, { spec: { dev_path: "/dev/sda", size: 1e12, transport: "sata" } });
    replies.set(/discoveredvolumes/, { spec: { dev_path: "/dev/sda", name: isHarmful ? "xfs" : "" } });
    replies.set(/blockdevices/, "");
    return up({});
  });

  for (const harmless of [{ phase: "ready" }, { match: "disk.rotational" }, { chartOf: () => ({}) }]) {
    describe(`with another ${Object.keys(harmless)}`, () => {
      testGuard("user-volumes", /cannot install add-on openebs: Node one: its user volume bulk/, async (isHarmful) => {
        const { phase, match, ...state } = { phase: "failed", match: "!system_disk", ...(isHarmful ? {} : harmless) };
        const provisioning = { diskSelector: { match }, minSize: "100GiB" };
        replies.set(/machineconfig/, {
          spec: JSON.stringify(document("UserVolumeConfig", { name: "bulk", provisioning })),
        });
        replies.set(/volumestatus/, { metadata: { id: "u-bulk" }, spec: { phase } });
        replies.set(/mountstatus/, { metadata: { id: "u-bulk" }, spec: {} });
        const deployed = {
          nodes: new Map([["one", { address: "10.0.0.11" }]]),
          isBootstrapped: true,
          urns: [],
          talosconfig: () => "context: x",
          ...state,
        };
        return up(deployed);
      });
    });
  }
});
