import { bindDispose } from "../bind.ts";
import { CompactedError } from "../errors.ts";
import type { Data, Keys, KeyValue } from "../types.ts";
import { onAbort } from "../waits.ts";
import { type Handle, untilAnswered } from "./retry.ts";

/** Implements `Store.live`. It lists the keys again after each change, so no copy of them can go wrong. */
export function live<T extends Data>(
  handle: Handle<T>,
  keys: Exclude<Keys, Data>,
  callerSignal: AbortSignal | undefined,
): AsyncGenerator<KeyValue<T>[], void, undefined> {
  const { store, client } = handle;
  const stop = new AbortController();
  const { signal } = stop;

  async function* follow() {
    const unlink = onAbort([callerSignal], (reason) => stop.abort(reason));
    try {
      for (;;) {
        const { kvs, revision } = await untilAnswered(handle, signal, () => store.list(keys, { signal }));
        yield kvs;

        const changes = store.bytes.watch(keys, { from: revision + 1, signal });
        await changes.next().catch((error) => {
          if (!(error instanceof CompactedError)) throw error;
        });
        await changes.return();
      }
    } catch (error) {
      const isClosed = error === client.ended.reason && !client.failure;
      if (!isClosed && error !== RETURNED) throw error;
    } finally {
      unlink();
    }
  }

  // A generator's own `return` would wait for the next change if a `next` is pending.
  const lists = follow();
  const finish = lists.return.bind(lists);
  lists.return = () => {
    stop.abort(RETURNED);
    return finish();
  };
  bindDispose(lists, () => lists.return());
  return lists;
}

const RETURNED = Symbol("the reader has left the loop");
