import assert from "node:assert/strict";
import initCommand from "../../../../src/cli/commands/init.ts";
import { parseCall } from "../../../../src/cli/dispatch/parser.ts";
import type { InitOptions } from "../../../../src/cli/init/options.ts";
import { askForSite, givenStart } from "../../../../src/cli/init/starts.ts";

const optionsOf = (line: string) => parseCall("init", initCommand, line.split(" "))?.options as InitOptions;

describe("src/cli/init/starts", () => {
  for (const [line, start] of Object.entries({
    "--cluster home": undefined,
    "--hosts pve01": "proxmox",
    "--lab --endpoint none": "proxmox",
    "--machines 192.168.1.101 --disks sda": "machines",
  })) {
    it(`selects ${start ?? "no start"} for ${line}`, () => assert.equal(givenStart(optionsOf(line)), start));
  }

  for (const [line, message] of Object.entries({
    "--machines 192.168.1.101 --bridge vmbr1": "--bridge cannot be used with --machines",
    "--disks sda": "--disks requires --machines",
    "--lab --endpoint pve01": "--endpoint cannot be used with --lab, which contacts no real host",
  })) {
    it(`refuses ${line}`, () => assert.throws(() => givenStart(optionsOf(line)), { message }));
  }

  it("refuses a range of machines, which it would have to scan", async () => {
    await assert.rejects(askForSite(".", optionsOf("--machines 192.168.1.0/24"), { tell() {} }), {
      message:
        '--machines must be none, or different IPv4 addresses such as 192.168.1.101,192.168.1.102, got "192.168.1.0/24"',
    });
  });

  it("says which image to boot before it asks for the machines", async () => {
    const typed = ["metal", "machines", "yes"];
    const shown: string[] = [];
    const ask = async (text: string) => typed.shift() ?? Promise.reject(new Error(text));
    await assert.rejects(askForSite(".", optionsOf("--lab"), { ask, tell: (line) => shown.push(line) }), {
      message: "Addresses of the machines, once they have booted: ",
    });
    assert.match(shown.join("\n"), /^ {2}https:\/\/factory\.talos\.dev\/image\/\S+\/metal-amd64-secureboot\.iso$/m);
  });
});
