import { join } from "node:path";
import { extract } from "tar";
import { setClock } from "./set-clock.ts";
import { TestSite } from "./site.ts";

/** Events that interrupt a node or a downstream machine. */
const interruptions =
  /^(node\.(reboot|upgrade|reset|install|drain|delete)|vm\.(create|clone|start|delete|renew)|machine\.(create|delete)|etcd\.(bootstrap|leave)|volume\.delete|helm\.uninstall)$/;

/** Opens the stacks `shared` and `sol` of a release for the current suite, on the day on which they were stored. */
export function storedSite(commit: string) {
  const site = new TestSite([]);
  let restoreClock = () => {};
  let mark = 0;
  before(async () => {
    extract({ sync: true, file: join(import.meta.dirname, "../stored", `${commit}.tgz`), cwd: site.folder });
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
  const interrupted = () =>
    records().flatMap(({ kind, subject }) => (interruptions.test(kind) ? `${kind} ${subject}` : []));
  return { site, records, interrupted };
}
