import assert from "node:assert/strict";
import { createServer } from "node:net";
import { type Answer, checkAddresses, probePort } from "../../../src/cli/doctor/addresses.ts";
import { checkDataCenter } from "../../../src/cli/doctor/data-center.ts";
import { findingOf, type Get, renderResults } from "../../../src/cli/doctor/findings.ts";
import { rolePrivileges } from "../../../src/cli/doctor/roles.ts";
import { checkTools } from "../../../src/cli/doctor/workstation.ts";
import { tokenScript } from "../../../src/cli/tokens/script.ts";
import { RequestError } from "../../../src/model/request-error.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { missingSecrets } from "../../../src/program/plan/secrets.ts";
import { accountOf } from "../../../src/proxmox/credentials.ts";
import { freePort } from "../../support/ports.ts";
import { granted, runTokenScript } from "../../support/pveum.ts";
import { externalNetwork, testCluster, testShared } from "../../support/site.ts";

const proxmox = {
  hosts: { pve01: {}, pve02: {} },
  storages: { local: { content: ["iso"] }, "local-lvm": { content: ["images"] } },
  imageStorage: "local",
  diskStorage: "local-lvm",
  pool: "orrery",
};
const account = "orrery@pve!pulumi";

function planned(network: object = { mode: "vlan" }, settings = {}) {
  const sol = testCluster({ network, controlPlanes: { count: 1, cores: 4, ...settings }, workers: {} });
  const files = { shared: testShared({ proxmox, sdn: undefined }), clusters: { sol } };
  return { files, plans: { sol: planCluster("sol", files) } };
}

const { commands } = runTokenScript(tokenScript(planned(), account));

/** Returns the privileges that the script of `tokens` grants on a path. */
function documented(path: string, without = ""): Record<string, number> {
  return granted(without ? commands.replaceAll(`--roles ${without}`, "") : commands, "orrery@pve", path);
}

const storage = { enabled: 1, active: 1, shared: 0, avail: 2 ** 40 };
const local = { ...storage, storage: "local", content: "backup,iso" };
const lvm = { ...storage, storage: "local-lvm", content: "images,rootdir" };
const host = (node: string, more = {}) => ({ node, status: "online", maxcpu: 8, maxmem: 2 ** 36, mem: 0, ...more });
const bridge = (more = {}) => [{ iface: "vmbr0", type: "bridge", active: 1, bridge_ports: "eno1", ...more }];

