import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listenOnLoopback } from "../../../src/lab/loopback.ts";
import { planKubectl } from "../../../src/setup/kubectl.ts";

const program = "#!/bin/sh\necho Client Version: v1.35.2\n";

describe("set-up of kubectl", () => {
  it("downloads the newest version of the stack files once, unless the PATH has one", async () => {
    const home = mkdtempSync(join(tmpdir(), "orrery-kubectl-"));
    let content = "damaged";
    const server = createServer(({ url }, response) => {
      if (!/^\/release\/v1\.35\.2\/bin\/\w+\/a..64\/kubectl/.test(url)) response.statusCode = 404;
      response.end(url.endsWith(".sha256") ? hash("sha256", program) : content);
    });
    const { url, close } = await listenOnLoopback(server);
    try {
      writeFileSync(join(home, "Pulumi.shared.yaml"), "a: { kubernetes: 1.35.2 }\nb: { kubernetes: 1.34.0 }");
      const env = { HOME: home, ORRERY_KUBECTL_MIRROR: url };
      const { folder, task } = await planKubectl(env, [home]);
      const run = () => task.run(() => {}, new AbortController().signal);
      await assert.rejects(run(), /has the checksum/);
      content = program;
      await run();
      assert.equal(readFileSync(join(folder, "kubectl"), "utf8"), program);
      assert.deepEqual(
        [await planKubectl(env, [home]), await planKubectl({ ...env, PATH: folder }, [home])],
        [{ folder }, {}],
      );

      writeFileSync(join(home, "Pulumi.shared.yaml"), "a: { kubernetes: 1.35.3 }");
      const next = await planKubectl(env, [home]);
      assert.match(await next.task.run(() => {}, new AbortController().signal), /so v1.35.2 is used/);
      assert.equal(next.folder, folder);
    } finally {
      close();
      rmSync(home, { recursive: true });
    }
  });
});
