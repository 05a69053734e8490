import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { openUsersRig, vmId } from "./users-rig.ts";

describe("the lab's tools for rehearsing an accident", () => {
  let rig: Awaited<ReturnType<typeof openUsersRig>>;
  const at = (name: string) => join(rig.lab.folder, name);

  async function succeed(line: string): Promise<string> {
    const { stdout, stderr, code } = await rig.run(line);
    assert.deepEqual([stderr, code], ["", 0], line);
    return stdout;
  }

  async function fail(line: string, message: string | RegExp): Promise<void> {
    const { stderr, code } = await rig.run(line);
    assert.notEqual(code, 0, line);
    if (typeof message === "string") assert.equal(stderr, `${message}\n`);
    else assert.match(stderr, message);
  }

  beforeEach(async () => {
    rig = await openUsersRig();
  });
  afterEach(() => rig.close());

  describe("qm", () => {
    const vm = () => rig.dataCenter.dataCenter.state.vms[vmId];

    it("stops, starts, resets and destroys a VM", async () => {
      assert.match(await succeed("qm list"), /^ +VMID NAME +STATUS .*\n +102021 \S+ +running +\d+ +\d+\.00 \d+\n$/);
      await fail(`qm start ${vmId}`, "VM 102021 already running");
      await fail(`qm destroy ${vmId}`, "VM 102021 is running - destroy failed");
      await succeed(`qm reset ${vmId}`);
      await succeed(`qm stop ${vmId}`);
      assert.equal(await succeed(`qm status ${vmId}`), "status: stopped\n");
      await fail(`qm reset ${vmId}`, "VM 102021 not running");
      await succeed(`qm start ${vmId}`);
      await succeed(`qm shutdown ${vmId}`);
      await succeed(`qm destroy ${vmId}`);
      assert.deepEqual(
        rig.dataCenter.power.map((event) => event.split(" ")[0]),
        ["on", "off", "on", "off", "on", "off", "destroyed"],
      );
      await fail(`qm status ${vmId}`, "Configuration file 'qemu-server/102021.conf' does not exist");
      assert.equal(await succeed("qm list"), "");
    });

    it("refuses a locked or protected VM, and one with high availability", async () => {
      vm().lock = "backup";
      for (const verb of ["stop", "shutdown", "reset", "destroy"])
        await fail(`qm ${verb} ${vmId}`, "VM is locked (backup)");
      await succeed(`qm unlock ${vmId}`);
      await succeed(`qm stop ${vmId}`);
      assert.equal(await succeed(`qm set ${vmId} --protection 1`), "update VM 102021: -protection 1\n");
      await fail(`qm destroy ${vmId}`, "can't remove VM 102021 - protection mode enabled");
      await succeed(`qm set ${vmId} --protection 0`);
      rig.dataCenter.dataCenter.state.ha = { resources: { [`vm:${vmId}`]: { state: "stopped" } }, rules: {} };
      await fail(`qm destroy ${vmId}`, /used in HA resources and purge parameter not set/);
      await fail(`qm destroy ${vmId} --purge 0`, /used in HA resources/);
      await succeed(`qm destroy ${vmId} --purge 1`);
      assert.equal(vm(), undefined);
    });

    it("rejects bad arguments, and says what needs a real cluster", async () => {
      await fail("qm stop lunawk01", /vmid: type check \('integer'\) failed - got 'lunawk01'/);
      await fail("qm stop", "400 not enough arguments");
      await fail(`qm migrate ${vmId} pve02`, `error: the lab doesn't simulate "qm migrate"; that needs a real cluster`);
      await fail(`qm set ${vmId} --cores 8`, /"qm set --cores"; that needs a real cluster/);
      assert.equal(vm().status, "running");
    });
  });

  describe("kubectl", () => {
    const storageClass = {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: "local" },
      provisioner: "openebs.io/local",
    };
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "notes" },
      spec: { storageClassName: "local", accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    };
    const spec = {
      containers: [
        { name: "web", image: "nginx", volumeMounts: [{ name: "data", mountPath: "/data" }] },
        { name: "reader", image: "nginx", volumeMounts: [{ name: "data", mountPath: "/read", readOnly: true }] },
      ],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "notes" } }],
    };
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "web" }, spec };
    const workload = (kind: string, replicas = 1) => ({
      apiVersion: "apps/v1",
      kind,
      metadata: { name: "web" },
      spec: { replicas, template: { metadata: { labels: { app: "web" } }, spec } },
    });
    const apply = (object: object) => {
      writeFileSync(at("app.yaml"), [storageClass, claim, object].map((each) => stringify(each)).join("---\n"));
      return succeed("kubectl apply -f app.yaml");
    };
    const start = async (object: object) => {
      await apply(object);
      await succeed("kubectl get nodes");
      await rig.lab.world.clock.sleep(60_000);
    };

    beforeEach(() => writeFileSync(at("note.txt"), "héllo\n"));

    it("copies files and directories in both directions, byte for byte", async () => {
      const bytes = Buffer.from([0xff, 0, 0xd8, 10]);
      mkdirSync(at("album/2026"), { recursive: true });
      writeFileSync(at("album/2026/beach.jpg"), bytes);
      await start(pod);
      await succeed("kubectl cp note.txt web:/data");
      await succeed("kubectl cp ./album default/web:data/photos");
      assert.equal(await succeed("kubectl exec web -- ls /data"), "note.txt\nphotos\n");
      assert.equal(await succeed("kubectl exec -it web -c reader -- cat /read/note.txt"), "héllo\n");
      await succeed("kubectl cp web:/data back");
      await succeed("kubectl cp web:/data/note.txt one.txt");
      assert.deepEqual(readFileSync(at("back/photos/2026/beach.jpg")), bytes);
      assert.equal(readFileSync(at("one.txt"), "utf8"), "héllo\n");
      await succeed("kubectl exec web -- rm /data/note.txt");
      await fail("kubectl exec web -- cat /data/note.txt", /^cat: \/data\/note.txt: No such file or directory\n/);
    });

    it("refuses what kubectl and tar refuse", async () => {
      await fail("kubectl cp note.txt web:/data", 'Error from server (NotFound): pods "web" not found');
      await apply(pod);
      await fail("kubectl cp note.txt web:/data", /container not found \("web"\)/);
      await succeed("kubectl wait --for=condition=Ready pod/web");
      await fail("kubectl cp none.txt web:/data", "error: none.txt doesn't exist in local filesystem");
      await fail("kubectl cp note.txt copy.txt", /must be a remote file specification/);
      await fail("kubectl cp note.txt web:/data/new/note.txt", /tar: \/data\/new: No such file or directory/);
      await fail("kubectl cp note.txt web:/read -c reader", /Read-only file system/);
      await fail("kubectl cp web:/data/none.txt copy.txt", /Cannot stat: No such file or directory/);
      for (const line of ["cp note.txt web:/data/../tmp/a", "exec web -- sh", "logs web --follow", "apply -f -"]) {
        await fail(`kubectl ${line}`, /^error: the lab doesn't simulate .*; that needs a real cluster\n$/);
      }
    });

    for (const kind of ["Deployment", "StatefulSet"]) {
      it(`runs the pod of a ${kind} on the node of its volume, and keeps the files for the next pod`, async () => {
        const target = `${kind.toLowerCase()}/web`;
        const pods = () => rig.kubernetes().all("pods");
        await start(workload(kind));
        const [{ metadata, spec: first }] = pods();
        await succeed(`kubectl cp note.txt ${metadata.name}:/data/note.txt`);
        await succeed(`kubectl cordon ${first.nodeName}`);
        await succeed(`kubectl delete pod ${metadata.name}`);
        await fail(`kubectl exec ${target} -- ls /data`, /does not have a host assigned/);
        await succeed(`kubectl uncordon ${first.nodeName}`);
        await start(workload(kind));
        assert.equal(await succeed(`kubectl exec ${target} -- cat /data/note.txt`), "héllo\n");
        rig.lab.talos.power.powerOff(rig.machineOf(first.nodeName).hardware.key);
        await fail(`kubectl exec ${target} -- ls /data`, /error dialing backend/);
        await start(workload(kind, 0));
        assert.deepEqual(pods(), []);
      });
    }

    it("applies and deletes the objects of a file", async () => {
      const outcomes = async (object: object) => (await apply(object)).match(/\w+$/gm);
      assert.deepEqual(await outcomes(workload("Deployment")), ["created", "created", "created"]);
      assert.deepEqual(await outcomes(workload("Deployment", 2)), ["unchanged", "unchanged", "configured"]);
      assert.equal((await succeed("kubectl get pods -o name")).match(/^pod\/web-/gm)?.length, 2);
      assert.match(await succeed("kubectl delete -f app.yaml"), /deployment.apps "web" deleted/);
      assert.equal(await succeed("kubectl get pods -o name"), "");
      writeFileSync(at("app.yaml"), "kind: [");
      await fail("kubectl apply -f app.yaml", /^error: error parsing app.yaml: .*\n$/);
    });
  });
});
