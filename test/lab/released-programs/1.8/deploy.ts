import { automation } from "@pulumi/pulumi";

const [stackName = "luna", flag] = process.argv.slice(2);
// `exec --lab` sets this variable to the lab's copy of the site.
const workDir = process.env.ORRERY_LAB_WORK ?? ".";
const stack = await automation.LocalWorkspace.selectStack({ stackName, workDir });
const options = { suppressOutputs: true, onOutput: (text: string) => void process.stdout.write(text) };

await stack.preview(options);
if (flag === "--yes") {
  // Throws if a guard refuses.
  const { outputs } = await stack.up(options);
  if (outputs.endpoint) console.log(`Kubernetes API: ${outputs.endpoint.value}`);
}