/** Returns the findings for a healthy data center with some other answers. */
async function findings(changes: Record<string, unknown> = {}, withoutRole = "", site = planned()): Promise<string[]> {
  const answers: Record<string, unknown> = {
    "/version": { version: "9.2.2" },
    "/access/permissions": { "/": {} },
    "/nodes": [host("pve01"), host("pve02")],
    "/nodes/*/storage": [local, lvm],
    "/nodes/*/network": bridge(),
    "/access/roles": Object.entries(rolePrivileges).map(([roleid, privs]) => ({ roleid, privs: privs.join() })),
    "/pools": [],
    "/cluster/resources": [],
    "/cluster/nextid": "101011",
    "/cluster/options": { "next-id": { unique: 1 } },
    ...changes,
  };
  const get = async (request: string) => {
    const [path, query] = request.split("?");
    const asked = new URLSearchParams(query).get("path");
    // A member of a pool has its privileges.
    const source = String(answers[`${path}?path=${asked}`] ?? asked);
    if (asked) return { [asked]: { ...documented(source, withoutRole), ...(answers[`also ${asked}`] as object) } };
    const answer = answers[path.replace(/pve0\d/, "*")];
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const { results } = await checkDataCenter(site, get as Get, account);
  return results.flatMap(({ findings }) =>
    findings.map(({ severity, message, fix }) => `${severity}: ${message}; ${fix}`),
  );
}

describe("doctor", () => {
  it("finds nothing with the token of the manual", async () => assert.deepEqual(await findings(), []));

  it("accepts a storage that only allows the disks of VMs", async () =>
    assert.deepEqual(await findings({ "/nodes/*/storage": [local, { ...lvm, content: "vm-vol" }] }), []));

  it("grants a missing role to the token too if tokens must be separated", async () => {
    const options = { "/cluster/options": { "token-policy": { "require-privilege-separation": 1 } } };
    assert.match((await findings(options, "OrreryUploads")).join(), /--users orrery@pve --tokens 'orrery@pve!pulumi'/);
    assert.doesNotMatch((await findings({}, "OrreryUploads")).join(), /--tokens/);
  });

  it("says what it could not check without the options of the data center", async () => {
    const failing = { "/cluster/options": new Error("timeout") };
    assert.match((await findings(failing)).join("\n"), /^warning: cannot check whether .* reuse an ID: timeout; .*$/);
    assert.match((await findings(failing, "OrreryUploads")).join(), /cannot check whether .* the token too: timeout/);
  });

  it("warns if it cannot check a resource pool, unless the token may not read it", async () => {
    assert.match(
      (await findings({ "/pools": new Error("timeout") })).join("\n"),
      /^warning: cannot check whether the resource pool orrery exists: timeout; .*$/,
    );
    assert.deepEqual(await findings({ "/pools": new RequestError("forbidden", { status: 403 }) }), []);
  });

  it("warns if it cannot check whether the token can delete backups", async () => {
    const failing = { "also /storage/local": { "Datastore.Allocate": 1 }, "/nodes/*/storage": new Error("locked") };
    assert.match((await findings(failing)).join("\n"), /^warning: cannot check whether .* backups on local: locked;/m);
  });

  it("leaves out a host and a machine that wait for repair", async () => {
    const metal = [{ role: "worker", suffix: 31, installDisk: "/dev/sda", interface: "enp1s0", offline: true }];
    const shared = testShared({
      proxmox: { ...proxmox, hosts: { pve01: {}, pve02: { offline: true } } },
      sdn: undefined,
    });
    const sol = testCluster({ network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {}, metal });
    const files = { shared, clusters: { sol } };
    const plans = { sol: planCluster("sol", files) };
    const answers = { "/nodes": [host("pve01"), { node: "pve02", status: "offline" }] };
    assert.deepEqual(await findings(answers, "", { files, plans }), []);
    assert.deepEqual(await checkAddresses(plans.sol, [], async () => "silent"), []);
  });

  it("reports a token that can delete the backups on the image storage without needing that", async () => {
    const older = { "also /storage/local": { "Datastore.Allocate": 1 } };
    assert.deepEqual(await findings(older), [
      "warning: orrery@pve!pulumi can read and delete all backups and disks on local, which only `images --prune` and `retiredImages: remove` need; " +
        "pveum acl modify /storage/local --users orrery@pve --roles OrreryUploads && pveum acl delete /storage/local --users orrery@pve --roles OrreryImages",
    ]);
    assert.deepEqual(await findings({ ...older, "/nodes/*/storage": [{ ...local, content: "iso" }, lvm] }), []);
    assert.deepEqual(
      await findings({ "also /storage/local": { "Datastore.Allocate": 1, "Permissions.Modify": 1 } }),
      [],
    );
    const pruning = planned();
    pruning.files.shared.retiredImages = "remove";
    assert.deepEqual(await findings(older, "", pruning), []);
  });

  it("reports that no VM reserves the ID of the volumes of proxmox-csi", async () => {
    const site = planned();
    site.plans.sol.addons = [{ name: "proxmox-csi", secrets: [] }];
    assert.match(
      (await findings({}, "", site)).join(),
      /^warning: a new guest can get the VM ID 9999.*; qm create 9999 /,
    );
    const placeholder = { type: "qemu", vmid: 9999, node: "pve01", name: "proxmox-csi-volumes" };
    assert.deepEqual(await findings({ "/cluster/resources": [placeholder] }, "", site), []);
  });

  it("names missing privileges and the command that grants them", async () => {
    assert.deepEqual(await findings({}, "OrreryDisks"), [
      "error: orrery@pve!pulumi lacks Datastore.AllocateSpace, Datastore.Audit on /storage/local-lvm, needed to create disks; " +
        "pveum acl modify /storage/local-lvm --users orrery@pve --roles OrreryDisks",
    ]);
  });

  it("requires the privilege for high availability, without consoles on the hosts", async () => {
    assert.deepEqual(await findings({}, "", planned(undefined, { ha: { replicated: true } })), [
      "error: orrery@pve!pulumi lacks Sys.Console on /, needed to configure high availability; " +
        "pveum acl modify / --users orrery@pve --roles OrreryHA --propagate 0",
    ]);
  });

  it("first creates a role that does not exist, and completes one that lacks privileges", async () => {
    const fix = async (roles: object[]) =>
      (await findings({ "/access/roles": roles }, "OrreryDisks"))[0].split("; ")[1];
    const grant = "pveum acl modify /storage/local-lvm --users orrery@pve --roles OrreryDisks";
    assert.equal(
      await fix([]),
      `pveum role add OrreryDisks --privs "Datastore.AllocateSpace Datastore.Audit" && ${grant}`,
    );
    assert.equal(
      await fix([{ roleid: "OrreryDisks", privs: "Datastore.Audit" }]),
      `pveum role modify OrreryDisks --append 1 --privs "Datastore.AllocateSpace" && ${grant}`,
    );
  });

  it("never names the secret of a token", () => {
    assert.equal(accountOf({ PROXMOX_VE_API_TOKEN: `${account}=secret` }), account);
    assert.equal(accountOf({ PROXMOX_VE_API_TOKEN: "secret" }), "<user>");
  });

  it("does not take a VM on a silent host for a foreign one", async () => {
    const found = await findings({
      "/nodes": [host("pve01"), { node: "pve02", status: "unknown" }],
      "/cluster/resources": [{ type: "qemu", vmid: 101011, node: "pve02", status: "unknown" }],
      "/access/permissions?path=/vms/101011": "/pool/orrery",
    });
    assert.equal(found.length, 1, found.join("\n"));
    assert.match(found[0], /^error: host pve02 sends no status, .*; run `systemctl restart pvestatd` on pve02$/);
  });

  for (const role of ["OrreryVMs", "OrreryGuests", "OrreryUploads", "OrreryNetworks", "OrreryHosts", "PVEAuditor"]) {
    it(`misses the role ${role}`, async () => {
      const found = await findings({}, role);
      assert.ok(found.length > 0 && found.every((line) => line.includes(`--roles ${role}`)), found.join("\n"));
    });
  }

  const refusal = (text: string) =>
    new RequestError(`Proxmox VE: GET /x: ${text}`, { status: Number.parseInt(text, 10) });
  const cases: [Record<string, unknown>, RegExp][] = [
    [
      { "/version": refusal("401 invalid token value!") },
      /^error: .*401.*; check the name and the secret of the token/,
    ],
    [{ "/version": refusal("unable to verify the first certificate") }, /pve-root-ca\.pem/],
    [{ "/version": { version: "8.1.4" } }, /^error: Proxmox VE 8\.1\.4 is too old/],
    [{ "/access/permissions": {} }, /has no privileges; run the script of .* tokens --token-id .* on a host$/],
    [{ "/nodes": [host("pve01"), host("pve2")] }, /^error: host pve02 does not exist; correct proxmox\.hosts/],
    [{ "/nodes": [host("pve01"), { node: "pve02", status: "offline" }] }, /^error: host pve02 is not online/],
    [{ "/nodes": ["pve01", "pve02"].map((name) => host(name, { maxcpu: 2 })) }, /^error: solcp01 has 4 cores, but/],
    [{ "/nodes": ["pve01", "pve02"].map((name) => host(name, { mem: 2 ** 36 })) }, /^warning: .* 0 MiB are free/],
    [{ "/pools": refusal("500 pool 'orrery' does not exist") }, /; pveum pool add orrery$/],
    [{ "/nodes/*/storage": [local] }, /^error: storage local-lvm does not exist/],
    [{ "/nodes/*/storage": [local, { ...lvm, active: 0 }] }, /^error: storage local-lvm is not available on pve0/],
    [{ "/nodes/*/storage": [{ ...local, content: "backup" }, lvm] }, /; pvesm set local --content backup,iso$/],
    [
      { "/nodes/*/storage": [{ ...local, shared: 1 }, lvm] },
      /^error: .*; set proxmox\.storages\.local\.shared to true/,
    ],
    [{ "/nodes/*/storage": [local, { ...lvm, avail: 2 ** 30 }] }, /^warning: new disks .* 1 GiB are free/],
    [{ "/nodes/*/network": bridge({ iface: "vmbr1" }) }, /^error: bridge vmbr0 does not exist on pve0.*vmbr1/],
    [{ "/nodes/*/network": bridge({ bridge_vlan_aware: 1, bridge_vids: "2-100 102" }) }, /does not forward VLAN 101/],
    [{ "/nodes/*/network": bridge({ mtu: "1400" }) }, /has an MTU of 1400, but VMs have 1500/],
    [
      { "/cluster/resources": [{ type: "lxc", vmid: 101011, node: "pve02", name: "dns" }] },
      /the VM ID of solcp01 is used by the container "dns" on host pve02.*; choose another ID/,
    ],
    [
      { "/cluster/resources": [{ type: "qemu", vmid: 101011, node: "pve02", name: "solcp01" }] },
      /^error: .* outside the resource pool orrery: 101011; pveum pool modify orrery --vms 101011 /,
    ],
    [{ "/cluster/nextid": refusal("400 vmid: VM 101011 already exists") }, /101011 of solcp01 is used by a guest that/],
    [
      {
        "/cluster/nextid": refusal(
          "400 vmid: guest ID 101011 is not below the upper boundary 999 of the next-id range",
        ),
      },
      /^error: .* reject the VM ID of solcp01: guest ID 101011 is not below .*; remove `enforce=1` from `next-id`/,
    ],
    [
      { "/cluster/options": { "next-id": { enforce: 1, unique: 1 } } },
      /^warning: Proxmox VE rejects VM IDs that were used before .*; remove `enforce=1`/,
    ],
    [{ "/nodes/*/storage": [local, { ...lvm, content: "vm-state" }] }, /local-lvm does not accept the content images/],
  ];
  for (const [changes, expected] of cases) {
    it(`finds ${expected.source.replace(/[\\^$]|\.\*/g, "")}`, async () => {
      const found = await findings(changes);
      assert.equal(found.length, 1, found.join("\n"));
      assert.match(found[0], expected);
    });
  }

  it("finds a VLAN that VMs would take from their host, and only warns once they exist", async () => {
    for (const address of [{ cidr: "192.0.2.2/24" }, { cidr6: "2001:db8::2/64" }, { method: "dhcp" }]) {
      const own = { iface: "vmbr0.101", type: "vlan", ...address };
      const changes = { "/nodes/*/network": [...bridge(), own] };
      assert.match(
        (await findings(changes)).join(),
        /^error: VMs in VLAN 101 would disconnect pve0. from it; make vmbr0 VLAN aware/,
      );
      const existing = { "/cluster/resources": [{ type: "qemu", vmid: 101011, node: "pve01", name: "solcp01" }] };
      assert.match((await findings({ ...changes, ...existing })).join(), /warning: VMs in VLAN 101/);
      assert.deepEqual(await findings({ "/nodes/*/network": [...bridge({ bridge_vlan_aware: 1 }), own] }), []);
    }
  });

  it("has only the command as the fix of a missing secret", () => {
    const [problem] = missingSecrets([{ configKey: "key", description: "a password", neededBy: "a" }], "sol", []);
    assert.equal(findingOf(problem).fix, "pulumi config set --secret orrery:key --stack sol");
  });

  it("warns if a host has the network of the nodes with another VLAN tag", async () => {
    assert.match(
      (await findings({ "/nodes/*/network": bridge({ cidr: "10.101.0.2/24" }) })).join(),
      /^warning: pve0. has 10.101.0.0\/24 on vmbr0 without a VLAN tag, but VMs use it with the VLAN tag 101;/,
    );
  });

  it("finds used addresses and a missing route, but not the addresses of existing nodes", async () => {
    const { sol } = planned(externalNetwork).plans;
    const messages = async (answers: Record<string, Answer>, guests = []) =>
      (await checkAddresses(sol, guests, async (address) => answers[address] ?? "silent")).map(
        ({ message }) => message,
      );
    const used: Record<string, Answer> = { "192.168.1.10": "open", "192.168.1.11": "refused" };
    assert.deepEqual(await messages({}), []);
    assert.deepEqual(await messages(used), [
      "192.168.1.10 of the endpoint of sol is used by a machine that listens on Talos' port",
      "192.168.1.11 of solcp01 is used by another machine, or a firewall rejects its port 50000",
    ]);
    assert.deepEqual(await messages(used, [{ kind: "VM", vmId: 101011, name: "solcp01", host: "pve01" }]), []);
    assert.deepEqual(await messages({ "192.168.1.11": "no route" }), [
      "this machine has no route to the nodes of cluster sol in 192.168.1.0/24",
    ]);
  });

  it("tells an open port from a closed one", async () => {
    const server = createServer((socket) => socket.destroy());
    const port = await freePort();
    await new Promise<void>((listening) => server.listen(port, "127.0.0.1", listening));
    assert.equal(await probePort("127.0.0.1", port), "open");
    await new Promise((closed) => server.close(closed));
    assert.equal(await probePort("127.0.0.1", port), "refused");
  });

  it("reports a missing tool with its fix", () => {
    const findings = checkTools(planned(), "/nonexistent").filter(({ message }) => message.startsWith("kubectl"));
    assert.equal(
      renderResults([{ name: "tools", result: "failed", findings }]),
      "failed   tools\n  error: kubectl, which checks and drains nodes, is not on the PATH\n" +
        "    fix: install it: kubernetes.io/docs/tasks/tools\n\n1 error, 0 warnings\n",
    );
  });
});
