import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { Talosctl } from "../../../src/operations/clients/talosctl.ts";
import { inTurn, mostAtOnce } from "../../../src/util/concurrency-limit.ts";
import { FakeTools, noResponse } from "./fake-tools.ts";

describe("requests on a busy workstation", () => {
  const node = { name: "solcp01", address: "10.0.0.11" };
  const short = { timeoutSeconds: 0.2 };
  let tools: FakeTools;
  beforeEach(() => {
    tools = new FakeTools();
  });
  afterEach(() => tools.close());
  const call = (line: string) => new Talosctl("v1.13.9", "talosconfig").call(node, line.split(" "), short);

  it("repeats a read once, and then names its command and node", async () => {
    tools.answer(node.address, "service kubelet", noResponse, "running", noResponse);
    assert.equal((await call("service kubelet")).stdout, "running");
    await assert.rejects(call("service kubelet"), {
      message: "talosctl service kubelet on solcp01 (10.0.0.11) did not respond within 0.2 seconds",
    });
    assert.equal(tools.calls(/service/).length, 4);
  });

  for (const line of ["reboot --wait=false", "service kubelet restart", "apply-config --mode auto --file x"]) {
    it(`does not repeat ${line}`, async () => {
      tools.answer(node.address, line, noResponse, "");
      await assert.rejects(call(line), /did not respond/);
    });
  }

  it("starts a limited number of programs together, and the next when one has ended", async () => {
    const ends: (() => void)[] = [];
    const start = () => new Promise<void>((resolve) => ends.push(resolve));
    const all = Array.from({ length: mostAtOnce + 2 }, () => inTurn(start));
    for (const started of [mostAtOnce, mostAtOnce + 1, mostAtOnce + 2]) {
      await setImmediate();
      assert.equal(ends.length, started);
      ends[started - mostAtOnce]?.();
    }
    for (const end of ends) end();
    await Promise.all(all);
  });
});
