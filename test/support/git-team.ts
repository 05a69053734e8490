/** Clones of one site, and the record of its deployment, without an engine. */
import assert from "node:assert/strict";
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Checkout } from "../../src/model/checkout.ts";
import { compareCheckout } from "../../src/program/guards/checkout/older-checkout.ts";
import { writeAtomically } from "../../src/util/write-atomically.ts";
import { git } from "./dated-git.ts";

/** Each pool has its own lines, so that Git merges the changes of different pools. */
export const pools = ["a", "b", "c"] as const;

const stackFile = `config:
  orrery:cluster:
    id: 50
    release: stable
    machine: { patches: [{ file: patch.yaml }] }
    addons: { own: true, web: { chart: { path: chart } } }
    workers:
${pools.map((pool) => `      ${pool}:\n        count: 1\n        cores: 4\n`).join("")}`;

export class GitTeam {
  readonly root = mkdtempSync(join(tmpdir(), "orrery-team-"));
  stack = "x";
  stored?: Checkout;
  /** Variables of the following runs. */
  env: NodeJS.ProcessEnv = {};
  /** Current clone. */
  name = "first";
  /** Path of the site in each clone. */
  folder: string;

  /** Creates the clones `first` and `second` of the repository `origin`, or copies those of another team. */
  constructor(from: string | GitTeam) {
    this.folder = typeof from === "string" ? from : from.folder;
    if (typeof from !== "string") {
      cpSync(from.root, this.root, { recursive: true });
      return;
    }
    this.write("Pulumi.x.yaml", stackFile);
    this.write("Pulumi.shared.yaml", "config: { orrery:shared: {} }\n");
    this.write("patch.yaml", "machine: {}\n");
    this.write("chart/Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n");
    this.write("chart/templates/old.yaml", "");
    this.write("addons/own.ts", 'import "./_helper.ts";\n');
    this.write("addons/_helper.ts", "");
    for (const line of ["init --template= -b main first", "init --template= -b main --bare origin"])
      git(this.root, line);
    for (const line of ["add --all", "commit -m first", "remote add origin ../origin", "push -u origin main"])
      this.git(line);
    cpSync(join(this.root, "first"), join(this.root, "second"), { recursive: true });
  }

  get site(): string {
    return join(this.root, this.name, this.folder);
  }

  git(line: string): string {
    return git(join(this.root, this.name), `-c maintenance.auto=false ${line}`);
  }

  read(file: string): string {
    return readFileSync(join(this.site, file), "utf8");
  }

  write(file: string, text: string): void {
    writeAtomically(join(this.site, file), text);
  }

  /** Returns `allowed`, `warned`, `overridden` or `refused`. Stores the checkout unless it is refused. */
  async up(): Promise<string> {
    const { own, verdicts, warnings } = await compareCheckout(this.stack, this.site, this.stored, { env: this.env });
    assert.ok(own.content?.files && !/cannot read/.test(warnings.join()), warnings.join());
    const result =
      verdicts.find(({ kind }) => kind !== "allowed")?.kind ?? (warnings.length > 0 ? "warned" : "allowed");
    if (result !== "refused") this.stored = JSON.parse(JSON.stringify(own));
    return result;
  }

  /**
   * Plays steps with semicolons between them. `first` and `second` select a clone, and `fresh` creates one. `a=2` resizes
   * a pool, `edit <file>` writes a file, `save` commits everything, and `up` must pass. Other steps are commands of Git.
   */
  async play(steps: string): Promise<void> {
    for (const step of steps.split("; ")) {
      const [verb = "", value = ""] = step.split(/[ =]/);
      if (verb === "first" || verb === "second") this.name = verb;
      else if (verb === "fresh") {
        git(this.root, `${step.replace(verb, "clone --template=")} file://${this.root}/origin fresh`);
        this.name = verb;
      } else if (verb.length === 1) {
        const count = new RegExp(`(?<= ${verb}:\\s+count: )\\d+`);
        this.write("Pulumi.x.yaml", this.read("Pulumi.x.yaml").replace(count, value));
      } else if (verb === "edit") this.append(value, "# a note\n");
      else if (verb === "save") for (const line of ["add --all", "commit --allow-empty -m change"]) this.git(line);
      else if (verb === "up") assert.notEqual(await this.up(), "refused", steps);
      else this.git(step);
    }
  }

  append(file: string, text: string): void {
    appendFileSync(join(this.site, file), text);
  }

  remove(): void {
    rmSync(this.root, { recursive: true });
  }
}
