/**
 * Plays random histories of two clones against the guard. The model has no files and no commits: each edit is an event,
 * and a clone knows the events that it has made or pulled. `ORRERY_HISTORY_SEED` and `ORRERY_HISTORY_RUNS` select other histories.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { GitTeam } from "../../../../support/git-team.ts";

type Name = "first" | "second";

/** Each clone resizes its own pool of the same file, so no merge has a conflict. */
const poolOf = { first: "a", second: "c" };
const otherOf = { first: "second", second: "first" } as const;

interface Edit {
  size: number;
  /** Whether a commit has it. An edit loses that if it is overwritten before a commit, amended or squashed away. */
  isKept: boolean;
}

class Model {
  readonly edits: Record<Name, Edit[]> = { first: [{ size: 1, isKept: true }], second: [{ size: 1, isKept: true }] };
  /** Index of each clone's last edit on the server, in the other clone, and in the cluster. */
  readonly pushed = { first: 0, second: 0 };
  readonly pulled = { first: 0, second: 0 };
  readonly deployed = { first: 0, second: 0 };
  deployer?: Name;

  last(name: Name): number {
    return this.edits[name].length - 1;
  }

  /** Returns undefined if both answers are right, because the edits that a clone lacks are lost or have no effect. */
  isHarmful(name: Name): boolean | undefined {
    const other = otherOf[name];
    const [has, runs] = [this.pulled[other], this.deployed[other]];
    if (has < runs) return this.edits[other][has].size !== this.edits[other][runs].size || undefined;
    return has === runs || this.edits[other][runs].isKept || this.deployer === name ? false : undefined;
  }
}

const actions = ["edit", "edit", "revert", "commit", "squash", "merge", "rebase", "push", "push", "up", "up", "up"];
const step = fc.tuple(fc.constantFrom<Name>("first", "second"), fc.constantFrom(...actions));

async function play(team: GitTeam, steps: [Name, string][], seen: Set<boolean>): Promise<void> {
  const model = new Model();
  for (const [index, [name, action]] of steps.entries()) {
    team.name = name;
    const [other, edits] = [otherOf[name], model.edits[name]];
    if (action === "edit" || action === "revert") {
      const size = action === "edit" ? index + 2 : (edits.at(-2)?.size ?? 1);
      edits.push({ size, isKept: false });
      await team.play(`${poolOf[name]}=${size}`);
    } else if (action === "up") {
      const isHarmful = model.isHarmful(name);
      const isRefused = (await team.up()) === "refused";
      if (isHarmful !== undefined) {
        assert.equal(isRefused, isHarmful, steps.slice(0, index + 1).join("; "));
        seen.add(isHarmful);
      }
      if (isRefused) continue;
      Object.assign(model.deployed, { [name]: model.last(name), [other]: model.pulled[other] });
      model.deployer = name;
    } else {
      if (action === "squash") {
        team.git("reset --soft origin/main");
        for (const edit of edits.slice(model.pushed[name] + 1)) edit.isKept = false;
      }
      team.git("commit -a --allow-empty -m change");
      edits[model.last(name)].isKept = true;
      if (action === "commit" || action === "squash") continue;
      team.git(action === "merge" ? "pull --no-rebase --no-edit" : "pull --rebase");
      model.pulled[other] = model.pushed[other];
      if (action !== "push") continue;
      team.git("push");
      model.pushed[name] = model.last(name);
    }
  }
}

describe("random Git histories of two clones", function () {
  this.timeout(0);

  it("are refused if they undo the other clone's edits, and pass if they have them", async () => {
    const options = {
      seed: Number(process.env.ORRERY_HISTORY_SEED ?? 1),
      numRuns: Number(process.env.ORRERY_HISTORY_RUNS ?? 2),
    };
    const seen = new Set<boolean>();
    for (const steps of await fc.sample(fc.array(fc.noBias(step), { minLength: 30, maxLength: 30 }), options)) {
      const team = new GitTeam("");
      await play(team, steps, seen).finally(() => team.remove());
    }
    assert.equal(seen.size, 2);
  });
});
