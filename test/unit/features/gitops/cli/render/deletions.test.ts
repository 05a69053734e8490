import {
  formProblem,
  removedClustersProblem,
} from "../../../../../../src/features/downstream/guards/rendered-clusters.ts";
import {
  foregroundProblem,
  ownsMachines,
} from "../../../../../../src/features/gitops/cli/render/foreground-pruning.ts";
import {
  deliveryProblem,
  filesToKeep,
  movedAddonProblem,
  movedObjectsProblem,
  removedDataProblem,
} from "../../../../../../src/features/gitops/cli/render/removed-files.ts";
import { cascade } from "../../../../../../src/features/gitops/delivery/argocd.ts";
import { objectsIn } from "../../../../../../src/features/gitops/delivery/rendered-objects.ts";
import { readersIn } from "../../../../../../src/operations/observed/gitops-objects.ts";
import { table } from "../../../../../support/tables.ts";
import { factsOf } from "../../../../addons/facts.ts";

const object = (apiVersion: string, kind: string, name: string, more = {}, spec = undefined) => ({
  ...{ apiVersion, kind, spec },
  metadata: { name, ...more },
});
const file = (...objects: object[]): string => objects.map((each) => JSON.stringify(each)).join("\n---\n");
const [argoOptions, fluxPrune] = ["argocd.argoproj.io/sync-options", "kustomize.toolkit.fluxcd.io/prune"];
const keptByArgo = { annotations: { [argoOptions]: "Prune=false" } };
const keptByFlux = { annotations: { [fluxPrune]: "disabled" } };
const handedBack = { annotations: { ...keptByArgo.annotations, ...keptByFlux.annotations } };
const application = (name: string, finalizers = [cascade], namespace = name) =>
  object("argoproj.io/v1alpha1", "Application", name, { finalizers }, { destination: { namespace } });
const cluster = (name = "media", more = {}) => object("cluster.x-k8s.io/v1beta2", "Cluster", name, more);
const tenant = object("platform.example.net/v1", "TenantCluster", "media");
const database = object("postgresql.cnpg.io/v1", "Cluster", "media");

describe("a commit that deletes a file", () => {
  table("changes no delivery", (leaving) => deliveryProblem({ a: file(leaving) }, [{ name: "minio" }]), [
    ["of an add-on that Git would uninstall", application("minio"), /^cannot change the delivery of minio, because/],
    ["unless it stays installed", application("minio", []), undefined],
    ["unless the add-on is removed", application("other"), undefined],
  ]);

  const facts = factsOf("sol");
  const lost = (name: string) => new RegExp(`^cannot remove ${name}, because .*\`allowDataLoss: \\[${name}\\]\``);
  table(
    "keeps the data",
    ([leaving, allowDataLoss = []]) => removedDataProblem({ a: file(leaving) }, { allowDataLoss }, facts),
    [
      ["of a storage driver", [application("longhorn")], lost("longhorn")],
      [
        "of an add-on that defines objects with data",
        [application("snapshot-controller")],
        lost("snapshot-controller"),
      ],
      ["of an add-on with volumes", [application("minio")], lost("minio")],
      ["of an add-on that can have volumes", [application("kube-prometheus-stack")], lost("kube-prometheus-stack")],
      ["unless it has none", [application("reloader")], undefined],
      ["unless it only needs other add-ons", [application("istio-cni")], undefined],
      ["unless the add-on stays installed", [application("longhorn", [])], undefined],
      ["unless the loss is allowed", [application("longhorn"), ["longhorn"]], undefined],
    ],
  );

  table(
    "keeps a downstream cluster",
    ([leaving, config]) => removedClustersProblem({ a: file(leaving) }, { allowDataLoss: [], ...config }),
    [
      ["of Cluster API", [cluster()], /^media: .*`allowDataLoss: \[downstream\/media\]`/],
      ["of a tenant", [tenant], /^media: /],
      ["unless it is a database", [database], undefined],
      ["unless it is a part of one", [{ ...cluster(), kind: "MachineDeployment" }], undefined],
      ["unless it is not pruned", [cluster("media", keptByArgo)], undefined],
      ["unless Pulumi takes it back", [cluster(), { downstream: { clusters: { media: {} } } }], undefined],
      ["unless the loss is allowed", [cluster(), { allowDataLoss: ["downstream/media"] }], undefined],
    ],
  );

  const path = "sol/downstream/media.yaml";
  const namespace = (more = {}) => object("v1", "Namespace", "media", more);
  const autoscaler = (more = {}) => object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "media-autoscaler", more);
  const pool = object("a/v1", "MachineDeployment", "media", { annotations: { "autoscaler-node-group-max-size": "3" } });
  table(
    "keeps the form of a downstream cluster",
    ([before, after, at = path]) =>
      formProblem(
        { [at]: file(...before) },
        { "sol/downstream/other.yaml": file(pool), ...(after && { [at]: file(...after) }) },
      ),
    [
      [
        "if nothing changes",
        [
          [namespace(), cluster()],
          [namespace(), cluster()],
        ],
        undefined,
      ],
      ["as Cluster API objects", [[cluster(), pool], [tenant]], /^cannot change writeAs of media while/],
      ["if its text is gone", [[tenant], undefined], /^cannot change writeAs of media while/],
      ["with its namespace", [[namespace(), cluster()], [cluster()]], /^cannot change takesOver of media while/],
      ["with a namespace that only Argo CD would keep", [[namespace(keptByArgo)], []], /^cannot change takesOver/],
      ["with a namespace that only Flux would keep", [[namespace(keptByFlux)], []], /^cannot change takesOver/],
      ["unless the namespace was handed back", [[namespace(handedBack)], []], undefined],
      ["but not a pool", [[cluster(), pool], [cluster()]], undefined],
      ["but not the files of its add-ons", [[namespace()], [], "sol/downstream/media/addon.yaml"], undefined],
      ["with its autoscaler", [[pool, autoscaler()], [pool]], /^Flux would uninstall the autoscaler of media;/],
      ["unless it no longer needs one", [[cluster(), autoscaler()], [cluster()]], undefined],
      ["unless that was handed back", [[pool, autoscaler(handedBack)], [pool]], undefined],
      ["but not other objects beside an autoscaler", [[pool, database], [pool]], undefined],
    ],
  );

  table(
    "stays until Pulumi has taken its cluster back",
    ([at, objects, takenBack = false, downstream = { clusters: [{ name: "media" }] }]) =>
      Object.values(filesToKeep({ [at]: file(...objects) }, downstream?.clusters, takenBack))
        .flatMap(objectsIn)
        .map(({ metadata }) => metadata.annotations),
    [
      ["with the marks against pruning", [path, [cluster()]], [handedBack.annotations]],
      ["even if it has them", [path, [cluster("media", handedBack)]], [handedBack.annotations]],
      ["and then goes", [path, [cluster("media", handedBack)], true], []],
      [
        "but not while one object lacks them",
        [path, [cluster("media", handedBack), namespace()], true],
        [handedBack.annotations, handedBack.annotations],
      ],
      [
        "with the common objects",
        ["sol/downstream/platform.yaml", [namespace()], false, null],
        [handedBack.annotations],
      ],
      ["but not for a removed cluster", ["sol/downstream/old.yaml", [cluster("old")]], []],
    ],
  );
});

