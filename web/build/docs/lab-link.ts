import { deflateRawSync } from "node:zlib";

/** Returns the URL that opens a scenario in the lab: a share link, as Go's package link defines it. */
export function labUrl(scenario: string): string {
  // The two zeros say that the link names no engine, and has no hashes to compare the run with.
  const payload = Buffer.from(`\0\0${scenario}`);
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32LE(crc32c(payload));
  return `./lab.html#s=2.${Buffer.concat([deflateRawSync(payload), checksum]).toString("base64url")}`;
}

function crc32c(bytes: Uint8Array): number {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}
