import { useSignal } from "@preact/signals";
import { useMemo, useRef } from "preact/hooks";
import type { Member, Message } from "../engine/play";
import type { Frame } from "../engine/types";
import { pathOf, type Router } from "../shared/figure/routes";
import { Scene, targetNameOf } from "../shared/figure/scene";
import { narrowStage, type SceneLayout } from "../shared/figure/scene-layout";
import { shorten } from "../shared/figure/svg-signs";
import type { IconName, Target } from "../shared/figure/targets";
import type { Point } from "../shared/geometry";
import { type Player, pictureAt, useFrame } from "../shared/player";
import { useSize } from "../shared/size";
import { ClientCard } from "./card";
import { linkMenu, memberMenu } from "./faults";
import { openMenu } from "./menu";
import { nameMessage, openMessage } from "./message";
import { cutOffBy } from "./stroke";

/** The cluster and its clients. Everything in it can be broken. If it is small, it has no clients. */
export function Stage({ player, isSmall = false }: { player: Player; isSmall?: boolean }) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 820, height: 330 });
  const allCards = useFrame(player, "cards");
  const cards = isSmall ? [] : allCards;
  // The cards grow with the page's font, and so must the figure.
  const zoom = useMemo(
    () => Number.parseFloat(getComputedStyle(document.documentElement).fontSize) / 16,
    [width, height],
  );
  const isNarrow = width / zoom < narrowStage;
  return (
    <div class={isNarrow ? "stage narrow" : "stage"} ref={box}>
      {cards.map((card) => (
        <ClientCard key={card.name} player={player} card={card} isNarrow={isNarrow} />
      ))}
      {width > 0 && (
        <Figure player={player} cards={cards.map((c) => c.name)} zoom={zoom} isNarrow={isNarrow} />
      )}
    </div>
  );
}

const targetOf = (name: string) => document.querySelector(`[data-target="${name}"]`);

/** Returns the messages to show while time stands still. They hang halfway, where they can be read and tapped. */
function hangingMessages(flying: Message[]): Message[] {
  // Heartbeats would distract from the messages that matter.
  const major = flying.filter((m) => !m.minor);
  return (major.length > 0 ? major : flying).map((m) => ({ ...m, fate: m.fate ?? "in flight" }));
}

/** Returns the member with a remark that explains its dots. During playback, there is no time to read that. */
function withTallyInWords(member: Member): Member {
  return member.tally ? { ...member, notes: [member.tally.text, ...(member.notes ?? [])] } : member;
}

type FigureProps = { player: Player; cards: string[]; zoom: number; isNarrow: boolean };

function Figure({ player, cards, zoom, isNarrow }: FigureProps) {
  const frame = player.frame.value as Frame;
  const picture = pictureAt(frame, player.progress.value);
  if (player.pausedBy.value && player.progress.value === 0) {
    picture.messages = hangingMessages(frame.flying);
    picture.flying = [];
    picture.cluster = { ...picture.cluster, members: picture.cluster.members.map(withTallyInWords) };
  }

  const target = (name: string, label: string, icon: IconName, onTap: () => void): Target => ({
    name,
    label,
    icon,
    onTap,
    hasMenu: true,
    isOpen: false,
    isPointed: false,
  });
  const messages = [...(picture.messages ?? []), ...(picture.flying ?? []).filter((m) => !m.minor)];
  const targets = [
    ...frame.members.map((m) =>
      target(m.name, m.name, m.role === "down" ? "restart" : "crash", () =>
        openMenu(memberMenu(player, frame, m), targetOf(m.name)),
      ),
    ),
    ...messages
      .toReversed()
      .map((m) =>
        target(targetNameOf(m), nameMessage(m), "no", () =>
          openMessage(player, m, targetOf(targetNameOf(m))),
        ),
      ),
  ];

  const hasTips = !isNarrow && frame.story.length === 0;
  const background = ({ router }: SceneLayout) => (
    <Network player={player} router={router} hasTips={hasTips} />
  );
  return <Scene {...picture} cards={cards} zoom={zoom} targets={targets} background={background} />;
}

