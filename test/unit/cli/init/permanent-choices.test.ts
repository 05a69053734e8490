import assert from "node:assert/strict";
import { interview } from "../../../../src/cli/init/interview.ts";
import { plannedSite } from "../../../../src/cli/init/new-site.ts";
import { choosePermanently, type Machines } from "../../../../src/cli/init/permanent-choices.ts";

const uuid = "4c4c4544-0042-3510-8052-b7c04f4e3332";
const placeholder = "03000200-0400-0500-0006-000700080009";

describe("the choices in `init` that can't be changed later", () => {
  async function init(given: object, typed?: Record<string, string[]>) {
    const shown: string[] = [];
    const ask = async (text: string) => {
      shown.push(text);
      return (
        Object.entries(typed)
          .find(([start]) => text.startsWith(start))?.[1]
          .shift() ?? ""
      );
    };
    const dialog = { ask: typed && ask, tell: (line: string) => void shown.push(line) };
    const site = await interview(given, { endpoint: ["none"], fingerprint: [] }, dialog, {});
    const { files } = plannedSite(site.files, "luna");
    const settings = [files.shared.releases.stable.image.secureBoot, files.clusters.luna.machine.diskEncryption];
    return { settings, summary: site.summary.join("\n"), shown: shown.join("\n") };
  }

  it("ties no disk to its VM without a terminal, and states the result and the memory", async () => {
    const { settings, summary, shown } = await init({ hosts: "pve" });
    assert.deepEqual([settings, shown], [[undefined, "none"], ""]);
    assert.match(summary, /^The cluster needs 20 GiB of memory on pve\.\nSecure Boot is off, and the disks are not /);
  });

  it("explains and asks in a terminal, and asks again for a key that needs Secure Boot", async () => {
    const { settings, summary, shown } = await init({}, { Key: ["tpm"], "  must be nodeID or none": ["nodeID"] });
    assert.deepEqual(settings, [undefined, "nodeID"]);
    assert.match(
      shown,
      /on or off later.*Secure Boot, yes or no \[no\].*wiping each node.*own VM.*\[none\].*tpm needs/s,
    );
    assert.match(summary, /36 GiB of memory: 12 GiB on pve01, 12 GiB on pve02, 12 GiB on pve03.*are encrypted/s);
    assert.deepEqual((await init({}, { "Use Secure": ["yes"], Key: ["tpm"] })).settings, [true, "tpm"]);
  });

  it("does not ask for what a flag says", async () => {
    const { settings, shown } = await init({ "secure-boot": "yes", "disk-encryption": "none" }, {});
    assert.deepEqual(settings, [true, "none"]);
    assert.doesNotMatch(shown, /Secure Boot|encrypt/i);
  });

  const board = (more: object) => [{ name: "a", enforcesSecureBoot: true, uuid, ...more }];
  const plain = { enforcesSecureBoot: false };
  const cases: [given: object, Machines, expected: string | RegExp][] = [
    [{ "secure-boot": "yes" }, "vms", "yes none"],
    [{ "disk-encryption": "tpm" }, "vms", "yes tpm"],
    [{ "disk-encryption": "tpm", "secure-boot": "no" }, "vms", /--secure-boot must be yes, because --disk-encr/],
    [{ "secure-boot": "on" }, "vms", /--secure-boot must be yes or no, got "on"/],
    [{ "disk-encryption": "constructor" }, "vms", /--disk-encryption must be nodeID or none, got/],
    [{}, board({}), "yes none"],
    [{}, board(plain), "no none"],
    [{ "disk-encryption": "nodeID" }, board(plain), "no nodeID"],
    [{ "disk-encryption": "nodeID" }, board({ ...plain, uuid: placeholder }), /must be none, because the firmware/],
    [{ "disk-encryption": "nodeID" }, board({ uuid: "" }), /must be tpm or none, because the firmware of a has no/],
    [{ "disk-encryption": "tpm" }, board({}), "yes tpm"],
    [{ "secure-boot": "no" }, board({}), /unless you turn Secure Boot off on a/],
    [{ "secure-boot": "yes" }, board(plain), /unless you enroll the keys and turn it on for a/],
  ];
  for (const [given, machines, expected] of cases) {
    it(`gives ${expected} for ${JSON.stringify([given, machines])}`, async () => {
      const chosen = choosePermanently(given, machines, { tell: assert.fail });
      if (typeof expected === "string") assert.equal(Object.values(await chosen).join(" "), expected);
      else await assert.rejects(chosen, expected);
    });
  }
});
