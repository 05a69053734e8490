import assert from "node:assert/strict";
import { stringify } from "yaml";
import { changedManifestsWarning } from "../../../../src/operations/configuration/changed-manifests.ts";

describe("the warning about an edited manifest", () => {
  const configuration = (contents: string) =>
    stringify({
      version: "v1alpha1",
      machine: { kubelet: { image: "ghcr.io/siderolabs/kubelet:v1.36.3" } },
      cluster: { inlineManifests: [{ name: "shop", contents }] },
    });
  const node = { name: "lunacp01", address: "", role: "controlplane" } as const;

  it("advises a command that prunes nothing", () => {
    const warning = changedManifestsWarning(node, configuration("a"), configuration("b"));
    assert.match(warning ?? "", /upgrade-k8s --to 1\.36\.3 --manifests-no-prune`/);
  });
});
