import { signal } from "@preact/signals";
import type { Player } from "../shared/playback/player";
import { SlowMotion } from "../shared/playback/slow-motion";
import { second } from "../shared/time";
import { highestCount, initialScene, isStopped, nextScene, type Scene } from "./scene";

/**
 * The simulated time at which the demo starts: there is a leader, and a client has just sent an increment.
 */
const startTime = 1.965 * second;

/** Returns how long playback freezes after a change of scene, so that the visitor can read about it. */
function holdMs(before: Scene, after: Scene): number {
  if (after.leader && after.leader.term !== before.leader?.term) return 1500;
  if (after.stranded?.replaced && !before.stranded?.replaced) return 2500;
  if (after.failure && after.failure !== before.failure) return 1500;
  return after.leader && after.leader.commit !== before.leader?.commit ? 400 : 0;
}

/** How long the next increment may take at the normal pace, before playback accelerates. */
const incrementMs = 2500;

/** Runs the front page's simulated cluster, and publishes the state to render in `scene`. */
export class Demo {
  readonly scene = signal<Scene>(initialScene);
  readonly #player: Player;
  readonly #playback: SlowMotion;
  #isolated = initialScene.isolated;
  /** The count that the cluster has to exceed next. */
  #count = 0;
  readonly #pendingMembers = new Set<number>();
  /** Resolves after the start and all clicks so far. */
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
      await player.setView({ member: 0, revision: 0, inspect: 0, window: 0, until: 0, key: "number" });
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
  toggleIsolation(member: number): void {
    // A click may come before the engine has loaded. Nothing shows it then, so a second one means the same.
    if (this.#pendingMembers.has(member)) return;
    this.#pendingMembers.add(member);
    this.#started = this.#started.then(async (hasStarted) => {
      if (hasStarted) await this.#toggle(member);
      this.#pendingMembers.delete(member);
      return hasStarted;
    });
  }

  async #toggle(member: number): Promise<void> {
    const before = this.#isolated;
    const connected = this.scene.value.frame.members.filter((m) => !before.includes(m.id)).map((m) => m.name);
    const isolates = member !== 0 && !before.includes(member);
    const after = isolates ? [...before, member] : before.filter((id) => member !== 0 && id !== member);
    await this.#playback.update(async () => {
      if (isolates) await this.#player.act(`isolate S${member}`);
      else if (member === 0) await this.#player.act("heal");
      // Only its links to the connected members: the other isolated members stay isolated.
      else if (connected.length > 0) await this.#player.act(`heal S${member} | ${connected.join(" ")}`);
      this.#isolated = after; // not earlier: a frame in flight is still from before the click
      this.#awaitIncrement(0);
    });
  }

  /** Makes playback reach the next increment soon, provided that a majority is connected. */
  #awaitIncrement(delayMs: number): void {
    const frame = this.#player.frame.peek();
    if (!frame) return;
    this.#count = highestCount(frame);
    const canCount = !isStopped({ frame, isolated: this.#isolated });
    this.#playback.hurryTo(canCount ? () => this.#hasCounted() : undefined, delayMs);
  }

  #hasCounted(): boolean {
    const frame = this.#player.frame.peek();
    return Number(frame?.members.find((m) => m.id === frame.leader)?.value ?? 0) > this.#count;
  }

  /**
   * Publishes the newest simulation state for rendering. Returns how many milliseconds playback should
   * freeze, so that the visitor can read about an event such as an election.
   */
  #onFrame(): number {
    const frame = this.#player.frame.value;
    if (!frame) return 0;
    if (this.#hasCounted()) this.#awaitIncrement(incrementMs);
    const before = this.scene.value;
    this.scene.value = nextScene(before, frame, this.#isolated);
    return holdMs(before, this.scene.value);
  }
}
