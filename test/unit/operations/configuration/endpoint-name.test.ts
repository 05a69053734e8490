import assert from "node:assert/strict";
import { stringify } from "yaml";
import { endpointNameProblem } from "../../../../src/operations/configuration/endpoint-name.ts";

const node = { name: "one", role: "controlplane", address: "10.0.0.11" } as const;
const cluster = { controlPlane: { endpoint: "https://k8s.example.net:6443" } };
const withLink = (link: object) => stringify({ machine: { network: { interfaces: [link] } }, cluster });
const record =
  (...hosts: number[]) =>
  async () =>
    hosts.map((host) => `10.0.0.${host}`);

describe("the name of the endpoint", () => {
  const plain = withLink({});
  const forms = {
    "a link": (ip: string) => withLink({ vip: { ip } }),
    "a VLAN": (ip: string) => withLink({ vlans: [{ vip: { ip } }] }),
    "a document": (name: string) => `${plain}---\n${stringify({ kind: "Layer2VIPConfig", name })}`,
  };

  for (const [form, withVip] of Object.entries(forms)) {
    it(`must follow the VIP of ${form}`, async () => {
      const problem = async (next: string, ...hosts: number[]) =>
        (await endpointNameProblem(node, withVip("10.0.0.10"), next, record(...hosts))) ?? "";
      assert.match(await problem(withVip("10.0.0.9"), 10), /resolves to 10.0.0.10.*add 10.0.0.9 to its DNS record/);
      assert.match(await problem(plain, 10), /point its DNS record to the control plane nodes/);
      assert.equal(await problem(withVip("10.0.0.9"), 9, 10), "");
      assert.equal(await problem(withVip("10.0.0.10"), 10), "");
      assert.equal(await problem(plain, 11), "");
    });
  }

  it("must follow a control plane that it names", async () => {
    const moving = { ...node, nextAddress: "10.0.0.51" };
    assert.match((await endpointNameProblem(moving, plain, plain, record(11))) ?? "", /add 10.0.0.51/);
    assert.equal(await endpointNameProblem(moving, plain, plain, record(11, 51)), undefined);
    const failing = () => Promise.reject(new Error("EAI_AGAIN"));
    await assert.rejects(endpointNameProblem(moving, plain, plain, failing), /cannot check .*EAI_AGAIN/);
  });
});
