import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import {
  checkRemovedRouters,
  checkRouterLines,
  destroyedRoutersCheck,
} from "../../../../../src/features/router/guards/router-lines.ts";
import { planIn } from "../../../../../src/features/router/resources/router-record.ts";
import { routerScript } from "../../../../../src/features/router/resources/router-script.ts";
import { conflictCode } from "../../../../../src/features/router/resources/router-target.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import type { ToolResult } from "../../../../../src/util/run-tool.ts";
import { logged } from "../../../../support/logged.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { processOf, replaceTools } from "../../../../support/processes.ts";
import { earlierScript, routerConfig, routerState, scriptOf18 } from "../../../../support/routers.ts";
import { lines, table } from "../../../../support/tables.ts";

describe("the decisions about a router's lines", () => {
  let reply: (script: string) => Partial<ToolResult>;
  let sent: string[];
  let restore: () => void;
  beforeEach(() => {
    [reply, sent] = [() => ({}), []];
    restore = replaceTools((_program, _args, { cwd }) => {
      const script = readFileSync(join(String(cwd), "script"), "utf8");
      sent.push(script);
      return processOf({ code: 0, stdout: "", stderr: "", ...reply(script) });
    }, /^sh$/);
  });
  afterEach(() => restore());

  function vlan(id: number) {
    const vif = `interfaces ethernet eth1 vif ${id}`;
    return { own: [vif], need: [], prefer: [], notes: [], set: [`${vif} mtu '1500'`] };
  }

  /** Returns a cluster that only configures a router for its downstream clusters, or none. */
  function planOf(routerPlan?: object, router: string | null = "edge") {
    const downstream = routerPlan && { network: { router: router ?? undefined } };
    return {
      facts: { name: "x", nodes: [] },
      config: { network: { mode: "external" }, downstream, allowDataLoss: [] },
      shared: { proxmox: { hosts: {} }, routers: { edge: routerConfig } },
      downstream: routerPlan && { routerPlan },
    };
  }

  function stateOf(...steps: [name: string, script: string, host?: string][]): StoredResources {
    return StoredResources.of(
      steps.map(([name, script, host = routerConfig.host]) => {
        const [{ urn, type, outputs }] = routerState(script);
        const connection = { ...outputs.connection, host };
        return { urn: urn.replace("x-router", name), type, outputs: { ...outputs, connection } };
      }),
    );
  }

  async function checkLines(plan: object, config: Record<string, string> = { "orrery:routerKey": "key" }) {
    const { result } = await runMocked(() => {
      pulumi.runtime.setAllConfig(config);
      return checkRouterLines(plan, StoredResources.none).finally(() => pulumi.runtime.setAllConfig({}));
    });
    return lines(result);
  }

  function timeOut(): never {
    throw new Error("no answer in time");
  }

  const unchecked = "unknown: cannot check the router 10.0.0.1 for conflicts until `up` configures it";
  table(
    "before a change",
    (answer: typeof reply) => {
      reply = answer;
      return checkLines(planOf(vlan(60)));
    },
    [
      ["accept a router without a conflict", () => ({}), []],
      [
        "refuse a conflict",
        () => ({ code: conflictCode, stdout: "vif 60 is in use\n" }),
        ["refusal: cannot configure the router 10.0.0.1: vif 60 is in use"],
      ],
      ["take a timeout for no answer", timeOut, [`${unchecked}: no answer in time`]],
    ],
  );

  it("ask nothing without a key, or if no router is configured", async () => {
    assert.deepEqual(await checkLines(planOf(vlan(60)), {}), []);
    assert.deepEqual(await checkLines(planOf(vlan(60), null)), []);
    assert.deepEqual(await checkLines({ ...planOf(vlan(60)), downstream: undefined }), []);
    assert.deepEqual(sent, []);
  });

  it("do not take the unchanged router of downstream clusters for a removed one", async () => {
    const state = stateOf(["x-downstream-router", earlierScript(vlan(60))]);
    assert.deepEqual([await checkRemovedRouters(planOf(vlan(60)), state), sent], [[], []]);
  });

  it("stop a destroy with the script of 1.7 after a timeout, even if the router is given up", async () => {
    reply = timeOut;
    const problem = await destroyedRoutersCheck(routerState(earlierScript(vlan(50))), ["network.router"])();
    assert.match(problem, /cannot check whether it would delete other lines: no answer in time/);
  });

  it("warn of the lines that a removal or a destroy leaves, but not a replacement", async () => {
    reply = () => ({ stdout: "a line\n" });
    const state = stateOf(["x-downstream-router", routerScript(vlan(60))]);
    const warning = "warning: the router 10.0.0.1 keeps lines that differ from the plan:\na line";
    assert.deepEqual(lines(await checkRemovedRouters(planOf(), state)), [warning]);
    assert.deepEqual(await checkRemovedRouters(planOf(vlan(61)), state), []);
    assert.deepEqual(await logged(() => runMocked(destroyedRoutersCheck(state, []))), [warning]);
  });

  describe("before an outdated script removes a cluster", () => {
    const [outdated, current] = [scriptOf18(vlan(50)), routerScript(vlan(50))];
    const keeps = (...kept: string[]) => ({
      stdout: kept.map((line) => `stays, because lines that Orrery did not write depend on it: ${line}\n`).join(""),
    });

    table(
      "the refused lines",
      async ([ofCurrent, ofStored]: Partial<ToolResult>[]) => {
        reply = (script) => (script === current ? ofCurrent : ofStored);
        const findings = await checkRemovedRouters(planOf(), routerState(outdated));
        return findings.flatMap(({ kind, text }) => (kind === "refusal" ? text.match(/(?<=^ {2}).*/gm) : []));
      },
      [
        ["are those that only the current script keeps", [keeps("a", "b", "c"), keeps("b")], ["a", "c"]],
        ["are all needed ones if the stored script keeps none", [keeps("a", "b"), keeps()], ["a", "b"]],
        ["are none if both scripts keep them", [keeps("a"), keeps("a")], []],
        ["are none if nothing depends on a line", [keeps(), keeps()], []],
        ["do not come from other notes", [{ stdout: `changed: description '${keeps("a").stdout}` }, keeps()], []],
        ["do not come from a check that has failed", [{ ...keeps("a"), code: 1 }, keeps()], []],
      ],
    );

    for (const failing of [1, 2, 3]) {
      it(`report that an outdated script is unchecked if request ${failing} fails`, async () => {
        reply = () => (sent.length === failing ? { code: 255, stderr: "Connection timed out" } : keeps("a"));
        const findings = await checkRemovedRouters(planOf(), routerState(outdated));
        const unknown = findings.filter(({ kind }) => kind === "unknown");
        assert.match(unknown.map(({ text }) => text).join(), /cannot check .* other lines: Connection timed out/);
      });
    }

    it("ask no more than needed", async () => {
      await checkRemovedRouters(planOf(), routerState(current));
      assert.deepEqual(sent.splice(0), [current]);
      await checkRemovedRouters(planOf(), routerState(outdated));
      assert.deepEqual(sent, [outdated, current]);
    });

    for (const [run, check] of Object.entries({
      up: (state: StoredResources) => checkRemovedRouters(planOf(), state),
      destroy: (state: StoredResources) => destroyedRoutersCheck(state, [])(),
    })) {
      it(`count the lines that ${run} has removed before as gone, but only on the same router`, async () => {
        const elsewhere = routerScript(vlan(70));
        await check(stateOf(["a", routerScript(vlan(60))], ["b", elsewhere, "10.0.0.2"], ["c", outdated]));
        assert.deepEqual(planIn(sent.at(-1)).set, [...vlan(50).set, ...vlan(60).set]);
      });
    }
  });
});
