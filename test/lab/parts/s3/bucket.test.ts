import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer, rootCertificates } from "node:tls";
import { serveHttp } from "../../../../src/lab/loopback.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { World } from "../../../../src/lab/world/world.ts";
import { Bucket } from "../../../../src/operations/snapshots/bucket.ts";
import { certificate, key } from "../../../unit/proxmox/test-certificate.ts";
import { openBucketRig } from "./bucket-rig.ts";

describe("a bucket in the lab", () => {
  const world = new World(emptyWorld(), () => {});
  let folder: string;
  let rig: Awaited<ReturnType<typeof openBucketRig>>;
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-bucket-"));
    rig = await openBucketRig(world, folder);
  });
  after(() => {
    rig.close();
    rmSync(folder, { recursive: true });
  });

  it("lists objects and folders on several pages", async () => {
    const bucket = new Bucket(rig.access);
    for (let index = 0; index < 1001; index += 1) rig.files.write(`data/a/${index}`, "");
    await bucket.write("data/b & c/d/e", "text");
    assert.equal((await bucket.list("data/")).length, 1002);
    assert.deepEqual(await bucket.folders("data"), ["data/a", "data/b & c"]);
  });

  /** Runs `work` against a server that answers with these responses in turn, and then repeats the last. */
  async function answering(responses, work) {
    let requests = 0;
    const { url, close } = await serveHttp((_, response) => {
      const [status, body] = responses[Math.min(requests++, responses.length - 1)];
      response.writeHead(status).end(body);
    });
    await work(new Bucket({ ...rig.access, endpoint: url })).finally(close);
    return requests;
  }

  it("lists every key as the text that it is", async () => {
    const bucket = new Bucket({ ...rig.access, bucket: "keys" });
    const keys = ["007", "1e3", "0x1F", "true", " a ", " ", "&amp;lt;", "&nbsp;", `<a b="c">'d'`, "a\tb\r\nc", "é𝄞"];
    for (const key of keys) await bucket.write(key, "12");
    const listed = await bucket.list("");
    assert.deepEqual(listed.map(({ key }) => key).sort(), keys.sort());
    assert.deepEqual([...new Set(listed.map(({ bytes }) => bytes))], [2]);
  });

  it("lists a full page with many entities, in the format of Amazon S3", async () => {
    const entry = (index) =>
      `\n  <Contents><Key>${"&amp;&apos;&#34;".repeat(100)}${index}</Key><ETag>&quot;a&quot;</ETag><Size>1</Size></Contents>`;
    const entries = Array.from({ length: 1000 }, (_, index) => entry(index)).join("");
    const page = `<?xml version="1.0" encoding="UTF-8"?>\n<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${entries}\n</ListBucketResult>`;
    await answering([[200, page]], async (bucket) => {
      const listed = await bucket.list("");
      assert.deepEqual([listed.length, listed.at(-1).key], [1000, `${`&'"`.repeat(100)}999`]);
    });
  });

  for (const page of ["", "<!doctype html><p>Sign in <", "<ListBucketResult><Contents><Key>a</Key></Contents>"]) {
    it(`does not take "${page}" for a listing`, () =>
      answering([[200, page]], (bucket) => assert.rejects(bucket.list(""), /is not an S3 endpoint$/)));
  }

  it("reports a copy that fails with the status 200", () =>
    answering([[200, '  \n<?xml version="1.0"?>\n <Error><Code>InternalError</Code></Error>']], (bucket) =>
      assert.rejects(bucket.copy("a", "b"), /: InternalError$/),
    ));

  it("sends a request three times to a busy server, and reports its last answer", async () => {
    const slowDown = [503, "<Error><Code>SlowDown</Code></Error>"];
    const refused = (expected) => (bucket) => assert.rejects(bucket.read("a"), expected);
    assert.equal(await answering([[429, ""], [500, ""], slowDown], refused({ status: 503, code: "SlowDown" })), 3);
    assert.equal(await answering([[403, "<h1>Forbidden"]], refused(/: status 403$/)), 1);
  });

  it("does not take a failed request for a missing object", async () => {
    const bucket = new Bucket(rig.access);
    await bucket.write("key", "text");
    assert.equal(String(await bucket.read("key")), "text");
    await bucket.delete("key");
    assert.equal(await bucket.read("key"), undefined);
    world.faults.add({ provider: "s3", kind: "error", times: 3 });
    await assert.rejects(bucket.read("key"), { status: 503 });
  });

  it("repeats a request whose connection the server has closed", async () => {
    let requests = 0;
    const { url, close } = await serveHttp(({ socket }, response) => (requests++ ? response.end("a") : socket.end()));
    assert.equal(String(await new Bucket({ ...rig.access, endpoint: url }).read("key").finally(close)), "a");
  });

  it("trusts a private authority, and then no other", async () => {
    const server = createServer({ cert: certificate, key }, (socket) => {
      const plain = connect(Number(new URL(rig.access.endpoint).port), "127.0.0.1");
      socket
        .on("error", () => plain.destroy())
        .pipe(plain)
        .pipe(socket);
    });
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    const endpoint = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const trusting = (authority?: string) => new Bucket({ ...rig.access, endpoint, authority });
    const [bucket, file, content] = [trusting(certificate), join(folder, "file"), "large".repeat(500_000)];
    writeFileSync(file, content);
    await bucket.upload("private/a b", file);
    await bucket.copy("private/a b", "private/copy");
    await bucket.delete("private/a b");
    await bucket.download("private/copy", `${file}2`);
    assert.ok(readFileSync(`${file}2`, "utf8") === content);
    assert.equal(await bucket.read("private/a b"), undefined);
    for (const authority of [undefined, rootCertificates[0]])
      await assert.rejects(trusting(authority).list(""), /self-signed certificate; set backup.authority to/);
    server.close();
  });

  it("replaces any other endpoint", async () => {
    const { env } = process;
    const bucket = new Bucket({
      ...rig.access,
      endpoint: rig.access.endpoint.replace("http://127.0.0.1", "https://localhost"),
    });
    try {
      process.env = { ...env, ORRERY_LAB: "" };
      await assert.rejects(bucket.write("other", "text"), /the lab is not running$/);
      process.env.ORRERY_LAB_BUCKETS = rig.access.endpoint;
      await bucket.write("other", "text");
      assert.equal(String(rig.files.read("other")), "text");
    } finally {
      process.env = env;
    }
  });
});
