/** Moves the scheduled backups forward: the shortest interval in a stack file is an hour. */
import type { RealCluster } from "./cluster.ts";
import { within } from "./wait.ts";

// biome-ignore lint/suspicious/noExplicitAny: Kubernetes objects
type Open = any;

/** Moves each schedule to the next minute, waits until its backup has succeeded, and moves it back. Returns the namespaces and kinds. */
export async function runScheduledJobs(cluster: RealCluster): Promise<string[]> {
  const get = async (...args: string[]) => JSON.parse(await cluster.kubectl("get", ...args, "--output=json"));
  const { items } = await get("cronjobs,replicationsources,scheduledbackups", "--all-namespaces");
  const due = Math.ceil((Date.now() + 10_000) / 60_000) * 60_000;
  const cron = `${new Date(due).getUTCMinutes()} ${new Date(due).getUTCHours()} * * *`;

  async function run({ kind, metadata: { namespace, name }, spec }: Open): Promise<string> {
    const target = [`--namespace=${namespace}`, kind, name];
    const set = (schedule: string) => {
      const patch = { spec: spec.trigger ? { trigger: { schedule } } : { schedule } };
      return cluster.kubectl("patch", ...target, "--type=merge", `--patch=${JSON.stringify(patch)}`);
    };
    async function lastSuccess(): Promise<string> {
      if (kind === "ScheduledBackup") {
        const selector = `--selector=cnpg.io/scheduled-backup=${name}`;
        const backups = await get(`--namespace=${namespace}`, "backups.postgresql.cnpg.io", selector);
        const completed = backups.items.filter(({ status }: Open) => status?.phase === "completed");
        return completed
          .map(({ status }: Open) => status.stoppedAt)
          .sort()
          .at(-1);
      }
      const { status = {} } = await get(...target);
      return status.lastSuccessfulTime ?? status.lastSyncTime;
    }
    await set(kind === "ScheduledBackup" ? `0 ${cron}` : cron);
    try {
      await within(420, async () =>
        Date.parse(await lastSuccess()) >= due ? [] : [`${target.join(" ")} has not succeeded`],
      );
    } finally {
      await set((spec.trigger ?? spec).schedule);
    }
    return `${namespace} ${kind}`;
  }

  return (await Promise.all<string>(items.map(run))).sort();
}
