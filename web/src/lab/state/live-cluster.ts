import { signal } from "@preact/signals";
import type { Problem } from "../../engine/types";
import type { LiveSource, Player } from "../../shared/playback/player";
import { showNotice } from "./notice";

/**
 * A poll response from a running `castaway cluster --page` process. It holds the cluster's inputs since the
 * previous poll, which the browser replays.
 */
interface LiveUpdate {
  /** The cluster's inputs, such as client requests and faults, since the previous poll, as scenario text. */
  run: string;
  /** The simulated time, in nanoseconds, at which this update ends. */
  until: number;
  /** The hash of all the cluster's events so far. The browser's replay must produce the same hash. */
  hash: string;
}

/** The polling interval while playback tracks the live cluster's current time. */
const livePollMs = 30;

/** The polling interval while the user is viewing the live cluster's past. */
const backgroundPollMs = 250;

/**
 * A connection to `castaway cluster`, which serves real clients. The server reports the cluster's inputs,
 * and the engine replays them to reproduce the run.
 */
export class LiveCluster implements LiveSource {
  /** Why the connection ended, "" while it is open. */
  readonly endReason = signal("");
  readonly #player: Player;
  readonly #token: string;

  constructor(player: Player, token: string) {
    this.#player = player;
    this.#token = token;
  }

  /**
   * Starts replaying the `castaway cluster` process in the browser, and polls it for updates until it stops
   * or the user opens another run. Returns false on failure.
   */
  async open(): Promise<boolean> {
    this.endReason.value = "";
    const update = await this.#fetchUpdate(-1);
    if (!update) return false;
    const problem = await this.#player.openLive(this, update.run, update.hash);
    if (problem) {
      this.#end(problem.text);
      return false;
    }
    void this.#poll(update.until);
    return true;
  }

  /** Fetches and replays updates after the simulated time `until`, until an error or disconnection. */
  async #poll(until: number): Promise<void> {
    const player = this.#player;
    for (let after = until; player.live.peek() === this; ) {
      await new Promise((done) => setTimeout(done, player.atLiveEdge.peek() ? livePollMs : backgroundPollMs));
      const update = await this.#fetchUpdate(after);
      if (!update) return;
      const problem = await player.extendLive(update.run, update.hash);
      if (problem) {
        this.#end(problem.text);
        return;
      }
      after = update.until;
    }
  }

  /** Sends the action `text`, such as "crash S2", to the running cluster. Fails while playback is rewound. */
  async act(text: string): Promise<Problem | undefined> {
    const rejection = this.#player.atLiveEdge.peek()
      ? await this.#postAction(text)
      : "The cluster has moved on. Go to the present to act on it, or open the run as a scenario to change its past.";
    if (rejection === "") return undefined;
    showNotice(rejection);
    return { line: 0, column: 0, text: rejection };
  }

  /** Disconnects from the cluster and turns its run so far into an editable scenario. */
  async detach(): Promise<void> {
    const { problem } = await this.#player.request({ kind: "detach" });
    if (problem) {
      showNotice(`The run can't be opened as a scenario: ${problem.text}`);
      return;
    }
    showNotice("");
    this.#player.pause();
    this.#player.live.value = null;
    history.pushState(null, "", location.href.replace(/#.*$/, ""));
  }

  /** Fetches the cluster's inputs since the simulated time `after`. Returns null on failure. */
  async #fetchUpdate(after: number): Promise<LiveUpdate | null> {
    try {
      const response = await this.#fetch(`live?after=${after}`, {});
      if (response.ok) return (await response.json()) as LiveUpdate;
      this.#end(await response.text());
    } catch {
      this.#end("the cluster has stopped");
    }
    return null;
  }

  /** Sends a scenario action, such as "crash S2". Returns an error message, or "" on success. */
  async #postAction(text: string): Promise<string> {
    try {
      const response = await this.#fetch("command", { method: "POST", body: text });
      return response.ok ? "" : await response.text();
    } catch {
      return "The cluster has stopped.";
    }
  }

  /** Sends an HTTP request to the `castaway cluster` process, with the bearer token. */
  #fetch(path: string, options: RequestInit): Promise<Response> {
    return fetch(path, { ...options, headers: { Authorization: `Bearer ${this.#token}` } });
  }

  /** Records why the connection ended, and stops tracking the cluster's current time. */
  #end(reason: string): void {
    this.endReason.value = reason.trim();
    if (this.#player.atLiveEdge.peek()) this.#player.pause();
  }
}
