// In a batch, each message is preceded by its ID and its length, as 32-bit little-endian integers.

export const HEADER_BYTES = 8;

/** Writes a message at `start`, and returns where it ends. `view` must show the same memory as `bytes`. */
export function writeMessage(
  bytes: Uint8Array,
  view: DataView,
  start: number,
  id: number,
  message: Uint8Array,
): number {
  view.setUint32(start, id, true);
  view.setUint32(start + 4, message.length, true);
  bytes.set(message, start + HEADER_BYTES);
  return start + HEADER_BYTES + message.length;
}

/** Calls `receive` for each message in `bytes`. */
export function readMessages(bytes: Uint8Array, receive: (id: number, message: Uint8Array) => void): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  for (let start = 0; start < bytes.length;) {
    const end = start + HEADER_BYTES + view.getUint32(start + 4, true);
    receive(view.getUint32(start, true), bytes.subarray(start + HEADER_BYTES, end));
    start = end;
  }
}
