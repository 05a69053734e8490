import assert from "node:assert/strict";
import type { Bag } from "../../../../src/addons/charts/chart-files.ts";
import { checkProviders } from "../../../../tools/charts/providers.ts";
import { planned } from "../../catalogue/planned.ts";

const entry = "cluster-api-operator";
const settings = { infrastructure: ["proxmox", "harvester"] };
const secretName = "webhook-server-cert";
const common = { "control-plane": "controller-manager" };

/** Returns the fields in which the releases of the two providers conflict. */
function release(name: string, container: Bag): Bag[] {
  const metadata = { name, namespace: `${name}-system` };
  const labels = { ...common, "cluster.x-k8s.io/provider": `infrastructure-${name}` };
  const spec = { containers: [{ name: "manager", ...container }], volumes: [{ secret: { secretName } }] };
  return [
    { kind: "Namespace", metadata: { name: metadata.namespace } },
    { kind: "Deployment", metadata, spec: { template: { metadata: { labels }, spec } } },
    { kind: "Certificate", metadata, spec: { secretName } },
    { kind: "Service", metadata, spec: { selector: name === "harvester" ? common : labels } },
  ];
}

async function problemsWith(change: Bag, container: Bag = { securityContext: { privileged: true } }) {
  const addon = planned("sol", entry, { settings }, { "cert-manager": true });
  const objects = addon.objects
    .filter(({ kind }) => kind === "InfrastructureProvider")
    .map((object) => ({ ...object, spec: { ...(object.spec as Bag), ...change } }));
  const sets = ["1.34.3", "1.35.0"].map((kubernetes) => ({ entry, from: "", clusters: [], kubernetes, objects }));
  const read = async (url: string) =>
    url.includes("harvester") ? release("harvester", container) : release("proxmox", {});
  const { name: namespace, podSecurity } = addon.namespace;
  return (await checkProviders({ entry, namespace, podSecurity }, sets, read)).problems;
}

describe("the check of the manifests that an operator downloads", () => {
  it("reports a refused pod, a shared Secret, and a Service with the pods of another provider", async () => {
    assert.deepEqual(await problemsWith({ patches: [] }), [
      "InfrastructureProvider harvester: Deployment harvester violates the pod security level baseline of its namespace: container manager is privileged",
      "Secret webhook-server-cert belongs to InfrastructureProvider proxmox and InfrastructureProvider harvester",
      "InfrastructureProvider harvester: Service harvester also selects the pods of Deployment proxmox",
    ]);
  });

  it("passes with the patches of the add-on", async () => {
    assert.deepEqual(await problemsWith({}), []);
  });

  it("reports a required variable, and a patch that no longer fits", async () => {
    assert.deepEqual(await problemsWith({}, { args: [`\${LEVEL:=0}`, `\${TOKEN}`] }), [
      `InfrastructureProvider harvester: the variable \${TOKEN} has no default`,
      "InfrastructureProvider harvester: a patch replaces /spec/template/spec/containers/0/securityContext/privileged, which Deployment harvester lacks",
    ]);
  });
});
