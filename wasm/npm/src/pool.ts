// An ArrayBuffer is allocated outside the JavaScript heap, which costs more than encoding a request. Short-lived arrays
// therefore share buffers, as Node's Buffers do. No part of a buffer is handed out twice.
//
// A pooled array exposes its neighbors through its `buffer`, so copy it before you give it to the user or post it.

const POOL_BYTES = 16 << 10;
const MAX_POOLED_BYTES = 1 << 10;

let pool = new ArrayBuffer(POOL_BYTES);
let used = 0;

/** Returns an array of zeros. */
export function allocate(size: number): Uint8Array {
  if (size > MAX_POOLED_BYTES) return new Uint8Array(size);
  if (used + size > POOL_BYTES) {
    pool = new ArrayBuffer(POOL_BYTES);
    used = 0;
  }

  used += size;
  return new Uint8Array(pool, used - size, size);
}

export function pooledCopy(bytes: Uint8Array): Uint8Array {
  const copy = allocate(bytes.length);
  copy.set(bytes);
  return copy;
}
