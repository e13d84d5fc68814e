// An ArrayBuffer is allocated outside the JavaScript heap, which costs more than encoding a request. Short-lived arrays
// therefore share buffers, as Node's Buffers do. No part of a buffer is handed out twice.
//
// A pooled array exposes its neighbors through its `buffer`, so copy it before you give it to the user or post it.

const POOL_BYTES = 16 << 10;
const MAX_POOLED_BYTES = 1 << 10;

let pool = new ArrayBuffer(POOL_BYTES);
let used = 0;

/** Up to this size, a loop is faster than `set`, which needs another array for a part of `bytes`. */
const MAX_LOOP_BYTES = 32;

/** Returns a copy of `size` bytes from `start`. */
export function pooledCopy(bytes: Uint8Array, start: number, size: number): Uint8Array {
  if (size > MAX_POOLED_BYTES) return bytes.slice(start, start + size);
  if (used + size > POOL_BYTES) {
    pool = new ArrayBuffer(POOL_BYTES);
    used = 0;
  }

  const copy = new Uint8Array(pool, used, size);
  used += size;
  if (size > MAX_LOOP_BYTES) copy.set(bytes.subarray(start, start + size));
  else for (let i = 0; i < size; i++) copy[i] = bytes[start + i] as number;
  return copy;
}
