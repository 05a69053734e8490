import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { useInHints } from "../../../../src/cli/context/invocation.ts";
import { setInvocation } from "../../../../src/config/hint-context.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { ConfigError, type Problem } from "../../../../src/config/problems.ts";
import { checkCluster } from "../../../../src/program/plan/plan.ts";
import { pasteAnswers } from "../../../support/decisions.ts";
import { sharedValue } from "../../../support/site.ts";

describe("the lines that a refusal prints", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-edit-lines-"));
  const write = (stack: string, config: object) =>
    writeFileSync(join(folder, `Pulumi.${stack}.yaml`), stringify({ config }));
  const problems = (): Problem[] => checkCluster("x", readStackFiles(folder)).problems;
  const refusal = (cluster: object): string => {
    write("x", { "orrery:cluster": { id: 50, release: "stable", ...cluster } });
    return new ConfigError(problems()).message;
  };
  const storage = { provided: ["default-storage-class", "storage-class"] };
  const ceph = { settings: { disks: { by: "path", filter: "^/dev/disk/by-path/.*-scsi-0:0:0:1$" } } };
  before(() => {
    write("shared", { "orrery:shared": sharedValue() });
    useInHints({ folder, lab: false });
  });
  after(() => {
    setInvocation(undefined);
    rmSync(folder, { recursive: true });
  });

  it("enable a missing add-on and shrink a default in one block", () => {
    const text = refusal({ workers: { wk: { count: 2 } }, addons: { "rook-ceph-cluster": ceph } });
    assert.deepEqual(text.split("\n").slice(3), [
      "  to enable rook-ceph and fit the Ceph pools to the nodes, set under addons in Pulumi.x.yaml (Ceph then keeps fewer copies of your data):",
      "    rook-ceph: true",
      "  and under addons.rook-ceph-cluster.settings:",
      "    blockPools: [{ name: ceph-block, copies: 2, default: true, reclaimPolicy: Delete }]",
    ]);
    pasteAnswers(folder, text);
    assert.deepEqual(problems(), []);
  });

  for (const workers of [1, 2]) {
    it(`give OpenBAO one server on ${workers} workers`, () => {
      pasteAnswers(folder, refusal({ ...storage, workers: { wk: { count: workers } }, addons: { openbao: true } }));
      assert.deepEqual(problems(), []);
      assert.deepEqual(readStackFiles(folder).clusters.x?.addons.openbao, { settings: { replicas: 1 } });
    });
  }

  it("offer each storage that needs no credentials, and none that would wipe a disk", () => {
    const offers = [...refusal({ addons: { seaweedfs: true } }).matchAll(/^ {2}to enable (\S+),/gm)];
    assert.deepEqual(
      offers.map(([, name]) => name),
      ["longhorn", "openebs"],
    );
  });

  it("leave no add-on of the catalogue without one that it needs", () => {
    const isMissing = ({ hint = "" }: Problem) => /^enable |, enable /.test(hint);
    const tried = catalogue().flatMap(({ name, settings, example }) => {
      const text = refusal({ ...storage, addons: { [name]: settings.safeParse({}).success || { settings: example } } });
      if (!problems().some(isMissing)) return [];
      pasteAnswers(folder, text);
      return [
        problems()
          .filter(isMissing)
          .map(({ message }) => message),
      ];
    });
    assert.ok(tried.length > 15);
    // Only the user knows the repository of Argo CD.
    const left = new Set(tried.flat());
    assert.deepEqual([...left], ["needs crd:argoproj.io, which no enabled add-on provides"]);
  });

  it("go to the downstream cluster that lacks the add-on", () => {
    const media = { id: 1, addons: { "trust-manager": true } };
    const text = refusal({ downstream: { clusters: { media } } });
    assert.deepEqual(pasteAnswers(folder, text), [
      "addons.sveltos: true",
      "downstream.clusters.media.addons.cert-manager: true",
    ]);
  });

  it("never replace the entry of an add-on whose settings are invalid", () => {
    const addons = { sveltos: { settings: { typo: 1 } } };
    assert.doesNotMatch(refusal({ addons, downstream: { clusters: { media: { id: 1 } } } }), /sveltos: true/);
  });
});
