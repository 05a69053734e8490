import { release } from "node:os";
import { stripVTControlCharacters } from "node:util";
import manifest from "../../../package.json" with { type: "json" };
import { redactor } from "../../../src/config/redaction.ts";
import { writeAtomically } from "../../../src/util/write-atomically.ts";

export interface StepResult {
  name: string;
  result: "not run" | "running" | "passed" | "failed" | "interrupted";
  minutes?: number;
  output: string;
}

/** The report for an issue. It is saved after each step, so that a killed test also leaves one. */
export class Report {
  readonly file: string;
  readonly secrets: string[] = [];
  readonly facts: Record<string, string> = {
    Orrery: manifest.version,
    "Node.js": process.version,
    system: `${process.platform} ${release()} ${process.arch}`,
  };
  private readonly steps: StepResult[];
  /** Output of `orrery support`. @default no step has failed */
  bundle?: string;

  constructor(file: string, steps: string[]) {
    this.file = file;
    this.steps = steps.map((name) => ({ name, result: "not run", output: "" }));
  }

  get isPassed(): boolean {
    return this.steps.every(({ result }) => result === "passed");
  }

  begin(name: string): StepResult {
    const step = this.steps.find((each) => each.name === name) as StepResult;
    step.result = "running";
    return step;
  }

  table(): string {
    const row = ({ name, result, minutes }: StepResult) => `| ${name} | ${result} | ${minutes?.toFixed(1) ?? ""} |`;
    return ["| step | result | minutes |", "| --- | --- | --- |", ...this.steps.map(row)].join("\n");
  }

  save(): void {
    const parts = [
      Object.entries(this.facts)
        .map((fact) => fact.join(": "))
        .join("\n"),
      this.table(),
      ...this.steps.flatMap(({ name, output }) => (output ? `==> ${name} <==\n${output.trim()}` : [])),
      ...(this.bundle ? [this.bundle.trim()] : []),
    ];
    writeAtomically(this.file, `${redactor(this.secrets)(stripVTControlCharacters(parts.join("\n\n")))}\n`, 0o600);
  }
}
