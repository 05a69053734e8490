/** Runs the real steps of the workflows, but only records the commands that they start. `STUB_<command>` is its exit code. */
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const words = process.argv.slice(2).filter((word) => word !== "--folder" && word !== ".");
const command = words[1] === "health" ? "health" : words[0];
if (command === "ci")
  process.exitCode = await (await import("../../src/cli/dispatch/dispatch.ts")).dispatch(process.argv.slice(2));
else {
  const failing = process.env.ORRERY_FAIL_ON_REFUSAL;
  appendFileSync(join(process.env.HOME, "calls"), `${words.join(" ")}${failing ? ` (${failing})` : ""}\n`);
  mkdirSync(".orrery/login", { recursive: true });
  if (command === "up" && words.at(-1) !== "shared") {
    mkdirSync(".orrery/snapshots", { recursive: true });
    writeFileSync(".orrery/snapshots/etcd.db.enc", "etcd");
  }
  const code = process.env[`STUB_${command}`] ?? "0";
  if (code === "never") {
    const timer = setInterval(() => {}, 1000);
    process.on("SIGTERM", () => {
      console.log("finished the current operations");
      clearInterval(timer);
    });
  } else process.exitCode = Number(code);
  console.log(`## result of ${command}`);
}
