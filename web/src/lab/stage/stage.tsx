import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useMemo, useRef } from "preact/hooks";
import type { Member } from "../../engine/display";
import type { Frame, Message } from "../../engine/types";
import { Figure, Note } from "../../shared/figure/figure";
import { memberPosition } from "../../shared/figure/layout";
import { textWidth } from "../../shared/figure/svg-signs";
import { px } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { useSize } from "../../shared/size";
import { readSetting, writeSetting } from "../../shared/storage";
import { highlightedViolation } from "../state/highlighted-violation";
import { urlParams } from "../state/url-params";
import { consoleMember } from "../state/view-state";
import { latestFrame, useDiagramFrame, useFrameSelector } from "../ui/frame-hooks";
import { memberBadges } from "./badges";
import { clientsOf } from "./client-state";
import { ClientNode } from "./clients";
import { openedMenu, openMenu } from "./context-menu";
import { useDrag } from "./drag";
import { BlockedLinkLine, DragLine, LinkHandles, LinkStates } from "./links";
import { describeMember, ringMembers } from "./member-status";
import { Motion, withoutMotion } from "./motion";
import { blockedPairs, partitionBoundary, partitionLabel, partitionSides } from "./partition-geometry";
import { layOutRing, type Ring } from "./ring-layout";

const hintKey = "castaway.clicked";

/** Whether the user has never clicked a member. */
const needsHint = signal(!urlParams.embed && readSetting(hintKey) === null);

/** Opens the menu of member `id`, and directs the console to it. */
function pickMember(id: number): void {
  needsHint.value = false;
  writeSetting(hintKey, "yes");
  consoleMember.value = id;
  openMenu({ kind: "member", id }, document.getElementById(`member-${id}`));
}

function pickMessage({ id }: Pick<Message, "id">): void {
  openMenu({ kind: "message", id }, document.querySelector(`.f-message[data-id="${id}"]`));
}

/** From this speed on, a message is on screen too briefly for anyone to read its label. */
const fastSpeed = 1 / 5;

/** Returns the frame to draw. In fast playback, a new role shows at once, and other text at a readable rate. */
function useStageFrame(player: Player, isFast: boolean): Frame {
  useFrameSelector(player, ({ members }) => members.map((m) => m.role + m.kind).join());
  const throttled = useDiagramFrame(player, "time");
  return isFast ? throttled : latestFrame(player).value;
}

/** The cluster at the playhead. */
export function Stage({ player }: { player: Player }) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 856, height: 460 });
  const isFast = player.playing.value && player.speed.value >= fastSpeed;
  const frame = useStageFrame(player, isFast);
  const ids = ringMembers(frame.members).map((m) => m.id);
  const clientCount = frame.clients.length;
  const ring = useMemo(
    () => layOutRing(ids, clientCount, width, height),
    [ids.join(), clientCount, width, height],
  );
  const { drag, start } = useDrag(box, ring, (between, at) => openMenu({ kind: "link", between }, at));

  // Moving messages are not buttons, because the focus would vanish with them. A press stops them.
  const onPress = (event: PointerEvent) => {
    if ((event.target as Element).closest(".f-message")) player.pause();
    else start(event);
  };
  return (
    <div class="figure diagram" ref={box} onPointerDown={onPress}>
      <ClusterDiagram
        frame={isFast ? withoutMotion(frame) : frame}
        ring={ring}
        onMessage={player.playing.value ? undefined : pickMessage}
      >
        {needsHint.value && <ClickHint ring={ring} />}
        {drag && <DragLine ring={ring} drag={drag} />}
      </ClusterDiagram>
      {isFast && <Motion player={player} ring={ring} />}
    </div>
  );
}

interface ClusterDiagramProps {
  frame: Frame;
  ring: Ring;
  onMessage?: ((message: Message) => void) | undefined;
  children?: ComponentChildren;
}

