import assert from "node:assert/strict";
import { registriesPatch } from "../../../../src/talos/config/common.ts";

describe("mirrors of registries", () => {
  const mirrorOf = (...endpoints: string[]) =>
    registriesPatch({ "docker.io": endpoints })?.machine?.registries?.mirrors?.["docker.io"];

  it("are used as they are", () => {
    const endpoints = ["http://mirror:5000", "https://mirror.example.net/v2"];
    assert.deepEqual(mirrorOf(...endpoints), { endpoints });
  });

  it("can be below the path of a registry, as in Harbor", () => {
    assert.deepEqual(mirrorOf("https://harbor.example.net/v2/docker-hub", "http://mirror:5000/"), {
      endpoints: ["https://harbor.example.net/v2/docker-hub", "http://mirror:5000/v2"],
      overridePath: true,
    });
  });
});
