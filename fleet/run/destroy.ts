import { setLabSecrets } from "../lab/random-secrets.ts";
import { projectSettings } from "../project/project-settings.ts";
import { settle } from "../resume/settle.ts";
import { removeTornSidecars } from "../resume/sidecars.ts";
import { resourcesOf } from "../state/format.ts";
import { removeClusterFiles } from "../summary/cluster-files.ts";
import type { Work } from "./work.ts";

export async function destroy(work: Work): Promise<void> {
  const { engine, folders, request, selection, stateFolder } = work.context;
  const opening = work.begin("opening");
  if (stateFolder) removeTornSidecars(stateFolder, String(projectSettings(folders.work).name), work.stack);
  const stack = await engine.open(work.stack);
  work.outcome.result = "absent";
  if (!stack) return;
  work.note(await settle(stack, opening, selection.files.shared.proxmox.endpoint));
  const resources = resourcesOf(await stack.state.read());
  if (resources.length === 0) return;
  // The program runs during a destroy and requires all secrets, including new ones.
  const plan = selection.plans[work.stack];
  if (request.lab && plan) await setLabSecrets(work.stack, folders, plan);
  work.touched = true;
  await stack.destroy(work.begin("destroying", resources.length));
  work.outcome.result = "destroyed";
  removeClusterFiles(folders, work.stack);
}
