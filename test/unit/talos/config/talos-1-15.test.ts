import assert from "node:assert/strict";
import { changesStartSettings } from "../../../../src/operations/configuration/start-settings.ts";
import { unloadedIpvs } from "../../../../src/talos/config/checks/components.ts";
import { movedContainerdSettings } from "../../../../src/talos/config/checks/containerd-sections.ts";
import { kubeletConflicts } from "../../../../src/talos/config/checks/kubelet.ts";
import type { Check, Subject } from "../../../../src/talos/config/checks/subject.ts";
import { containerdFile, containerdPatch } from "../../../../src/talos/config/containerd.ts";
import { documentKindProblems } from "../../../../src/talos/config/document-kinds.ts";

describe("patches for Talos 1.15", () => {
  function findings(check: Check, content: object, talos = "v1.15.0"): string[] {
    const subject = { release: { talos }, main: content, patches: [{ path: "patches[0]", content }] };
    return check(subject as unknown as Subject).map(({ path, message, hint }) => `${path}: ${message} (${hint})`);
  }

  it("cannot have settings that containerd would ignore", () => {
    const metrics = { machine: { files: [{ path: containerdFile, content: '[metrics]\naddress = ":11234"' }] } };
    assert.deepEqual(findings(movedContainerdSettings, metrics), [
      "patches[0].machine.files[0].content: sets address in [metrics], which containerd ignores on Talos 1.15 " +
        '(set address in [plugins."io.containerd.server.v1.metrics"] instead)',
    ]);
    const custom = (content: string) => ({ kind: "CRICustomizationConfig", content });
    assert.match(
      findings(movedContainerdSettings, custom('[grpc]\ntcp_address = ":1"')).join(),
      /^patches\[0\]\.content: .*set address in \[plugins."io.containerd.server.v1.grpc-tcp"\]/,
    );
    assert.deepEqual(findings(movedContainerdSettings, metrics, "v1.14.9"), []);
    for (const harmless of [containerdPatch(), custom('[debug]\nlevel = "debug"'), custom("[")])
      assert.deepEqual(findings(movedContainerdSettings, harmless), []);
  });

  it("must load the modules for a kube-proxy with IPVS", () => {
    const proxy = (settings: object) => ({ cluster: { proxy: settings } });
    const ipvs = proxy({ mode: "ipvs" });
    assert.match(
      findings(unloadedIpvs, ipvs).join(),
      /^patches\[0\].cluster.proxy.mode: needs kernel modules .*ip_vs_rr/,
    );
    assert.match(findings(unloadedIpvs, proxy({ extraArgs: { "proxy-mode": "ipvs" } })).join(), /proxy-mode.*: needs/);
    assert.deepEqual(findings(unloadedIpvs, ipvs, "v1.14.9"), []);
    for (const harmless of [
      { ...ipvs, machine: { kernel: { modules: [{ name: "ip_vs_rr" }] } } },
      proxy({ mode: "ipvs", disabled: true }),
      proxy({ mode: "ipvs", extraArgs: { "proxy-mode": "nftables" } }),
      proxy({}),
    ])
      assert.deepEqual(findings(unloadedIpvs, harmless), []);
  });

  it("are compared with its lower thresholds for deleting images", () => {
    const kubelet = (settings: object) => ({ machine: { kubelet: settings } });
    const low = kubelet({ extraArgs: { "image-gc-low-threshold": "78" } });
    assert.match(findings(kubeletConflicts, low).join(), /of 78 not below the high threshold of 75/);
    assert.deepEqual(findings(kubeletConflicts, low, "v1.14.9"), []);
    assert.deepEqual(findings(kubeletConflicts, kubelet({ extraArgs: { "image-gc-high-threshold": "70" } })), []);
    assert.deepEqual(findings(kubeletConflicts, kubelet({ extraConfig: { imageGCLowThresholdPercent: 78 } })), []);
  });

  it("can have its new documents, but no misspelled ones", () => {
    const problem = (kind: string, talos: string) =>
      documentKindProblems("p", kind, talos)
        .map(({ message, hint }) => `${message}; ${hint}`)
        .join();
    assert.equal(problem("VXLANConfig", "v1.15.0"), "");
    assert.match(problem("SeccompProfileConfig", "v1.14.9"), /needs Talos 1\.15.*set machine\.seccompProfiles/);
    assert.match(problem("StaticEndpointConfig", "v1.15.0"), /is not a configuration document.*StaticEndpointsConfig/);
    assert.equal(problem("FutureConfig", "v1.99.0"), "");
  });

  it("reboot a node for a partition of its CPUs", () => {
    const partition = { kind: "CPUPartitionConfig", kubepods: { cpus: "1-3" } };
    assert.equal(changesStartSettings([{}], [{}, partition], "v1.15.0"), true);
    assert.equal(changesStartSettings([{}, partition], [{}, partition, { kind: "DiskSMARTConfig" }], "v1.15.0"), false);
  });
});
