import { foreignGroup } from "../../../../../components/network/firewall.ts";
import { usedImagesProblems } from "../../../../../components/talos-image/image-files.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { checkForeignController } from "../../../../../src/program/guards/shared/foreign-controller.ts";
import { foreignUsersProblem, sdnRemovalProblem } from "../../../../../src/program/guards/shared/foreign-users.ts";
import { apiWith } from "../../../../support/guards.ts";
import { stateOf } from "../../../../support/stored-state.ts";
import { lines, table } from "../../../../support/tables.ts";

const resource = (type: string, name: string, outputs = {}, ...parents: string[]) => ({
  [urnOf({ project: "orrery", stack: "shared" }, [...parents, type], name)]: { type, outputs },
});
const peers = ["10.0.0.1", "10.0.0.2"];
const sdn = { controller: "evpn", asn: 65_000, peers };
const stored = {
  controller: resource(types.sdnController, "sdn-controller", { sdnControllerEvpnId: "evpn", asn: 65_000, peers }),
  zone: resource(types.sdnZone, "zone", { resourceId: "z1", controller: "evpn", vrfVxlan: 100, nodes: ["a", "b"] }),
  finalizer: resource(types.sdnApplier, "sdn-finalizer"),
  applier: resource(types.sdnApplier, "sdn-applier"),
};
const storedOf = (...names: string[]) => Object.assign({}, ...names.map((name) => stored[name]));
const ownZone = { zone: "z1", controller: "evpn", "vrf-vxlan": 100 };
const canAudit = { permissions: { "/vms": { "VM.Audit": 1 } } };

describe("the EVPN controller", () => {
  const live = (more = {}) => ({ controller: "evpn", asn: 65_000, peers: "10.0.0.2, 10.0.0.1", ...more });
  const other = { controller: "bgp", asn: 1 };
  const pending = { controller: "evpn", state: "new", pending: { asn: 65_000 } };
  const [taken, replaced] = [
    /^refusal: .* already exists, and Orrery did not create it/,
    /^refusal: .* is no longer Orrery's/,
  ];
  const [unchecked, timeout] = [
    ["unknown: cannot check whether the SDN controller is Orrery's: timeout"],
    new Error("timeout"),
  ];
  const deployed = ["controller", "applier"];
  const edited = [live({ asn: 1 })];
  const deleted = (controller: string, state = "deleted") => ({ zone: "z", controller, state });
  table(
    "is Orrery's",
    async ({ state = [], controllers = [other], zones = [], wanted = sdn }) => {
      const context = { state: stateOf(storedOf(...state)), api: apiWith({ controllers, zones }) };
      return lines(await checkForeignController({ sdn: wanted ?? undefined, proxmox: { hosts: {} } }, context));
    },
    [
      ["if it is new", {}, []],
      ["not if it exists without a state", { controllers: [other, live()] }, taken],
      ["if that one is being deleted", { controllers: [live({ state: "deleted" })] }, []],
      ["not without an answer", { controllers: timeout }, unchecked],
      ["and needs no answer without `sdn`", { controllers: timeout, wanted: null }, []],
      ["if an interrupted run has left it", { state: ["finalizer"], controllers: [pending] }, []],
      ["not if no run has started", { controllers: [pending] }, taken],
      ["not if it was applied", { state: ["finalizer"], controllers: [{ ...pending, state: "changed" }] }, taken],
      ["not with another ASN", { state: ["finalizer"], controllers: [{ ...pending, pending: { asn: 1 } }] }, taken],
      ["not without an ASN", { state: ["finalizer"], controllers: [{ ...pending, pending: undefined }] }, taken],
      ["if it is in the state, and unchanged", { state: deployed, controllers: [other, live()] }, []],
      ["if it is gone", { state: deployed, controllers: [other, live({ asn: 1, state: "deleted" })] }, []],
      [
        "not with other values",
        { state: deployed, controllers: edited },
        /has ASN 1 and the peers 10.0.0.2, 10.0.0.1; to leave it alone/,
      ],
      ["not with other peers", { state: deployed, controllers: [live({ peers: "10.0.0.1" })] }, replaced],
      [
        "not with other pending values",
        { state: deployed, controllers: [live({ state: "changed", pending: { asn: 1 } })] },
        replaced,
      ],
      ["not if only its name is known", { state: deployed, controllers: [live()], wanted: null }, replaced],
      ["if Orrery's zone uses it", { state: [...deployed, "zone"], controllers: edited, zones: [ownZone] }, []],
      [
        "not if that zone is gone",
        { state: [...deployed, "zone"], controllers: edited, zones: [deleted("evpn")] },
        replaced,
      ],
      [
        "if the first run has not applied it",
        { state: ["controller"], controllers: [live({ asn: 1, state: "new" })] },
        [],
      ],
      [
        "not if it is new after that run",
        { state: deployed, controllers: [live({ asn: 1, state: "new" })], zones: [deleted("evpn")] },
        replaced,
      ],
      ["not if someone has applied it before that run", { state: ["controller"], controllers: edited }, replaced],
      [
        "if its removal was interrupted",
        { state: deployed, controllers: edited, zones: [deleted("bgp"), deleted("evpn")] },
        [],
      ],
      [
        "not if other zones are deleted",
        { state: deployed, controllers: edited, zones: [deleted("bgp"), deleted("evpn", "new")] },
        replaced,
      ],
      ["without an answer if nothing changes", { state: deployed, controllers: timeout }, []],
      [
        "not without an answer if its ASN changes",
        { state: deployed, controllers: timeout, wanted: { ...sdn, asn: 1 } },
        unchecked,
      ],
      [
        "not without an answer if its peers change",
        { state: deployed, controllers: timeout, wanted: { ...sdn, peers: [] } },
        unchecked,
      ],
      ["not without an answer if it is removed", { state: deployed, controllers: timeout, wanted: null }, unchecked],
    ],
  );
});

