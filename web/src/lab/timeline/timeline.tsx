import { effect } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { Tracks } from "../../engine/types";
import { px } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { useSize } from "../../shared/size";
import { formatTime } from "../../shared/time";
import { highlightedViolation } from "../state/highlighted-violation";
import { Deferred } from "../ui/deferred";
import { latestFrame, useFrameSelector, useTextFrame } from "../ui/frame-hooks";
import { Memo } from "../ui/memo";
import { OverviewTrack } from "./overview";
import { layOutRows, overviewRows } from "./rows";
import { niceSpan, type Scale, toPixel, toTime } from "./scale";
import { MemberTracks, OpTracks } from "./tracks";
import { viewport, zoomIn, zoomOut } from "./viewport";
import type { TimeRange } from "./zoom";

/** The roles, faults and operations that a timeline draws (`tracks`), and its display options. */
interface TimelineProps {
  tracks: Tracks;
  /** The IDs of the cluster's current members. The timeline also adds rows for former members. */
  members: readonly number[];
  /** The simulated time up to which the timeline has data, in nanoseconds. */
  head: number;
  /** The simulation's playback controller, which supplies the current time. */
  player: Player;
  /** The axis extends at least to this simulated time, so that two compared timelines share a scale. */
  minAxisEnd?: number;
  /** Whether to omit the time axis labels, as in the upper of two stacked timelines. */
  hideLabels?: boolean;
  /**
   * When comparing two branches (alternative continuations) of a run, the simulated time at which they
   * diverge.
   */
  difference?: number;
  /** Whether this is the single track below the cluster. Only that one has a slider. */
  overview?: boolean;
  /** Whether this is the second of two compared timelines. If so, it has no highlights. */
  secondary?: boolean;
}

/**
 * How far the timeline's playhead can move to either side of x = 0, in pixels. A bound is needed because the
 * playhead is positioned by seeking an animation across this range.
 */
const maxPlayheadOffset = 1e5;

/** An empty list of operation IDs with a stable identity, so that memoized components do not re-render. */
const noOps: readonly number[] = [];

/** The accumulated WheelEvent.deltaY that zooms the timeline by one step. */
const wheelStep = 50;

/** The timeline of the run: roles, faults, operations and the playhead. */
export function Timeline(props: TimelineProps) {
  const { head, player, overview = false } = props;
  const onSeek = (time: number) => {
    player.pause();
    void player.seek(time);
  };
  const comparing = props.difference !== undefined;
  const tracks = useMemo(
    () => (comparing ? withoutIdleClients(props.tracks) : props.tracks),
    [comparing, props.tracks],
  );
  const box = useRef<HTMLDivElement>(null);
  const wheelDelta = useRef(0);
  const { width } = useSize(box, { width: 1000, height: 190 });
  const ids = trackMembers(tracks, props.members).join(" ");
  // Update the length of the time axis without throttling, so that the current-time marker stays on the
  // axis.
  const span = useFrameSelector(player, (f) => niceSpan(Math.max(f.head, props.minAxisEnd ?? 0)));
  const shown = viewport.value;
  const scale = useMemo(() => axisScale(width, shown, span, overview), [width, shown, span, overview]);
  const hideLabels = props.hideLabels ?? false;
  const marks = tracks.marks.length > 0 || tracks.violation >= 0;
  const layout = useMemo(
    () =>
      overview
        ? overviewRows
        : layOutRows(ids.split(" ").map(Number), tracks.clients.length, {
            dense: comparing,
            marks,
            hideLabels,
          }),
    [ids, tracks.clients.length, comparing, marks, hideLabels, overview],
  );
  // While new time is being simulated, bars for ongoing roles and operations are drawn to the end of the
  // axis, and a moving mask hides the part in the future. The bars thus grow smoothly without being
  // re-rendered.
  const grows = useFrameSelector(player, (f) => f.time === f.head) && player.playing.value && !comparing;
  const openEnd = grows ? scale.until : head;
  const highlighted = (!props.secondary && highlightedViolation.value?.ops) || noOps;
  const seekTo = (event: PointerEvent) => {
    const bounds = (event.currentTarget as Element).getBoundingClientRect();
    const zoom = bounds.height / layout.height; // of the presenter theme
    onSeek(toTime(scale, (event.clientX - bounds.left) / zoom, head));
  };
  return (
    // This element handles only pointer input. Keyboard and screen reader users seek with the Slider
    // component.
    <div
      class={overview ? "timeline overview" : "timeline"}
      ref={box}
      style={{ height: `${layout.height}px` }}
      onPointerDown={(event) => {
        if (event.button !== 0) return;
        event.currentTarget.setPointerCapture(event.pointerId);
        seekTo(event);
      }}
      onWheel={(event) => {
        if (!event.ctrlKey) return; // browsers also set ctrlKey for a pinch on a touchpad
        event.preventDefault();
        wheelDelta.current += event.deltaY;
        if (Math.abs(wheelDelta.current) < wheelStep) return;
        if (player.frame.value) (wheelDelta.current < 0 ? zoomIn : zoomOut)(player.frame.value);
        wheelDelta.current = 0;
      }}
      onPointerMove={(event) => {
        if (event.currentTarget.hasPointerCapture(event.pointerId)) seekTo(event);
      }}
    >
      <svg width={width} height={layout.height} viewBox={`0 0 ${width} ${layout.height}`} aria-hidden="true">
        {/* When the playhead moves through the past, the bars do not change. */}
        <Memo deps={[tracks, scale, layout, head, openEnd, hideLabels]}>
          {() =>
            overview ? (
              <OverviewTrack tracks={tracks} scale={scale} openEnd={openEnd} />
            ) : (
              <MemberTracks
                tracks={tracks}
                scale={scale}
                rows={layout}
                head={head}
                openEnd={openEnd}
                hideLabels={hideLabels}
              />
            )
          }
        </Memo>
        {props.difference !== undefined && props.difference >= 0 && (
          <path class="difference" d={`M${px(toPixel(scale, props.difference))} 0V${layout.axis}`} />
        )}
      </svg>
      {!overview && (
        <Deferred player={player} frames={1} flushKey={scale}>
          {() => (
            <Memo deps={[tracks, scale, layout, openEnd, highlighted]}>
              {() => (
                <OpTracks
                  tracks={tracks}
                  scale={scale}
                  rows={layout}
                  openEnd={openEnd}
                  highlighted={highlighted}
                />
              )}
            </Memo>
          )}
        </Deferred>
      )}
      <Playhead player={player} scale={scale} axis={layout.axis}>
        {grows && (
          <div
            class="future"
            style={{
              top: `${layout.top - 4}px`,
              width: `${width}px`,
              height: `${layout.axis - layout.top + 4}px`,
            }}
          />
        )}
        {overview && <Slider y={layout.axis} player={player} onSeek={onSeek} />}
      </Playhead>
    </div>
  );
}

