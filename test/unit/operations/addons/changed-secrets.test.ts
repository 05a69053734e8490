import assert from "node:assert/strict";
import type { ResourceHookArgs } from "@pulumi/pulumi";
import { restartUsers } from "../../../../src/operations/addons/changed-secrets.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";

describe("a changed secret of an add-on", () => {
  const kubectl = fakeKubectl();
  const metadata = { name: "external-dns-cloudflare", namespace: "external-dns" };
  const secret = (token: string) => ({ metadata, stringData: { "api-token": token } });
  const change = async (oldInputs: object, newInputs: object) => {
    await restartUsers({ oldInputs, newInputs } as unknown as ResourceHookArgs, "kubeconfig");
    return kubectl.commands.filter((command) => command.startsWith("patch")).map((command) => command.split(" --")[0]);
  };
  const workload = (name: string, pod: object) => ({ metadata: { name }, spec: { template: { spec: pod } } });

  beforeEach(() => {
    const env = [{ valueFrom: { secretKeyRef: { name: metadata.name, key: "api-token" } } }];
    const deployments = [
      workload("by-variable", { containers: [{ env }] }),
      workload("by-volume", { volumes: [{ secret: { secretName: metadata.name } }] }),
      workload("external-dns-pihole", { volumes: [{ secret: { secretName: "external-dns-pihole" } }] }),
    ];
    kubectl.respond = (command) => JSON.stringify({ items: command.startsWith("get deployments ") ? deployments : [] });
  });

  it("restarts the workloads that use it", async () => {
    assert.deepEqual(await change(secret("old"), secret("new")), [
      "patch deployments by-variable",
      "patch deployments by-volume",
    ]);
  });

  it("reports that they must be restarted if that fails, because the next `up` does not repeat it", async () => {
    kubectl.respond = () => new Error("connection refused");
    await assert.rejects(change(secret("old"), secret("new")), {
      message:
        "the Secret external-dns/external-dns-cloudflare has changed, but not all pods that use it have restarted; restart them with `kubectl rollout restart`: connection refused",
    });
  });

  it("restarts nothing if only its labels change", async () => {
    const labelled = { ...secret("old"), metadata: { ...metadata, labels: { a: "b" } } };
    assert.deepEqual(await change(secret("old"), labelled), []);
  });
});
