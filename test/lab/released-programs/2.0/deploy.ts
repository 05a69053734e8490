import { automation } from "@pulumi/pulumi";
import { preview, status } from "orrery/automation";

const [cluster = "luna", flag] = process.argv.slice(2);
const options = { suppressOutputs: true, onOutput: (text: string) => void process.stdout.write(text) };

// A cluster gets its versions from `shared`, so that stack goes first.
for (const stackName of ["shared", cluster]) {
  const stack = await automation.LocalWorkspace.createOrSelectStack({ stackName, workDir: "." });
  const { result, effects, refusals } = await preview(stack, options);
  if (result === "failed") throw new Error(refusals.join("\n"));
  if (flag !== "--yes") continue;

  if (effects.some(({ kind }) => kind === "data-loss")) throw new Error(`${stackName} would lose data`);
  if (result !== "unchanged") await stack.up(options);
  if (stackName === "shared") continue;

  const { ok, health } = await status(stack, { waitSeconds: 600 });
  console.log(`${stackName}: ${health?.text}`);
  if (!ok) process.exitCode = 1;
}
