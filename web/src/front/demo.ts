import { signal } from "@preact/signals";
import type { Shown } from "../shared/figure/frame";
import type { Player } from "../shared/playback/player";
import { Walk } from "../shared/playback/slow-motion";
import { second } from "../shared/time";
import { type Asked, remember } from "./clients";
import { still } from "./initial-scene";
import { isolated, key, type Lonely, leaderOf, type Sentence, Story, type Turn } from "./narrator";

/** What the front page shows. */
export interface Scene {
  frame: Shown;
  off: readonly number[];
  /** The leader among the connected members, 0 for none. */
  leader: number;
  lonely: Lonely | undefined;
  sentence: Sentence;
  asked: Asked;
}

/** The time of the first frame: a leader is established, and a client has just sent an increment. */
const begin = 1.998 * second;

/** How long playback holds after each kind of key event. */
const rests: Record<Turn, number> = { leader: 1500, replaced: 2500, failed: 1500, commit: 400 };

/** Runs the front page's cluster and publishes a scene for each frame. */
export class Show {
  readonly scene = signal<Scene>(still);
  readonly #player: Player;
  readonly #walk: Walk;
  readonly #story = new Story();
  readonly #asked: Asked = new Map();
  #started = Promise.resolve(false);

  constructor(player: Player, still: boolean) {
    this.#player = player;
    this.#walk = new Walk(player, still, () => this.#hear());
  }

  /** Opens the scenario and reports whether that succeeded. */
  start(scenario: string): Promise<boolean> {
    this.#started = this.#open(scenario);
    return this.#started;
  }

  async #open(scenario: string): Promise<boolean> {
    const player = this.#player;
    if (await player.open(scenario)) return false;
    await this.#walk.do(async () => {
      await player.look({ member: 0, revision: 0, inspect: 0, window: 0, until: 0, key });
      await player.arrive(begin);
    });
    return true;
  }

  /** Advances playback by a tick of real time. */
  tick(milliseconds: number): void {
    this.#walk.tick(milliseconds);
  }

  /** Isolates or reconnects a member; 0 reconnects all. */
  async toggle(member: number): Promise<void> {
    if (!(await this.#started)) return; // a click may come before the engine has loaded
    const { off } = this.scene.value;
    const action = member === 0 ? "heal" : off.includes(member) ? `heal S${member}` : `cut S${member}`;
    await this.#walk.do(() => this.#player.act(action));
  }

  /** Updates the scene from the new frame, and returns how many milliseconds to hold it. */
  #hear(): number {
    const frame = this.#player.frame.value;
    if (!frame) return 0;
    const turn = this.#story.hear(frame);
    remember(this.#asked, frame.clients);
    const off = isolated(frame);
    this.scene.value = {
      frame,
      off,
      leader: leaderOf(frame, off)?.id ?? 0,
      lonely: this.#story.lonely,
      sentence: this.#story.sentence(frame),
      asked: this.#asked,
    };
    return turn ? rests[turn] : 0;
  }
}
