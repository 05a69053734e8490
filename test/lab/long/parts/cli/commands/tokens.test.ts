import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { tokenScript } from "../../../../../../src/cli/tokens/script.ts";
import { readStackFiles, type StackFiles } from "../../../../../../src/config/load.ts";
import { planCluster } from "../../../../../../src/program/plan/plan.ts";
import { granted, rolesIn, runTokenScript } from "../../../../../support/pveum.ts";

const root = join(import.meta.dirname, "../../../../../..");

function scriptOf(edit: (files: StackFiles) => unknown = () => {}, account = "orrery@pve!pulumi"): string {
  const files = structuredClone(readStackFiles(join(root, "examples/platform")));
  edit(files);
  return tokenScript({ files, plans: { sol: planCluster("sol", files) } }, account);
}

function tokens(...args: string[]) {
  const options = { cwd: root, env: { PATH: process.env.PATH }, encoding: "utf8" } as const;
  return spawnSync(process.execPath, ["src/cli/main.ts", "tokens", "--folder", "examples/platform", ...args], options);
}

describe("tokens", () => {
  let script: string;
  before(() => {
    script = tokens().stdout;
  });

  it("completes what an earlier run has left, and prints each secret once", () => {
    const failed = runTokenScript(script, { fails: "user add capmox" });
    assert.deepEqual([failed.status, failed.stdout, failed.stderr], [1, "", "no quorum\n"]);
    const second = runTokenScript(script, { earlier: failed.commands });
    assert.deepEqual(second.stdout.match(/\S+!\S+/g), [
      "orrery@pve!pulumi",
      "kubernetes-csi@pve!csi",
      "downstream-csi@pve!csi",
      "capmox@pve!capi",
    ]);
    const third = runTokenScript(script, { earlier: failed.commands + second.commands });
    assert.deepEqual([third.status, third.stdout, third.stderr], [0, "", ""]);
  });

  it("reserves the VM ID of the volumes of proxmox-csi with a protected VM", () => {
    assert.match(runTokenScript(script).commands, /^qm create 9999 --name proxmox-csi-volumes --protection 1 /m);
    assert.equal(runTokenScript(script, { policy: "ids" }).status, 0);
    const withoutCsi = scriptOf(({ clusters: { sol } }) => {
      sol.addons = {};
      delete sol.downstream;
    });
    assert.doesNotMatch(withoutCsi, /qm create/);
  });

  it("adds no entry where a user has the privileges, unless they do not propagate", () => {
    const all = [...rolesIn(runTokenScript(script).commands).values()].flat();
    const run = (flag: number) =>
      runTokenScript(script, { permissions: Object.fromEntries(all.map((name) => [name, flag])) }).commands;
    assert.doesNotMatch(run(1), /acl modify/);
    assert.match(run(0), /acl modify \/nodes /);
  });

  it("keeps the propagation of a PVEAuditor that was granted by hand", () => {
    const withFirewall = scriptOf(({ shared }) => Object.assign(shared.firewall, { enabled: true }));
    const { commands } = runTokenScript(withFirewall, { permissions: { "Sys.Audit": 1, "VM.Audit": 1 } });
    assert.match(commands, /--roles OrreryFirewall --propagate 0/);
    assert.doesNotMatch(commands, /PVEAuditor/);
  });

  it("only grants what the stack files use", () => {
    assert.doesNotMatch(script, /Sys\.Modify|Sys\.Console|Mapping/);
    const { commands } = runTokenScript(
      scriptOf(({ shared, clusters: { sol } }) => {
        shared.firewall.enabled = true;
        shared.proxmox.storages.other = shared.proxmox.storages["rbd-vm"];
        Object.assign(sol.controlPlanes, { cpuType: "custom-mine" });
        Object.assign(sol.downstream?.proxmox ?? {}, { storage: "other", pool: "a/b" });
      }),
    );
    assert.ok(granted(commands, "orrery@pve", "/")["Sys.Modify"]);
    assert.deepEqual(granted(commands, "orrery@pve", "/access"), {});
    assert.ok(granted(commands, "orrery@pve", "/mapping/cpu/mine")["Mapping.Use"]);
    assert.ok(granted(commands, "orrery@pve", "/storage/other")["Datastore.AllocateSpace"], "for the templates");
    assert.deepEqual(granted(commands, "capmox@pve", "/storage/rbd-vm"), {});
    assert.match(commands, /pool add a\npveum pool add a\/b\n/);
  });

  it("lets Orrery read the volumes of proxmox-csi, but not the disks of other guests", () => {
    const { commands } = runTokenScript(
      scriptOf(({ clusters: { sol } }) => {
        const storageClasses = [{ name: "slow", storage: "tank", default: true }];
        Object.assign(sol.addons, {
          "proxmox-csi": { settings: { url: "https://pve01.example.net", storageClasses } },
        });
      }),
    );
    assert.ok(granted(commands, "orrery@pve", "/vms/9999")["VM.Config.Disk"]);
    assert.ok(granted(commands, "orrery@pve", "/storage/tank")["Datastore.Audit"]);
    assert.ok(!granted(commands, "orrery@pve", "/vms/100")["VM.Config.Disk"]);
  });

  it("lets an import read VMs before the site has a cluster", () => {
    const files = { ...readStackFiles(join(root, "examples/platform")), clusters: {} };
    const { commands } = runTokenScript(tokenScript({ files, plans: {} }, "orrery@pve!pulumi"));
    assert.ok(granted(commands, "orrery@pve", "/vms/800")["VM.Audit"]);
    assert.ok(granted(commands, "orrery@pve", "/pool/orrery")["VM.Config.Disk"]);
    assert.ok(granted(commands, "orrery@pve", "/storage/rbd-vm")["Datastore.Audit"]);
  });

  it("does not open the backups on the image storage to Orrery's token, unless it has to delete images", () => {
    const privilegesWith = (retiredImages: "keep" | "remove") => {
      const { shared } = readStackFiles(join(root, "examples/platform"));
      const files = { shared: { ...shared, retiredImages }, clusters: {} };
      const { commands } = runTokenScript(tokenScript({ files, plans: {} }, "orrery@pve!pulumi"));
      const found = granted(commands, "orrery@pve", `/storage/${shared.proxmox.imageStorage}`);
      return ["Datastore.AllocateTemplate", "Datastore.Allocate"].map((name) => Boolean(found[name]));
    };
    assert.deepEqual(privilegesWith("keep"), [true, false]);
    assert.deepEqual(privilegesWith("remove"), [true, true]);
  });

  it("keeps the roles of two tokens of one user", () => {
    const { commands } = runTokenScript(scriptOf(undefined, "kubernetes-csi@pve!pulumi"));
    assert.ok(granted(commands, "kubernetes-csi@pve", "/storage/rbd-vm")["Datastore.Allocate"]);
    assert.ok(granted(commands, "kubernetes-csi@pve", "/pool/orrery")["VM.Allocate"]);
  });

  it("gives the tokens of pods only their storages and pools", () => {
    const { commands } = runTokenScript(script);
    const paths = ["/", "/vms/100", "/storage", "/storage/backups", "/storage/rbd-vm", "/storage/rbd-downstream"];
    const pools = ["/pool/orrery", "/pool/downstream", "/pool/downstream-media", "/pool/templates"];
    const where = (token: string, privilege: string) =>
      [...paths, ...pools]
        .filter((path) => granted(commands, token, path)[privilege])
        .filter((path) => !path.startsWith(privilege.startsWith("VM.") ? "/storage" : "/pool"));
    assert.deepEqual(where("kubernetes-csi@pve!csi", "Datastore.Allocate"), ["/storage/rbd-vm"]);
    assert.deepEqual(where("kubernetes-csi@pve!csi", "VM.Config.Disk"), ["/pool/orrery"]);
    assert.deepEqual(where("downstream-csi@pve!csi", "Datastore.Allocate"), ["/storage/rbd-downstream"]);
    assert.deepEqual(where("downstream-csi@pve!csi", "VM.Config.Disk"), ["/pool/downstream-media"]);
    assert.deepEqual(where("capmox@pve!capi", "VM.Clone"), ["/pool/templates"]);
    assert.deepEqual(where("capmox@pve!capi", "VM.Audit"), pools);
  });

  describe("--narrow", () => {
    const [csi, capi] = ["kubernetes-csi@pve!csi", "capmox@pve!capi"];
    const entry = (path: string, roleid: string, ugid: string) => ({ path, propagate: 1, roleid, type: "token", ugid });

    it("grants the narrow roles first, and only removes the other roles of this token", () => {
      const acl = [entry("/", "CSI", csi), entry("/", "CSI", `${csi}2`), entry("/storage/rbd-vm", "CSI", csi)];
      const { status, commands } = runTokenScript(tokens("--narrow", csi).stdout, { acl });
      assert.equal(status, 0);
      assert.deepEqual(commands.trim().split("\n").slice(-4), [
        `pveum acl modify /pool/orrery --tokens ${csi} --roles OrreryVolumes`,
        `pveum acl modify /storage/rbd-vm --tokens ${csi} --roles CSI`,
        "pveum user token modify kubernetes-csi@pve csi --privsep 1",
        `pveum acl delete / --tokens ${csi} --roles CSI`,
      ]);
      assert.doesNotMatch(commands, /orrery@pve|capmox/);
    });

    it("removes nothing while a template or a machine is outside of its pool", () => {
      const narrowing = tokens("--narrow", capi).stdout;
      const tags = /find_guests \S+ 1 (.*)/.exec(narrowing)?.[1].replace(" ", ";");
      const run = (ofTemplate: string, ofMachine: string) =>
        runTokenScript(narrowing, {
          acl: [entry("/pool/orrery", "PVETemplateUser", capi)],
          guests: [
            { pool: ofTemplate, tags, template: 1, vmid: 100 },
            { tags: "other", template: 1, vmid: 101 },
            { pool: ofMachine, tags: `dev;${tags};talos`, template: 0, vmid: 101501 },
          ],
        });
      const [template, machine] = [run("orrery", "downstream"), run("templates", "orrery")];
      assert.match(
        template.stderr,
        /would lose the VMs 100; run "pveum pool modify templates --vms 100 --allow-move 1"/,
      );
      assert.match(machine.stderr, /would lose the VMs 101501; .* set downstream\.proxmox\.pool to downstream/);
      assert.doesNotMatch(template.commands + machine.commands, /acl delete|token modify/);
      assert.match(run("templates", "downstream").commands, /acl delete \/pool\/orrery /);
    });

    it("refuses Orrery's own token, and one that no pods use", () => {
      assert.match(tokens("--narrow", csi, "--token-id", csi).stderr, /^error: .* is also Orrery's own token/);
      const { status, stderr } = tokens("--narrow", `${csi}=hidden`);
      assert.equal(status, 2);
      assert.match(stderr, /^error: --narrow must be a token of pods in the stack files: kubernetes-csi@pve!csi, /);
      assert.doesNotMatch(stderr, /hidden/);
    });
  });

  for (const tokenId of ["root@pam!capi", "orrery@pve!capi", "kubernetes-csi@pve!capi"]) {
    it(`gives ${tokenId} the privileges of its pods, and no others of its user`, () => {
      const named = scriptOf(({ clusters }) => Object.assign(clusters.sol.downstream?.proxmox ?? {}, { tokenId }));
      const [usual, { commands }] = [runTokenScript(script).commands, runTokenScript(named)];
      for (const path of ["/", "/vms/100", "/pool/orrery", "/pool/downstream", "/nodes/pve01", "/storage/rbd-vm"]) {
        assert.deepEqual(granted(commands, tokenId, path), granted(usual, "capmox@pve", path), path);
      }
    });
  }

  it("warns about an existing token of pods that has more privileges, and does not restrict it", () => {
    const earlier = runTokenScript(script).commands;
    const { status, stderr, commands } = runTokenScript(script, { earlier, permissions: { "VM.Allocate": 1 } });
    assert.equal(status, 0);
    assert.equal(
      stderr.split(/(?<=\n)/)[0],
      'warning: pods can read the token kubernetes-csi@pve!csi, which has privileges that they do not need, such as VM.Allocate; name a new token in the stack file or, if nothing else uses it, run "pveum user token modify kubernetes-csi@pve csi --privsep 1"; then run the script again\n',
    );
    assert.doesNotMatch(commands, /token modify/);
  });

  it("quotes the user's text", () => {
    const tokenId = "o'neil$HOME&co@pve!capi";
    const quoted = scriptOf(({ clusters }) => Object.assign(clusters.sol.downstream?.proxmox ?? {}, { tokenId }));
    assert.ok(runTokenScript(quoted).stdout.includes(`secret of ${tokenId}\n`));
  });

  it("refuses a token with its secret, and does not show it", () => {
    const { status, stderr } = tokens("--token-id", "a@pve!token=hidden");
    assert.equal(status, 2);
    assert.match(stderr, /^error: --token-id must be a token such as/);
    assert.doesNotMatch(stderr, /hidden/);
  });
});
