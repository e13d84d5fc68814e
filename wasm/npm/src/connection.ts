/**
 * Carries messages to a node, in order. wasm/internal/npm/nodewire defines them. The node is in this thread, or in the
 * worker of some tab.
 */
export interface Connection {
  /** Sends a call. `id` is from 1 to 2³² − 1. The listener is never called before this returns. */
  send(id: number, call: Uint8Array): void;
  /**
   * Ends the connection, and rejects if the node's files could not be closed. No reply follows. If functions that hold
   * locks are still running, `holders` resolves once they have ended. No node that starts before then may free the locks.
   */
  close(holders?: Promise<unknown>): Promise<void>;
  /** Passes on a call that needs no reply and is harmless to repeat, if others still have the store open. */
  sendAfterClose?(call: Uint8Array): void;
}

/** Receives what happens on a Connection. */
export interface Listener {
  reply(id: number, reply: Uint8Array): void;
  /**
   * Another node serves the connection from now on. No earlier call gets a reply, or is executed later. Without a
   * cause, the node has ended in order: it has not executed the calls that have no reply.
   */
  reset(cause?: Error): void;
  /** The node does not respond. It may recover, and then still executes the earlier calls. */
  stall(error: Error): void;
  /** The client counts as gone until the next reset, so others might get its locks. */
  leave?(reason: string): void;
  /** The connection has ended, although nobody has closed it. */
  fail(error: Error): void;
}

export type Connect = (listener: Listener) => Promise<Connection>;

/** Returns the call ID that follows `id`. After the largest comes 1. */
export function nextId(id: number): number {
  return (id % (2 ** 32 - 1)) + 1;
}
