import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { checkState, earlierClusterProblem } from "../../../../src/program/guards/outdated-state.ts";
import { guardLostVms } from "../../../../src/program/guards/proxmox/vm-ownership.ts";
import { toolReplies, withHooks } from "../../../support/guards.ts";
import { lines, table } from "../../../support/tables.ts";

describe("a state that does not describe the running cluster", () => {
  const replies = toolReplies();
  const untrusted = new Error("x509: certificate signed by unknown authority");
  /** Replies with the credentials of the state, and without any. */
  const answers = {
    own: [{ spec: { stage: "running" } }],
    foreign: [untrusted, new Error("tls: certificate required")],
    empty: [untrusted, { spec: { stage: "maintenance" } }],
    silent: [new Error("no route to host")],
  };

  /** Returns the state of two control planes that answer like this. */
  function stateOf(kinds: string[], changes = {}) {
    const nodes = kinds.map((kind, index) => {
      const [address, [secure, insecure = secure]] = [`192.0.2.1${index}`, answers[kind]];
      replies.set(new RegExp(`^(?=.*${address})(?=.*--insecure)`), insecure);
      replies.set(new RegExp(`^(?=.*${address})(?=.*machinestatus)`), secure);
      return [`cp${index}.example.net`, { address, role: "controlplane" }];
    });
    const release = { talos: "v1.13.9" };
    return {
      nodes: new Map(nodes),
      resources: StoredResources.none,
      talosconfig: () => "credentials",
      isBootstrapped: true,
      release,
      ...changes,
    };
  }

  const vm = (name: string, vmId: number, more = {}) => ({ name, vmId, tags: ["controlplane", "talos", "x"], ...more });
  const planned = (name: string, vmId?: number, role = "controlplane") => ({ name, role, vm: vmId && { vmId } });
  const [silent, newer] = [["silent", "silent"], vm("cp9", 19)];
  const older = /^refusal: the state of this stack is older than cluster x, .* \(cp9\); nothing was changed.*whoami/;
  const foreign =
    /^(refusal: |error: )?the state of this stack belongs to another cluster.* not accepted by cp1.example.net;/;
  table(
    "is refused",
    async ({ kinds = silent, state, nodes = [planned("cp0.example.net", 10)], guests = [newer] }) => {
      const facts = {
        name: "x",
        nodes,
        release: { talos: "v1.13.9" },
        addresses: { endpoint: "https://192.0.2.9:6443" },
      };
      return lines(await checkState({ facts }, stateOf(kinds, state), guests));
    },
    [
      ["if its control plane is gone, and another one runs", {}, older],
      ["not before the bootstrap", { state: { isBootstrapped: false } }, []],
      ["not without credentials", { state: { talosconfig: undefined } }, []],
      ["not if one node accepts it", { kinds: ["own", "foreign"] }, []],
      ["if a node rejects it", { kinds: ["silent", "foreign"], guests: [] }, foreign],
      ["not if its VMs exist, and are only silent", { guests: [vm("cp0", 10), newer] }, []],
      [
        "if one of its VMs is gone",
        { nodes: [planned("cp0", 10), planned("cp1", 11)], guests: [vm("cp0", 10), newer] },
        older,
      ],
      ["if its VM is empty", { kinds: ["empty", "silent"], guests: [vm("cp0", 10), newer] }, older],
      ["not if only a worker is gone", { nodes: [planned("wk", 21, "worker")] }, []],
      ["not if bare metal is silent", { nodes: [planned("cp0.example.net")] }, []],
      ["if bare metal is empty", { kinds: ["empty", "silent"], nodes: [planned("cp0.example.net")] }, older],
      ["not for a VM that is off", { guests: [vm("cp9", 19, { isOff: true })] }, []],
      ["not for a VM of another cluster", { guests: [vm("cp9", 19, { tags: ["controlplane", "talos", "y"] })] }, []],
      ["not for a VM without tags", { guests: [vm("cp9", 19, { tags: undefined })] }, []],
      ["not for a node of the state, by its short name", { guests: [vm("cp1", 19)] }, []],
      ["not for a node of the state, by its full name", { guests: [vm("cp1.example.net", 19)] }, []],
      ["not for a node of the stack file", { nodes: [planned("cp9", 10)] }, []],
      ["with all unknown nodes", { guests: [newer, vm("cp8", 18)] }, /\(cp8, cp9\)/],
    ],
  );

  table("belongs to an earlier cluster", ([kinds, state]) => earlierClusterProblem(stateOf(kinds, state), "x"), [
    ["if a node rejects it", [["silent", "foreign"]], foreign],
    ["not if another one accepts it", [["foreign", "own"]], undefined],
    ["not if all are silent", [silent], undefined],
    ["not before the bootstrap", [["foreign"], { isBootstrapped: false }], undefined],
    ["not without credentials", [["foreign"], { talosconfig: undefined }], undefined],
  ]);

  const claim = { name: "xwk01", vmId: 100, urns: ["vm"] };
  const [lost, taken] = [{ kind: "lost" }, { kind: "lost", other: { vmId: 100 } }];
  table(
    "is checked before its VMs are corrected",
    (all) =>
      withHooks(() =>
        guardLostVms(
          "x",
          stateOf(["silent", "foreign"]),
          all.map((ownership) => ({ claim, ownership })),
          false,
        ),
      ),
    [
      ["if one of them needs that", [lost, taken], foreign],
      ["not otherwise", [lost], undefined],
    ],
  );
});
