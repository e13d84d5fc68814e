// Encodes screenshots as a GIF with a shared palette, delta frames and a comment.
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import gifenc from "gifenc";
import { PNG } from "pngjs";
import { root } from "./browser.mjs";

/** The README's recording. Its comment has a hash of its sources, so that a test can detect when it is stale. */
export const recording = {
  path: join(root, "docs", "img", "lesson.gif"),
  lesson: "01-two-answers",
  comment() {
    const read = (type) => readFileSync(join(root, "teach", "lessons", "en", `${this.lesson}.${type}`));
    const experiment = readFileSync(join(root, "examples", "timeouts.scenario"));
    return hash("sha256", read("md") + read("scenario") + experiment);
  },
};

const { GIFEncoder, quantize, applyPalette } = gifenc;

/** The size of the palette. One more index is transparent and marks unchanged pixels. */
const colors = 127;

/**
 * Encodes PNGs, each shown for its milliseconds, as a GIF that repeats.
 * @param {{ png: Buffer, delay: number }[]} shots
 * @param {string} comment
 */
export function encodeGif(shots, comment) {
  const images = shots.map(({ png, delay }) => ({ ...PNG.sync.read(png), delay }));
  const palette = quantize(samplePixels(images), colors, { format: "rgb565" });
  const gif = GIFEncoder();
  let before = null;
  for (const { data, width, height, delay } of images) {
    const indexes = applyPalette(data, palette, "rgb565");
    const frame = before ? maskUnchanged(indexes, before, palette.length) : indexes;
    const options = before
      ? { delay, transparent: true, transparentIndex: palette.length, dispose: 1 }
      : { palette: [...palette, [0, 0, 0]], delay, repeat: 0 };
    gif.writeFrame(frame, width, height, options);
    before = indexes;
  }
  gif.finish();
  return withComment(Buffer.from(gif.bytes()), comment);
}

/** Returns the pixels of a few frames, from which the palette is chosen. */
function samplePixels(images) {
  const step = Math.max(1, Math.floor(images.length / 12));
  return new Uint8Array(Buffer.concat(images.filter((_, i) => i % step === 0).map((p) => p.data)));
}

function maskUnchanged(indexes, before, transparent) {
  return indexes.map((index, i) => (index === before[i] ? transparent : index));
}

/** Inserts a comment extension before the trailer (GIF89a, section 24). */
function withComment(gif, comment) {
  const text = Buffer.from(comment, "ascii");
  if (text.length > 255) throw new Error("a comment of more than 255 bytes");
  const block = Buffer.concat([Buffer.from([0x21, 0xfe, text.length]), text, Buffer.from([0])]);
  return Buffer.concat([gif.subarray(0, -1), block, gif.subarray(-1)]);
}

/** Returns the comment that encodeGif stored, or "". */
export function gifComment(gif) {
  const at = gif.lastIndexOf(Buffer.from([0x21, 0xfe]));
  if (at < 0) return "";
  const length = gif[at + 2];
  return gif.subarray(at + 3, at + 3 + length).toString("ascii");
}
