import assert from "node:assert/strict";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

type Config = Record<string, unknown>;

describe("a deployed cluster in the lab", () => {
  const site = new TestSite(["shared", "luna"], "frr");
  const stateFile = join(site.folder, ".orrery/lab/state/.pulumi/stacks/orrery/luna.json");
  const urn = (path: string) => `urn:pulumi:luna::orrery::orrery:index:TalosCluster$${path}`;
  before(() => {
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 1 } };
      config.addons = {};
    });
    return site.deploy("luna");
  });
  after(() => site.remove());

  /** Returns why a command fails after an edit, and reverts the edit. Hosts and nodes must not change. */
  async function refusal(line: string, change: (config: Config) => void, stack = "luna"): Promise<string> {
    const file = join(site.folder, `Pulumi.${stack}.yaml`);
    const original = readFileSync(file, "utf8");
    const mark = site.mark();
    site.edit(stack, change);
    try {
      const { stacks } = await site.run(line);
      const failure = stacks.find(({ result }) => result === "failed")?.failure;
      assert.equal(failure?.state, "nothing was changed", JSON.stringify(stacks));
      assertUntouched(mark);
      return failure.causes.map(({ message }) => message).join("\n");
    } finally {
      writeFileSync(file, original);
    }
  }

  function assertUntouched(mark: number): void {
    const changes = site.recordsSince(mark).filter(({ kind }) => /^(vm|node|etcd)\.(?!quorum)/.test(kind));
    assert.deepEqual(changes, []);
    assert.equal(Object.keys(site.world().parts.proxmox?.vms ?? {}).length, 4);
  }

  /** Returns the cluster's certificate authority. */
  function authority(): string {
    const { context, contexts } = parse(site.read(".orrery/lab/luna/talosconfig"));
    return contexts[context].ca;
  }

  it("keeps its ID, the first suffixes of its pools, and the size of its disks", async () => {
    const machines = await refusal("preview luna --only", (config) => {
      Object.assign(config, { workers: { wk: { count: 1, firstSuffix: 31 } }, nodes: { diskGiB: 20 } });
    });
    assert.match(machines, /workers\.wk\.firstSuffix: cannot change .*\(found 31, expected 21; /);
    assert.match(
      machines,
      /nodes\.diskGiB: cannot shrink the disk scsi0 of lunacp01, which has 32 GiB; this also affects lunacp02, lunacp03, lunawk01 \(found 20, expected 32 or more; /,
    );
    assert.match(
      await refusal("up luna --only", (config) => Object.assign(config, { id: 110 })),
      /cluster\.id: cannot change .*\(found 110, expected 102; /,
    );
  });

  it("keeps its secrets if an earlier run has recorded a higher Talos version for them", async () => {
    const before = authority();
    const state = JSON.parse(readFileSync(stateFile, "utf8"));
    const secrets = state.checkpoint.latest.resources.find(({ type }: { type: string }) => type.endsWith(":Secrets"));
    for (const properties of [secrets.inputs, secrets.outputs]) properties.talosVersion = "v1.12.0";
    writeFileSync(stateFile, JSON.stringify(state));
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(luna?.changes, []);
    assert.equal(authority(), before);
  });

  it("keeps its secrets and machines if a user replaces them by URN", async () => {
    const mark = site.mark();
    const secrets = urn("talos:machine/secrets:Secrets::luna-secrets");
    const vm = urn("proxmoxve:index/vmLegacy:VmLegacy::lunawk01");
    const replace = (target: string) =>
      withPulumi(site, "luna", (stack, options) => stack.up({ ...options, replace: [target] }));
    assert.match((await replace(secrets)).join("\n"), /the secrets of cluster luna cannot be replaced/);
    assert.match((await replace(vm)).join("\n"), /lunawk01 cannot be replaced in place/);
    assertUntouched(mark);
  });

  it("shows the effect of a new Kubernetes version in the shared file during preview", async () => {
    const edit = (kubernetes: string) => (config: Config) => {
      (config.releases as Record<string, Config>).stable = { ...stable, kubernetes };
    };
    const { stable } = parse(site.read("Pulumi.shared.yaml")).config["orrery:shared"].releases;
    assert.match(
      await refusal("preview luna", edit("1.34.1"), "shared"),
      /releases\.stable\.kubernetes: cluster luna runs Kubernetes 1\.31\.4, which is upgraded one minor version at a time/,
    );
    const shared = () => site.read(".orrery/lab/state/.pulumi/stacks/orrery/shared.json");
    const before = shared();
    assert.match(await refusal("up luna", edit("1.30.4"), "shared"), /cluster luna .* cannot be downgraded/);
    assert.ok(shared() === before, "the release is published");
    site.edit("shared", edit("1.32.10"));
    const { luna } = await site.succeed("preview luna");
    assert.equal(luna?.changes.length, 5);
    const effects = luna.changes.map(({ effect }) => effect ?? "");
    assert.equal(effects.filter((effect) => /kubelet/.test(effect)).length, 4, effects.join("\n"));
    assert.match(JSON.stringify(luna.changes), /luna-upgrade/);
    const alone = await site.succeed("preview luna --only");
    assert.deepEqual(alone.luna?.changes, []);
    assert.match(alone.luna?.warnings.join("\n") ?? "", /not published \(Kubernetes 1\.31\.4 -> 1\.32\.10\)/);
    site.edit("shared", edit("1.31.4"));
  });

  it("only records a release that is deployed, also after an up with a target", async () => {
    const release = () => {
      const { resources } = JSON.parse(readFileSync(stateFile, "utf8")).checkpoint.latest;
      const stack = resources.find(({ type }: { type: string }) => type === "pulumi:pulumi:Stack");
      return stack.outputs.release.cilium;
    };
    site.edit("shared", ({ releases }) => Object.assign((releases as { stable: object }).stable, { cilium: "1.18.5" }));
    await site.succeed("up shared");
    const target = [urn("talos:machine/secrets:Secrets::luna-secrets")];
    assert.deepEqual(await withPulumi(site, "luna", (stack, options) => stack.up({ ...options, target })), []);
    assert.equal(release(), "1.18.4");
    await site.succeed("up luna --only");
    assert.equal(release(), "1.18.5");
  });

  it("is rejected by a stack with an empty state", async () => {
    const mark = site.mark();
    const aside = join(site.folder, "luna.json");
    renameSync(stateFile, aside);
    assert.match(
      await refusal("up luna --only", () => {}),
      /the VMs of this cluster exist \(lunacp01, .*\), but the state of its stack is empty: wrong backend\?/,
    );
    renameSync(aside, stateFile);
    const state = join(site.folder, ".orrery/lab/state");
    renameSync(state, aside);
    assert.match(
      await refusal("up luna", () => {}),
      /VMs of clusters exist \(lunacp01, .*\), but the state of stack "shared" is empty: wrong backend\?/,
    );
    renameSync(state, join(site.folder, "empty"));
    renameSync(aside, state);
    assertUntouched(mark);
    assert.equal((await site.succeed("up luna --only")).luna?.result, "unchanged");
  });

  it("keeps everything if it is protected", async () => {
    site.edit("luna", (config) => Object.assign(config, { protect: true }));
    await site.succeed("up luna --only");
    const mark = site.mark();
    const destroy = (name: string, runProgram: boolean) =>
      withPulumi(site, name, (stack, options) => stack.destroy({ ...options, runProgram }));
    assert.match((await destroy("luna", false)).join("\n"), /the program is not running/);
    const errors = await destroy("luna", true);
    assert.match(errors.join("\n"), /luna is protected and was not destroyed; to destroy it, set `protect: false`/);
    assertUntouched(mark);
    assert.equal((await site.succeed("up luna --only")).luna?.result, "unchanged");
  });

  it("keeps the network and the images that it uses", async () => {
    const destroy = (runProgram: boolean) =>
      withPulumi(site, "shared", (stack, options) => stack.destroy({ ...options, runProgram }));
    assert.match((await destroy(false)).join("\n"), /the program is not running/);
    assert.match((await destroy(true)).join("\n"), /stack "shared" is used by luna; destroy these clusters first/);
    assert.equal((await site.succeed("up luna")).shared?.result, "unchanged");
  });

  it("can be destroyed in the lab even if it is protected", async () => {
    await site.succeed("destroy luna shared --yes");
    assert.deepEqual(site.world().parts.proxmox?.vms, {});
    assert.equal(existsSync(join(site.folder, ".orrery/lab/luna/kubeconfig")), false);
  });
});
