import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { parse, parseAllDocuments, stringify } from "yaml";
import talosBackup from "../../../../../../src/features/backups/addons/talos-backup/talos-backup.ts";
import { renderedText, renderStack } from "../../../../../../src/features/gitops/cli/render/render-stack.ts";
import { renderCommand } from "../../../../../../src/features/gitops/cli/render-command.ts";
import { objectsIn } from "../../../../../../src/features/gitops/delivery/rendered-objects.ts";
import { shellWord } from "../../../../../../src/model/shell-word.ts";
import { isPruneDisabled } from "../../../../../../src/operations/observed/gitops-objects.ts";
import { ownBackupSettings } from "../../../../../support/backup-settings.ts";
import { fleet, forUpgrades } from "../../../../../support/fleet.ts";

const machineLoop = ["ServiceAccount", "Role", "RoleBinding", "Deployment"].map((kind) => `${kind} media-machines`);

describe("orrery render", () => {
  let folder: string;
  let repository: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-render-"));
    repository = join(folder, "clusters");
    for (const file of ["Pulumi.shared.yaml", "Pulumi.luna.yaml"]) cpSync(join(fleet, file), join(folder, file));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  /** Replaces luna's delivery and add-ons. */
  function say(
    delivery: string,
    addons: Record<string, unknown>,
    allowDataLoss: string[] = [],
    more: object = {},
  ): void {
    const file = join(folder, "Pulumi.luna.yaml");
    const content = parse(readFileSync(file, "utf8"));
    Object.assign(content.config["orrery:cluster"], { delivery, addons, allowDataLoss, ...more });
    writeFileSync(file, stringify(content));
  }

  const render = () => renderStack({ verb: "render", stack: "luna", to: repository, json: false }, folder);

  function content(): Record<string, string> {
    const files = readdirSync(repository, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const paths = files.map((entry) => relative(repository, join(entry.parentPath, entry.name))).sort();
    return Object.fromEntries(paths.map((path) => [path, readFileSync(join(repository, path), "utf8")]));
  }

  const kinds = (text: string | undefined) =>
    parseAllDocuments(text ?? "").map((document) => {
      const { kind, metadata } = document.toJSON();
      return `${kind} ${metadata.name}`;
    });

  const platform = { "metrics-server": true, "kubelet-csr-approver": true, "cert-manager": true };

  it("keeps the annotation prefix that external-dns has used with the files of Orrery 1.2", () => {
    const settings = { url: "http://192.0.2.53", sources: ["service"], domains: ["example.net"] };
    say("flux", { flux: true, "external-dns-powerdns": { chart: { version: "1.22.0" }, settings } });
    const path = render().added.find((each) => each.endsWith("/external-dns-powerdns.yaml")) ?? assert.fail();
    writeFileSync(join(repository, path), content()[path].replace(/^ +annotationPrefix: .*\n/m, ""));
    assert.match(render().warnings?.join() ?? "", /add-on external-dns-powerdns: keeps the annotation prefix/);
    assert.match(content()[path], /annotationPrefix: external-dns\.kubernetes\.io\//);
    assert.deepEqual(render().changed, []);
  });

  it("warns once if backups add the Barman Cloud plugin to an existing repository", () => {
    const file = join(folder, "Pulumi.shared.yaml");
    const shared = parse(readFileSync(file, "utf8"));
    shared.config["orrery:shared"].backup = ownBackupSettings;
    writeFileSync(file, stringify(shared));
    const warningsWith = (more: object): string => {
      say("argocd", { ...platform, "cloudnative-pg": true, ...more }, [], { backup: { databases: ["shop/orders"] } });
      return String(render().warnings);
    };
    warningsWith({ "cloudnative-pg-barman": false });
    assert.match(warningsWith({}), /if another tool has installed the Barman Cloud plugin/);
    assert.doesNotMatch(warningsWith({}), /Barman/);
  });

  it("writes one file per add-on for Argo CD, with its additional objects", () => {
    say("argocd", platform);
    assert.deepEqual(render().added, [
      "clusters/luna/apps/platform/cert-manager.yaml",
      "clusters/luna/apps/platform/kubelet-csr-approver.yaml",
      "clusters/luna/apps/platform/metrics-server.yaml",
    ]);
    assert.deepEqual(kinds(content()["clusters/luna/apps/platform/cert-manager.yaml"]), [
      "Application cert-manager",
      "ClusterIssuer self-signed",
      "Certificate cluster-ca",
      "ClusterIssuer cluster-ca",
    ]);
  });

  for (const delivery of ["argocd", "flux", "sveltos"]) {
    it(`neither removes the network plugin nor adds the example key, with ${delivery}`, () => {
      const chart = { repository: "https://charts.example.net", name: "tigera-operator", version: "v3.31.2" };
      const renderWith = (own: object, settings: unknown) => {
        say(delivery, { cilium: false, "talos-backup": { settings }, ...own }, [], { provided: ["cni"] });
        return render();
      };
      renderWith({ calico: { chart } }, ownBackupSettings);
      const before = content();
      render();
      assert.throws(() => renderWith({}, ownBackupSettings), /addons\.calico: is the network plugin/);
      assert.throws(() => renderWith({ calico: { chart } }, talosBackup.example), /is the key of an example/);
      assert.deepEqual(content(), before);
    });
  }

  it("writes to the folder that the application of applications reads", () => {
    const argocd = { settings: { repository: { url: "https://git.example.net/c.git", path: "fleet/luna" } } };
    say("argocd", { ...platform, argocd });
    assert.equal(render().added[0], "fleet/luna/platform/cert-manager.yaml");
  });

  it("keeps the folder of Flux when its last add-on moves, so that Flux notices it", () => {
    say("direct", { flux: true, reloader: { delivery: "flux" } });
    render();
    say("direct", { flux: true, reloader: true });
    render();
    assert.deepEqual(Object.keys(content()), ["clusters/luna/flux/platform/cluster.yaml"]);
  });

  it("writes charts and objects for Flux to separate folders", () => {
    say("flux", platform);
    assert.deepEqual(render().added, [
      "clusters/luna/flux/objects/cert-manager/objects.yaml",
      "clusters/luna/flux/platform/cert-manager.yaml",
      "clusters/luna/flux/platform/kubelet-csr-approver.yaml",
      "clusters/luna/flux/platform/metrics-server.yaml",
    ]);
    const files = content();
    assert.deepEqual(kinds(files["clusters/luna/flux/platform/cert-manager.yaml"]), [
      "Namespace cert-manager",
      "HelmRepository cert-manager",
      "HelmRelease cert-manager",
      "Kustomization cert-manager-objects",
    ]);
    assert.match(
      files["clusters/luna/flux/platform/cert-manager.yaml"] ?? "",
      /path: \.\/clusters\/luna\/flux\/objects\/cert-manager\n/,
    );
    assert.deepEqual(
      parseAllDocuments(files["clusters/luna/flux/platform/metrics-server.yaml"] ?? "")
        .at(-1)
        ?.toJSON().spec.dependsOn,
      [{ name: "kubelet-csr-approver" }],
    );
  });

  it("does not change anything the second time", () => {
    say("argocd", platform);
    render();
    const before = content();
    const again = render();
    assert.deepEqual([again.added, again.changed, again.removed], [[], [], []]);
    assert.match(
      renderedText(again),
      /^luna: 3 files in .*, nothing changed\n {2}applied by Pulumi: gateway-api, cilium$/,
    );
    assert.deepEqual(content(), before);
  });

  it("changes one file if one add-on changes, regardless of the order in the stack file", () => {
    say("argocd", platform);
    render();
    const reversed = Object.fromEntries(Object.entries(platform).reverse());
    say("argocd", { ...reversed, "metrics-server": { settings: { replicas: 3 } } });
    const { added, changed, removed } = render();
    assert.deepEqual([added, changed, removed], [[], ["clusters/luna/apps/platform/metrics-server.yaml"], []]);
  });

  it("deletes files that are no longer rendered, but not those of other tools", () => {
    say("flux", platform);
    render();
    mkdirSync(join(repository, "clusters/luna/flux/platform"), { recursive: true });
    writeFileSync(join(repository, "clusters/luna/flux/platform/kustomization.yaml"), "resources: []\n");
    say("argocd", { "metrics-server": true, "kubelet-csr-approver": true });
    assert.equal(render().removed.length, 4);
    assert.deepEqual(Object.keys(content()), [
      "clusters/luna/apps/platform/kubelet-csr-approver.yaml",
      "clusters/luna/apps/platform/metrics-server.yaml",
      "clusters/luna/flux/platform/kustomization.yaml",
    ]);
    assert.ok(!existsSync(join(repository, "clusters/luna/flux/objects")));
  });

  it("does not overwrite files of other tools", () => {
    say("argocd", platform);
    const file = join(repository, "clusters/luna/apps/platform/metrics-server.yaml");
    mkdirSync(join(file, ".."), { recursive: true });
    writeFileSync(file, "kind: Application\n");
    assert.throws(
      render,
      /metrics-server\.yaml was not created by this command; move it and retry. Nothing was written/,
    );
    assert.deepEqual(Object.keys(content()), ["clusters/luna/apps/platform/metrics-server.yaml"]);
  });

  describe("if only Git manages the add-ons", () => {
    const url = "https://git.example.net/c.git";
    const over = (engine: string, takesOver: boolean, more: Record<string, unknown> = {}, allowDataLoss?: string[]) =>
      say(engine, { ...platform, [engine]: { settings: { repository: { url, takesOver } } }, ...more }, allowDataLoss, {
        acceptRisks: { "zitadel-instance-owner": true },
      });
    const objectsOf = (path: string) => parseAllDocuments(content()[path] ?? "").map((document) => document.toJSON());

    it("allows Argo CD to delete objects with their files", () => {
      over("argocd", true);
      render();
      const [application, ...objects] = objectsOf("clusters/luna/apps/platform/cert-manager.yaml");
      assert.deepEqual(application.metadata.finalizers, ["resources-finalizer.argocd.argoproj.io"]);
      assert.equal(objects.length, 3);
      for (const { metadata } of [application, ...objects]) assert.match(JSON.stringify(metadata), /Prune=true/);
      over("argocd", false);
      render();
      const [before] = objectsOf("clusters/luna/apps/platform/cert-manager.yaml");
      assert.equal(before.metadata.finalizers, undefined);
      assert.match(JSON.stringify(before.metadata), /Prune=false/);
    });

    it("allows Flux to delete objects with their files, except for namespaces, which Pulumi manages", () => {
      over("flux", true);
      render();
      const [namespace, , release, kustomization] = objectsOf("clusters/luna/flux/platform/cert-manager.yaml");
      assert.deepEqual(namespace.metadata.annotations, { "kustomize.toolkit.fluxcd.io/prune": "disabled" });
      assert.deepEqual(release.metadata.annotations, { "kustomize.toolkit.fluxcd.io/prune": "enabled" });
      assert.equal(kustomization.spec.prune, true);
    });

    it("refuses to delete the file of an enabled add-on", () => {
      over("argocd", true);
      render();
      over("argocd", true, {
        "metrics-server": { delivery: "direct" },
        "kubelet-csr-approver": { delivery: "direct" },
      });
      assert.throws(
        render,
        /cannot change the delivery of kubelet-csr-approver, metrics-server.*set repository\.takesOver .* to false/,
      );
      assert.ok(content()["clusters/luna/apps/platform/metrics-server.yaml"]);
      over("argocd", true, { "metrics-server": false });
      assert.deepEqual(
        render().removed,
        ["clusters/luna/apps/platform/metrics-server.yaml"],
        "a disabled add-on can be deleted",
      );
    });

    for (const engine of ["argocd", "flux"]) {
      it(`only deletes add-ons of ${engine} with data if the stack file allows it`, () => {
        const names = ["cloudnative-pg", "minio", "snapshot-controller", "zitadel"];
        const storage = { openebs: { delivery: "direct", settings: { defaultClass: true } } };
        const zitadel = { settings: { host: "a.example.net" } };
        over(engine, true, { ...storage, ...Object.fromEntries(names.map((name) => [name, true])), zitadel });
        render();
        over(engine, true, storage);
        assert.throws(
          render,
          /^Error: cannot remove cloudnative-pg, minio, snapshot-controller, zitadel, because only Git manages it and would delete its data; .*Nothing was written$/,
        );
        over(engine, true, storage, names);
        assert.ok(render().removed.length >= names.length);
      });
    }
  });

  it("does not write secrets, and lists those that Pulumi creates", () => {
    say("flux", {
      "proxmox-csi": {
        settings: { url: "https://pve01:8006/api2/json", storageClasses: [{ name: "fast", storage: "rbd-vm" }] },
      },
    });
    const rendered = render();
    assert.deepEqual(rendered.secrets, ["csi-proxmox/proxmox-csi-plugin"]);
    assert.match(renderedText(rendered), /Secrets, applied by Pulumi: csi-proxmox\/proxmox-csi-plugin/);
    for (const text of Object.values(content())) {
      assert.ok(parseAllDocuments(text).every((document) => document.toJSON().kind !== "Secret"));
      assert.doesNotMatch(text, /token_secret|\{value\}/);
    }
  });

  it("writes nothing if Pulumi applies all add-ons", () => {
    const rendered = render();
    assert.deepEqual(rendered.added, []);
    assert.match(renderedText(rendered), /nothing to write, because Pulumi applies all add-ons/);
    assert.ok(!existsSync(repository));
  });

  it("writes one file per add-on for Sveltos, with templates for values that differ between clusters", () => {
    say("sveltos", platform);
    assert.deepEqual(render().added, [
      "clusters/luna/sveltos/cert-manager.yaml",
      "clusters/luna/sveltos/kubelet-csr-approver.yaml",
      "clusters/luna/sveltos/metrics-server.yaml",
    ]);
    const files = content();
    assert.deepEqual(kinds(files["clusters/luna/sveltos/cert-manager.yaml"]), [
      "ConfigMap cert-manager-namespace",
      "ClusterProfile cert-manager-namespace",
      "ConfigMap cert-manager-values",
      "ClusterProfile cert-manager",
      "ConfigMap cert-manager-objects",
      "ClusterProfile cert-manager-objects",
    ]);
    assert.deepEqual(render().unchanged.length, 3);
    assert.deepEqual(content(), files);
  });

  it("warns about a user's file that would block the add-on with its CRD", () => {
    const flux = { settings: { repository: { url: "https://git.example.net/clusters.git", takesOver: true } } };
    say("flux", { flux, "cert-manager": true });
    assert.doesNotMatch(String(render().warnings), /can block/);
    const issuer = { apiVersion: "cert-manager.io/v1", kind: "Issuer", metadata: { name: "mine" } };
    writeFileSync(join(repository, "clusters/luna/flux/platform/mine.yaml"), stringify(issuer));
    assert.match(
      String(render().warnings),
      /the Issuer in clusters.luna.flux.platform.mine.yaml can block all add-ons/,
    );
  });

  it("warns if no engine applies the downstream clusters, and once when Flux begins to", () => {
    const stack = parse(readFileSync(join(fleet, "Pulumi.sol.yaml"), "utf8"));
    const config = stack.config["orrery:cluster"];
    config.downstream.delivery = "git";
    const warningsWith = (flux: boolean): string => {
      Object.assign(config.addons, { argocd: false, flux });
      writeFileSync(join(folder, "Pulumi.sol.yaml"), stringify(stack));
      return String(renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder).warnings);
    };
    assert.match(warningsWith(false), /no add-on applies clusters.sol.apps.downstream/);
    assert.match(warningsWith(true), /orrery-downstream now applies/);
    assert.doesNotMatch(warningsWith(true), /applies/);
  });

  it("warns once that a disabled add-on stays in a downstream cluster", () => {
    const stack = parse(readFileSync(join(fleet, "Pulumi.sol.yaml"), "utf8"));
    const { downstream } = stack.config["orrery:cluster"];
    const warns = (reloader: boolean): boolean => {
      Object.assign(downstream, { delivery: "git", addons: { ...downstream.addons, reloader } });
      writeFileSync(join(folder, "Pulumi.sol.yaml"), stringify(stack));
      const { warnings } = renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder);
      return String(warnings).includes("the disabled add-on reloader stays installed");
    };
    assert.deepEqual([true, false, false].map(warns), [false, true, false]);
  });

  it("writes one file per downstream cluster if Git applies them", async () => {
    cpSync(join(fleet, "Pulumi.sol.yaml"), join(folder, "Pulumi.sol.yaml"));
    const file = join(folder, "Pulumi.sol.yaml");
    const stack = parse(readFileSync(file, "utf8"));
    const sol = (more: object = {}) =>
      renderStack({ verb: "render", stack: "sol", to: repository, json: false, ...more }, folder);
    assert.deepEqual(sol().added, [], "Pulumi applies them by default");
    stack.config["orrery:cluster"].downstream.delivery = "git";
    writeFileSync(file, stringify(stack));
    assert.deepEqual(sol().added, [
      "clusters/sol/apps/downstream/dev.yaml",
      "clusters/sol/apps/downstream/media.yaml",
      "clusters/sol/apps/downstream/platform.yaml",
    ]);
    assert.deepEqual(
      kinds(content()["clusters/sol/apps/downstream/media.yaml"]).map((text) => text.replace(/-[0-9a-f]{8}$/, "-*")),
      [
        "Cluster media",
        "ProxmoxCluster media",
        "ProxmoxMachineTemplate media-control-plane-*",
        "ProxmoxMachineTemplate media-workers-*",
        "TalosConfigTemplate media-workers-*",
        "TalosControlPlane media-control-plane",
        "MachineDeployment media-workers",
        "MachineHealthCheck media-workers",
        ...machineLoop,
      ],
    );
    stack.config["orrery:cluster"].downstream.clusters.media.workers = 4;
    writeFileSync(file, stringify(stack));
    assert.deepEqual(sol().changed, ["clusters/sol/apps/downstream/media.yaml"]);
    stack.config["orrery:cluster"].downstream.delivery = "direct";
    delete stack.config["orrery:cluster"].downstream.clusters.dev;
    writeFileSync(file, stringify(stack));
    assert.throws(sol, {
      message:
        "dev: Flux or Argo CD would delete all machines and their data; add the cluster again, or delete it permanently with `allowDataLoss: [downstream/dev]` in the stack file. Nothing was written",
    });
    stack.config["orrery:cluster"].allowDataLoss = ["downstream/dev"];
    writeFileSync(file, stringify(stack));
    // Does not trust the option as long as no file contains Prune=false.
    const back = sol({ takenBack: true });
    const kept = ["clusters/sol/apps/downstream/media.yaml", "clusters/sol/apps/downstream/platform.yaml"];
    assert.deepEqual([back.kept, back.changed, back.removed], [kept, kept, ["clusters/sol/apps/downstream/dev.yaml"]]);
    assert.ok(
      renderedText(back).includes(
        [
          `  kept, because Flux or Argo CD would otherwise delete clusters with all machines: ${kept.join(", ")}`,
          `    commit and push, wait until the commit is applied, and run npx orrery up sol; after that has succeeded: npx orrery render sol --to ${shellWord(repository)} --taken-back, commit and push`,
        ].join("\n"),
      ),
      renderedText(back),
    );
    for (const path of kept) {
      const objects = parseAllDocuments(content()[path] ?? "").map((document) => document.toJSON());
      for (const { metadata } of objects)
        assert.deepEqual(
          [
            metadata.annotations["argocd.argoproj.io/sync-options"],
            metadata.annotations["kustomize.toolkit.fluxcd.io/prune"],
          ],
          ["Prune=false", "disabled"],
        );
    }
    const again = sol();
    assert.deepEqual(
      [again.kept, again.unchanged, again.removed],
      [kept, kept, []],
      "an accidental run removes nothing",
    );
    const blind = await renderCommand(
      { verb: "render", stack: "sol", to: repository, json: false, lab: true, takenBack: true },
      folder,
    );
    assert.match(String(blind.warnings), /cannot ask sol .*only push if .*up sol has adopted/);
    assert.deepEqual([blind.removed, content()], [kept, {}]);
  });

  it("deletes charts of downstream clusters without parsing them, and keeps other files", () => {
    const file = join(folder, "Pulumi.sol.yaml");
    const stack = parse(readFileSync(join(fleet, "Pulumi.sol.yaml"), "utf8"));
    const { addons, downstream } = stack.config["orrery:cluster"];
    const sol = () => renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder);
    addons.argocd = { settings: { repository: { url: "https://git.example.net/platform/clusters.git" } } };
    downstream.platform = "argocd";
    writeFileSync(file, stringify(stack));
    const charts = sol().added.filter((path) => path.startsWith("clusters/sol/downstream/"));
    assert.ok(
      charts.some((path) => path.endsWith("/Chart.yaml")),
      charts.join(", "),
    );
    assert.ok(
      charts.some((path) => path.includes("/templates/")),
      charts.join(", "),
    );
    // A file without objects, which a user could create.
    const empty = "clusters/sol/apps/platform/nothing.yaml";
    mkdirSync(dirname(join(repository, empty)), { recursive: true });
    writeFileSync(join(repository, empty), `${String(content()[charts[0] ?? ""]).split("\n")[0]}\n---\nversion: 1\n`);
    delete downstream.platform;
    writeFileSync(file, stringify(stack));
    const warnings: unknown[] = [];
    const note = (warning: unknown) => warnings.push(warning);
    process.on("warning", note);
    const { removed, kept } = sol();
    process.off("warning", note);
    assert.deepEqual([removed, kept, warnings], [[empty, ...charts], [], []]);
    assert.deepEqual(content(), {});
  });

  it("writes a TenantCluster if the stack file selects it, with its definition", () => {
    const file = join(folder, "Pulumi.sol.yaml");
    const stack = parse(readFileSync(join(fleet, "Pulumi.sol.yaml"), "utf8"));
    const { addons, downstream } = stack.config["orrery:cluster"];
    addons.crossplane = true;
    downstream.delivery = "git";
    downstream.clusters.media.writeAs = "tenant-cluster";
    writeFileSync(file, stringify(stack));
    renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder);
    const media = content()["clusters/sol/apps/downstream/media.yaml"];
    assert.deepEqual(kinds(media), ["TenantCluster media", ...machineLoop]);
    assert.match(
      String(media),
      /sync-options: SkipDryRunOnMissingResource=true\n {4}argocd\.argoproj\.io\/sync-wave: "1001"/,
    );
    assert.ok(kinds(content()["clusters/sol/apps/downstream/dev.yaml"]).includes("Cluster dev"));
    const platform = kinds(content()["clusters/sol/apps/downstream/platform.yaml"]);
    for (const wanted of [
      "CompositeResourceDefinition tenantclusters.platform.orrery",
      "CompositeResourceDefinition platformservices.platform.orrery",
      "Composition tenantclusters",
      "Composition platformservices",
      "ClusterProviderConfig orrery-downstream",
    ]) {
      assert.ok(platform.includes(wanted), `${wanted} in ${platform.join(", ")}`);
    }
    assert.doesNotMatch(Object.values(content()).join(""), /pulumi\.com\/waitFor.*Established/);
    downstream.clusters.media.writeAs = "cluster-api";
    writeFileSync(file, stringify(stack));
    const before = content();
    assert.throws(() => renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder), {
      message:
        /^cannot change writeAs of media while Git applies it, because Flux or Argo CD would delete all machines/,
    });
    downstream.clusters.media.writeAs = "tenant-cluster";
    writeFileSync(file, stringify(stack));
    const shared = join(folder, "Pulumi.shared.yaml");
    writeFileSync(shared, readFileSync(shared, "utf8").replace(/kubernetes: 1\.35\.\d+/, "kubernetes: 1.34.1"));
    assert.throws(() => renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder), {
      message:
        /cluster media runs Kubernetes 1\.35\.\d+, which cannot be downgraded \(found 1\.34\.1, expected 1\.35 or 1\.36\).*Nothing was written$/,
    });
    const { network, clusters } = downstream;
    const { id } = clusters.media;
    for (const [moved, changes] of [
      [9, {}],
      [id, { vlanId: 41 }],
      [id, { gateway: "10.10.40.254" }],
    ] as const) {
      clusters.media.id = moved;
      downstream.network = { ...network, ...changes };
      writeFileSync(file, stringify(stack));
      assert.throws(() => renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder), {
        message: /the machines of media cannot move: restore its id, .* Nothing was written$/,
      });
    }
    assert.deepEqual(content(), before);
  });

  it("lets Argo CD prune the namespace of a Cluster, but not that of a TenantCluster, which does not wait for its machines", () => {
    const stack = parse(readFileSync(join(fleet, "Pulumi.sol.yaml"), "utf8"));
    const { addons, downstream } = stack.config["orrery:cluster"];
    Object.assign(addons, { crossplane: true, "external-secrets": true });
    const clusters = { media: { id: 1, writeAs: "tenant-cluster" }, dev: { id: 2 } };
    Object.assign(downstream, { delivery: "git", takesOver: true, clusters });
    writeFileSync(join(folder, "Pulumi.sol.yaml"), stringify(stack));
    renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder);
    const kept = (name: string) =>
      objectsIn(`${content()[`clusters/sol/apps/downstream/${name}.yaml`]}`)
        .filter((object) => isPruneDisabled("argocd", object))
        .map(({ kind }) => kind);
    assert.deepEqual([kept("media"), kept("dev")], [["Namespace"], []]);
  });

  for (const writeAs of ["cluster-api", "tenant-cluster"]) {
    it(`gives downstream clusters no release that pauses at canaries, with ${writeAs}`, () => {
      const stack = parse(forUpgrades(readFileSync(join(fleet, "Pulumi.sol.yaml"), "utf8")));
      const cluster = stack.config["orrery:cluster"];
      cluster.addons.crossplane = true;
      const { media } = cluster.downstream.clusters;
      Object.assign(cluster.downstream, {
        delivery: "git",
        clusters: { media: { ...media, writeAs, controlPlanes: 3 } },
      });
      const shared = forUpgrades(readFileSync(join(fleet, "Pulumi.shared.yaml"), "utf8"));
      const sol = (talos: string, canaries: string[]) => {
        cluster.rollout = { canaries };
        writeFileSync(join(folder, "Pulumi.sol.yaml"), stringify(stack));
        writeFileSync(join(folder, "Pulumi.shared.yaml"), shared.replace(/talos: v\S+/, `talos: ${talos}`));
        return renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder).changed;
      };
      sol("v1.14.0", ["solcp01"]);
      assert.throws(() => sol("v1.14.1", ["solcp01"]), /rollout.canaries.*would upgrade downstream clusters/s);
      assert.deepEqual(sol("v1.14.0", ["solcp01"]), []);
      assert.notDeepEqual(sol("v1.14.1", []), []);
    });
  }

  for (const release of ["stable", "next"]) {
    it(`pauses at canaries for a TenantCluster with the release ${release}, while next already has the new versions`, () => {
      const stack = parse(forUpgrades(readFileSync(join(fleet, "Pulumi.sol.yaml"), "utf8")));
      const cluster = stack.config["orrery:cluster"];
      Object.assign(cluster, { addons: { ...cluster.addons, crossplane: true }, rollout: { canaries: ["solcp01"] } });
      const media = { ...cluster.downstream.clusters.media, writeAs: "tenant-cluster", controlPlanes: 3, release };
      Object.assign(cluster.downstream, { delivery: "git", clusters: { media } });
      writeFileSync(join(folder, "Pulumi.sol.yaml"), stringify(stack));
      const shared = parse(forUpgrades(readFileSync(join(fleet, "Pulumi.shared.yaml"), "utf8")));
      const { releases } = shared.config["orrery:shared"];
      releases.next = structuredClone({ ...releases.stable, talos: "v1.14.1" });
      const withStable = (talos: string) => {
        releases.stable.talos = talos;
        writeFileSync(join(folder, "Pulumi.shared.yaml"), stringify(shared));
        return renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder).changed;
      };
      withStable("v1.14.0");
      const upgrade = () => withStable("v1.14.1");
      if (release === "next") assert.notDeepEqual(upgrade(), []);
      else assert.throws(upgrade, /rollout.canaries.*would upgrade downstream clusters/s);
    });
  }

  it("keeps the digests of downstream clusters' installers", () => {
    cpSync(join(fleet, "Pulumi.sol.yaml"), join(folder, "Pulumi.sol.yaml"));
    const file = join(folder, "Pulumi.sol.yaml");
    const stack = parse(readFileSync(file, "utf8"));
    const { downstream } = stack.config["orrery:cluster"];
    downstream.delivery = "git";
    for (const cluster of Object.values<object>(downstream.clusters)) Object.assign(cluster, { controlPlanes: 3 });
    writeFileSync(file, stringify(stack));
    const renderSol = () => renderStack({ verb: "render", stack: "sol", to: repository, json: false }, folder);
    renderSol();
    const path = "clusters/sol/apps/downstream/media.yaml";
    const [installer = ""] = content()[path]?.match(/factory\.talos\.dev\/[\w./-]+:v[\d.]+/) ?? [];
    const images = join(folder, "vendor/images");
    mkdirSync(images, { recursive: true });
    writeFileSync(join(images, "SHA256SUMS"), `${"a".repeat(64)}  docker://${installer}\n`);
    renderSol();
    assert.ok(content()[path]?.includes(`${installer}@sha256:${"a".repeat(64)}`));
    rmSync(images, { recursive: true });
    assert.throws(renderSol, {
      message: /SHA256SUMS does not have the digest of factory\.talos\.dev.*Nothing was written$/,
    });
  });

  for (const stack of ["lunar", "shared"]) {
    it(`rejects ${stack}, which is not a cluster`, () => {
      const other = () => renderStack({ verb: "render", stack, to: repository, json: false }, folder);
      assert.throws(other, { name: "ConfigError", message: /cluster does not exist/ });
    });
  }
});