describe("a commit that moves something", () => {
  table(
    "keeps the namespace of an add-on",
    ([name, old, at = "sol/a.yaml"]) =>
      movedAddonProblem({ [at]: file(application(name, [], old)) }, [
        { name, namespace: { name: "new" } },
        { name: "minio2", namespace: { name: "a" } },
      ]),
    [
      ["of the catalogue", ["capsule", "old"], /^cannot move capsule from the namespace old to new,/],
      ["if it is the same", ["capsule", "new"], undefined],
      ["but not of a custom one", ["mine", "old"], undefined],
      ["but not of one with a fixed namespace", ["cilium", "old"], undefined],
      ["but not in a downstream cluster", ["capsule", "old", "sol/downstream/a.yaml"], undefined],
    ],
  );

  const claim = (more = {}) => object("v1", "PersistentVolumeClaim", "data", { namespace: "shop", ...more });
  const prunedByArgo = { annotations: { [argoOptions]: "Prune=true,ServerSideApply=true" } };
  const folder = (name: string, spec = {}, kind = "Kustomization") =>
    object("kustomize.toolkit.fluxcd.io/v1", kind, name, {}, { path: "./sol/shop", prune: true, ...spec });
  const addon = (name: string, delivery: string, more = {}) => ({
    name,
    delivery,
    namespace: { name },
    objectsBefore: [],
    objects: [claim()],
    ...more,
  });
  const moved = /^cannot move PersistentVolumeClaim shop\/data to another add-on or delivery/;
  const other = addon("other", "argocd", { objects: [database] });
  const driver = (more = {}) =>
    object("csi.ceph.io/v1", "Driver", "rook-ceph.rbd.csi.ceph.com", { namespace: "rook-ceph", ...more });
  const rook = (delivery: string, objects = []) => addon("rook-ceph", delivery, { objects });
  const drivers = addon("drivers", "argocd", { chart: { name: "ceph-csi-drivers" }, objects: [] });
  const account = object("v1", "ServiceAccount", "rbd-nodeplugin-sa", { namespace: "rook-ceph" });
  table(
    "keeps the drivers of Ceph for a chart that is added later",
    ([old, addons, folders = []]) =>
      movedObjectsProblem({ "sol/flux.yaml": file(...folders), "sol/shop/objects.yaml": file(old) }, addons),
    [
      ["with Argo CD", [driver(prunedByArgo), [rook("argocd"), drivers]], /^cannot move Driver rook-ceph\/.*takesOver/],
      ["with Flux", [driver(), [rook("flux"), drivers], [folder("rook-ceph-objects")]], /^cannot move Driver /],
      ["and their accounts", [account, [rook("flux"), drivers], [folder("rook-ceph-before")]], /^cannot move Service/],
      ["unless Argo CD does not prune them", [driver(keptByArgo), [rook("argocd"), drivers]], undefined],
      [
        "unless Flux does not prune them",
        [driver(), [rook("flux"), drivers], [folder("rook-ceph-objects", { prune: false })]],
        undefined,
      ],
      ["unless no add-on takes them over", [driver(prunedByArgo), [rook("argocd")]], undefined],
      [
        "unless Rook only disables one",
        [driver(prunedByArgo), [rook("argocd", [driver({ name: "rook-ceph.cephfs.csi.ceph.com" })])]],
        undefined,
      ],
    ],
  );
  table(
    "keeps the owner of an object",
    ([old, addons, folders = [], at = "sol/shop/objects.yaml"]) =>
      movedObjectsProblem({ "sol/flux.yaml": file(...folders), [at]: file(old) }, [other, ...addons]),
    [
      ["that Argo CD would prune", [claim(prunedByArgo), [addon("shop", "direct")]], moved],
      [
        "also before a chart",
        [claim(prunedByArgo), [addon("shop", "flux", { objects: [], objectsBefore: [claim()] })]],
        moved,
      ],
      [
        "unless Argo CD still has it",
        [claim(prunedByArgo), [addon("a", "direct"), addon("blog", "argocd")]],
        undefined,
      ],
      ["unless Argo CD does not prune it", [claim(keptByArgo), [addon("shop", "direct")]], undefined],
      ["unless it has other marks", [claim(keptByFlux), [addon("shop", "direct")]], undefined],
      ["unless it is removed", [claim(prunedByArgo), []], undefined],
      [
        "unless it only has the name of a namespace",
        [claim(prunedByArgo), [addon("data", "direct", { objects: [] })]],
        undefined,
      ],
      [
        "unless it is in a downstream cluster",
        [claim(prunedByArgo), [addon("shop", "direct")], [], "sol/downstream/a.yaml"],
        undefined,
      ],
      [
        "that is the namespace of an add-on",
        [object("v1", "Namespace", "shop", prunedByArgo), [addon("shop", "direct")]],
        /^cannot move Namespace shop /,
      ],
      ["unless no add-on has that namespace", [object("v1", "Namespace", "shop", prunedByArgo), []], undefined],
      ["that Flux would prune for another add-on", [claim(), [addon("blog", "flux")], [folder("shop-objects")]], moved],
      [
        "that Flux would prune for another delivery",
        [claim(), [addon("shop", "direct")], [folder("shop-before")]],
        moved,
      ],
      [
        "unless Flux still has it there",
        [claim(), [addon("a", "direct"), addon("shop", "flux")], [folder("shop-objects")]],
        undefined,
      ],
      ["unless Flux keeps it", [claim(keptByFlux), [addon("blog", "flux")], [folder("shop-objects")]], undefined],
      [
        "unless Flux prunes nothing there",
        [claim(), [addon("blog", "flux")], [folder("shop-objects", { prune: false })]],
        undefined,
      ],
      [
        "unless Flux prunes another folder",
        [claim(), [addon("blog", "flux")], [folder("shop-objects", { path: "./sol" })]],
        undefined,
      ],
      [
        "unless the folder is not that of an add-on",
        [claim(), [addon("blog", "flux")], [folder("shop-objects-2")]],
        undefined,
      ],
      [
        "unless another kind names the folder",
        [claim(), [addon("blog", "flux")], [folder("shop-objects", {}, "Other")]],
        undefined,
      ],
    ],
  );
});

describe("a commit that removes machines", () => {
  table("is recognized", ownsMachines, [
    ["by a Cluster", cluster(), true],
    ["by a pool", { ...cluster(), kind: "MachineDeployment" }, true],
    ["by a TenantCluster", tenant, true],
    ["not by a database", database, false],
    ["not by a ProxmoxCluster", { ...cluster(), kind: "ProxmoxCluster" }, false],
    ["not by a ClusterClass", { ...cluster(), kind: "ClusterClass" }, false],
  ]);

  const applying = (name: string, syncOptions?: string[]) => ({
    ...application("apps"),
    spec: { syncPolicy: { automated: { prune: true }, syncOptions } },
    status: { resources: [{ group: "cluster.x-k8s.io", kind: "Cluster", name }] },
  });
  table(
    "needs an Application that drains them",
    (live) => foregroundProblem([cluster()], readersIn("argocd", [live])),
    [
      ["so its default is refused", applying("media"), /would delete the VMs of the Cluster media without draining/],
      ["in the background", applying("media", ["PrunePropagationPolicy=background"]), undefined],
      ["unless it does not apply them", applying("other"), undefined],
    ],
  );
});
