// A store in memory with several clients, whose connections can lose a call or its reply.
import { readFileSync } from "node:fs";
import { onTestFinished } from "vitest";
import { CallKind } from "../src/encode.ts";
import { startEngine } from "../src/engine.ts";
import { UnavailableError } from "../src/errors.ts";
import { nodeOptions } from "../src/options.ts";
import { type Caller, Router } from "../src/router.ts";
import { Store } from "../src/store.ts";

const module = new WebAssembly.Module(readFileSync(new URL("../modules/node.wasm", import.meta.url)));

/** What happens to a call: the owner dies before or after executing it, or stalls and executes it much later. */
export const LOSSES = ["request", "reply", "late"] as const;

export interface Loss {
  kind: (typeof LOSSES)[number];
  /** The number of the call, from 0. */
  at: number;
  /** Runs before the client learns of the loss. */
  meanwhile?(): Promise<unknown>;
  hasHappened?: boolean;
  /** Delivers a late call. */
  deliver?(): void;
}

export async function lossyNode() {
  const engine = await startEngine(
    { module, options: nodeOptions("", {}) },
    { reply: (id, reply) => router.reply(id, reply), fail: () => {} },
  );
  const router: Router = new Router(engine);
  onTestFinished(() => engine.close());

  /** Returns a client that acts like another tab. */
  return (loss?: Loss): Promise<Store> =>
    Store.connect("", async (listener) => {
      const newCaller = (): Caller => {
        const self: Caller = {
          watches: new Map(),
          reply: (...args) => self === caller && listener.reply(...args),
        };
        return self;
      };
      let caller: Caller | undefined = newCaller();
      let calls = 0;

      async function lose(loss: Loss, id: number, call: Uint8Array) {
        const [nobody, error] = [newCaller(), new UnavailableError("the owner is gone")];
        loss.hasHappened = true;
        if (loss.kind === "late" && call[0] !== CallKind.watch) {
          loss.deliver = () => router.send(nobody, id, call);
          await loss.meanwhile?.();
          return listener.stall(error);
        }

        router.cancelWatches(caller);
        caller = undefined;
        if (loss.kind === "reply") await new Promise((reply) => router.send({ ...nobody, reply }, id, call));
        await loss.meanwhile?.();
        caller = newCaller();
        listener.reset(error);
      }

      return {
        send(id, call) {
          const needsReply = call[0] !== CallKind.next && call[0] !== CallKind.cancel;
          if (loss && needsReply && calls++ >= loss.at && !loss.hasHappened) void lose(loss, id, call);
          else if (caller) router.send(caller, id, call);
        },
        close: async () => router.cancelWatches(caller),
      };
    });
}

export type Connect = Awaited<ReturnType<typeof lossyNode>>;

/** Runs a trial with each kind of loss at each call, until the loss comes too late to happen. */
export async function withEveryLoss(trial: (connect: Connect, loss: Loss) => Promise<void>): Promise<void> {
  for (const kind of LOSSES) {
    for (let at = 0; ; at++) {
      const loss: Loss = { kind, at };
      await trial(await lossyNode(), loss).catch((cause) => {
        throw new Error(`with a loss of the kind "${kind}" at call ${at}: ${cause}`, { cause });
      });
      if (!loss.hasHappened) break;
    }
  }
}
