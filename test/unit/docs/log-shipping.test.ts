import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { readStackFiles } from "../../../src/config/load.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { caseFolder } from "../program/plan/cases.ts";

const page = readFileSync(new URL("../../../docs/shared-services.md", import.meta.url), "utf8");
const recipe = /## Ship logs to Loki.*?```yaml\n(.*?)```/s.exec(page)?.[1] ?? assert.fail("the recipe is missing");

describe("the Loki recipe in docs/shared-services.md", () => {
  let folder = "";
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-logs-"));
    cpSync(caseFolder("private-charts"), folder, { recursive: true });
  });
  after(() => rmSync(folder, { recursive: true }));

  it("plans Alloy in a privileged namespace, with its values intact and no change to the nodes", () => {
    const path = join(folder, "Pulumi.x.yaml");
    const file = parse(readFileSync(path, "utf8"));
    Object.assign(file.config["orrery:cluster"], parse(recipe));
    writeFileSync(path, stringify(file));

    const alloy = planCluster("x", readStackFiles(folder)).addons.find(({ name }) => name === "alloy");
    assert.ok(alloy);
    assert.deepEqual(alloy.namespace, { name: "alloy", podSecurity: "privileged" });
    assert.deepEqual(alloy.values, parse(recipe).addons.alloy.values);
    assert.deepEqual(alloy.machine, []);
  });

  it("extracts the labels from the path of a pod's log", () => {
    const expression = /expression = "(.*)"/.exec(recipe)?.[1] ?? assert.fail();
    const match = new RegExp(expression.replaceAll("(?P<", "(?<")).exec("/var/log/pods/shop_web-0_9f1c-42/app/0.log");
    assert.deepEqual({ ...match?.groups }, { namespace: "shop", pod: "web-0", container: "app" });
  });
});
