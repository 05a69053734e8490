import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { decodeRecord, readRecords } from "../../../../src/operations/clients/helm-storage.ts";

describe("the reader of Helm's records", () => {
  const record = (version: number, content = Buffer.from("{}")) => ({
    metadata: { name: `sh.helm.release.v1.web.v${version}`, namespace: "apps", labels: { version: String(version) } },
    data: { release: btoa(content.toString("base64")) },
  });

  it("lets the API server select, sorts by revision, and skips other Secrets", async () => {
    const calls: string[] = [];
    const kubectl = async (...args: string[]) => {
      calls.push(args.join(" "));
      return JSON.stringify({ items: [record(1), record(10), record(9), { metadata: { name: "login", labels: {} } }] });
    };
    const query = { release: { name: "web", namespace: "apps" }, owner: "any", except: ["superseded"] };
    assert.deepEqual(await readRecords(kubectl, query), [record(10), record(9), record(1)]);
    assert.deepEqual(calls, [
      "get secrets --namespace apps --selector owner,name=web,status!=superseded --output json",
    ]);
  });

  it("decodes a record with or without compression, like Helm", () => {
    const json = Buffer.from('{"manifest":"ä"}');
    for (const content of [json, gzipSync(json)]) assert.deepEqual(decodeRecord(record(1, content)), { manifest: "ä" });
  });

  it("names a damaged record without quoting it", () => {
    assert.throws(() => decodeRecord(record(1, gzipSync('{"password":hunter2}'))), {
      message: "cannot decode Helm's record in the Secret apps/sh.helm.release.v1.web.v1",
    });
  });
});
