import { resolve } from "node:path";
import { checkStackFiles } from "../../../src/config/load.ts";
import { ConfigError } from "../../../src/config/problems.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";

const folder = resolve(import.meta.dirname, "../../..");

// Users can change these files, so no other test uses them.
describe("the stack files of this folder", () => {
  const { shared, clusters, problems } = checkStackFiles(folder);

  it("have no problems", () => {
    if (problems.length > 0) throw new ConfigError(problems);
  });

  for (const stack of Object.keys(clusters)) {
    it(`have a plan for ${stack}`, () => {
      if (shared) planCluster(stack, { shared, clusters });
    });
  }
});
