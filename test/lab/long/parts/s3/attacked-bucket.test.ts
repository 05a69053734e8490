/** Types the commands of "The bucket was attacked" in docs/backups.md, with the real rclone and SeaweedFS. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { testTool } from "../../../../../tools/test-tools.ts";
import { commandsIn, sectionOf } from "../../../../support/page-commands.ts";
import { startS3 } from "../../../../support/s3.ts";
import { typeCommands } from "../../../support/follow-page.ts";

describe("a versioned bucket after an attack", () => {
  let folder: string;
  let s3: Awaited<ReturnType<typeof startS3>>;

  async function send(method: string, path: string, body?: string): Promise<string> {
    const response = await fetch(`${s3.endpoint}/${path}`, { method, body });
    assert.ok(response.ok, `${method} ${path}: ${response.status}`);
    return response.text();
  }

  async function contentOf(bucket: string): Promise<Record<string, string>> {
    const keys = (await send("GET", `${bucket}?list-type=2`)).match(/(?<=<Key>)[^<]+/g) ?? [];
    return Object.fromEntries(await Promise.all(keys.map(async (key) => [key, await send("GET", `${bucket}/${key}`)])));
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-attack-"));
    s3 = await startS3(join(folder, "s3"), "backups");
  });
  after(async () => {
    await s3?.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });

  it("is copied as it was before, and stays unchanged", async () => {
    await send(
      "PUT",
      "backups?versioning",
      "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
    );
    const earlier = {
      "etcd/luna/deleted": "snapshot",
      "recovery/site/overwritten": "states",
      "data/luna/kept": "files",
    };
    for (const key of [...Object.keys(earlier), "etcd/luna/expired"]) await send("PUT", `backups/${key}`, "outdated");
    await send("DELETE", "backups/etcd/luna/expired");
    // Versions are listed with whole seconds.
    await sleep(1100);
    for (const [key, body] of Object.entries(earlier)) await send("PUT", `backups/${key}`, body);
    await sleep(1100);
    const time = new Date().toISOString().replace(/\.\d+/, "");
    await sleep(1100);
    await send("DELETE", "backups/etcd/luna/deleted");
    for (const key of ["overwritten", "planted"]) await send("PUT", `backups/recovery/site/${key}`, "ransom");
    const attacked = await contentOf("backups");

    await send("PUT", "backups-restored");
    const commands = commandsIn(sectionOf("docs/recovery.md#the-bucket-was-attacked")).map((command) =>
      command
        .replace("https://s3.example.net", s3.endpoint)
        .replace(/<key ID>|<secret>/g, "test")
        .replace("2026-05-04T13:30:00Z", time),
    );
    await typeCommands(folder, [`export HOME=$PWD PATH='${dirname(testTool("rclone"))}':$PATH`, ...commands]);
    assert.deepEqual([await contentOf("backups-restored"), await contentOf("backups")], [earlier, attacked]);
  });
});
