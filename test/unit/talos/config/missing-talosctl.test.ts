import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { talosctlProblem } from "../../../../src/program/guards/nodes/missing-talosctl.ts";
import { nodeConfiguration } from "../../../../src/talos/config/node-configuration.ts";
import { validate } from "../../../../src/talos/config/talos-validation.ts";
import { generate } from "../../../../src/talos/config/talosctl-generate.ts";
import { talosctlPath } from "../../../../src/util/required-tools.ts";

describe("a configuration for a Talos version whose talosctl is not installed", () => {
  const generation = {
    ...{ cluster: "luna", endpoint: "https://192.0.2.10:6443", role: "worker" },
    ...{ talos: "v1.99.0", format: "v1.14", kubernetes: "1.36.8" },
  };

  it("has the patches in the form of its documents", () => {
    const { text = "", error } = generate(generation, [{ machine: { kubelet: { extraConfig: { maxPods: 200 } } } }]);
    assert.equal(error, undefined);
    assert.match(text.split("---").find((each) => each.includes("kind: KubeletConfig")) ?? "", /maxPods: 200/);
  });

  it("is not refused for a document that the installed version doesn't know", () => {
    assert.deepEqual(generate(generation, [{ apiVersion: "v1alpha1", kind: "LaterConfig" }]), {});
  });

  const validated = (talos: string) => {
    const patch = { path: "machine.patches[0]", content: { machine: { type: "nonsense" } } };
    const { problems, isSkipped } = validate({ ...generation, talos }, [patch], (patches) => patches);
    return [problems.length > 0, isSkipped];
  };

  it("counts as not checked, although the other version has generated it", () => {
    assert.equal(generate(generation, [{ machine: { env: { A: "b" } } }]).isUnchecked, true);
    assert.deepEqual(validated("v1.14.1"), [true, false]);
    assert.deepEqual(validated("v1.99.0"), [false, true]);
  });

  describe("with another talosctl on the PATH", () => {
    const { PATH } = process.env;
    let folder: string;
    function putOnPath(version: string, first = ""): void {
      folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
      const script = `#!/bin/sh\n[ "$1" = version ] && echo Talos ${version} && exit\n${first}\nexec ${talosctlPath("v1.14.1")} "$@"\n`;
      writeFileSync(join(folder, "talosctl"), script, { mode: 0o755 });
      process.env.PATH = [folder, PATH].join(delimiter);
    }
    afterEach(() => {
      process.env.PATH = PATH;
      rmSync(folder, { recursive: true });
    });

    it("is checked and deployed with another patch of its minor version", () => {
      putOnPath("v1.98.3");
      assert.deepEqual([validated("v1.98.0"), talosctlProblem("v1.98.0")], [[true, false], undefined]);
    });

    const failure = "talosctl failed: it was killed by SIGKILL";
    for (const [talos, step] of [
      ["v1.97.0", "--config-patch-worker"],
      ["v1.96.0", "validate"],
    ]) {
      it(`is not refused if talosctl is killed, but skipped with the reason: ${step}`, () => {
        putOnPath(talos, `case " $* " in *" ${step} "*) kill -9 $$;; esac`);
        const patch = { path: "machine.patches[0]", content: { machine: { env: { A: "b" } } } };
        const result = validate({ ...generation, talos }, [patch], (patches) => patches);
        assert.deepEqual([result.problems, result.isSkipped, result.failure], [[], true, failure]);
      });
    }

    it("is not generated for a node without the defaults that a killed talosctl should have provided", async () => {
      putOnPath("v1.95.0", 'case " $* " in *" --config-patch-worker "*) ;; *" config "*) kill -9 $$;; esac');
      const older = { ...generation, talos: "v1.95.0", format: "v1.13" };
      const patch =
        "{ apiVersion: v1alpha1, kind: KubeletConfig, defaultRuntimeSeccompProfileEnabled: true, other: 1 }";
      await assert.rejects(nodeConfiguration(older, {}, [patch]), { message: failure });
    });

    it("is only deployed with an earlier minor version if the provider generates it", () => {
      putOnPath("v1.14.1");
      assert.match(talosctlProblem("v1.98.0")?.message ?? "", /^talosctl v1.98.0 is not installed/);
      assert.equal(talosctlProblem("v1.12.0"), undefined);
    });
  });
});
