import assert from "node:assert/strict";
import {
  emptySchematic,
  runsSystem,
  versionsIn,
  withRunningKubernetes,
} from "../../../../src/operations/observed/configured-versions.ts";

describe("versions of a node", () => {
  const schematic = "a".repeat(64);
  const digest = `@sha256:${"b".repeat(64)}`;
  const factory = (talos: string, id = schematic) => `factory.talos.dev/nocloud-installer/${id}:${talos}`;
  const plain = factory("v1.12.0", emptySchematic);
  const own = (talos: string, id = "a1b2c3d4e5f6") => `registry.example.net/talos/installer:${talos}-${id}`;
  const configuration = (installer: string) => `machine:
  install: {image: "${installer}"}
  kubelet: {image: "ghcr.io/siderolabs/kubelet:v1.32.10"}
cluster:
  apiServer: {image: "registry.k8s.io/kube-apiserver:v1.32.9"}
---
kind: HostnameConfig
`;

  it("are read from its configuration", () => {
    const installer = `${factory("v1.12.0")}${digest}`;
    assert.deepEqual(versionsIn(configuration(installer)), {
      installer,
      schematic,
      kubernetes: "1.32.9",
      kubelet: "1.32.10",
    });
  });

  const cases: [
    what: string,
    installer: string,
    talos: string,
    runs: string | undefined,
    wanted: string,
    same: boolean,
  ][] = [
    ["the same image with a digest", factory("v1.12.0"), "v1.12.0", schematic, factory("v1.12.0") + digest, true],
    ["an older version", factory("v1.12.0"), "v1.11.5", schematic, factory("v1.12.0"), false],
    ["another schematic", factory("v1.12.0"), "v1.12.0", "c".repeat(64), factory("v1.12.0"), false],
    ["Talos' own image, and the factory's plain one with a digest", plain, "v1.12.0", undefined, plain + digest, true],
    ["an own image", own("v1.12.0"), "v1.12.0", undefined, own("v1.12.0"), true],
    ["an own image with other extensions", own("v1.12.0", "0"), "v1.12.0", undefined, own("v1.12.0"), false],
    ["an own image that an interrupted upgrade installed", own("v1.11.5"), "v1.12.0", undefined, own("v1.12.0"), true],
    ["a user's image with another tag", "r.net/i:r1", "v1.12.0", undefined, "r.net/i:r2", false],
    ["a user's image whose tag has no v", "r.net/i:1.12.0-r1", "v1.12.0", undefined, "r.net/i:1.12.0-r2", false],
    ["a user's image that gets a digest", "r.net/i:r1", "v1.12.0", undefined, `r.net/i:r1${digest}`, true],
    ["a user's image with another digest", `r.net/i${digest}`, "v1.12.0", undefined, `r.net/i@sha256:0`, false],
  ];
  for (const [what, installer, talos, runs, wanted, same] of cases) {
    it(`${same ? "fit" : "do not fit"}: ${what}`, () => {
      const running = { ...versionsIn(configuration(installer)), talos, schematic: runs };
      assert.equal(runsSystem(running, "v1.12.0", versionsIn(configuration(wanted))), same);
    });
  }
});

describe("a configuration with another Kubernetes version", () => {
  it("keeps the images of static pods and manifests with similar names", () => {
    const images = (version: string) =>
      `registry.k8s.io/kube-apiserver:v${version} ghcr.io/siderolabs/kubelet:v${version} ghcr.io/kube-vip/kube-vip:v0.9.2`;
    assert.equal(withRunningKubernetes(images("1.34.3"), "v1.13.9", "1.34.2"), images("1.34.2"));
  });
});
