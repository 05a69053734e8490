import assert from "node:assert/strict";
import { createRequire } from "node:module";
import fc from "fast-check";
import { replaceStructCodec } from "../../../stacks/struct-codec.ts";

const { Struct, Value } = createRequire(import.meta.url)("google-protobuf/google/protobuf/struct_pb.js");

it("properties are encoded and decoded like in the SDK, in the same order", () => {
  // The SDK loses properties with the name `__proto__`.
  const bags = fc
    .dictionary(fc.string({ unit: "grapheme" }), fc.jsonValue())
    .filter((bag) => !JSON.stringify(bag).includes("__proto__"));
  const samples = fc.sample(bags, { seed: 1, numRuns: 200 });
  const long = { text: "ä€😀".repeat(2000), list: Array.from({ length: 200 }, (_, index) => index / 3) };
  const expected = [...samples, long].map((properties) => {
    const sent = Struct.fromJavaScript(properties);
    return { properties, bytes: sent.serializeBinary(), decoded: sent.toJavaScript() };
  });
  replaceStructCodec();
  for (const { properties, bytes, decoded } of expected) {
    const received = Struct.deserializeBinary(bytes);
    assert.equal(JSON.stringify(received.toJavaScript()), JSON.stringify(decoded));
    assert.equal(received.getFieldsMap().getLength(), Object.keys(decoded).length);
    const sent = Struct.fromJavaScript(properties).serializeBinary();
    assert.deepEqual(Struct.deserializeBinary(sent).toJavaScript(), decoded);
    assert.equal(sent.length, bytes.length);
  }
});

it("text outside properties is decoded as the SDK has encoded it", () => {
  replaceStructCodec();
  for (const text of ["", "urn:pulumi:luna", "\ufeffä€😀\0".repeat(3000)]) {
    assert.equal(Value.deserializeBinary(new Value().setStringValue(text).serializeBinary()).getStringValue(), text);
  }
});

it("a value that the protocol does not support is refused", () => {
  replaceStructCodec();
  assert.throws(() => Struct.fromJavaScript({ size: 5n }), /bigint/);
});
