import assert from "node:assert/strict";
import { changesBootSettings, rebootsOn } from "../../../../src/operations/configuration/boot-settings.ts";
import { hostNameProblem } from "../../../../src/operations/configuration/host-name.ts";

describe("the host name of a running node", () => {
  const named = (name: string) => `kind: HostnameConfig\nhostname: ${name}`;

  it("only changes with a drain and a reboot", () => {
    assert.equal(changesBootSettings(named("a.example.net"), named("a.example.org"), "v1.14.1"), true);
    assert.equal(changesBootSettings("kind: HostnameConfig\nauto: stable", named("a"), "v1.14.1"), true);
    assert.equal(changesBootSettings("machine: {network: {hostname: a}}", named("a"), "v1.14.1"), false);
  });

  it("must keep the name that the stack file has for the node", () => {
    assert.match(hostNameProblem("a", named("a"), named("b")) ?? "", /another name than a/);
    assert.equal(hostNameProblem("a", named("a"), named("a.example.net")), undefined);
  });
});

describe("a configuration that follows an upgrade", () => {
  it("reboots by the rules of the new version", () => {
    const reboots = (key: string) =>
      ["v1.13.9", "v1.14.1"].map((talos) => rebootsOn(talos, "machine: {}", `machine: {${key}: {a: b}}`));
    assert.deepEqual(reboots("env"), [true, true]);
    assert.deepEqual(reboots("udev"), [true, false]);
    assert.deepEqual(reboots("sysctls"), [false, false]);
  });
});
