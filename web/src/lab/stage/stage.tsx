import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Frame } from "../../engine/types";
import { px, type Ring, spot } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { type Size, useSize } from "../../shared/size";
import { lookAt, past } from "../state/frame-options";
import { Digits } from "../ui/digits";
import { type Now, now, useFrame, useLively, useOf, usePaced } from "../ui/frame-hooks";
import { Spacer } from "../ui/spacer";
import { type Client, clientSpots, clientsOf } from "./client-layout";
import { Clients } from "./clients";
import { type Drag, useDrag } from "./drag";
import { Legend } from "./legend";
import { DragLine, LinkStates, Links } from "./links";
import { Strip } from "./log-strip";
import { Badges, MemberNode } from "./member";
import { standing } from "./member-status";
import { MembershipLine } from "./membership";
import { type Open, useHandles } from "./menu-triggers";
import { Flight, Past } from "./message-list";
import { Messages } from "./messages";
import { cutLinks, groups } from "./partition-geometry";
import { Boundaries, CutLinkLine, CutList } from "./partitions";
import { enlarged, ring } from "./ring-layout";
import { SpaceTimePicture } from "./spacetime";
import { sheet, windows } from "./spacetime-layout";
import type { Target } from "./target-menu";
import { Timers } from "./timers";

export interface StageProps {
  player: Player;
  /** The current state of the cluster as a ring, or the space-time diagram. */
  view: "ring" | "space-time";
  onConsole: (member: number) => void;
}

/** The stage: the lab's main diagram of the cluster, with its menus, lists and legend. */
export function Stage({ player, view, onConsole }: StageProps) {
  const field = useRef<HTMLDivElement>(null);
  const whole = useSize(field, { width: 640, height: 470 });
  // The stage is laid out for a smaller size, and then enlarged.
  const scale = enlarged(whole.width, whole.height);
  const size = { width: whole.width / scale, height: whole.height / scale };
  const [listed, setListed] = useState(false);
  const [signs, setSigns] = useState(false);
  const { target, open, menu } = useHandles({ player, field, scale, onConsole });
  const cuts = <CutList player={player} />;
  return (
    <div class="stage">
      <div class="field" ref={field}>
        {view === "ring" ? (
          <RingView size={size} scale={scale} player={player} target={target} onOpen={open} />
        ) : (
          <SpaceTimeView size={size} scale={scale} player={player} onOpen={open} />
        )}
        {view === "ring" && cuts}
      </div>
      {menu}
      <div class="stage-foot">
        <MembershipLine player={player} onOpen={open} />
        {view === "space-time" && cuts}
        {view === "space-time" && <Zoom />}
        {!signs && <Legend all={false} />}
        <button type="button" class="small" aria-expanded={listed} onClick={() => setListed(!listed)}>
          <span>
            <InFlight player={player} />
            {view === "space-time" && ", and earlier ones"}
          </span>
        </button>
        <button type="button" class="small" aria-expanded={signs} onClick={() => setSigns(!signs)}>
          Full legend
        </button>
      </div>
      {listed && <Lists player={player} past={view === "space-time"} onOpen={open} />}
      {signs && <Legend all />}
    </div>
  );
}

function InFlight({ player }: { player: Player }) {
  return (
    <>
      <Digits of={usePaced(player, "time").messages.length} /> in flight
    </>
  );
}

/** The messages and events on the stage, as accessible lists. */
function Lists({ player, past: all, onOpen }: { player: Player; past: boolean; onOpen: Open }) {
  const frame = usePaced(player, "time");
  return (
    <>
      <Flight frame={frame} onOpen={onOpen} />
      {all && <Past frame={frame} onOpen={onOpen} onSeek={(time) => void player.seek(time)} />}
    </>
  );
}

interface ViewProps {
  size: Size;
  /** The magnification of the stage. */
  scale: number;
  player: Player;
  onOpen: Open;
}

function RingView({ size, scale, player, target, onOpen }: ViewProps & { target: Target | null }) {
  const picture = useRef<HTMLDivElement>(null);
  useOf(player, looks);
  const frame = useLively(player, "members", "clients", "blockedLinks", "links");
  const ids = standing(frame.members).map((m) => m.id);
  const layout = useMemo(() => ring(ids, size.width, size.height), [ids.join(), size.width, size.height]);
  const { drag, start } = useDrag(picture, layout, (between, at) => onOpen({ kind: "link", between }, at));
  return (
    <Picture
      frame={frame}
      now={now(player)}
      swift={player.playing.value && player.speed.value >= 1}
      ring={layout}
      scale={scale}
      clients={clientsOf(frame)}
      target={target}
      onOpen={onOpen}
      drag={drag}
      onPress={start}
      box={picture}
    />
  );
}

/** Returns a key for the state that bypasses throttling: roles, partitions, and each client's member. */
function looks({ members, clients, blockedLinks: cuts }: Frame): string {
  const faces = members.map(
    (m) => `${m.name} ${m.role} ${m.term} ${m.kind} ${m.isolated} ${m.paused} ${m.fatalError}`,
  );
  return [...faces, cuts.length, ...clients.map((c) => c.member)].join();
}

