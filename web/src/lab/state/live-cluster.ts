import { signal } from "@preact/signals";
import type { Problem } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { say } from "./notice";

/** The next part of a live run, as `castaway cluster --page` sends it. */
interface Part {
  /** A scenario with what was done to the cluster since the previous part. */
  run: string;
  /** The time at which it ends, and the hash of all events up to then. */
  until: number;
  hash: string;
}

/** The time between two parts: while the page shows the present, and while it shows the past. In milliseconds. */
const often = 30;
const seldom = 250;

/**
 * A cluster outside the page that real programs use. The server tells what was done to it, and the page's engine makes
 * the same run from that.
 */
export class Live {
  /** Why the page no longer follows the cluster, "" while it does. */
  readonly ended = signal("");
  readonly #player: Player;
  readonly #token: string;

  constructor(player: Player, token: string) {
    this.#player = player;
    this.#token = token;
  }

  /** Opens the run. Returns false if there is no cluster. Otherwise it is followed until it ends, or until the page opens another run. */
  async open(): Promise<boolean> {
    this.ended.value = "";
    const part = await this.#next(-1);
    if (!part) return false;
    const problem = await this.#player.follow(this, part.run, part.hash);
    if (problem) {
      this.#end(problem.text);
      return false;
    }
    void this.#follow(part.until);
    return true;
  }

  async #follow(until: number): Promise<void> {
    const player = this.#player;
    for (let after = until; player.live.peek() === this; ) {
      await new Promise((done) => setTimeout(done, player.present.peek() ? often : seldom));
      const part = await this.#next(after);
      if (!part) return;
      const problem = await player.extend(part.run, part.hash);
      if (problem) {
        this.#end(problem.text);
        return;
      }
      after = part.until;
    }
  }

  /** Does something to the cluster. That is possible only in the present. */
  async act(text: string): Promise<Problem | undefined> {
    const refused = this.#player.present.peek()
      ? await this.#send(text)
      : "The cluster has moved on. Go to the present to act on it, or open the run as a scenario to change its past.";
    if (refused === "") return undefined;
    say(refused);
    return { line: 0, column: 0, text: refused };
  }

  /** Leaves the cluster and keeps its run so far, which can be changed like any other. */
  async keep(): Promise<void> {
    const { problem } = await this.#player.ask({ kind: "keep" });
    if (problem) {
      say(`The run can't be opened as a scenario: ${problem.text}`);
      return;
    }
    say("");
    this.#player.pause();
    this.#player.live.value = null;
    history.pushState(null, "", location.href.replace(/#.*$/, ""));
  }

  /** Returns what happened after a time, null if the cluster has ended. */
  async #next(after: number): Promise<Part | null> {
    try {
      const response = await this.#fetch(`live?after=${after}`, {});
      if (response.ok) return (await response.json()) as Part;
      this.#end(await response.text());
    } catch {
      this.#end("the cluster has ended");
    }
    return null;
  }

  /** Sends an action. Returns why it was refused, or "". */
  async #send(text: string): Promise<string> {
    try {
      const response = await this.#fetch("live", { method: "POST", body: text });
      return response.ok ? "" : await response.text();
    } catch {
      return "The cluster has ended.";
    }
  }

  #fetch(path: string, options: RequestInit): Promise<Response> {
    return fetch(path, { ...options, headers: { Authorization: `Bearer ${this.#token}` } });
  }

  #end(reason: string): void {
    this.ended.value = reason.trim();
    if (this.#player.present.peek()) this.#player.pause();
  }
}
