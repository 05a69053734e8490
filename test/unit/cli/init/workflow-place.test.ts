import assert from "node:assert/strict";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { workflowPlace } from "../../../../src/cli/init/workflow-place.ts";
import { githubWorkflows } from "../../../../src/cli/init/workflows.ts";
import { git } from "../../../support/dated-git.ts";
import { userSettings } from "../../../support/user-settings.ts";

describe("the workflows of a site in a subfolder", () => {
  const user = userSettings();
  const at = (path: string): string => join(user.folder, "top", path);

  async function init(folder: string): Promise<Record<string, string>> {
    const files = githubWorkflows(undefined, await workflowPlace(at(folder)));
    for (const [name, text] of Object.entries({ ...files, [`${folder}/Pulumi.yaml`]: "" }))
      user.write(`top/${name}`, text);
    return files;
  }

  beforeEach(() => git(user.folder, "init -b main top"));

  it("share no file, environment, concurrency group or comment with other sites", async () => {
    const folders = ["a", "a/b", "a-b", ""];
    const sites = [];
    for (const folder of folders) sites.push(await init(folder));
    const names = sites.flatMap((files) => [
      ...Object.keys(files),
      ...new Set(
        Object.values(files)
          .join("")
          .match(/(^name|environment|concurrency|group): .+|--comment .+/gm),
      ),
    ]);
    assert.deepEqual([...new Set(names)], names);
    for (const [index, folder] of folders.entries()) assert.deepEqual(await init(folder), sites[index]);
  });

  it("get no second set if the user has moved and adapted them", async () => {
    user.write("top/Pulumi.yaml", "");
    user.write("top/.github/workflows/orrery-deploy.yml", "defaults:\n  run:\n    working-directory: ./infra/\n");
    assert.equal((await workflowPlace(at("infra"))).suffix, "");
    assert.equal((await workflowPlace(at("other"))).suffix, "-other");
  });

  it("find the repository through a link, and the command of an npm workspace", async () => {
    user.write("top/node_modules/.bin/orrery", "");
    mkdirSync(at("infra"));
    symlinkSync(at("infra"), join(user.folder, "link"));
    const { folder, program } = await workflowPlace(join(user.folder, "link"));
    assert.deepEqual([folder, program], ["infra", "../node_modules/.bin/orrery"]);
  });

  it("stay in a site that the repository ignores, or that only lies in a home folder", async () => {
    user.write("top/.gitignore", "ignored/\n");
    assert.equal((await workflowPlace(at("ignored"))).root, at("ignored"));
    user.set({ HOME: at("") });
    assert.equal((await workflowPlace(at("site"))).root, at("site"));
  });

  it("are refused for a folder whose name would be expanded", () => assert.rejects(init("a$b"), /rename it/));
});
