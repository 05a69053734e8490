import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { type NamespaceHooks, namespaceHooks } from "../../../../src/operations/guards/live-namespaces.ts";
import { fakeKubectl, fileOf } from "../../../support/kubectl.ts";
import { runMocked } from "../../../support/mocks.ts";

describe("hooks that wait for old namespaces", () => {
  const kubectl = fakeKubectl();
  let created: unknown;

  /** Creates a `kubectl` that lists namespaces. */
  function knowing(namespaces: { name: string; deletionTimestamp?: string }[], wait: string | Error = ""): void {
    kubectl.respond = (command, args) => {
      if (command.startsWith("get ")) return JSON.stringify({ items: namespaces.map((metadata) => ({ metadata })) });
      if (command.startsWith("create ")) created = JSON.parse(fileOf("--filename", args));
      return command.startsWith("wait ") ? wait : "";
    };
  }
  const commands = () => kubectl.commands.map((command) => command.replace(/--filename .+\.json/, "--filename FILE"));

  async function hooks(): Promise<NamespaceHooks> {
    const program = () =>
      namespaceHooks("sol", {
        namespaces: new Map([["media", { level: "baseline" }]]),
        kubeconfig: pulumi.secret("kubeconfig"),
        alsoNeeded: (object) => (object === "player" ? "media" : undefined),
      });
    return (await runMocked(program, {}, "sol")).result;
  }
  const run = async (hook: pulumi.ResourceHook, newInputs: object) =>
    hook.callback({ newInputs } as unknown as pulumi.ResourceHookArgs);

  const list = "get namespaces --output json";
  const wait = "wait namespace media --for=delete --timeout=30s";
  const create = "create --filename FILE --field-manager=pulumi-kubernetes";
  const being = { name: "media", deletionTimestamp: "2025-01-01T00:00:00Z" };
  const namespace = { metadata: { name: "media" } };
  const secret = { metadata: { name: "token", namespace: "media" } };

  it("wait before the namespace is created, and send no more requests for objects in it", async () => {
    knowing([being]);
    const { namespace: before, inside } = await hooks();
    await run(before, namespace);
    await run(inside, secret);
    assert.deepEqual(commands(), [list, wait]);
  });

  for (const [what, inputs] of [
    ["an object", secret],
    ["a Helm release", { name: "player", namespace: "media" }],
    ["an object with which an engine installs a chart", { metadata: { name: "player", namespace: "argocd" } }],
  ] as const) {
    it(`create the namespace again before ${what}, if only the state still has it`, async () => {
      knowing([being]);
      const { inside } = await hooks();
      await Promise.all([run(inside, inputs), run(inside, secret)]);
      assert.deepEqual(commands(), [list, wait, create]);
      assert.deepEqual(created, {
        apiVersion: "v1",
        kind: "Namespace",
        metadata: { name: "media", labels: { level: "baseline" } },
      });
    });
  }

  it("do the same for one that no longer exists, and ignore others", async () => {
    knowing([{ name: "kube-system" }]);
    const { inside } = await hooks();
    await run(inside, { metadata: { name: "a", namespace: "kube-system" } });
    await run(inside, secret);
    assert.deepEqual(commands(), [list, create]);
  });

  it("explain what to check if the old namespace is not deleted", async () => {
    knowing([being], new Error("error: timed out waiting for the condition on namespaces/media"));
    const { namespace: before } = await hooks();
    await assert.rejects(run(before, namespace), {
      message:
        "cannot create namespace media: the old one is still being deleted after 600 seconds; its conditions show the remaining objects: kubectl get namespace media --output yaml",
    });
  });
});
