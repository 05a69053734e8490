import assert from "node:assert/strict";
import { protectClaims } from "../../../../../../src/features/gitops/cli/render/live-guards.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { toolReplies } from "../../../../../support/guards.ts";

describe("claims that cannot be protected before a push", () => {
  const replies = toolReplies();
  const deployed = { ...deployedIn(StoredResources.none), kubeconfig: () => "kubeconfig" };
  const release = { name: "shop", namespace: "shop" };
  beforeEach(() => replies.set(/./, new Error("forbidden")));

  it("are an error in the stack's own cluster", async () => {
    await assert.rejects(protectClaims("x", [release], deployed), /cannot protect the claims.*forbidden/);
  });

  it("are a warning in a downstream cluster", async () => {
    const warnings = await protectClaims("x", [{ ...release, cluster: "media" }], deployed);
    assert.match(warnings.join(), /^the push does not protect the claims of media\/shop: ./);
  });
});
