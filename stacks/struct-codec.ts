/**
 * Encodes and decodes the properties of resources in Pulumi's protocol. The SDK's library creates several objects for
 * each value and converts text in JavaScript, which takes a fifth of a preview.
 * Source: github.com/protocolbuffers/protobuf, src/google/protobuf/struct.proto;
 * protobuf.dev/programming-guides/encoding.
 */
import { createRequire } from "node:module";

interface Struct {
  toJavaScript(): Record<string, unknown>;
  getFieldsMap(optional?: boolean): unknown;
}

interface Reader {
  nextField(): boolean;
  readBytes(): Uint8Array;
  readString(): string;
}

interface Writer {
  writeBytes(field: number, bytes: Uint8Array): void;
}

interface StructType {
  prototype: Struct;
  new (): Struct;
  fromJavaScript(value: object): Struct;
  deserializeBinaryFromReader(message: Struct, reader: Reader): Struct;
  serializeBinaryToWriter(message: Struct, writer: Writer): void;
}

const require = createRequire(import.meta.url);
/** The SDK's copy of the library. */
const requireAsSdk = createRequire(require.resolve("@pulumi/pulumi/package.json"));
let replaced = false;

/** Replaces the codec of the SDK's library for the type `google.protobuf.Struct`, and its decoder for text. */
export function replaceStructCodec(): void {
  if (replaced) return;
  replaced = true;
  const { BinaryReader } = requireAsSdk("google-protobuf") as { BinaryReader: { prototype: Reader } };
  // Events of the engine contain all properties as JSON.
  BinaryReader.prototype.readString = function () {
    return asBuffer(this.readBytes()).toString();
  };
  const { Struct } = requireAsSdk("google-protobuf/google/protobuf/struct_pb.js") as { Struct: StructType };
  /** Encoded entries of messages. Many received messages are never read. */
  const encoded = new WeakMap<Struct, Uint8Array[]>();
  const { fromJavaScript, serializeBinaryToWriter } = Struct;
  const { toJavaScript, getFieldsMap } = Struct.prototype;
  Struct.fromJavaScript = (value) => {
    const message = new Struct();
    const entries = Object.entries(value).map((entry) => Buffer.from(encodeEntry(entry), "latin1"));
    encoded.set(message, entries);
    return message;
  };
  Struct.deserializeBinaryFromReader = (message, reader) => {
    const entries: Uint8Array[] = [];
    while (reader.nextField()) entries.push(reader.readBytes());
    encoded.set(message, entries);
    return message;
  };
  Struct.serializeBinaryToWriter = (message, writer) => {
    const entries = encoded.get(message);
    if (!entries) return serializeBinaryToWriter(message, writer);
    for (const entry of entries) writer.writeBytes(1, entry);
  };
  Struct.prototype.toJavaScript = function () {
    const entries = encoded.get(this);
    return entries ? objectOf(entries.map(decodeProperty)) : toJavaScript.call(this);
  };
  Struct.prototype.getFieldsMap = function (optional) {
    return getFieldsMap.call(encoded.has(this) ? fromJavaScript(this.toJavaScript()) : this, optional);
  };
}

function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/** Sorts the keys like the library, because the engine sends them in random order. */
function objectOf(entries: [string, unknown][]): Record<string, unknown> {
  const object: Record<string, unknown> = {};
  for (const entry of entries.sort(byKey)) object[entry[0]] = entry[1];
  return object;
}

const byKey = (a: [string, unknown], b: [string, unknown]) => (a[0] < b[0] ? -1 : 1);

/** Encoded property, and the position in it. Functions for each property would cost more than decoding it. */
let bytes: Buffer;
let at = 0;

/** Decodes a property with its name. */
function decodeProperty(encoded: Uint8Array): [string, unknown] {
  bytes = asBuffer(encoded);
  at = 0;
  return decodeEntry(bytes.length);
}

function decodeInteger(): number {
  for (let value = 0, unit = 1; ; unit *= 128) {
    const byte = bytes[at++] ?? 0;
    value += (byte % 128) * unit;
    if (byte < 128) return value;
  }
}

/** Decodes a text or a message, which begins with its length. */
function decodePart<T>(decode: (end: number) => T): T {
  const end = decodeInteger() + at;
  const value = decode(end);
  at = end;
  return value;
}

const decodeText = (end: number) => bytes.toString("utf8", at, end);

function decodeEntry(end: number): [string, unknown] {
  let key = "";
  let item: unknown = null;
  while (at < end) {
    if (decodeInteger() >> 3 === 1) key = decodePart(decodeText);
    else item = decodePart(decodeValue);
  }
  return [key, item];
}

function decodeValue(end: number): unknown {
  if (at === end) return null;
  switch (decodeInteger() >> 3) {
    case 1:
      return null;
    case 2:
      return bytes.readDoubleLE(at);
    case 3:
      return decodePart(decodeText);
    case 4:
      return decodeInteger() === 1;
    case 5:
      return objectOf(decodeItems(decodeEntry));
    default:
      return decodeItems(decodeValue);
  }
}

function decodeItems<T>(decode: (end: number) => T): T[] {
  const found: T[] = [];
  const end = decodeInteger() + at;
  while (at < end) {
    // Skips the field number, which is the same for all items.
    decodeInteger();
    found.push(decodePart(decode));
  }
  return found;
}

/** Encodes a property with its name. Each character is a byte, because JavaScript joins texts without copying them. */
function encodeEntry([key, item]: [string, unknown]): string {
  return encodePart(1, encodeText(key)) + encodePart(2, encodeValue(item));
}

function encodeValue(value: unknown): string {
  if (value === null) return "\x08\0";
  switch (typeof value) {
    case "number":
      double.writeDoubleLE(value);
      return `\x11${double.toString("latin1")}`;
    case "string":
      return encodePart(3, encodeText(value));
    case "boolean":
      return value ? "\x20\x01" : "\x20\0";
    case "object":
      return Array.isArray(value)
        ? encodePart(6, encodeItems(value.map(encodeValue)))
        : encodePart(5, encodeItems(Object.entries(value as object).map(encodeEntry)));
    default:
      throw new TypeError(`properties cannot contain values of the type ${typeof value}`);
  }
}

const double = Buffer.alloc(8);

function encodeText(text: string): string {
  return Buffer.byteLength(text) === text.length ? text : Buffer.from(text).toString("latin1");
}

function encodeItems(encoded: string[]): string {
  return encoded.map((item) => encodePart(1, item)).join("");
}

/** Encodes a text or a message with its field number and length. */
function encodePart(field: number, bytes: string): string {
  return encodeInteger((field << 3) + 2) + encodeInteger(bytes.length) + bytes;
}

function encodeInteger(value: number): string {
  return value < 128
    ? String.fromCharCode(value)
    : String.fromCharCode((value % 128) + 128) + encodeInteger(Math.floor(value / 128));
}
