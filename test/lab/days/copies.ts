/** Days on which a second machine has a copy of the state and the stack files, which becomes outdated. */
import * as fc from "fast-check";
import { all, maybe, one } from "./sequences.ts";
import { type Command, changes, edits, faulty, kills, type Step, up } from "./steps.ts";

export const olderCopy = /is an older copy/;

/** Commands that an older copy may run. */
const harmless: Command[] = [{ run: "pulumi refresh" }, { run: "orrery drift" }];

const refused: Command[] = [
  { run: "pulumi up" },
  { run: "pulumi up", refresh: true },
  { run: "pulumi destroy --run-program" },
  { run: "orrery up" },
  { run: "orrery up", refresh: true },
  { run: "orrery replace", node: "lunawk01" },
  { run: "orrery reboot", node: "lunacp02" },
  { run: "orrery maintain", host: "pve01" },
  { run: "orrery rotate" },
  { run: "orrery destroy" },
];

export function isHarmless({ run }: Command): boolean {
  return harmless.some((each) => each.run === run);
}

const onCopy = (commands: Command[]) => one<Step>(...commands.map((command) => ({ onCopy: command })));

const deployment: fc.Arbitrary<Step[]> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.tuple(
      edits(changes),
      fc.record({ run: up, killedAfter: kills, fault: faulty }, { requiredKeys: ["run"] }),
    ),
  },
  { weight: 1, arbitrary: one<Step>({ run: "orrery replace", node: "lunawk02" }, { run: "orrery rotate" }) },
);

export const copyDays: fc.Arbitrary<Step[]> = all<Step>(
  one<Step>({ copy: "the state" }),
  deployment,
  maybe(onCopy(harmless)),
  onCopy(refused),
  maybe(onCopy(refused)),
);
