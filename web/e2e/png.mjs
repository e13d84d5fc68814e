// Reduces a screenshot to a PNG with a palette, which pngjs can read but not write.
import { crc32, deflateSync } from "node:zlib";
import { PNG } from "pngjs";

/** A colour with this many pixels fills an area, and stays exact. Others smooth edges, and may be a little off. */
const [minAreaPixels, maxEdgeError] = [2000, 28];

/** Returns at most 256 colours, and for each pixel the index of the nearest one. */
function quantize(pixels) {
  const counts = new Map();
  for (const pixel of pixels) counts.set(pixel, (counts.get(pixel) ?? 0) + 1);

  const palette = [];
  const indexOf = new Map();
  for (const [pixel, count] of [...counts].sort((a, b) => b[1] - a[1])) {
    const color = [pixel >> 16, (pixel >> 8) & 255, pixel & 255];
    const errors = palette.map((other) => Math.hypot(...other.map((value, i) => value - color[i])));
    const error = Math.min(...errors);
    const isNew = palette.length < 256 && (count >= minAreaPixels || error > maxEdgeError);
    indexOf.set(pixel, isNew ? palette.length : errors.indexOf(error));
    if (isNew) palette.push(color);
  }
  return { palette, indexes: pixels.map((pixel) => indexOf.get(pixel)) };
}

const uint32 = (n) => [n >>> 24, (n >>> 16) & 255, (n >>> 8) & 255, n & 255];

function chunk(type, data) {
  const body = Buffer.concat([Buffer.from(type), Buffer.from(data)]);
  return Buffer.from([...uint32(data.length), ...body, ...uint32(crc32(body))]);
}

/** Encodes a PNG again, with a palette (PNG specification, section 11.2). */
export function withPalette(png) {
  const { width, height, data } = PNG.sync.read(png);
  const pixels = new Uint32Array(width * height).map((_, i) => data.readUIntBE(4 * i, 3));
  const { palette, indexes } = quantize(pixels);

  const rows = Buffer.alloc((width + 1) * height); // each begins with 0, for no filter
  for (let y = 0; y < height; y++)
    rows.set(indexes.subarray(y * width, (y + 1) * width), y * (width + 1) + 1);

  const [signature, bitDepth, indexedColor] = [png.subarray(0, 8), 8, 3];
  return Buffer.concat([
    signature,
    chunk("IHDR", [...uint32(width), ...uint32(height), bitDepth, indexedColor, 0, 0, 0]),
    chunk("PLTE", palette.flat()),
    chunk("IDAT", deflateSync(rows, { level: 8 })),
    chunk("IEND", []),
  ]);
}
