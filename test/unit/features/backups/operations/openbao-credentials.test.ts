import assert from "node:assert/strict";
import { credentialsOf } from "../../../../../src/features/backups/operations/data/openbao/jobs.ts";

describe("the bucket's key for OpenBAO's backup job", () => {
  it("is stored as UTF-8", () => {
    const item = { kind: "openbao", namespace: "openbao", name: "openbao" };
    const [, { data }] = credentialsOf(item, { access: { accessKeyId: "schlüssel", secretAccessKey: "key€1" } });
    assert.deepEqual(data, { AWS_ACCESS_KEY_ID: "c2NobMO8c3NlbA==", AWS_SECRET_ACCESS_KEY: "a2V54oKsMQ==" });
  });
});
