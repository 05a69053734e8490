import assert from "node:assert/strict";
import { join } from "node:path";
import { extractSync } from "tar";
import { messageOf } from "../../../src/model/message.ts";
import { answerDecisions } from "../../support/decisions.ts";
import { startVms, stopVms, withLab } from "./outside-pulumi.ts";
import { setClock } from "./set-clock.ts";
import { TestSite } from "./site.ts";

/** Events that interrupt a node or a downstream machine. */
const interruptions =
  /^(node\.(reboot|upgrade|reset|install|drain|delete)|vm\.(create|clone|start|delete|renew)|machine\.(create|delete)|etcd\.(bootstrap|leave)|volume\.delete|helm\.uninstall)$/;

/** Accepts the open decisions with the lines that a run prints, and repeats it. One such edit must be enough. */
class StoredSite extends TestSite {
  private isEdited = false;

  override async run(...args: Parameters<TestSite["run"]>): ReturnType<TestSite["run"]> {
    const first = super.run(...args);
    const output = await first.then(
      ({ stacks }) =>
        stacks
          .flatMap(({ refusals = [], failure }) => [
            ...refusals,
            ...(failure?.causes ?? []).map(({ message }) => message),
          ])
          .join("\n"),
      messageOf,
    );
    if (!/needs (a|\d+) decisions? before/.test(output)) return first;
    assert.ok(!this.isEdited, output);
    this.isEdited = true;
    answerDecisions(this.folder, output, "accept");
    return super.run(...args);
  }
}

/** Opens the stacks `shared` and `sol` of a release for the current suite, on the day on which they were stored. */
export function storedSite(commit: string) {
  const site = new StoredSite([]);
  let restoreClock = () => {};
  let mark = 0;
  before(async () => {
    extractSync({ file: join(import.meta.dirname, "../stored", `${commit}.tgz`), cwd: site.folder });
    const { manifest } = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/sol.json")).checkpoint.latest;
    restoreClock = setClock(Date.parse(manifest.time) + 3_600_000);
    // The controllers finish the downstream clusters.
    await site.pass(1800);
    mark = site.mark();
  });
  after(() => {
    restoreClock();
    site.remove();
  });
  const records = (kind?: string) => site.recordsSince(mark, kind);
  /** Position and number of the events with which the test itself has started VMs. */
  let own: [number, number] = [0, 0];
  const interrupted = () =>
    records()
      .flatMap(({ kind, subject }) => (interruptions.test(kind) ? `${kind} ${subject}` : []))
      .toSpliced(...own);
  /** Runs `work` while the downstream cluster `dev` is off and a worker of `sol` is down. */
  const duringOutage = async <T>(work: () => Promise<T>): Promise<T> => {
    const names = Object.values(site.world().parts.proxmox?.vms ?? {})
      .map(({ config }) => config.name)
      .filter((name) => name.startsWith("dev-") || name === "solwk03");
    await withLab(site, ({ env }) => stopVms(env, names));
    await site.pass(120);
    try {
      return await work();
    } finally {
      const earlier = interrupted().length;
      await withLab(site, ({ env }) => startVms(env, names));
      own = [earlier, interrupted().length - earlier];
      await site.pass(300);
    }
  };
  return { site, records, interrupted, duringOutage };
}
