import assert from "node:assert/strict";
import { minorOf, supportedTalos } from "../../../src/config/compatibility.ts";
import { provenTalos, talosHas, talosMinors } from "../../../src/config/talos-versions.ts";

describe("the versions of Talos", () => {
  it("have a behavior from its first version on, including pre-releases and forms", () => {
    const versions = ["v1.9.5", "v1.14", "v1.14.10", "v1.15", "1.15.0", "v1.15.0-rc.0", "v1.100.0"];
    assert.deepEqual(
      versions.filter((version) => talosHas(version, "etcdMembership")),
      versions.slice(3),
    );
  });

  it("include the one that init proposes, and have their own patches", () => {
    assert.ok(supportedTalos.includes(minorOf(provenTalos)));
    for (const [minor, { latestPatch }] of Object.entries(talosMinors)) assert.equal(minorOf(latestPatch), minor);
  });
});