/** The shared ring figure, with the lab's clients and faults. It depends only on the frame. */
export function ClusterDiagram({ frame, ring, onMessage, children }: ClusterDiagramProps) {
  const members = frame.members.filter((m) => ring.ids.includes(m.id));
  const links = blockedPairs(frame.blockedLinks).filter(
    (l) => ring.ids.includes(l.a) && ring.ids.includes(l.b),
  );
  const sides = partitionSides(ring.ids, links);
  const boundaries = (sides ?? []).slice(0, -1).map((side) => partitionBoundary(ring, side));
  const hasBoundary = sides !== null && !boundaries.includes(null);
  const isolated = members.filter((m) => m.isolated).map((m) => m.id);
  const target = openedMenu.value?.target;

  return (
    <Figure
      frame={{ ...frame, members }}
      layout={ring}
      isolated={isolated}
      boundaries={boundaries.filter((curve) => curve !== null)}
      labels="term"
      valueKey={frame.key}
      highlighted={highlightedViolation.value?.members ?? []}
      allMessages
      onMessage={onMessage}
      onMember={pickMember}
      memberTitle={({ id }) => describeMember(members.find((m) => m.id === id) as Member)}
      memberButton={({ id, role, kind }) => ({
        id: `member-${id}`,
        class: `f-target member ${role} ${kind}${isolated.includes(id) ? " isolated" : ""}`,
        "aria-haspopup": "menu",
        "aria-expanded": target?.kind === "member" && target.id === id,
      })}
      background={
        <>
          {links.map((link) => (
            <BlockedLinkLine key={`${link.a} ${link.b}`} ring={ring} link={link} hasBoundary={hasBoundary} />
          ))}
          <LinkStates links={frame.links ?? []} ring={ring} />
          <LinkHandles ring={ring} />
          {clientsOf(frame).map((client, i) => (
            <ClientNode key={client.name} client={client} index={i} ring={ring} />
          ))}
        </>
      }
    >
      {members.map((m) => (
        <Badges key={m.id} member={m} ring={ring} />
      ))}
      {links.length > 0 && (
        <Note
          at={{ x: ring.width - 2, y: 18 * ring.scale }}
          lines={
            ring.compact ? ["partition"] : [`partition ${partitionLabel(sides, links, (id) => `S${id}`)}`]
          }
          size={15 * ring.scale}
          kind="partition-label bad f-end"
        />
      )}
      {children}
    </Figure>
  );
}

/** Says below a member what is unusual about it, such as "paused" or "disk full". */
function Badges({ member, ring }: { member: Member; ring: Ring }) {
  const badges = memberBadges(member);
  if (badges.length === 0) return null;

  const { x, y } = memberPosition(ring, member.id);
  const text = badges.map((b) => b.text).join(", ");
  const size = 13 * ring.scale;
  const half = textWidth(text, size) / 2;
  const at = { x: Math.max(half, Math.min(x, ring.width - half)), y: y + ring.radius + size * 1.15 };
  return (
    <Note at={at} lines={[text]} size={size} kind={badges.some((b) => b.tone === "bad") ? "bad" : "warn"} />
  );
}

/** Invites the first click. It points at a member from the top left corner, if that is free. */
function ClickHint({ ring }: { ring: Ring }) {
  const { x, y } = memberPosition(ring, ring.clockwise.at(-1) ?? 0);
  const { radius, scale } = ring;
  const isLarge = ring.width >= 840;
  const size = isLarge ? 17 * scale : ring.compact ? 13.5 : 15;
  const inCorner = ring.ids.length <= 5;
  const at = inCorner ? { x: 0, y: size * 1.2 } : ring.center;
  const align = inCorner ? "f-start" : "";
  const rest = isLarge ? "to crash it, isolate it or talk to it." : "to crash or isolate it.";
  const tip = { x: x - (radius + 12) * 0.6, y: y - (radius + 12) * 0.8 };
  return (
    <g class="click-hint">
      <circle cx={px(x)} cy={px(y)} r={radius + 6} />
      <Note at={at} lines={["Click any member"]} size={size + 1} kind={`accent ${align}`} />
      <Note at={{ ...at, y: at.y + size * 1.4 }} lines={[rest]} size={size} kind={`f-soft ${align}`} />
      {inCorner && ring.ids.length > 2 && tip.x > 36 && tip.y > size * 3.4 + 20 && (
        <path d={`M20 ${px(size * 3.4)}Q22 ${px(tip.y - 24)} ${px(tip.x)} ${px(tip.y)}m-11-1 11 1-4-10`} />
      )}
    </g>
  );
}
