import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isErased, lossBy } from "../../../../../../src/features/backups/operations/data/erased-marks.ts";
import {
  erasuresIn,
  forgetErasures,
  markErasures,
  noteErasure,
  recordErasure,
} from "../../../../../../src/features/backups/operations/data/erasures.ts";
import { readLostCauses } from "../../../../../../src/features/backups/operations/data/lost-causes.ts";
import { isLostClaim, readLostClaims } from "../../../../../../src/features/backups/operations/data/lost-claims.ts";
import { applyMarks, planMarks } from "../../../../../../src/features/backups/operations/data/mark-erased.ts";
import { markResult } from "../../../../../../src/features/backups/operations/data/volsync/claims.ts";
import { erasureOf, outlivesVm } from "../../../../../../src/operations/observed/storage/erased-claims.ts";

describe("volumes on replaced disks", () => {
  const machine = {
    disks: [{ partitions: [{ mountpoint: "/var/lib/bulk" }] }],
    kubelet: {
      extraMounts: [
        { source: "/var/mnt/a", destination: "/var/moved" },
        { source: "/var/same", destination: "/var/same" },
      ],
    },
  };
  const documents = [{ machine }, { kind: "ExternalVolumeConfig", name: "share" }];
  const configuration = documents.map((each) => JSON.stringify(each)).join("\n---\n");
  const host = (path, type?) => ({ hostPath: { path, type } });
  const local = (path) => ({ local: { path } });
  const csi = (driver) => ({ csi: { driver } });

  const rows: [source: object, withAllDisks: boolean, withSystemDisk: boolean][] = [
    [host("/var/shop", "DirectoryOrCreate"), true, true],
    [host("/var/local-path/pvc-1_shop_files"), true, true],
    [host("/var/logbook"), true, true],
    [local("/var/same/a"), true, true],
    [local("/var/mnt/data"), true, false],
    [host("/var/lib/bulk/a"), true, false],
    [local("/var/moved"), true, false],
    [local("/dev/sdb"), true, false],
    [csi("local.csi.openebs.io"), true, false],
    [csi("zfs.csi.openebs.io"), true, false],
    [csi("topolvm.io"), true, false],
    [csi("linstor.csi.linbit.com"), false, false],
    [{ nfs: { server: "nas" } }, false, false],
    [local("/var/openebs/local/pvc-1"), false, false],
    [local("/dev/disk/by-path/ip-10.0.0.1:3260-iscsi"), false, false],
    [host("/var/mnt/share/a"), false, false],
    [host("/var/agent.sock", "Socket"), false, false],
    [host("/var/tty", "CharDevice"), false, false],
    [host("/dev/ttyUSB0"), false, false],
    [host("/run/containerd/containerd.sock"), false, false],
    [host("/var/run/agent.sock"), false, false],
    [host("/var/log/"), false, false],
  ];
  for (const [spec, ...expected] of rows) {
    it(`${JSON.stringify(spec)} is lost with all disks: ${expected[0]}, with the system disk: ${expected[1]}`, () => {
      const volume = { metadata: { name: "pvc-1" }, spec };
      const [all, system] = expected;
      assert.deepEqual(
        [false, true, "unknown"].map((keepsDisks) => lossBy(erasureOf(keepsDisks, configuration), volume) ?? false),
        [all && "certain", system && "certain", system ? "certain" : all && "possible"],
      );
    });
  }

  it("can survive on a device of the host", () => {
    assert.deepEqual(
      [outlivesVm({}, ["serial device=socket"]), outlivesVm({}, ["usb host=1"]), outlivesVm({ usbs: [{ host: "1" }] })],
      [false, true, true],
    );
  });

  it("count as erased only with a complete mark that has their own UID", () => {
    const isMarked = (text?: string) =>
      isErased({ metadata: { uid: "4f-a1", annotations: { "orrery/data-lost": text } } });
    const own = ["4f-a1", "4f-a1 possibly", "4f-a1 since 2030-01-01T00:00:00Z"];
    const others = [undefined, "4f-a2", "not 4f-a1", "4f-a1 restored"];
    assert.deepEqual([...own, ...others].filter(isMarked), own);
  });

  it("get a mark if their own volume was lost, and has no copy on another node", async () => {
    const located = [
      ["shared", "a", "b"],
      ["remote", "a"],
      ["local", "a"],
    ].map(([name, ...nodes]) => ({
      claim: { metadata: { name, namespace: "shop", uid: name }, spec: { volumeName: name } },
      copies: nodes.map((node) => ({ node })),
    }));
    const volumes = Object.entries({ remote: "linstor.csi.linbit.com", shared: "topolvm.io", local: "topolvm.io" }).map(
      ([name, driver]) => ({ metadata: { name }, spec: csi(driver) }),
    );
    const erasure = { ...erasureOf(false, ""), node: "a", erasedAt: "2030-01-01T00:00:00.000Z" };
    const plan = planMarks(erasure, { claims: located.map(({ claim }) => claim), located, volumes, nodes: [] }, true);
    assert.deepEqual(plan.claims, { local: "certain" });
    const calls: string[] = [];
    await applyMarks(plan, async (...args) => {
      calls.push(args.join(" "));
      return "";
    });
    assert.match(calls[0], /^patch persistentvolumeclaims local --namespace shop /);
  });

  let file: string;
  beforeEach(() => {
    file = erasuresIn(mkdtempSync(join(tmpdir(), "erasures-")));
  });
  afterEach(() => rmSync(join(file, ".."), { recursive: true }));

  it("need no record to forget it", () => assert.doesNotThrow(() => forgetErasures(file)));

  it("are not recorded by an entry without a time", () => {
    writeFileSync(file, '[{"node":"b"}]');
    const entry = noteErasure(file, "a", erasureOf(false, ""));
    assert.deepEqual(JSON.parse(readFileSync(file, "utf8")), [entry]);
  });

  /** Returns a cluster with one PVC on node a. */
  function clusterWith(source: object, mark?: string) {
    const annotations = mark ? { "orrery/data-lost": mark } : {};
    const claim = { metadata: { name: "db", namespace: "shop", uid: "1", annotations }, spec: { volumeName: "pv" } };
    const matchExpressions = [{ key: "openebs.io/nodename", operator: "In", values: ["a"] }];
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
    const objects = {
      persistentvolumeclaims: [claim],
      persistentvolumes: [{ metadata: { name: "pv" }, spec: { ...source, nodeAffinity } }],
      // It has registered again since the PVC was created.
      nodes: [{ metadata: { name: "a", creationTimestamp: "2030-01-01T00:00:00Z" } }],
    };
    const calls: string[] = [];
    const kubectl = async (verb, type, ...rest) => {
      calls.push(`${verb} ${type}`);
      if (verb === "patch") {
        const { metadata } = JSON.parse(readFileSync(rest[rest.indexOf("--patch-file") + 1], "utf8"));
        Object.assign(claim.metadata.annotations, metadata.annotations);
      }
      return objects[type] ? JSON.stringify({ items: objects[type] }) : "";
    };
    return { claim, calls, kubectl, cluster: { nodes: [{ name: "a" }] } };
  }

  const states: [title: string, source: object, replaced: string, mark: string, expected: string][] = [
    ["an LVM volume gets a new PVC", csi("topolvm.io"), "a", "", "replaced"],
    ["a hostPath volume is filled in place", host("/var/shop"), "a", "", "filled"],
    ["a volume of another node is kept", csi("topolvm.io"), "b", "", "kept"],
    ["a later PVC with a copy of the annotation is kept", host("/var/shop"), "b", "0", "kept"],
  ];
  for (const [title, source, replaced, mark, expected] of states) {
    it(title, async () => {
      const { claim, cluster, kubectl } = clusterWith(source, mark);
      assert.deepEqual((await readLostClaims(cluster, kubectl)).lost, []);
      await recordErasure(file, replaced, erasureOf(false, configuration), { kubectl });
      const { lost } = await readLostClaims(cluster, kubectl);
      const step = (await isLostClaim(claim, cluster, kubectl)) ? "replaced" : "filled";
      assert.equal(lost.length > 0 ? step : "kept", expected);
    });
  }

  describe("and their record", () => {
    const day = 24 * 3_600_000;
    const [lvm, folder] = [csi("topolvm.io"), host("/var/shop")];
    const late = "1 since 1970-01-01T00:00:00Z";

    /** Returns the events in the life of one PVC. The clock starts at 0, except for `erase`. */
    function story(source: object) {
      const { claim, calls, cluster, kubectl } = clusterWith(source);
      const warnings: string[] = [];
      const warn = (text) => void warnings.push(text);
      const access = { kubectl, warn };
      const failing = (verb) => ({
        kubectl: (...args) => (args[0] === verb ? Promise.reject(new Error("down")) : kubectl(...args)),
        warn,
      });
      let nowMs = 0;
      const note = (node, keepsDisks) => () => noteErasure(file, node, erasureOf(keepsDisks, configuration), nowMs++);
      const erase =
        (keepsDisks, through = access) =>
        async () => {
          // Each erasure needs its own time.
          for (const startMs = Date.now(); Date.now() === startMs;);
          await recordErasure(file, "a", erasureOf(keepsDisks, configuration), through);
        };
      let snapshot = structuredClone(claim.metadata);
      const events = {
        erase: erase(false),
        "erase-gpu": erase("unknown"),
        "erase-down": erase(false, failing("get")),
        note: note("a", false),
        "note-gpu": note("a", "unknown"),
        "note-b": note("b", false),
        wipe: note("a", true),
        run: () => markErasures(file, access, nowMs),
        "run-early": () => markErasures(file, { kubectl }, nowMs),
        "run-down": () => markErasures(file, failing("get"), nowMs),
        "run-no-patch": () => markErasures(file, failing("patch"), nowMs),
        "run-no-delete": () => markErasures(file, failing("delete"), nowMs),
        "almost-day": () => (nowMs += day - 1),
        day: () => (nowMs += day),
        accept: () => delete claim.metadata.annotations["orrery/data-lost"],
        "restore-volume": () =>
          markResult({ ...claim, apiVersion: "v1", kind: "PersistentVolumeClaim" }, "restored", "folder", kubectl),
        "checked-ahead": () => (claim.metadata.annotations["orrery/data-checked"] = "2999-01-01T00:00:00.000Z"),
        "new-pvc": () => Object.assign(claim.metadata, { uid: "2", creationTimestamp: "1970-01-01T00:00:01Z" }),
        "just-created": () => Object.assign(claim.metadata, { creationTimestamp: "1970-01-01T00:00:00Z" }),
        "clock-ahead": () => Object.assign(claim.metadata, { creationTimestamp: "2999-01-01T00:00:00Z" }),
        snapshot: () => (snapshot = structuredClone(claim.metadata)),
        "restore-etcd": () => (claim.metadata = structuredClone(snapshot)),
        damage: () => writeFileSync(file, '{"a":'),
      };
      const play = async (text: string) => {
        for (const event of text.split(" ")) await events[event]();
      };
      const mark = () => claim.metadata.annotations["orrery/data-lost"];
      return { play, mark, calls, warnings, cluster, kubectl };
    }

    const again = /^1 since 2\S+Z$/;
    for (const [title, source, events, expected, isKept, warnings = 0] of [
      ["no erased node", folder, "run", undefined, false],
      ["a lost VM", lvm, "erase run", "1", true],
      ["a lost VM whose cluster's clock is ahead", lvm, "clock-ahead erase", "1", true],
      ["a lost VM after a restore by a clock that is ahead", lvm, "checked-ahead erase", "1", true],
      ["a volume that was restored before its mark", folder, "note run-down restore-volume run", undefined, false, 1],
      ["a lost VM with a device", lvm, "erase-gpu", "1 possibly", true],
      ["the system disk of a lost VM with a device", folder, "erase-gpu", "1", true],
      ["a certain loss before a possible one", lvm, "erase erase-gpu", "1", true],
      ["a certain loss after a possible one", lvm, "erase-gpu erase", "1", true],
      ["Kubernetes that stays down", lvm, "erase-down run-down", undefined, true, 2],
      ["Kubernetes that returns", lvm, "erase-down run", again, true, 1],
      ["Kubernetes that returns after a day", lvm, "note almost-day run", late, true],
      ["Kubernetes that returns to a VM with a device", lvm, "note-gpu run", late.replace("1 ", "1 possibly "), true],
      ["an older loss", lvm, "note day run run", undefined, false, 1],
      ["an older loss, which only the last attempt reports", lvm, "note day run-early", undefined, true],
      ["an older loss before a new one", lvm, "note erase", "1", true],
      ["a second loss before the first mark", lvm, "erase-down erase", again, true, 1],
      ["a webhook that is down at first", lvm, "note run-no-patch run", late, true, 1],
      ["a PVC from after the loss", lvm, "note new-pvc run", undefined, false],
      ["a PVC from the moment of the loss", lvm, "just-created note run", late, true],
      ["LVM on a wiped node", lvm, "wipe run", undefined, false],
      ["a folder on a wiped node", folder, "wipe run", late, true],
      ["LVM on a lost VM that was wiped later", lvm, "note wipe run", late, true],
      ["another lost VM", folder, "note-b run", undefined, false],
      ["two lost VMs", folder, "note note-b run", late, true],
      ["a damaged file", folder, "damage run", undefined, true],
      ["an accepted volume", lvm, "erase accept run", undefined, false],
      ["a volume that was accepted after a failure", lvm, "note run-no-delete accept run", undefined, false, 1],
      ["an accepted volume that is lost again", lvm, "erase accept erase", "1", true],
      ["an accepted volume that survives a wipe", lvm, "note run accept wipe run", undefined, false],
      ["a marked volume while Kubernetes is down", lvm, "erase run-down", "1", true],
      ["a snapshot from before the mark", lvm, "note run day day restore-etcd run", late, true],
      ["a snapshot from before a possible loss", lvm, "erase-gpu restore-etcd run", /^1 possibly since /, true],
      ["a snapshot from before two losses", lvm, "note-gpu run note run restore-etcd run", late, true],
      ["a snapshot from after the mark", lvm, "erase snapshot restore-etcd run", "1", true],
      ["an accepted volume and an earlier snapshot", lvm, "erase accept run restore-etcd run", undefined, false],
      ["an accepted volume and a later snapshot", lvm, "erase accept snapshot restore-etcd run", undefined, false],
      ["a replaced PVC", lvm, "erase new-pvc accept run", undefined, true],
      ["a replaced PVC that a snapshot brings back", lvm, "erase new-pvc accept run restore-etcd run", again, true],
    ] as const) {
      it(`give ${expected ? "a" : "no"} mark for ${title}`, async () => {
        const told = story(source);
        await told.play(events);
        if (expected instanceof RegExp) assert.match(told.mark(), expected);
        else assert.equal(told.mark(), expected);
        assert.deepEqual([existsSync(file), told.warnings.length], [isKept, warnings]);
      });
    }

    it("cause no request without a lost volume", async () => {
      const { play, calls } = story(csi("linstor.csi.linbit.com"));
      await play("erase");
      calls.length = 0;
      await play("run");
      assert.deepEqual(calls, []);
    });

    it("end the backups of a marked volume after a failure, and say why they wait", async () => {
      const { play, calls, warnings } = story(lvm);
      await play("note run-no-delete");
      calls.length = 0;
      await play("run note-b day run");
      assert.deepEqual(
        [calls.includes("delete secret"), calls.includes("patch persistentvolumeclaims")],
        [true, false],
      );
      assert.deepEqual(warnings, [
        "cannot mark the PVCs that lost their data with the disks of a: down; `up`, `backup` and `restore` try again",
        "cannot record which PVCs lose their data with the disks of b: they were erased at 1970-01-01T00:00:00.001Z, " +
          "more than a day ago; check its LVM, ZFS, hostPath and local volumes, and restore a backup from before the loss",
      ]);
    });

    for (const [events, expected] of [
      ["erase", /whose disk was replaced; run `[^`]*--at latest`; to keep the volume as it is, run `[^`]*annotate/],
      ["note run", /whose disk was replaced; run `[^`]*--at 1970-01-01T00:00:00Z`/],
      [
        "erase-gpu",
        /has survived; check its files first: if they are intact, run `[^`]*annotate.*; otherwise, run .*latest`$/,
      ],
    ] as const) {
      it(`name the next step after: ${events}`, async () => {
        const { play, cluster, kubectl } = story(lvm);
        await play(events);
        const items = [{ kind: "volume", namespace: "shop", name: "db" }];
        const [{ reason, next }] = await readLostCauses(cluster, kubectl, { cluster: "luna", items });
        assert.match(`${reason}; ${next}`, expected);
      });
    }
  });
});
