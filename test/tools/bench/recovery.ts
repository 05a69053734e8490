import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { parseDocument } from "yaml";
import { loseEverything } from "../../lab/support/recovery-site.ts";
import { measureRun } from "./measured-run.ts";
import { writeScenario } from "./scenario.ts";

/** Durations of the whole commands, while the lab's machines take their real time. */
export interface RecoveryTime {
  nodes: number;
  upMs: number;
  recoverMs: number;
}

/** Deploys a cluster with a database, deletes all except its bucket, and recovers it. */
export async function measureRecovery(folder: string, nodes = 6): Promise<RecoveryTime> {
  const scenario = writeScenario(folder, 1, nodes);
  const [stack = ""] = scenario.stacks;
  const set = (name: string, path: string, value: unknown) => {
    const file = join(folder, `Pulumi.${name}.yaml`);
    const content = parseDocument(readFileSync(file, "utf8"));
    content.setIn(["config", name === stack ? "orrery:cluster" : "orrery:shared", ...path.split(".")], value);
    writeFileSync(file, String(content));
  };
  const key = await generateX25519Identity();
  const publicKey = await identityToRecipient(key);
  set("shared", "backup", { endpoint: "https://s3.example.net", bucket: "backups", accessKeyId: "orrery", publicKey });
  set(stack, "domain", "example.net");
  set(stack, "addons.openebs", { settings: { defaultClass: true } });
  for (const addon of ["cloudnative-pg", "powerdns"]) set(stack, `addons.${addon}`, true);

  const env = { ORRERY_LAB_SPEED: "1", ORRERY_BACKUP_KEY: key };
  const up = await measureRun(scenario, "up", [], env);
  await measureRun(scenario, "backup", [stack]);
  await loseEverything(scenario);
  const recovery = await measureRun(scenario, "recover", [], env);
  if (!JSON.stringify(recovery.outcome).includes('"restored":[{')) throw new Error("recover has restored no data");
  return { nodes, upMs: up.wallMs, recoverMs: recovery.wallMs };
}
