import {
  copyWarnings,
  decideVm,
  reusedIdProblem,
  twinProblem,
} from "../../../../../src/program/guards/proxmox/reused-vms.ts";
import { guardLostVms, removedVms } from "../../../../../src/program/guards/proxmox/vm-ownership.ts";
import { withHooks } from "../../../../support/guards.ts";
import { table } from "../../../../support/tables.ts";

const wanted = { key: "xwk01", role: "worker", vmId: 100, macAddress: "02:00:00:00:00:0a" };
const claim = { name: "xwk01", vmId: 100, host: "a", urns: ["vm"], wanted };
const guest = (vmId: number, more = {}) => ({ vmId, isVm: true, host: "a", name: "web", ...more });
const other = guest(100);
const [own, lost] = [{ kind: "own", guest: guest(100) }, { kind: "lost" }];
const restored = (more = {}) => ({ kind: "restored", guest: guest(777, more) });
const copied = (more = {}, vmId = 777) => ({ kind: "copied", guest: guest(vmId, more) });
const [removed, adopting] = [{ wanted: undefined }, { wanted: { ...wanted, vmId: 777 } }];

describe("a VM that is no longer at its ID", () => {
  const decide = ([ownership, changes = {}, isDestroy = false]) =>
    decideVm({ claim: { ...claim, ...changes }, ownership }, "x", isDestroy);

  table(
    "leads to a step:",
    (input) => {
      const { action, isTaken, guest } = decide(input);
      return [action, isTaken ? "taken" : [], guest?.vmId ?? []].flat().join(" ");
    },
    [
      ["none for a new node", [restored(), { isNew: true }], "keep"],
      ["none for its own VM", [own], "keep"],
      ["a refusal beside a running copy", [{ ...own, rival: guest(777) }], "refuse"],
      ["none beside a copy in a destroy", [{ ...own, rival: guest(777) }, {}, true], "keep"],
      ["none beside the copy of a removed node", [{ ...own, rival: guest(777) }, removed], "keep"],
      ["none without an answer", [{ kind: "unknown" }], "keep"],
      ["none without a proof", [{ kind: "unproven" }], "keep"],
      ["none if the ID is free", [lost], "keep"],
      ["a refusal if another guest has the ID", [{ ...lost, other }], "refuse taken"],
      ["a refusal of only `up` if the state does not act on that ID", [{ ...lost, other }, { urns: [] }], "refuse"],
      ["the state forgets that ID in a destroy", [{ ...lost, other }, {}, true], "drop"],
      ["the state forgets it for a removed node", [{ ...lost, other }, removed], "drop"],
      ["the state forgets it if the node gets another one", [{ ...lost, other }, adopting], "drop"],
      [
        "none if the state has forgotten it",
        [
          { ...lost, other },
          { ...adopting, urns: [] },
        ],
        "keep",
      ],
      ["a refusal beside a clone", [copied()], "refuse"],
      ["a clone stays if its node is removed", [copied(), removed], "drop"],
      ["a refusal of a restored VM with another ID", [restored()], "refuse"],
      ["a refusal of each run if a guest has the old ID too", [{ ...restored(), other }], "refuse taken"],
      ["its adoption if the stack file has the new ID", [restored(), adopting], "adopt 777"],
      ["none after that adoption", [restored(), { ...adopting, urns: [] }], "keep"],
      ["a new resource at another endpoint", [restored({ group: ["far"] }), adopting], "drop"],
      ["a restored VM stays if its node is removed", [restored(), removed], "drop"],
      ["a restored VM stays in a destroy", [restored(), adopting, true], "drop"],
      ["a restored template is adopted", [restored(), { ...removed, template: {} }], "adopt 777"],
    ],
  );

  const inPool = { wanted: { ...wanted, pool: "k8s" } };
  const config = { net0: "virtio=BC:24:11:00:00:01,bridge=vmbr0", smbios1: "uuid=new,serial=a" };
  const record = { record: { uuid: "old" } };
  table("has a way out:", (input) => decide(input).problem ?? decide(input).finding, [
    [
      "another ID",
      [{ ...lost, other }],
      /now used by the VM "web".*set `overrides.xwk01.vmId`.*or remove the node from/,
    ],
    [
      "the removal of a control plane",
      [restored(), { wanted: { ...wanted, role: "controlplane" } }],
      /otherwise, (?!remove the node from the stack file$)/,
    ],
    ["the new ID", [restored()], /adopt it, set `vmId: 777` under `overrides.xwk01` and run/],
    ["the new ID and host", [restored({ host: "b" })], /`host: b` and `vmId: 777` under `overrides.xwk01` and run/],
    ["the pool", [restored(), inPool], /adopt it, add it to the pool \(`pveum pool modify k8s --vms 777`\), set/],
    ["no pool for a VM that has one", [restored({ pool: "k8s" }), inPool], /adopt it, set/],
    ["the deletion of the VM of a removed node", [restored(), removed], /777 on a, which stays; delete it yourself/],
    [
      "the old identity for a clone",
      [copied({ config }), record],
      /`qm set 777 --smbios1 uuid=old,serial=a --net0 virtio=02:00:00:00:00:0A,bridge=vmbr0` on a, start it, and set `vmId: 777` under `overrides.xwk01`;/,
    ],
    [
      "only the UUID for a clone without a NIC",
      [copied({}, 100), record],
      /`qm set 100 --smbios1 uuid=old` on a, start it;/,
    ],
    ["only the MAC address without a record", [copied({ config })], /`qm set 777 --net0 /],
  ]);

  const refusal = (problem: string, isTaken: boolean) => ({ action: "refuse", problem, isTaken });
  const all = [{ action: "keep" }, refusal("twin", false), refusal("twin", false), refusal("taken", true)];
  table("stops a destroy too", (decisions) => reusedIdProblem(decisions, "x"), [
    ["not for a twin", all.slice(0, 3), undefined],
    ["if the state acts on another guest", all, /^taken; to delete the cluster, run [^\n]*destroy x`$/],
    ["until the state is corrected", [{ action: "drop", finding: "gone" }], /^gone; /],
  ]);
  table("stops `up`", twinProblem, [
    ["with each refusal once", all, "twin\ntaken"],
    ["not for a correction", [{ action: "keep" }, { action: "drop", finding: "gone" }], undefined],
  ]);

  table(
    "is refused by the program",
    ([ownership, isDestroy = false]) => withHooks(() => guardLostVms("x", {}, [{ claim, ownership }], isDestroy)),
    [
      ["not if it is only lost", [lost], undefined],
      ["if its ID is taken", [{ ...lost, other }, true], /^error: the VM ID of xwk01 is now used/],
      ["if it was restored", [restored()], /^error: the VM of xwk01 was restored/],
    ],
  );

  const copy = (vmId: number, status: string) => guest(vmId, { status, config: { smbios1: "uuid=old" } });
  table(
    "has a copy that gets a warning",
    ([ownership, ...guests]) => copyWarnings({ claim: { ...claim, ...record }, ownership }, { guests }),
    [
      ["if it runs", [own, copy(777, "running"), copy(778, "stopped")], /^VM 777 [^\n]*`qm stop 777`$/],
      ["not if the original is lost", [lost, copy(777, "running")], []],
    ],
  );
});

table(
  "a VM counts as removed",
  (claim) => removedVms([{ claim }], { facts: { nodes: [] }, downstream: undefined }).length,
  [
    ["if only the state has it", { name: "xwk01", isStored: true }, 1],
    ["not if the state lacks it too", { name: "xwk01", isStored: false }, 0],
  ],
);
