import assert from "node:assert/strict";
import * as fc from "fast-check";
import { parse, stringify } from "yaml";
import { talosYaml } from "../../../src/config/go-yaml.ts";
import { yamlText } from "../../../src/features/gitops/delivery/manifests.ts";
import { patchTexts } from "../../../src/talos/config/patches/patches.ts";
import { parseConfiguration } from "../../../src/talos/config/talos-yaml.ts";
import { generateAsWritten } from "../../../src/talos/config/talosctl-generate.ts";

const misread = [
  ...["2022-11-28", "2026-3-4", "2026-03-14T1:2:3Z", "2026-03-14t01:02:03.5+01:00", "2026-03-14 01:02:03"],
  ...["1_000", "1_0.5", "0X1F", "-0x1f", "+0o17", "0b101", "1_e3", "1__", "-_1", "<<"],
  ...["a\u0085b", "\ufeffa", "a\x7f", "\ta\nb", " \n", "\n"],
];

const textOf = (units: string[], maxLength: number) => fc.string({ unit: fc.constantFrom(...units), maxLength });
const digits = fc.nat(13).map(String);
const text = fc.oneof(
  textOf([..."0123456789_+-.eExXoObB:"], 6),
  textOf([..."01_.-e"], 5),
  fc
    .tuple(digits, digits, fc.constantFrom("", "T1:2:3Z", "t01:02:03,5-07:00", "  1:2:3", "T1:2:3", "x"))
    .map(([month, day, time]) => `2026-${month}-${day}${time}`),
  textOf([..." \t\n\r#:-'\"\\|>&*!%@`?,[]{}=~a\u00a0\u0085\ufeff😀", "---", "...", "a".repeat(45)], 8),
  fc.constantFrom("yes", "No", "on", "y", "null", "~", "true", ".inf", ".NaN", "12:30:45"),
);

describe("YAML for programs in Go", () => {
  const generation = {
    ...{ cluster: "x", endpoint: "https://x.example.net:6443", role: "worker" as const },
    ...{ talos: "v1.14.1", format: "v1.13", kubernetes: "1.36.8" },
  };

  /**
   * Talos keeps the types of a static pod's values, and needs text in `env`. The texts are not in a list, where Talos
   * itself writes a wrong block for several lines that start with a space.
   */
  function throughTalos(texts: string[]): unknown[] {
    const env = Object.fromEntries(texts.map((value, index) => [`KEY_${index}`, value]));
    const keys = Object.fromEntries(texts.map((key, index) => [`KEY_${index}`, { [key]: 1 }]));
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "a" }, spec: { env, keys } };
    const generated = generateAsWritten(generation, [{ machine: { env, pods: [pod] } }]);
    assert.ok(generated.text, generated.error ?? "talosctl is missing");
    const { machine } = parseConfiguration(generated.text)[0]?.toJS() ?? {};
    const { spec } = machine.pods[0];
    const valuesIn = (map: object) => texts.map((_, index) => map[`KEY_${index}`]);
    return [valuesIn(spec.env), valuesIn(machine.env), valuesIn(spec.keys).flatMap(Object.keys)];
  }

  it("keeps any text through the real talosctl, as a value and as a key", async () => {
    const property = fc.property(fc.array(text, { minLength: 200, maxLength: 200 }), (texts) => {
      assert.deepEqual(throughTalos(texts), [texts, texts, texts]);
    });
    await fc.assert(property, { seed: 1, numRuns: 5, examples: [[misread]], endOnFailure: true });
  });

  it("is used for the patches of nodes and for manifests", () => {
    // Talos writes U+2028 as a line break of YAML 1.1, so the test above cannot read it back.
    for (const value of [...misread, "a\u2028b"]) {
      for (const written of [patchTexts([{ value }])[0], yamlText({ value })]) {
        assert.match(written, /^value: "/, JSON.stringify(value));
        assert.deepEqual(parse(written), { value });
      }
    }
  });

  it("leaves other values as deployed patches have them", () => {
    const texts = ["yes", "on", "12:30", "1.2.3", "10.0.0.1/24", "2026-03", "2026-03-14x", "1_a", "a\nb\n", " a\nb"];
    const patch = { texts, long: `${"a".repeat(50)}\r\nb`, number: 1000 };
    assert.equal(talosYaml(patch), stringify(patch, { lineWidth: 0 }));
  });
});