describe("what other guests use in the SDN", () => {
  const vnet = (name: string) => resource(types.vnet, name, { resourceId: "office", zone: "z1", tag: 7 });
  const api = apiWith({
    ...canAudit,
    zones: [ownZone],
    vnets: [{ vnet: "office", zone: "z1", tag: 7 }],
    nodes: [{ node: "b", status: "online" }],
    resources: [{ type: "qemu", vmid: 200, node: "b" }],
    config: { net0: "virtio,bridge=office" },
  });
  const [hosts, withVnet] = [{ a: {}, b: {} }, { vnets: { office: {} } }];
  const full = { ...stored.zone, ...vnet("vnet-office") };
  table(
    "stays",
    ([config, state = full]) => sdnRemovalProblem({ proxmox: { hosts }, ...config }, { api, state: stateOf(state) }),
    [
      ["if nothing is removed", [{ sdn: withVnet }], undefined],
      ["as a VNet", [{ sdn: { vnets: {} } }], /^cannot delete the VNet office, because it is used by VM 200[^\n]*$/],
      ["as the last VNet", [{ sdn: {} }], /^cannot delete the VNet office/],
      ["as a VNet of a removed zone", [{}], /^cannot delete the VNet office[^\n]*$/],
      ["but a program's own VNet is not removed", [{ sdn: {} }, { ...stored.zone, ...vnet("mine") }], undefined],
      [
        "as a zone",
        [{ proxmox: { hosts: {} } }, stored.zone],
        /^cannot delete the zone z1, because it has VNets[^\n]*$/,
      ],
      [
        "as a host of the zone",
        [{ sdn: withVnet, proxmox: { hosts: { a: {} } } }],
        /^cannot remove b from the zone z1/,
      ],
      [
        "and a zone without a list of hosts loses none",
        [{ sdn: {} }, resource(types.sdnZone, "zone", { resourceId: "z1" })],
        undefined,
      ],
      ["and nothing is removed before a zone exists", [{ sdn: {} }, {}], undefined],
    ],
  );

  table(
    "stops a destroy",
    ([state, api]) => foreignUsersProblem({ sdn: withVnet, proxmox: { hosts } }, { api, state: stateOf(state) }),
    [
      ["not with an empty state", [{}, api], undefined],
      ["for a zone", [stored.zone, api], /^cannot delete the zone z1/],
      ["for a VNet", [full, api], /^cannot delete the VNet office/],
      [
        "for a controller",
        [storedOf("controller", "applier"), apiWith({ controllers: [{ controller: "evpn" }] })],
        /no longer Orrery's/,
      ],
    ],
  );
});