/** The player and time scale that position the playhead. `axis` is the y coordinate of the time axis. */
interface PlayheadProps {
  player: Player;
  scale: Scale;
  axis: number;
  children: ComponentChildren;
}

/**
 * Draws the timeline's current-time marker. It is positioned by seeking a paused animation, which browsers
 * can do without a repaint.
 */
function Playhead({ player, scale, axis, children }: PlayheadProps) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (!box.current) return;
    const animation = box.current.animate(
      { transform: [`translateX(${-maxPlayheadOffset}px)`, `translateX(${maxPlayheadOffset}px)`] },
      { duration: 2 * maxPlayheadOffset, fill: "both" },
    );
    animation.pause();
    const stop = effect(() => {
      animation.currentTime = maxPlayheadOffset + toPixel(scale, latestFrame(player).value.time);
    });
    return () => {
      stop();
      animation.cancel();
    };
  }, [player, scale]);
  return (
    <div class="playhead" ref={box}>
      <Memo deps={[axis]}>
        {() => (
          <svg width="14" height={axis + 7} viewBox={`-7 0 14 ${axis + 7}`} aria-hidden="true">
            <path d={`M0 2V${axis}`} />
            <circle cy={axis} r="6" />
          </svg>
        )}
      </Memo>
      {children}
    </div>
  );
}

/** Returns the timeline data `tracks`, keeping only the clients that have at least one operation. */
function withoutIdleClients(tracks: Tracks): Tracks {
  return { ...tracks, clients: tracks.clients.filter((name) => tracks.ops.some((op) => op.client === name)) };
}

/** Returns the sorted IDs of the members in `current` and of all former members in `tracks`. */
function trackMembers(tracks: Tracks, current: readonly number[]): number[] {
  return [...new Set([...current, ...tracks.roles.map((r) => r.member)])].sort((a, b) => a - b);
}

/**
 * Returns the time axis for a timeline `width` pixels wide. It covers the zoomed range `shown` or, if that
 * is null, the first `span` nanoseconds.
 */
function axisScale(width: number, shown: TimeRange | null, span: number, overview: boolean): Scale {
  const { from, until } = shown ?? { from: 0, until: span };
  return { left: overview ? 16 : width < 600 ? 44 : 64, right: width - 16, from, until };
}

/** The y coordinate of the playhead's handle, and the callback that seeks to a simulated time. */
interface SliderProps {
  y: number;
  player: Player;
  onSeek: (time: number) => void;
}

/** The handle of the playhead: a slider, so that keyboards and screen readers can use it. */
function Slider({ y, player, onSeek }: SliderProps) {
  const { time, head } = useTextFrame(player, "time");
  return (
    <div
      class="slider"
      style={{ top: `${y}px` }}
      role="slider"
      tabIndex={0}
      aria-label="Playhead"
      aria-valuemin={0}
      aria-valuemax={Math.round(head / 1e6)}
      aria-valuenow={Math.round(time / 1e6)}
      aria-valuetext={`${formatTime(time)} of ${formatTime(head)}`}
      onKeyDown={(event) => {
        const { time, head } = latestFrame(player).value;
        const page = niceSpan(head) / 20;
        const step = { PageUp: page, PageDown: -page }[event.key];
        if (step === undefined) return;
        event.preventDefault();
        onSeek(Math.min(head, Math.max(0, time + step)));
      }}
    />
  );
}
