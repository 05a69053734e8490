import assert from "node:assert/strict";
import { nodeRecords } from "../../../../components/talos-cluster/node-records.ts";
import { PublicRecords } from "../../../../components/talos-cluster/public-records.ts";
import { outgrownLimits } from "../../../../src/talos/config/checks/volumes.ts";
import { userVolumePatches } from "../../../../src/talos/config/disk-volumes.ts";
import { earlierForms, fixedVolumesForm } from "../../../../src/talos/config/earlier-forms.compat.ts";
import { settingAt } from "../../../../src/talos/config/patches/stack-patches.ts";
import { runMocked } from "../../../support/mocks.ts";
import { document, planned } from "./planned.ts";

describe("a volume with maxSizeGiB", () => {
  const installed = (sizeGiB: number) => ({ address: "10.0.0.11", disks: [{ interface: "scsi1", sizeGiB }] });
  function nodeWith(before?: object, patches: object[] = []) {
    const userVolumes = [{ name: "a", diskMatch: "!system_disk", minSizeGiB: 10, maxSizeGiB: 500 }];
    const { plan = assert.fail() } = planned({
      controlPlanes: { count: 1, dataDisksGiB: [200], userVolumes, patches },
    });
    const [node = assert.fail()] = plan.facts.nodes;
    const deployed = { nodes: new Map(before ? [[node.name, before]] : []) } as never;
    const context = { ...plan, requirements: [], deployed };
    return {
      grows: (form: object = {}) =>
        settingAt(userVolumePatches({ ...context, ...form }, node)[0], "provisioning.grow") === true,
      record: nodeRecords(plan.facts, deployed)[node.name],
      values: (form: object) => new PublicRecords({ ...context, ...form }).forState(node),
    };
  }
  const forms = [fixedVolumesForm, ...earlierForms];

  it("grows, but an unchanged node can keep its configuration and its records", async () => {
    const { grows, record, values } = nodeWith(installed(200));
    assert.deepEqual(
      [nodeWith().grows(), grows(), forms.some(grows), record?.growsVolumes],
      [true, true, false, undefined],
    );
    await runMocked(() => assert.equal(values({}), values(fixedVolumesForm)));
  });

  it("grows with its disk, even if that run is interrupted", () => {
    const { grows, record } = nodeWith(installed(100));
    assert.ok(forms.every(grows));
    assert.ok(forms.every(nodeWith({ ...installed(200), ...record }).grows));
  });

  it("is still created before the volume of a patch, and keeps a relative limit", () => {
    const patch = (name: string, size: object) => [
      document("UserVolumeConfig", { name, provisioning: { diskSelector: { match: "!system_disk" }, ...size } }),
    ];
    assert.equal(nodeWith(undefined, patch("b", { minSize: "1GiB" })).grows(), false);
    assert.equal(nodeWith(installed(200), patch("b", { minSize: "1GiB" })).grows(), true);
    assert.equal(nodeWith(installed(200), patch("a", { maxSize: "50%" })).grows(), false);
  });
});

describe("a maxSize from a patch", () => {
  function warnings(maxSize: string, grow: boolean): string[] {
    const content = document("UserVolumeConfig", { name: "a", provisioning: { maxSize } });
    const subject = { documents: [{ ...content, provisioning: { maxSize, grow } }], patches: [{ path: "p", content }] };
    return outgrownLimits(subject as never).map(({ path, message }) => `${path}: ${message}`);
  }

  it("gets a warning if it is relative and the volume grows", () => {
    const text = "p.provisioning.maxSize: only applies until the next boot, because a has `grow: true`";
    assert.deepEqual([warnings("50%", true), warnings("-10GiB", true)], [[text], [text]]);
    assert.deepEqual([warnings("50%", false), warnings("100%", true), warnings("10GiB", true)], [[], [], []]);
  });
});
