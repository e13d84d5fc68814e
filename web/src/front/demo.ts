import { signal } from "@preact/signals";
import { isolatedMembers } from "../shared/figure/frame";
import type { Player } from "../shared/playback/player";
import { SlowMotion } from "../shared/playback/slow-motion";
import { second } from "../shared/time";
import { type LastSwaps, recordSwaps } from "./clients";
import { connectedLeader, counterKey, type Milestone, Narrator } from "./narrator";
import { initialScene, type Scene } from "./scene";

/**
 * The simulated time at which the demo starts: there is a leader, and a client has just sent an increment.
 */
const startTime = 1.998 * second;

/** How long playback freezes after each kind of notable event, so that the visitor can read about it. */
const holdMs: Record<Milestone, number> = { leader: 1500, replaced: 2500, failed: 1500, commit: 400 };

/** Runs the front page's simulated cluster, and publishes the state to render in `scene`. */
export class Demo {
  readonly scene = signal<Scene>(initialScene);
  readonly #player: Player;
  readonly #playback: SlowMotion;
  readonly #narrator = new Narrator();
  readonly #lastSwaps: LastSwaps = new Map();
  #started = Promise.resolve(false);

  constructor(player: Player, reducedMotion: boolean) {
    this.#player = player;
    this.#playback = new SlowMotion(player, reducedMotion, () => this.#onFrame());
  }

  /** Loads the text `scenario` into the front page's simulator, and reports whether that succeeded. */
  start(scenario: string): Promise<boolean> {
    this.#started = this.#open(scenario);
    return this.#started;
  }

  /** Loads `scenario` and simulates it up to startTime. Returns false if it can't be loaded. */
  async #open(scenario: string): Promise<boolean> {
    const player = this.#player;
    if (await player.open(scenario)) return false;
    await this.#playback.update(async () => {
      await player.setView({ member: 0, revision: 0, inspect: 0, window: 0, until: 0, key: counterKey });
      await player.simulateTo(startTime);
    });
    return true;
  }

  /** Advances playback by `milliseconds` of real time. */
  tick(milliseconds: number): void {
    this.#playback.tick(milliseconds);
  }

  /**
   * Partitions the member with ID `member` from all others, or reconnects it if it is already isolated. An
   * ID of 0 reconnects all members.
   */
  async toggleIsolation(member: number): Promise<void> {
    if (!(await this.#started)) return; // a click may come before the engine has loaded
    const { isolated } = this.scene.value;
    const action =
      member === 0 ? "heal" : isolated.includes(member) ? `heal S${member}` : `isolate S${member}`;
    await this.#playback.update(() => this.#player.act(action));
  }

  /**
   * Publishes the newest simulation state for rendering. Returns how many milliseconds playback should
   * freeze, so that the visitor can read about an event such as an election.
   */
  #onFrame(): number {
    const frame = this.#player.frame.value;
    if (!frame) return 0;
    const milestone = this.#narrator.observe(frame);
    recordSwaps(this.#lastSwaps, frame.clients);
    const isolated = isolatedMembers(frame);
    this.scene.value = {
      frame,
      isolated,
      leader: connectedLeader(frame, isolated)?.id ?? 0,
      stranded: this.#narrator.stranded,
      sentence: this.#narrator.describe(frame),
      lastSwaps: this.#lastSwaps,
    };
    return milestone ? holdMs[milestone] : 0;
  }
}