/** What lies behind the members: their links, which can be tapped, and the ground on which a cut is drawn. */
function Network({ player, router, hasTips }: { player: Player; router: Router; hasTips: boolean }) {
  const cards = useFrame(player, "cards");
  const links = useFrame(player, "links");
  const cut = useSignal<{ from: Point; to: Point; link: Element } | null>(null);
  const members = [...router.shapes].filter(([, shape]) => shape.round);
  const groupsOf = ({ cluster }: Frame) =>
    cluster.sides?.map((side) =>
      members.filter(([name]) => side.members.some((id) => name === `S${id}`)),
    ) ?? [members];
  const pathBetween = (a: string, b: string) => {
    const curve = router.route(a, b, 0);
    return curve ? pathOf(curve) : "";
  };
  const pointOf = (event: PointerEvent) =>
    new DOMPoint(event.clientX, event.clientY).matrixTransform(
      (event.currentTarget as SVGGElement).getScreenCTM()?.inverse(),
    );

  const begin = (event: PointerEvent) => {
    if (event.button !== 0) return;
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
    player.holds.add("drag");
    cut.value = { from: pointOf(event), to: pointOf(event), link: event.target as Element };
  };
  const drag = (event: PointerEvent) => {
    if (cut.value) cut.value = { ...cut.value, to: pointOf(event) };
  };
  const end = (event: PointerEvent) => {
    const drawn = cut.value;
    const frame = player.frame.value as Frame;
    cut.value = null;
    player.holds.delete("drag");
    if (!drawn || event.type === "pointercancel") return;

    const side = cutOffBy(drawn, groupsOf(frame));
    const [a, b] = frame.members.filter((m) =>
      drawn.link.getAttribute("data-link")?.split(" ").includes(m.name),
    );
    if (side.length > 0) void player.act(`isolate ${side.join(" ")}`);
    // The click that follows must not hit the menu.
    else if (a && b) setTimeout(() => openMenu(linkMenu(frame, a, b), drawn.link));
  };

  const side = cut.value ? cutOffBy(cut.value, groupsOf(player.frame.value as Frame)) : [];
  return (
    <g onPointerDown={begin} onPointerMove={drag} onPointerUp={end} onPointerCancel={end}>
      <rect class="ground" width="100%" height="100%" />
      {/* The cards cover these names, except in a saved picture. */}
      {[...router.shapes].map(
        ([name, { x, y, width, round }]) =>
          !round && (
            <text key={name} x={x} y={y + 5} font-size={16}>
              {shorten(name, 16, width)}
            </text>
          ),
      )}
      <path class="f-client-line" d={cards.map((c) => pathBetween(c.name, `S${c.member}`)).join("")} />
      <path
        class="faulty-links"
        d={links.map((l) => pathBetween(`S${Math.min(l.from, l.to)}`, `S${Math.max(l.from, l.to)}`)).join("")}
      />
      {members.flatMap(([a]) =>
        members.map(
          ([b]) =>
            a < b && <path key={a + b} class="link-target" data-link={`${a} ${b}`} d={pathBetween(a, b)} />,
        ),
      )}
      {members.map(
        ([name, { x, y, width }]) =>
          side.includes(name) && <circle key={name} class="f-highlight" cx={x} cy={y} r={width / 2 + 4} />,
      )}
      {cut.value && <path class="f-partition" d={pathOf([cut.value.from, cut.value.from, cut.value.to])} />}
      {hasTips && (
        <>
          <Tip x="13%" first="Click a member" second="to crash it or cut it off." />
          <Tip x="87%" first="Drag a line through the ring" second="to split the network." />
        </>
      )}
    </g>
  );
}

function Tip({ x, first, second }: { x: string; first: string; second: string }) {
  return (
    <text class="tip" y="88%">
      <tspan x={x}>{first}</tspan>{" "}
      <tspan x={x} dy="19">
        {second}
      </tspan>
    </text>
  );
}
