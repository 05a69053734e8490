import assert from "node:assert/strict";
import { isConnectionError, reasonOf } from "../../../src/util/tool-errors.ts";

describe("the error in the output of a tool", () => {
  const outputs: [what: string, lines: string[], reason: string][] = [
    [
      "follows progress",
      ["10.0.0.21: pulled image a@sha256:1", "error during upgrade: not found", ""],
      "error during upgrade: not found",
    ],
    [
      "includes that of the installer",
      [
        "10.0.0.21: Error: no space left on device",
        "10.0.0.21: Usage:",
        "10.0.0.21: Exit code: 1",
        "error during upgrade: exit code 1",
      ],
      "error during upgrade: exit code 1; no space left on device",
    ],
    [
      "precedes the usage",
      ["unknown flag: --x", "", "Usage:", "  talosctl upgrade [flags]", "", "Flags:", "  -h"],
      "unknown flag: --x",
    ],
    [
      "precedes kubectl's hint",
      ["error: unknown flag: --x", "See 'kubectl get --help' for usage."],
      "error: unknown flag: --x",
    ],
    [
      "is between warnings and log lines",
      [
        "WARNING: 10.0.0.11: server version 1.12.0 is older",
        "failed upgrading kubelet",
        'W0102 15:04:05.000000   1 reflector.go:5] "watch ended"',
      ],
      "failed upgrading kubelet",
    ],
    [
      "is a list",
      ["watching nodes: [10.0.0.21]", "2 errors occurred:", "\t* first", "\t* second", ""],
      "first; second",
    ],
    [
      "is the list of a wait that has timed out",
      ["updating manifests", "2 error(s) occurred:", "\tdeployment coredns is not ready", "\ttimeout"],
      "deployment coredns is not ready; timeout",
    ],
    [
      "has details that can be secret",
      ["unknown keys found during decoding:", "machine:", "    tokn: secret"],
      "unknown keys found during decoding",
    ],
    [
      "has listed details",
      ['The Node "a" is invalid:', "* spec.taints: Invalid value"],
      'The Node "a" is invalid; spec.taints: Invalid value',
    ],
    [
      "follows crane's log",
      ["2026/01/02 15:04:05 HEAD request failed, falling back on GET", "Error: GET https://r: DENIED"],
      "Error: GET https://r: DENIED",
    ],
    ["is only a warning", ["Warning: something"], "Warning: something"],
  ];
  for (const [what, lines, reason] of outputs) it(what, () => assert.equal(reasonOf(lines.join("\n")), reason));

  it("is about the connection only if the server has not answered", () => {
    for (const reason of [
      "The connection to the server [fd00:102::10]:6443 was refused - did you specify the right host or port?",
      "Unable to connect to the server: dial tcp 10.0.0.10:6443: connect: no route to host",
      'error updating node "fd00:102::12": read tcp: read: connection timed out',
    ]) {
      assert.equal(isConnectionError(reason), true, reason);
    }
    for (const reason of [
      'Error from server (InternalError): failed calling webhook "a": dial tcp 10.96.0.9:443: connect: connection refused',
      "failed pre-pulling images: dial tcp: lookup registry.k8s.io: no such host",
      'error: error when evicting pods/"web" -n "default": global timeout reached: 1m0s',
    ]) {
      assert.equal(isConnectionError(reason), false, reason);
    }
  });
});
