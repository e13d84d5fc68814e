import { signal } from "@preact/signals";
import type { Problem } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { say } from "./notice";

/** An increment of a live run, as `castaway cluster --page` sends it. */
interface Part {
  /** A scenario with the cluster's inputs since the previous update. */
  run: string;
  /** The time at which it ends, and the hash of all events up to then. */
  until: number;
  hash: string;
}

/** The polling intervals while the playhead is at the live edge, and while it is in the past. */
const often = 30;
const seldom = 250;

/**
 * A connection to `castaway cluster`, which serves real clients. The server reports the cluster's inputs,
 * and the engine replays them to reproduce the run.
 */
export class Live {
  /** Why the connection ended, "" while it is open. */
  readonly ended = signal("");
  readonly #player: Player;
  readonly #token: string;

  constructor(player: Player, token: string) {
    this.#player = player;
    this.#token = token;
  }

  /**
   * Opens the live run and polls until the cluster stops or another run is opened. Returns false on
   * failure.
   */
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

  /** Sends an action to the cluster. This is only possible at the live edge. */
  async act(text: string): Promise<Problem | undefined> {
    const refused = this.#player.present.peek()
      ? await this.#send(text)
      : "The cluster has moved on. Go to the present to act on it, or open the run as a scenario to change its past.";
    if (refused === "") return undefined;
    say(refused);
    return { line: 0, column: 0, text: refused };
  }

  /** Disconnects from the cluster and turns its run so far into an editable scenario. */
  async keep(): Promise<void> {
    const { problem } = await this.#player.ask({ kind: "detach" });
    if (problem) {
      say(`The run can't be opened as a scenario: ${problem.text}`);
      return;
    }
    say("");
    this.#player.pause();
    this.#player.live.value = null;
    history.pushState(null, "", location.href.replace(/#.*$/, ""));
  }

  /** Fetches the update that follows the given time; null if the cluster has stopped. */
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
