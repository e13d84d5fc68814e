import type { Move, Result } from "../engine/types";
import type { LiveSource, Player } from "../shared/player";
import { openRun } from "./open";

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
  readonly #player: Player;
  readonly #token: string;
  /** The member that the visitor has chosen for a client. Without a choice, requests go to the leader. */
  readonly #endpoints = new Map<string, string>();

  constructor(player: Player, token: string) {
    this.#player = player;
    this.#token = token;
  }

  /** Shows the cluster until it stops, or the visitor opens another run. Returns false if it can't be shown. */
  async open(): Promise<boolean> {
    const player = this.#player;
    const update = await this.#fetchUpdate(-1);
    if (
      !update ||
      !(await openRun(player, { kind: "follow", text: update.run, hash: update.hash }, "The cluster"))
    )
      return false;

    player.live.value = this;
    player.isAtPresent.value = true;
    void this.#poll(update.until);
    return true;
  }

  async #poll(until: number): Promise<void> {
    const player = this.#player;
    for (let after = until; player.live.peek() === this;) {
      await new Promise((done) =>
        setTimeout(done, player.isAtPresent.peek() ? livePollMs : backgroundPollMs),
      );
      const update = await this.#fetchUpdate(after);
      if (!update) return;

      const finishes = player.isAtPresent.peek();
      const { problem } = await player.send({
        kind: "extend",
        text: update.run,
        hash: update.hash,
        finishes,
      });
      if (problem) return this.#end(problem.text);
      after = update.until;
    }
  }

  /** Sends a move to the cluster. That has no shell, so a command must be one of the scenario language. */
  async move({ kind, text, client = "" }: Move): Promise<Result> {
    if (kind === "connect") {
      this.#endpoints.set(client, text);
      this.#player.notice.value = `${client} will now send requests to ${text}.`;
      return {};
    }

    const sender = this.#endpoints.has(client) ? `${client}@${this.#endpoints.get(client)}` : client;
    let refusal =
      "A live cluster accepts only faults and single requests. For anything else, open its run as a scenario.";
    if (!this.#player.isAtPresent.peek()) {
      refusal =
        "You’re viewing the cluster’s past. Go to the present to act on it, or open the run as a scenario to change the past.";
    } else if (kind === "move" || kind === "type") {
      refusal = await this.#postAction(
        kind === "move" ? text : `client ${sender} ${text.replace(/^\s*etcdctl /, "")}`,
      );
    }
    this.#player.notice.value = refusal;
    return refusal === "" ? {} : { problem: { line: 0, column: 0, text: refusal } };
  }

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

  #end(reason: string): void {
    this.#player.notice.value = `The lab can’t follow the live cluster: ${reason.trim()}. Reload the page to try again.`;
  }
}
