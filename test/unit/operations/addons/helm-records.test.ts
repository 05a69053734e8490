import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readRecord, recordOf } from "../../../../src/lab/kubernetes/helm-record.ts";
import type { KubernetesObject } from "../../../../src/lab/talos/interface.ts";
import {
  endInterrupted,
  protectFromUninstall,
  removeRecords,
  requireRelease,
  restoreRecords,
} from "../../../../src/operations/addons/helm-records.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { patchObject } from "../../../../src/operations/clients/write-objects.ts";
import { fakeKubectl, fileOf } from "../../../support/kubectl.ts";

describe("Helm's release records", () => {
  const kubectl = fakeKubectl();
  const taken = 'Error from server (AlreadyExists): secrets "sh.helm.release.v1.web.v2" already exists';
  const isDown = new Error("error: the server is down");
  /** Objects in the files that `kubectl` has received. */
  let written: KubernetesObject[];
  beforeEach(() => {
    written = [];
  });

  /** Creates a `kubectl` that returns these Secrets. */
  function knowing(...items: unknown[]): void {
    kubectl.respond = (command, args) => {
      if (command.startsWith("get ")) return JSON.stringify({ items });
      const flag = args.find((arg) => arg === "--filename" || arg === "--patch-file");
      if (flag) written.push(JSON.parse(fileOf(flag, args)));
      return "";
    };
  }

  const web = { kubeconfig: "canary", namespace: "apps", name: "web" };
  const release = { name: "web", namespace: "apps" };

  it("are deleted by release and namespace, with a kubeconfig that only the owner can read", async () => {
    const seen = new Set<string>();
    kubectl.respond = (_, [, kubeconfig = ""]) => {
      seen.add(`${readFileSync(kubeconfig, "utf8")} ${(statSync(kubeconfig).mode & 0o777).toString(8)}`);
      return "secret/a";
    };
    let told = 0;
    await removeRecords(web, async () => {
      told += 1;
    });
    assert.deepEqual(kubectl.commands, [
      "get secrets --namespace apps --selector owner=helm,name=web --output name",
      "delete secrets --namespace apps --selector owner=helm,name=web",
    ]);
    assert.deepEqual([...seen], ["canary 600"]);
    assert.equal(told, 1);
  });

  it("are not deleted if there are none", async () => {
    kubectl.respond = () => "";
    await removeRecords(web, async () => assert.fail("there is nothing to remove"));
    assert.equal(kubectl.commands.length, 1);
  });

  it("get an additional one with the status uninstalled, so that Helm only deletes records", async () => {
    knowing(recordOf(release, { name: "web" }, 9, "superseded"), recordOf(release, { name: "web" }, 10, "deployed"));
    await protectFromUninstall(web, false);
    const [record] = written;
    assert.ok(record);
    const { name, revision, status } = readRecord(record);
    assert.deepEqual([name, revision, status], ["sh.helm.release.v1.web.v11", 11, "uninstalled"]);
    assert.deepEqual(record.metadata.labels, {
      owner: "helm",
      name: "web",
      status: "uninstalled",
      version: "11",
      "orrery/stand-in": "true",
    });
    assert.deepEqual(
      kubectl.commands.map((line) => line.split(" ")[0]),
      ["get", "create"],
    );
  });

  it("are hidden from Helm for a new owner that needs them, and restored afterwards", async () => {
    knowing(recordOf(release, { name: "web" }, 1, "deployed"));
    await protectFromUninstall(web, true);
    await restoreRecords(web);
    assert.deepEqual(
      kubectl.commands.filter((line) => !line.startsWith("create")),
      [
        "get secrets --namespace apps --selector owner=helm,name=web --output json",
        "label secrets sh.helm.release.v1.web.v1 owner=orrery --overwrite --namespace apps --field-manager=orrery",
        "get secrets --namespace apps --selector owner=orrery,name=web --output json",
        "label secrets sh.helm.release.v1.web.v1 owner=helm --overwrite --namespace apps --field-manager=orrery",
      ],
    );
  });

  it("get one even if there is none, because Helm refuses to uninstall without records", async () => {
    knowing();
    await protectFromUninstall(web, true);
    assert.equal(readRecord(written[0] as KubernetesObject).revision, 1);
  });

  it("get no second one after an interrupted run", async () => {
    const record = recordOf(release, { name: "web" }, 11, "uninstalled");
    knowing({ ...record, metadata: { ...record.metadata, labels: { "orrery/stand-in": "true" } } });
    await protectFromUninstall(web, true);
    assert.deepEqual(written, []);
  });

  it("get another number if another tool has just written a record", async () => {
    knowing(recordOf(release, { name: "web" }, 1, "deployed"));
    const { respond } = kubectl;
    kubectl.respond = (command, args) => {
      const isFirst = kubectl.commands.filter((each) => each.startsWith("create ")).length === 1;
      return command.startsWith("create ") && isFirst ? new Error(taken) : respond(command, args);
    };
    await protectFromUninstall(web, true);
    assert.equal(readRecord(written[0] as KubernetesObject).revision, 3);
  });

  it("are not retried indefinitely", async () => {
    kubectl.respond = (command) => (command.startsWith("get ") ? JSON.stringify({ items: [] }) : new Error(taken));
    await assert.rejects(
      protectFromUninstall(web, false),
      /^Error: cannot prepare the move of the Helm release apps\/web: .*already exists$/,
    );
    assert.equal(kubectl.commands.filter((command) => command.startsWith("create ")).length, 5);
  });

  it("lead to the next step after `helm uninstall`", async () => {
    knowing();
    await assert.rejects(requireRelease(web, "uninstall"), /or its records were deleted; run .* --refresh/);
    const uninstalled = recordOf(release, { name: "web" }, 9, "uninstalled");
    knowing(uninstalled);
    await requireRelease(web, "uninstall");
    await assert.rejects(
      requireRelease(web, "upgrade"),
      /delete secrets --namespace apps --selector owner=helm,name=web`/,
    );
    knowing(uninstalled, recordOf(release, { name: "web" }, 10, "failed"));
    await requireRelease(web, "upgrade");
  });

  describe("of interrupted operations", () => {
    /** Returns a record with the API server's fields. */
    function pending(status: string, manager: string, creationTimestamp: string) {
      const record = recordOf(release, { name: "web" }, 3, status, manager);
      return { ...record, metadata: { ...record.metadata, resourceVersion: "7", creationTimestamp } };
    }
    const justNow = () => new Date().toISOString();

    for (const [what, record] of [
      [
        "those of the provider, because no other run works on the stack",
        pending("pending-upgrade", "pulumi-kubernetes", justNow()),
      ],
      ["those of another tool after an hour", pending("pending-rollback", "Helm", "2025-01-01T00:00:00Z")],
    ] as const) {
      it(`are marked as failed: ${what}`, async () => {
        knowing(record);
        await endInterrupted(web);
        const [{ metadata, data } = assert.fail("nothing was changed")] = written;
        assert.deepEqual(metadata, { resourceVersion: "7", labels: { status: "failed" } });
        const { revision, status } = readRecord({ ...record, data } as KubernetesObject);
        assert.deepEqual([revision, status], [3, "failed"]);
      });
    }

    it("are not changed while another tool can still be working on them", async () => {
      knowing(pending("pending-upgrade", "Helm", "2999-01-01T00:00:00Z"));
      await assert.rejects(endInterrupted(web), {
        message:
          "cannot upgrade the Helm release apps/web: another tool has been working on revision 3 since 2999-01-01T00:00:00Z; wait until it has finished, or stop it and run: helm rollback web --namespace apps",
      });
      assert.deepEqual(written, []);
    });

    it("are usable again if the add-on does not move after all", async () => {
      const hidden = recordOf(release, { name: "web" }, 1, "deployed");
      const placeholder = recordOf(release, { name: "web" }, 2, "uninstalled");
      Object.assign(placeholder.metadata.labels ?? {}, { "orrery/stand-in": "true" });
      let isHidden = true;
      kubectl.respond = (command) => {
        if (command.startsWith("label ")) isHidden = false;
        if (!command.startsWith("get ")) return "";
        if (command.includes("owner=orrery")) return JSON.stringify({ items: isHidden ? [hidden] : [] });
        return JSON.stringify({ items: isHidden ? [placeholder] : [hidden, placeholder] });
      };
      await endInterrupted(web);
      const changes = kubectl.commands.filter((command) => !command.startsWith("get "));
      assert.deepEqual(changes, [
        "label secrets sh.helm.release.v1.web.v1 owner=helm --overwrite --namespace apps --field-manager=orrery",
        "delete secrets --namespace apps --selector owner=helm,name=web,orrery/stand-in",
      ]);
    });

    it("are found without loading completed ones", async () => {
      knowing(pending("failed", "pulumi-kubernetes", justNow()));
      await endInterrupted(web);
      assert.deepEqual(kubectl.commands, [
        "get secrets --namespace apps --selector owner=helm,name=web,status!=deployed,status!=superseded --show-managed-fields --output json",
      ]);
    });
  });

  it("leave no file behind, even if kubectl fails", async () => {
    const { TMPDIR } = process.env;
    const folder = mkdtempSync(join(tmpdir(), "records-test-"));
    process.env.TMPDIR = folder;
    try {
      kubectl.respond = () => isDown;
      await assert.rejects(
        removeRecords(web),
        /^Error: cannot delete the records of the Helm release apps\/web: error: the server is down$/,
      );
      await assert.rejects(
        protectFromUninstall(web, false),
        /^Error: cannot prepare the move of the Helm release apps\/web: error: the server is down$/,
      );
      assert.deepEqual(readdirSync(folder), []);
    } finally {
      if (TMPDIR === undefined) delete process.env.TMPDIR;
      else process.env.TMPDIR = TMPDIR;
      rmSync(folder, { recursive: true });
    }
  });

  describe("patching an object that may be missing", () => {
    const object = { type: "helmreleases.helm.toolkit.fluxcd.io", name: "web", namespace: "flux-system" };
    const live = LiveCluster.at("canary");
    const suspend = { spec: { suspend: true } };

    for (const [what, message] of [
      ["the object is", 'Error from server (NotFound): helmreleases.helm.toolkit.fluxcd.io "web" not found'],
      ["the kind is", `error: the server doesn't have a resource type "helmreleases"`],
    ] as const) {
      it(`returns false if ${what}`, async () => {
        kubectl.respond = () => new Error(message);
        assert.equal(await patchObject(live.kubectl, object, suspend), false);
      });
    }

    it("uses its own field manager, because Flux reverts changes of kubectl's", async () => {
      knowing();
      assert.equal(await patchObject(live.kubectl, object, suspend), true);
      assert.match(
        kubectl.commands[0] ?? "",
        /^patch helmreleases\S+ web --namespace flux-system --type merge --patch-file .+ --field-manager=orrery$/,
      );
    });

    it("reports all other errors", async () => {
      kubectl.respond = () => isDown;
      await assert.rejects(patchObject(live.kubectl, object, suspend), /the server is down$/);
    });
  });
});
