// What the recipes share. They are built on the public methods of Store.
import { type Client, throwIfAborted } from "../client.ts";
import type { Decoding } from "../decode.ts";
import type { TtlLeases } from "../encode.ts";
import { OutcomeUnknownError, UnavailableError } from "../errors.ts";
import type { Store } from "../store.ts";
import type { Data, Fence, Transaction, TxnResult } from "../types.ts";

/** A store, with the facts that its methods don't tell. */
export interface Handle<T extends Data> {
  store: Store<T>;
  /** The same for all objects in this process that share the store. */
  name: string;
  decode: Decoding<T>;
  client: Pick<Client, "ended" | "absent" | "failure" | "cleanUp">;
  /** Is like `store.bytes.txn`, and grants the leases in the same write. */
  commit(
    txn: Transaction,
    leases: TtlLeases,
    signal: AbortSignal | undefined,
  ): Promise<TxnResult<Uint8Array>>;
  /** Checks a fence, even while the store is being closed. */
  holds(fence: Fence): Promise<boolean>;
}

/**
 * Repeats a call that is harmless to repeat until it has a response, or the store or the signal has ended it. It needs no pause, because
 * a call only goes without a response after a timeout or a change of owner.
 */
export async function untilAnswered<Result>(
  { client }: Pick<Handle<Data>, "client">,
  signal: AbortSignal | undefined,
  call: () => Promise<Result>,
): Promise<Result> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof UnavailableError || error instanceof OutcomeUnknownError)) throw error;
      throwIfAborted(signal);
      throwIfAborted(client.ended);
    }
  }
}