/** The maximum number of clients with a track. */
const mostTracks = 5;

function SpaceTimeView({ size, scale, player, onOpen }: ViewProps) {
  const span = past.value;
  const frame = useFrame(player);
  useEffect(() => {
    lookAt({ window: span });
    return () => lookAt({ window: 0 });
  }, [span]);
  const names = clientsOf(frame)
    .slice(0, mostTracks)
    .map((c) => c.name);
  return (
    <SpaceTimePicture
      frame={frame}
      sheet={sheet(frame, names, span, size.width, size.height)}
      scale={scale}
      onOpen={onOpen}
      onSeek={(time) => void player.seek(time)}
    />
  );
}

/** Selects how much time the space-time diagram shows. */
function Zoom() {
  const at = windows.findIndex((w) => w.value === past.value);
  const go = (to: number) => {
    past.value = windows[to]?.value ?? past.value;
  };
  return (
    <span class="zoom">
      <button
        type="button"
        class="small"
        aria-label="Show less"
        disabled={at <= 0}
        onClick={() => go(at - 1)}
      >
        −
      </button>
      <select
        aria-label="How much of the past"
        value={at}
        onChange={(event) => go(Number(event.currentTarget.value))}
      >
        {windows.map((w, i) => (
          <option key={w.value} value={i}>
            {w.label}
          </option>
        ))}
      </select>
      <button
        type="button"
        class="small"
        aria-label="Show more"
        disabled={at >= windows.length - 1}
        onClick={() => go(at + 1)}
      >
        +
      </button>
    </span>
  );
}

export interface PictureProps {
  frame: Frame;
  /** The source of the newest frame for everything that moves. By default, it is the given frame. */
  now?: Now;
  /** Whether playback is too fast to follow a single message. */
  swift?: boolean;
  ring: Ring;
  /** The magnification of the stage. */
  scale?: number;
  clients: Client[];
  target?: Target | null;
  onOpen?: Open;
  drag?: Drag | null;
  onPress?: (event: PointerEvent) => void;
  box?: { current: HTMLDivElement | null };
}

const nowhere: Open = () => {};

/** The cluster as a ring. It is a pure function of the frame, so rewinding reproduces it exactly. */
export function Picture(props: PictureProps) {
  const {
    frame,
    now = { value: frame },
    swift = false,
    ring: r,
    scale = 1,
    clients,
    target = null,
    onOpen = nowhere,
    drag,
    onPress,
    box,
  } = props;
  const members = frame.members.filter((m) => r.ids.includes(m.id));
  const links = cutLinks(frame.blockedLinks).filter((l) => r.ids.includes(l.a) && r.ids.includes(l.b));
  const split = groups(r.ids, links);
  const spots = clientSpots(r, clients);
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset would have a frame and a legend.
    <div
      ref={box ?? null}
      class="picture"
      style={{ width: `${px(r.width * scale)}px`, height: `${px(r.height * scale)}px` }}
      role="group"
      aria-label={`${members.length} members`}
      onPointerDown={onPress}
    >
      <Layer ring={r} scale={scale}>
        <Links ring={r} onOpen={onOpen} />
        {links.map((link) => (
          <CutLinkLine key={`${link.a}-${link.b}`} ring={r} link={link} snip={split === null} />
        ))}
        {split && <Boundaries ring={r} split={split} />}
        <Clients clients={clients} spots={spots} ring={r} onOpen={onOpen} />
        <LinkStates links={frame.links ?? []} ring={r} />
        {members.map((member) => (
          <Badges key={member.id} member={member} ring={r} />
        ))}
        {members.map((member) => (
          <Strip
            key={member.id}
            id={member.id}
            log={member.log}
            commit={member.commit}
            durable={member.durable}
            snapshotIndex={member.snapshotIndex}
            ring={r}
          />
        ))}
      </Layer>
      <Layer ring={r} scale={scale}>
        <Messages now={now} swift={swift} ring={r} spots={spots} onOpen={onOpen} />
        <Timers members={members} now={now} ring={r} />
      </Layer>
      <Layer ring={r} scale={scale}>
        {members.map((member) => (
          <MemberNode
            key={member.id}
            member={member}
            ring={r}
            open={target?.kind === "member" && target.id === member.id}
            onOpen={() => onOpen({ kind: "member", id: member.id }, spot(r, member.id))}
          />
        ))}
        {drag && <DragLine ring={r} drag={drag} />}
      </Layer>
    </div>
  );
}

/** A separate SVG for a part of the stage. The browser can redraw the moving parts without the others. */
function Layer({ ring: r, scale, children }: { ring: Ring; scale: number; children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noSvgWithoutTitle: the members and clients in it have names of their own.
    <svg
      width={px(r.width * scale)}
      height={px(r.height * scale)}
      viewBox={`0 0 ${px(r.width)} ${px(r.height)}`}
    >
      <Spacer width={r.width} height={r.height} />
      {children}
    </svg>
  );
}
