import { Component, type ComponentChildren } from "preact";
import type { Player } from "../../shared/playback/player";

/** The content whose rendering is delayed during playback, and the length of the delay. */
interface DeferredProps {
  player: Player;
  /** How many animation frames to wait before rendering the children during playback. */
  frames: number;
  /** When this value changes, the children are rendered immediately instead of after a delay. */
  flushKey?: unknown;
  /** Renders the content. Passing an element instead would keep earlier render trees in memory. */
  children: () => ComponentChildren;
}

/**
 * A part of a panel that is rendered some animation frames after the rest during playback. The whole panel
 * would take too long for one animation frame.
 */
export class Deferred extends Component<DeferredProps> {
  override shouldComponentUpdate({ player, frames, flushKey }: DeferredProps): boolean {
    if (frames === 0 || flushKey !== this.props.flushKey || !player.playing.peek()) return true;
    player.scheduler.defer(frames, () => this.forceUpdate());
    return false;
  }

  override render({ children }: DeferredProps): ComponentChildren {
    return children();
  }
}
