// The engine takes ten seconds to download on a slow line. It's deterministic, so its responses to a visitor's first
// commands are known when the site is built; see build/recorder.ts.
import { signal } from "@preact/signals";
import { encodeCommand, type Service } from "./protocol";

export interface Recording {
  /**
   * The states that some commands lead an engine through, beginning with its first. Each maps a command, as JSON, to
   * the response and the index of the next state. A response has the index of each field's value.
   */
  states: Record<string, [response: Record<string, number>, next: number]>[];
  values: unknown[];
}

/** Answers from a recording until the live engine has caught up. That gets every command, so it can take over. */
export class RecordedEngine<C, R> implements Service<C, R> {
  /** Whether a command that isn't recorded is waiting for the live engine to start. */
  readonly isWaiting = signal(false);
  /** Resolves once the live engine has responded to all commands so far, or has failed. */
  readonly caughtUp: Promise<void>;

  readonly #live: Service<C, R>;
  readonly #loaded: Promise<void>;
  #recording: Recording = { states: [], values: [] };
  /** The index of the current state, or -1 once a command has left the recording. */
  #state = 0;
  #unanswered = 0;
  #isLive = false;
  #onCaughtUp = () => {};

  constructor(live: Service<C, R>, recording: Promise<Recording>) {
    this.#live = live;
    this.#loaded = recording.then(
      (loaded) => {
        this.#recording = loaded;
      },
      () => {}, // every command waits, as it would for an engine alone
    );
    this.caughtUp = new Promise((resolve) => {
      this.#onCaughtUp = resolve;
    });
  }

  /** Whether a command would have to wait for the live engine to start. */
  wouldWait(command: C): boolean {
    return !this.#isLive && !this.#find(command);
  }

  call(command: C): Promise<R> {
    if (this.#isLive) return this.#live.call(command);

    this.#unanswered++;
    const live = this.#live.call(command).finally(() => {
      if (--this.#unanswered > 0) return;
      this.#isLive = true;
      this.isWaiting.value = false;
      this.#onCaughtUp();
    });
    const recorded = this.#loaded.then(() => {
      const [response, next = -1] = this.#find(command) ?? [];
      this.#state = next;
      if (response) return this.#unpack(response);
      this.isWaiting.value = !this.#isLive;
      return live;
    });
    return Promise.race([live, recorded]);
  }

  stop(): void {
    this.#live.stop();
  }

  #find(command: C) {
    return this.#recording.states[this.#state]?.[encodeCommand(command)];
  }

  #unpack(response: Record<string, number>): R {
    const fields = Object.entries(response).map(([field, index]) => [field, this.#recording.values[index]]);
    return Object.fromEntries(fields);
  }
}
