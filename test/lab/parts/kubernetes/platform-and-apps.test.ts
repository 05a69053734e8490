import assert from "node:assert/strict";
import { mergeValues } from "../../../../src/addons/merge.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { manifestText } from "../../../../src/features/gitops/delivery/manifests.ts";
import { narrowApplication } from "../../../../src/features/gitops/operations/argocd-handover.ts";
import { repositoryPart } from "../../../../src/features/gitops/plan/git-repository.ts";
import { deliver } from "../../../../src/lab/kubernetes/engines.ts";
import { trackingId } from "../../../../src/lab/kubernetes/gitops/application.ts";
import type { KubernetesObject } from "../../../../src/lab/talos/interface.ts";
import { annotated } from "../../../../src/model/annotated.ts";
import { fakeKubectl, fileOf } from "../../../support/kubectl.ts";
import { configOf, factsOf } from "../../../unit/addons/facts.ts";
import { TestRepository } from "../../support/repository.ts";
import { EngineRig } from "./engine-rig.ts";

describe("the platform and the user's applications in one repository", () => {
  const facts = factsOf("luna");
  const notes = {
    apiVersion: "external-secrets.io/v1",
    kind: "ExternalSecret",
    metadata: { name: "notes", namespace: "default" },
    spec: { secretStoreRef: { kind: "ClusterSecretStore", name: "mine" }, data: [] },
  };
  const folders = { argocd: "clusters/luna/apps", flux: "clusters/luna/flux/apps" };
  let repository: TestRepository;
  let rig: EngineRig;
  beforeEach(() => {
    repository = new TestRepository();
    rig = new EngineRig(repository.repositories);
    rig.namespace("default");
  });
  afterEach(() => repository.remove());

  function plan(engine: keyof typeof folders, appsPath = folders.flux): ReturnType<typeof planAddons> {
    const settings = {
      repository: { url: TestRepository.url, takesOver: true, ...(engine === "flux" && { appsPath }) },
    };
    const addons = { [engine]: { settings }, "external-secrets": { delivery: engine }, reloader: { delivery: engine } };
    return planAddons(configOf({ addons }), facts);
  }

  /** Pushes the platform, and returns the objects that read the repository. */
  function render(engine: keyof typeof folders): KubernetesObject[] {
    const { addons } = plan(engine);
    repository.push(repositoryPart(facts, addons).files);
    return addons.find(({ name }) => name === engine)?.objects as KubernetesObject[];
  }

  for (const engine of ["argocd", "flux"] as const) {
    it(`start with ${engine}, although an application needs the CRD of an add-on`, async () => {
      rig.apply(...render(engine));
      repository.push({ [`${folders[engine]}/notes.yaml`]: manifestText([notes]) });
      await rig.pass(600);
      assert.ok(rig.runs("external-secrets", "external-secrets"));
      assert.ok(rig.api.live(notes));
    });
  }

  it("cannot share a folder of Flux", () => {
    for (const path of [".", "./clusters/luna/", "clusters/luna/flux/platform/mine", "clusters/luna/apps"]) {
      assert.match(plan("flux", path).problems[0]?.message ?? "", /^overlaps clusters\/luna\//, path);
    }
    assert.deepEqual(plan("flux", "clusters/luna/flux/platform-apps").problems, []);
  });

  describe("with the single Application of Orrery 1.3", () => {
    const kubectl = fakeKubectl();
    const { ORRERY_POLL_INTERVAL_MS: interval = "" } = process.env;
    before(() => Object.assign(process.env, { ORRERY_POLL_INTERVAL_MS: "1" }));
    after(() => Object.assign(process.env, { ORRERY_POLL_INTERVAL_MS: interval }));
    let apps: KubernetesObject;
    let platform: KubernetesObject;
    let installed: KubernetesObject[];
    const lost = (): string[] =>
      installed.flatMap((each) => (rig.api.live(each)?.metadata.uid === each.metadata.uid ? [] : each.metadata.name));
    const narrow = (): Promise<void> => narrowApplication(apps, platform.metadata.name, "kubeconfig");

    /** Runs a command of kubectl, after which Argo CD acts at once. */
    function respond(_: string, args: readonly string[]): string {
      const [, , verb, type = "", name] = args;
      if (name === "--all-namespaces") return JSON.stringify({ items: rig.api.all(type) });
      const object = rig.api.all(type).find(({ metadata }) => metadata.name === name) ?? assert.fail(`${type} ${name}`);
      if (verb === "get") return JSON.stringify(object);
      if (verb === "patch") rig.apply(mergeValues(object, JSON.parse(fileOf("--patch-file", args))));
      else rig.apply(annotated(object, Object.fromEntries([`${args.at(-3)}`.split("=")])));
      deliver(rig.api, repository.repositories);
      return "";
    }

    beforeEach(async () => {
      [apps, platform] = render("argocd") as [KubernetesObject, KubernetesObject];
      rig.apply({ ...apps, spec: { ...apps.spec, source: { ...apps.spec.source, directory: { recurse: true } } } });
      await rig.pass(120);
      repository.push({ [`${folders.argocd}/notes.yaml`]: manifestText([notes]) });
      await rig.pass(180);
      installed = Object.values(rig.api.state.objects);
      kubectl.respond = respond;
    });

    async function finish(): Promise<void> {
      await narrow();
      rig.apply(apps);
      await rig.pass(10);
      rig.apply(platform);
      await rig.pass(130);
      assert.deepEqual(lost(), []);
      for (const { metadata } of [apps, platform]) assert.equal(rig.application(metadata.name).sync.status, "Synced");
      assert.match(rig.api.live(notes)?.metadata.annotations?.[trackingId] ?? "", /^apps:/);
    }

    it("would lose the add-ons if the Application were only updated", async () => {
      rig.apply(apps, platform);
      await rig.pass(10);
      assert.ok(lost().includes("reloader"));
    });

    it("are separated once, and Git can then remove the last application and an add-on", async () => {
      await finish();
      kubectl.commands = [];
      await narrow();
      assert.equal(kubectl.commands.length, 1);
      repository.push({
        [`${folders.argocd}/notes.yaml`]: undefined,
        [`${folders.argocd}/platform/reloader.yaml`]: undefined,
      });
      await rig.pass(180);
      assert.deepEqual([rig.api.live(notes), rig.application("reloader")], [undefined, undefined]);
    });

    it("lose nothing if the new Application has started first", async () => {
      rig.apply(platform);
      await rig.pass(30);
      await finish();
    });

    it("lose nothing if the Application was deleted by hand", async () => {
      let exists = false;
      kubectl.respond = (command, args) => {
        if (!exists && command.includes("--ignore-not-found")) return "";
        if (!command.startsWith("create")) return respond(command, args);
        rig.apply(JSON.parse(fileOf("--filename", args)));
        deliver(rig.api, repository.repositories);
        exists = true;
        return "";
      };
      await finish();
    });

    it("lose nothing if the move is interrupted after each command", async () => {
      for (let limit = 1; limit <= 11; limit += 1) {
        kubectl.commands = [];
        kubectl.respond = (...command) => (kubectl.commands.length > limit ? new Error("EOF") : respond(...command));
        await assert.rejects(narrow(), /EOF/);
        await rig.pass(10);
      }
      kubectl.respond = respond;
      await finish();
    });

    it("are not separated while Argo CD cannot read the files", async () => {
      const file = `${folders.argocd}/broken.yaml`;
      repository.push({ [file]: "apiVersion: v1\nkind: ConfigMap\nmetadata: [" });
      await assert.rejects(narrow(), /cannot compare it with Git.*run up again/s);
      repository.push({ [file]: undefined });
      await finish();
    });

    it("are not separated while only an empty folder keeps Argo CD from pruning", async () => {
      const files = {
        ...repositoryPart(facts, plan("argocd").addons).files,
        [`${folders.argocd}/notes.yaml`]: manifestText([notes]),
      };
      const live = rig.api.live(apps);
      rig.apply(mergeValues(live, { spec: { syncPolicy: { automated: { allowEmpty: false } } } }));
      const deleted = Object.fromEntries(Object.keys(files).map((path) => [path, undefined]));
      repository.push({ ...deleted, [`${folders.argocd}/README.md`]: "Empty" });
      await rig.pass(180);
      await assert.rejects(narrow(), /its folder in Git is empty.*ExternalSecret default\/notes/s);
      repository.push(files);
      await finish();
    });

    it("leave the jobs of hooks with the user's Application", async () => {
      const job = JSON.stringify({ group: "batch", kind: "Job", name: "migrate", hook: true, requiresPruning: true });
      kubectl.respond = (...command) => respond(...command).replace('"resources":[', `$&${job},`);
      await finish();
      assert.doesNotMatch(kubectl.commands.join(), /migrate/);
    });

    it("end a running sync before the source changes, but not during a hook", async () => {
      let hookPolls = 3;
      let hasEnded = false;
      kubectl.respond = (command, args) => {
        if (hasEnded) return respond(command, args);
        if (command.startsWith("get")) {
          hookPolls -= 1;
          const resources = [{ hookType: "PreSync", hookPhase: hookPolls > 0 ? "Running" : "Succeeded" }];
          const status = { operationState: { phase: "Running", syncResult: { resources } } };
          return JSON.stringify({ ...rig.api.live(apps), operation: { sync: { prune: true } }, status });
        }
        assert.doesNotMatch(fileOf("--patch-file", args), /exclude/);
        hasEnded = fileOf("--patch-file", args).includes("Terminating");
        return respond(command, args);
      };
      await finish();
      assert.deepEqual([hasEnded, hookPolls], [true, 0]);
    });
  });
});
