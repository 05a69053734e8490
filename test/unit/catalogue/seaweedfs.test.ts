import assert from "node:assert/strict";
import { refused, storage } from "./planned.ts";

describe("seaweedfs", () => {
  it("refuses a bucket name that could be read as an option or a command", () => {
    for (const name of ["-force", "a b c", "a;bc", "ab"]) {
      const [problem = ""] = refused("sol", { ...storage, seaweedfs: { settings: { buckets: [{ name }] } } });
      assert.match(problem, /^addons.seaweedfs.settings.buckets\[0\].name/);
    }
  });

  it("can run next to minio, while buckets are copied", () => {
    assert.deepEqual(refused("sol", { ...storage, seaweedfs: true, minio: true }), []);
  });
});
