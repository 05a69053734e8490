import assert from "node:assert/strict";
import { examine } from "../../../src/cli/doctor/examine.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { TestSite } from "../support/site.ts";

describe("before the first up in the lab", () => {
  const site = new TestSite();
  const findings = async () =>
    (await examine({ stacks: [], lab: true, folder: site.folder })).flatMap(({ name, findings }) =>
      findings.map(({ message }) => `${name}: ${message}`),
    );
  after(() => site.remove());

  it("the doctor finds a host that is offline and a used VM ID, and nothing else", async () => {
    assert.deepEqual(await findings(), []);
    const changes = { offlineHosts: ["pve03"], containers: { 102011: { host: "pve01", name: "dns" } } };
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, changes));
    const [host, id, ...others] = await findings();
    assert.equal(host, "hosts: host pve03 is not online");
    assert.match(id ?? "", /^VM IDs: .*the VM ID of lunacp01 is used by the container "dns" on host pve01/);
    assert.deepEqual(others, []);
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts: [], containers: {} }));
  });

  it("the API token can be a secret of the stack, and an ignored key gets a warning", async () => {
    await site.succeed("up shared");
    const token = site.world().parts.proxmox?.apiToken ?? assert.fail();
    const run = async (secret: string) => {
      const prepare = [
        ["config", "set", "--secret", "proxmoxve:apiToken", secret, "--stack", "shared"],
        ["config", "set", "proxmoxve:minTls", "1.2", "--stack", "shared"],
      ];
      const env = () => ({ PROXMOX_VE_API_TOKEN: undefined });
      return pulumiCli(site, ["up", "--stack", "shared", "--skip-preview"], { env, prepare });
    };
    assert.match((await run(`${token}0`)).output, /invalid token value/);
    const { code, output } = await run(token);
    assert.equal(code, 0, output);
    assert.deepEqual(output.split("Diagnostics:")[1]?.match(/\S+ (is|are) ignored/g), ["proxmoxve:minTls is ignored"]);
    const state = site.read(".orrery/lab/state/.pulumi/stacks/orrery/shared.json");
    assert.ok(!`${state}${output}`.includes(token.split("=")[1] ?? ""));
  });
});
