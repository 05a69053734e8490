import assert from "node:assert/strict";
import {
  folderWarnings,
  machineWarnings,
  readFolderWarnings,
} from "../../../../../src/features/downstream/cli/downstream-warnings.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";

describe("warnings about downstream clusters after up", () => {
  const kubectl = fakeKubectl();

  it("say so if the Applications cannot be read, unless Argo CD is not installed", async () => {
    const warningsAfter = (error: string) => {
      kubectl.respond = () => new Error(error);
      return readFolderWarnings("sol", "kubeconfig", ["sol/cilium/values.yaml"]);
    };
    assert.deepEqual(await warningsAfter("forbidden"), [
      "cannot check whether Argo CD finds the files in the repository: forbidden",
    ]);
    assert.deepEqual(await warningsAfter(`the server doesn't have a resource type "applications"`), []);
  });

  it("report clusters without machines, and how to create them", () => {
    const downstream = [
      { name: "media", machines: { ready: 0, total: 0 } },
      { name: "dev", machines: { ready: 2, total: 3 } },
      { name: "lab", state: "unknown" },
    ];
    assert.deepEqual(machineWarnings("sol", downstream, "direct"), [
      "the downstream cluster media has no machines: see kubectl get clusters.cluster.x-k8s.io,events --namespace media",
    ]);
    assert.deepEqual(machineWarnings("sol", downstream, "git"), [
      "the downstream cluster media has no machines: run `npx orrery up sol --push`; if Git already has its files, see kubectl get clusters.cluster.x-k8s.io,events --namespace media",
    ]);
  });

  it("report charts that are not in the repository, but no other Applications", () => {
    const application = (name: string, path: string, message?: string) => ({
      metadata: { name },
      spec: { source: { path } },
      status: message === undefined ? {} : { conditions: [{ type: "ComparisonError", message }] },
    });
    const told = (path: string) => `Failed to load target state: ${path}: app path does not exist`;
    const paths = [
      "clusters/sol/downstream/cilium-objects/Chart.yaml",
      "clusters/sol/downstream/cert-manager-objects/Chart.yaml",
    ];
    const list = (...items: object[]) => JSON.stringify({ items });
    const ofCilium = "clusters/sol/downstream/cilium-objects";
    const cilium = application("media-cilium-objects", ofCilium, told(ofCilium));
    const certManager = application(
      "dev-cert-manager-objects",
      "clusters/sol/downstream/cert-manager-objects",
      "unable to resolve 'HEAD' to a commit SHA",
    );
    const others = [
      application("apps", "clusters/sol/apps", told("clusters/sol/apps")),
      application("dev-cilium-objects", ofCilium),
      { metadata: { name: "x" } },
    ];
    const push = "if they were not pushed yet, run `npx orrery up sol --push`";
    assert.deepEqual(folderWarnings("sol", list(...others), paths), []);
    assert.deepEqual(folderWarnings("sol", list(cilium, ...others), paths), [
      `Argo CD cannot read the files of media-cilium-objects from the repository (${told(ofCilium)}): ${push}`,
    ]);
    assert.deepEqual(folderWarnings("sol", list(cilium, certManager, ...others), paths), [
      `Argo CD cannot read the files of dev-cert-manager-objects, media-cilium-objects from the repository (${told(ofCilium)}): ${push}`,
    ]);
  });
});
