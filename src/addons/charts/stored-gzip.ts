/**
 * Writes gzip without compression, with the same bytes on every machine. zlib writes the operating system into the
 * header, and its builds can choose other blocks. This code writes the same header and blocks as the official Node.js
 * for Linux, so that the existing checksums of chart archives still match. Source: RFC 1951, 3.2.4; RFC 1952, 2.3.
 */
import { crc32 } from "node:zlib";

const header = Buffer.from("1f8b0800000000000403", "hex");
const firstBlocks = [65_531, 32_773];
const laterBlocks = 32_768;

export function storedGzip(content: Buffer): Buffer {
  const parts: Buffer[] = [header];
  for (let index = 0, start = 0; index === 0 || start < content.length; index += 1) {
    const block = content.subarray(start, start + (firstBlocks[index] ?? laterBlocks));
    start += block.length;
    const head = Buffer.alloc(5, start === content.length ? 1 : 0);
    head.writeUInt16LE(block.length, 1);
    head.writeUInt16LE(block.length ^ 0xffff, 3);
    parts.push(head, block);
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(crc32(content), 0);
  trailer.writeUInt32LE(content.length, 4);
  return Buffer.concat([...parts, trailer]);
}