describe("a boot image", () => {
  const outputs = { nodeName: "a", datastoreId: "local", fileName: "talos.iso" };
  const image = resource(types.downloadedFile, "image", outputs, types.talosImage);
  const sized = (image: number) => resource(types.talosImage, "stable", { fileSizes: { image } });
  const drive = { config: { ide2: "local:iso/talos.iso,media=cdrom" } };
  const guest = (node: string, type = "qemu") => ({ ...drive, resources: [{ type, vmid: 200, node }] });
  const [used, isShared] = [
    /^cannot delete the boot image local:iso\/talos.iso on a, because it is in a drive of VM 200/,
    { local: { shared: true } },
  ];
  table(
    "can be deleted",
    ({ state = image, retiredImages = "remove", storages = { local: { shared: false } }, ...replies }) => {
      const api = apiWith({
        content: [
          { volid: "local:iso/other.iso", size: 1 },
          { volid: "local:iso/talos.iso", size: 5 },
        ],
        permissions: { ...canAudit.permissions, "/storage/local": { "Datastore.Allocate": 1 } },
        ...replies,
      });
      return usedImagesProblems({ state: stateOf(state), api }, { retiredImages, proxmox: { storages } });
    },
    [
      ["if no VM has it", {}, []],
      ["not from a drive", guest("a"), used],
      ["and needs no check if it is kept", { ...guest("a"), retiredImages: "keep" }, []],
      ["and needs none if it is gone", { ...guest("a"), content: [{ volid: "local:iso/other.iso" }] }, []],
      [
        "and needs none if it is a program's own file",
        { ...guest("a"), state: resource(types.downloadedFile, "image", outputs) },
        [],
      ],
      [
        "and no other resource needs one",
        { ...guest("a"), state: resource(types.vm, "image", outputs, types.talosImage) },
        [],
      ],
      ["beside the copy on another host", guest("b"), []],
      ["not if that host shares the storage", { ...guest("b"), storages: isShared }, used],
      ["not if it can share a storage that has left the stack file", { ...guest("b"), storages: {} }, used],
      ["beside a container", guest("a", "lxc"), []],
      [
        "with its recorded size",
        { state: { ...image, ...sized(5), ...resource(types.vm, "x", { fileSizes: { image: 9 } }) } },
        [],
      ],
      [
        "not with another size",
        { state: { ...image, ...sized(9) } },
        /another file has taken its name \(5 bytes instead of 9\)/,
      ],
      [
        "not while a VM is unreadable",
        { ...guest("a"), config: new Error("timeout") },
        /its users are unknown: VM 200 cannot be read/,
      ],
      ["not without the privilege", canAudit, /the token lacks Datastore.Allocate on \/storage\/local/],
      ["and is left to its step without an answer", { content: new Error("timeout") }, []],
    ],
  );
});

table("a security group", (groups) => foreignGroup(apiWith({ groups }), { name: "k8s", comment: "ours" }), [
  ["is free beside others", [{ group: "office" }], undefined],
  ["is ours with our comment", [{ group: "k8s", comment: "ours" }], undefined],
  [
    "is an administrator's without it",
    [{ group: "office" }, { group: "k8s" }],
    /already exists.*, or use another cluster ID$/,
  ],
]);
