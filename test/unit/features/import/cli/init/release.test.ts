import assert from "node:assert/strict";
import { firstRelease } from "../../../../../../src/cli/init/templates.ts";
import { isCiliumTestedWith } from "../../../../../../src/config/compatibility.ts";
import { releaseOf } from "../../../../../../src/features/import/cli/init/release.ts";

const node = (name: string, image: object = {}, talos = "v1.12.4", kubernetes = "1.32.2") => ({
  name,
  talos,
  kubernetes,
  image: { platform: "metal", secureBoot: false, schematic: "abc", extensions: [], ...image },
});

describe("the release that `init` writes for a running cluster", () => {
  it("has the newest versions of the nodes, and a Cilium that supports them", () => {
    const { talos, kubernetes, cilium, gatewayApi } = releaseOf([node("a"), node("b", {}, "v1.12.10", "1.31.9")], []);
    assert.deepEqual([talos, kubernetes, gatewayApi], ["v1.12.10", "1.32.2", undefined]);
    assert.equal(isCiliumTestedWith(cilium, kubernetes), true);
    assert.equal(
      releaseOf([node("a", {}, firstRelease.talos, firstRelease.kubernetes)], []).cilium,
      firstRelease.cilium,
    );
  });

  it("only has the extensions that every node got from an Image Factory", () => {
    const [a, b] = [node("a", { extensions: ["x/gpu", "x/iscsi"] }), node("b", { extensions: ["x/iscsi"] })];
    assert.deepEqual(releaseOf([a, b], []).extensions, ["x/iscsi"]);
    assert.deepEqual(releaseOf([a, node("c", { extensions: ["x/iscsi"], schematic: undefined })], []).extensions, []);
  });

  it("takes the platform and Secure Boot from the VMs, because only bare metal can differ", () => {
    const [signed, plain] = [node("signed", { secureBoot: true }), node("plain")];
    const settings = (nodes, vms) => [releaseOf(nodes, vms).platform, releaseOf(nodes, vms).secureBoot];
    assert.deepEqual(settings([signed, plain], [signed]), ["metal", true]);
    assert.deepEqual(settings([signed, plain], []), [undefined, false]);
    assert.deepEqual(settings([signed], []), [undefined, true]);
    assert.throws(() => settings([signed, plain], [signed, plain]), /Secure Boot is on for signed, and off for plain/);
  });

  it("refuses versions that are too old, and allows a newer Talos", () => {
    assert.throws(() => releaseOf([node("a", {}, "v1.9.5")], []), /runs Talos v1\.9\.5, .* with your current tool/);
    assert.throws(() => releaseOf([node("a", {}, "v1.12.4", "1.28.1")], []), /runs Kubernetes 1\.28\.1, but/);
    assert.equal(releaseOf([node("a", {}, "v1.40.0", "1.60.0")], []).allowNewerTalos, true);
  });
});
