import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { planDownstreamCluster } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { requireOneForm } from "../../../../../src/lab/kubernetes/cluster-api/talos-machines.ts";
import { runTalosctlNow } from "../../../../../src/lab/talos/real-talosctl.ts";
import { exampleCluster } from "../../../../unit/features/downstream/resources/example.ts";

describe("downstream machines with Talos 1.14, and a provider that obeys the requested form", () => {
  const talos = "v1.14.1";
  const folder = mkdtempSync(join(tmpdir(), "orrery-form-"));
  const talosctl = (line: string, ...args: string[]) =>
    runTalosctlNow(talos, [...line.split(" "), ...args], folder, folder);
  before(() => void talosctl("gen secrets --talos-version v1.6"));
  after(() => rmSync(folder, { recursive: true }));

  function checksOf(keptForms: string[]): (() => unknown)[] {
    const cluster = exampleCluster("media", {}, { talos, kubernetes: "1.35.12" });
    const objects = planDownstreamCluster({ ...cluster, keptForms })
      .steps.flat()
      .filter(({ kind }) => kind.startsWith("Talos"));
    assert.equal(objects.length, 2);
    return objects.flatMap(({ spec }) => {
      const config = spec.controlPlaneConfig?.controlplane ?? spec.template.spec;
      const validate = () => {
        const flags = `--with-secrets secrets.yaml --talos-version ${config.talosVersion} -t ${config.generateType}`;
        const patches = config.strategicPatches.flatMap((text: string) => ["--config-patch", text]);
        talosctl(`gen config media https://192.0.2.1:6443 ${flags} --force -o machine.yaml`, ...patches);
        talosctl("validate -m cloud -c machine.yaml");
      };
      return [validate, () => requireOneForm({ all: () => [{ spec: { version: "v0.6.13" } }] }, config)];
    });
  }

  it("are valid for talosctl and for the lab", () => {
    for (const check of checksOf([])) check();
  });

  it("are refused by both with the request of Orrery 1.3", () => {
    for (const check of checksOf([talos])) assert.throws(check, /v1alpha1|older form/);
  });
});
