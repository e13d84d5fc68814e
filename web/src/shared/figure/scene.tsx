import type { ComponentChildren } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { Cluster, Member, Message, Request, Side, Tone } from "../../engine/play";
import { centroid, heading, px } from "../geometry";
import { type Size, useSize } from "../size";
import { termClass } from "../term";
import { type Arrow, Arrows, translate } from "./arrows";
import { ClientCard } from "./client";
import { circleAt, leftOf, pathOf, pointOn, type Router, type Shape, samplesOf, shifted } from "./routes";
import { layOutScene, layOutStage, type SceneLayout } from "./scene-layout";
import { SceneLog, SceneMember, savingSignOf, sceneTermClass } from "./scene-member";
import { textWidth } from "./svg-signs";
import { attributesOf, badgeOf, Scissors, type Target, TargetButton } from "./targets";

export interface SceneProps {
  cluster: Cluster;
  /** The messages of this move that are at rest, oldest first. */
  messages?: readonly Message[] | undefined;
  /** The messages on their way, and the part of it that they have travelled. */
  flying?: readonly Message[] | undefined;
  progress?: number;
  /** What each client's card says, by name. */
  captions?: Record<string, { text: string; tone?: Tone | undefined }>;
  /** The number of requests for which a card has room. */
  rows?: number;
  /** The size to lay out for, instead of the measured one. The drawing is then scaled to fit its box. */
  size?: Size;
  /** The magnification, for projectors. */
  zoom?: number;
  /** What can be tapped. If it is set, each card has room for a button. */
  targets?: readonly Target[];
  /** A few words to show between the members, if there is room. */
  notice?: string | undefined;
  /** The simulated time, if the cluster is running. It replaces `progress`. */
  now?: number;
  /** The clients of a running cluster, whose cards the page draws. */
  cards?: readonly string[];
  /** What the page draws behind the members. */
  background?: (layout: SceneLayout) => ComponentChildren;
}

/** The height of a card's button, in rows. */
const buttonRows = 1.6;

/** Above this number of arrows between members, only those of one member have labels. */
const maxLabelled = 8;

/** A moment of a run: members, logs, clients, and an arrow for each message. It fills its box. */
export function Scene(props: SceneProps) {
  const { cluster, captions, rows = 2, targets, now, cards = [] } = props;
  const isRunning = now !== undefined;
  const box = useRef<HTMLDivElement>(null);
  const measured = useSize(box, { width: 760, height: 500 });
  const size = props.size ?? measured;
  const zoom = Math.max(
    props.zoom ?? 1,
    cards.length > 0 ? 0 : Math.min(size.width / 840, size.height / 620),
  );
  const [width, height] = [size.width / zoom, size.height / zoom];
  const minRows = targets ? buttonRows : 0;
  // Routing is costly, and a running cluster changes with every frame.
  const places = isRunning
    ? JSON.stringify([cards, cluster.members.map((m) => m.id), cluster.sides?.map((s) => s.members)])
    : cluster;
  const layout = useMemo(
    () =>
      isRunning
        ? layOutStage(cluster, cards, width, height)
        : layOutScene(cluster, rows, width, height, minRows),
    [places, rows, width, height, minRows],
  );
  const [focus, setFocus] = useState("");

  const { router, fontSize } = layout;
  const arrows = arrowsOf(props, focus);
  const isTarget = (name: string) => targets?.some((target) => target.name === name);
  const signs = cluster.members.flatMap((m) => {
    const shape = router.shapes.get(m.name) as Shape;
    return [
      ...(m.role === "leader" ? [crownOf(shape)] : []),
      ...(m.isSaving ? [savingSignOf(shape)] : []),
      ...(isTarget(m.name) ? [badgeOf(shape, width)] : []),
    ];
  });
  signs.push(...layout.reserved);
  // A message's label has a background, so it may lie on a cut, but plain text may not.
  const taken = [...signs, ...cutsOf(layout)];
  const notes = placeNotes(cluster, layout, arrows, taken);
  const notice = props.notice && placeNotice(props.notice, cluster, layout, [...taken, ...notes]);
  return (
    <div class={`figure f-scene${cluster.members.length > 5 ? " large" : ""}`} ref={box}>
      <svg
        role={targets ? "group" : "img"}
        aria-label={describeCluster(cluster)}
        viewBox={`0 0 ${px(width)} ${px(height)}`}
      >
        <Links cluster={cluster} router={router} arrows={arrows} scale={fontSize / 15} />
        <Sides cluster={cluster} layout={layout} />
        {props.background?.(layout)}
        {isRunning && <Heartbeats flying={props.flying ?? []} now={now} router={router} />}
        {cluster.members.map((m) => {
          const log = router.shapes.get(`${m.name} log`);
          return (
            // A member glides to its side of a partition. With the size in the key, it jumps when the figure is resized.
            <g key={`${m.name} ${width} ${height}`} onPointerEnter={() => setFocus(m.name)}>
              <SceneMember
                member={m}
                shape={router.shapes.get(m.name) as Shape}
                voters={cluster.members.length}
                prefersDish={isRunning}
              />
              {log && (
                <SceneLog
                  member={m}
                  indexes={cluster.indexes ?? []}
                  box={log}
                  size={fontSize}
                  isRow={layout.hasTable}
                />
              )}
            </g>
          );
        })}
        {cluster.clients?.map(({ name, requests = [] }) => (
          <ClientCard
            key={name}
            box={router.shapes.get(name) as Shape}
            name={name}
            caption={captions?.[name]?.text ?? ""}
            tone={captions?.[name]?.tone ?? (requests.some((r) => r.tone === "harm") ? "harm" : "request")}
            requests={isTarget(name) ? [] : latest(requests, rows)}
            size={fontSize}
            hasFace={layout.hasFaces}
          />
        ))}
        {targets?.map((target) => {
          const shape = router.shapes.get(target.name);
          return (
            shape && (
              <TargetButton
                key={target.name}
                target={target}
                shape={shape}
                badge={badgeOf(shape, width)}
                size={fontSize}
              />
            )
          );
        })}
        <Arrows
          router={router}
          arrows={arrows}
          size={fontSize}
          reserved={[...signs, ...notes, ...(notice ? [notice] : [])]}
        />
        {notice && (
          <text
            class="f-note f-notice"
            x={px(notice.x)}
            y={px(notice.y + fontSize * 0.36)}
            font-size={fontSize}
          >
            {props.notice}
          </text>
        )}
        {notes.map((note) => (
          <MemberNote key={note.member.id} note={note} size={fontSize} />
        ))}
      </svg>
    </div>
  );
}

/** Returns `count` requests: the last, those that have come to harm, and then the most recent. */
function latest(requests: readonly Request[], count: number): Request[] {
  const rank = (request: Request) => Number(request.tone === "harm" || request === requests.at(-1));
  const kept = requests.toSorted((a, b) => rank(a) - rank(b)).slice(-count);
  return requests.filter((request) => kept.includes(request));
}

/** Returns the place for a notice: between the members, or else beside the first of them. */
function placeNotice(
  text: string,
  cluster: Cluster,
  { router, fontSize, hasFaces }: SceneLayout,
  taken: Shape[],
) {
  const size = { width: textWidth(text, fontSize), height: fontSize * 1.3 };
  const members = cluster.members.map((m) => router.shapes.get(m.name) as Shape);
  const center = { ...centroid(members), ...size };
  return hasFaces && router.isFree(center, taken)
    ? center
    : router.placesBeside(members[0] as Shape, size, taken)[0];
}

/** Returns the lines between the sides of a partition, each with its scissors. */
const cutsOf = ({ sides = [] }: SceneLayout): Shape[] =>
  sides
    .filter(({ left }) => sides.some((other) => other.left < left))
    .flatMap(({ left, top, bottom }) => [
      { x: left, y: (top + bottom) / 2, width: 2, height: bottom - top },
      circleAt({ x: left, y: top - 2 }, 12),
    ]);

const crownOf = ({ x, y, width }: Shape) => circleAt({ x, y: y - width * 0.55 }, width * 0.16);

/** Returns the name of the target for a message. In the lab, where messages have IDs, each has its own. */
export const targetNameOf = ({ from, to, id }: Message) => (id ? `${from} ${to} ${id}` : `${from} ${to}`);

/**
 * Returns an arrow for each target name. In a lesson, that is one for each link in use. It stands for the last message,
 * unless that is a mere heartbeat.
 */
function arrowsOf(
  { cluster, messages = [], flying = [], progress, now, targets }: SceneProps,
  focus: string,
): Arrow[] {
  const byTarget = new Map<string, Message>();
  for (const m of [...messages, ...flying.filter((m) => now === undefined || !m.minor)]) {
    const name = targetNameOf(m);
    const isOnItsWay = flying.includes(m) || m.fate === "in flight";
    if (isOnItsWay || !m.minor || (byTarget.get(name)?.minor ?? !byTarget.has(name))) byTarget.set(name, m);
  }

  const idOf = (name: string) => cluster.members.find((m) => m.name === name)?.id;
  const arrows = [...byTarget].map(([key, last]): Arrow => {
    const isFlying = flying.includes(last);
    const isBlocked = cluster.blocked?.some((l) => l.from === idOf(last.from) && l.to === idOf(last.to));
    const lostAt = last.fate === "lost" ? (isBlocked ? 0.48 : 0.9) : undefined;
    const dotted = last.fate === "in flight";
    const labels = [[last.label, ...(last.details ?? [])], [last.label]];
    const target = targets?.find(({ name }) => name === key);

    // A response can turn out to be wrong after it has arrived.
    const request = isFlying ? undefined : cluster.clients?.find((c) => c.name === last.to)?.requests?.at(-1);
    const tone = request?.tone === "harm" ? "harm" : last.tone;
    const travelled = isFlying
      ? (now === undefined ? (progress ?? 0) : progressAt(last, now)) * (lostAt ?? (dotted ? 0.5 : 1))
      : undefined;
    return {
      key,
      from: last.from,
      to: last.to,
      // In the lab, the logs are a figure of their own, which has one more color.
      tone: last.term ? `${tone} ${(now === undefined ? sceneTermClass : termClass)(last.term)}` : tone,
      labels,
      lostAt,
      dotted,
      progress: travelled,
      ...(target && { attributes: attributesOf(target) }),
    };
  });

  const inner = arrows.filter((a) => idOf(a.from) && idOf(a.to));
  const arriving = inner.filter((a) => !a.lostAt);
  const subject = focus || arriving[0]?.to;
  for (const a of inner) {
    const isFutile =
      cluster.members.some((m) => m.name === a.to && m.role === "down") || inner.length > maxLabelled;
    if (a.lostAt && isFutile) a.labels = [];
    else if (arriving.length > maxLabelled) a.labels = a.to === subject ? a.labels.slice(-1) : [];
  }

  // The best places go to what a client is told, and then to the replies.
  const rank = (a: Arrow) =>
    a.progress !== undefined || a.attributes ? 0 : inner.includes(a) ? (a.lostAt ? 3 : 2) : 1;
  return arrows.toReversed().sort((a, b) => rank(a) - rank(b));
}

/** The idle links between members, and a cut across each direction that a partition blocks. */
function Links(props: { cluster: Cluster; router: Router; arrows: Arrow[]; scale: number }) {
  const { cluster, router, arrows, scale } = props;
  const isUsed = (ends: string[]) => arrows.some((a) => ends.includes(a.from) && ends.includes(a.to));
  // In a large cluster, the cuts would hide everything else, so a blocked link is just not drawn.
  const [cuts = [], omitted = []] =
    cluster.members.length > 5 ? [[], cluster.blocked] : [cluster.blocked, []];
  const isOmitted = (a: Member, b: Member) =>
    omitted.some((link) => link.from === a.id && link.to === b.id) ||
    cluster.sides?.some((side) => side.members.includes(a.id) !== side.members.includes(b.id));
  const idle = cluster.members.flatMap((a) =>
    cluster.members.map((b) =>
      a.id < b.id && !isUsed([a.name, b.name]) && !isOmitted(a, b)
        ? router.route(a.name, b.name, 0)
        : undefined,
    ),
  );

  return (
    <>
      <path class="f-link" d={idle.map((curve) => curve && pathOf(curve)).join("")} />
      {cuts.map((link, i) => {
        const curve = router.route(`S${link.from}`, `S${link.to}`, 0);
        if (!curve) return null;
        const middle = pointOn(curve, 0.5);
        const left = leftOf(curve[0], curve[2]);
        const reach = router.lane * (cuts.length > 4 ? 1.6 : 2.6);
        const [from, to] = [shifted(middle, left, 2), shifted(middle, left, reach)];
        return (
          <g key={i}>
            <path class="f-partition" d={pathOf([from, from, to])} />
            {i === 0 && (
              <Scissors
                at={shifted(to, left, 12 * scale)}
                degrees={heading({ from: to, to: from })}
                scale={scale * 0.85}
              />
            )}
          </g>
        );
      })}
    </>
  );
}

const progressAt = ({ sent = 0, arrives = 0 }: Message, now: number) =>
  Math.min(1, (now - sent) / Math.max(1, arrives - sent));

/** The messages of a running cluster that change nothing, as dots. */
function Heartbeats({ flying, now, router }: { flying: readonly Message[]; now: number; router: Router }) {
  const dots = flying.map((m) => {
    const curve = m.minor && progressAt(m, now) < 1 && router.route(m.from, m.to, 0);
    const at = curve && pointOn(curve, progressAt(m, now));
    return at ? `M${px(at.x)} ${px(at.y)}h0` : "";
  });
  return <path class="f-heartbeats" d={dots.join("")} />;
}

/** Returns the labels for one side of a partition, longest first. */
function labelsOfSide({ running, voters, hasQuorum }: Side): string[] {
  const count = `${running} of ${voters}`;
  const quorum = hasQuorum ? "a quorum" : "no quorum";
  return hasQuorum === undefined ? [count] : [`${count}: ${quorum}`, quorum, count];
}

function describeDisk({ isSaved }: Member): string {
  if (isSaved === undefined) return "";
  return isSaved ? "saved" : "not saved yet";
}

/** The cuts between the sides of a partition, and what each side can do. */
function Sides({ cluster, layout: { sides = [], fontSize } }: { cluster: Cluster; layout: SceneLayout }) {
  return sides.map(({ left, right, top, bottom }, i) => {
    const side = cluster.sides?.[i] as Side;
    return (
      <g key={i}>
        {sides.some((other) => other.left < left) && (
          <>
            <path class="f-partition" d={`M${px(left)} ${px(top)}V${px(bottom)}`} />
            <Scissors at={{ x: left, y: top - 2 }} degrees={90} scale={0.8} />
          </>
        )}
        <text
          class={side.hasQuorum === undefined ? "f-note" : `f-note ${side.hasQuorum ? "good" : "warn"}`}
          x={px((left + right) / 2)}
          y={px(bottom + 17)}
          font-size={fontSize}
        >
          {labelsOfSide(side).find((text) => textWidth(text, fontSize) < right - left)}
        </text>
      </g>
    );
  });
}

/** The remarks on a member, in their box. */
type PlacedNote = Shape & { member: Member; lines: string[] };

/** Puts each member's notes beside it: away from the center, and if possible from all arrows. */
function placeNotes(cluster: Cluster, layout: SceneLayout, arrows: Arrow[], signs: Shape[]): PlacedNote[] {
  const { router, fontSize } = layout;
  if (!cluster.members.some((m) => m.notes || describeDisk(m))) return [];
  const lineDots = arrows.flatMap((a) => {
    const curve = router.route(a.from, a.to);
    return curve ? samplesOf(curve).map((p) => circleAt(p, 2)) : [];
  });

  // A line has as many words as fit. A word that is too long, such as "unreadable", gets a line of its own.
  const hasRoom = cluster.members.length <= 3 || layout.hasFaces;
  const linePattern = hasRoom ? /\S.{0,15}(?= |$)|\S+/g : /\S.{0,8}(?= |$)|\S+/g;

  const placed: PlacedNote[] = [];
  for (const member of cluster.members.filter((m) => m.notes || describeDisk(m))) {
    const shape = router.shapes.get(member.name) as Shape;
    const placeLines = (lines: string[]) => {
      const widths = [...lines, `icon${describeDisk(member)}`].map((line) => textWidth(line, fontSize));
      const size = {
        width: Math.max(...widths),
        height: fontSize * 1.25 * (lines.length + (describeDisk(member) ? 1.2 : 0)),
      };
      const boxes = router.placesBeside(shape, size, [...signs, ...placed]);
      const box = boxes.find((b) => router.isFree(b, lineDots)) ?? boxes[0];
      return box && { ...box, member, lines };
    };

    // Where no wide note fits, one with a word in each line may.
    const notes = member.notes ?? [];
    const note =
      placeLines(notes.flatMap((text) => text.match(linePattern) ?? [])) ??
      placeLines(notes.flatMap((text) => text.split(" ")));
    if (note) placed.push(note);
  }
  return placed;
}

function MemberNote({ note, size }: { note: PlacedNote; size: number }) {
  const { isSaved, marked } = note.member;
  const disk = describeDisk(note.member);
  return (
    <g font-size={size} transform={translate({ x: note.x, y: note.y - note.height / 2 })}>
      {note.lines.map((line, i) => (
        <text key={i} class={`f-note ${marked ? "bad" : "f-soft"}`} y={px(size * (1 + 1.25 * i))}>
          {line}
        </text>
      ))}
      {disk && (
        <g
          class={`f-disk ${isSaved ? "yes" : "no"}`}
          transform={translate({ x: 11 - textWidth(disk, size) / 2, y: note.height - size * 0.3 })}
        >
          <path d="M-20-11a7 3 0 0 0 14 0a7 3 0 0 0-14 0v11a7 3 0 0 0 14 0v-11" />
          <text class="f-note f-start">{disk}</text>
        </g>
      )}
    </g>
  );
}

/** Returns all that the figure shows of a cluster, for screen readers. */
function describeCluster({ members, clients = [], blocked = [], sides = [] }: Cluster): string {
  const roles: Record<string, string> = {
    leader: "is a leader",
    down: "is down",
    candidate: "is asking for votes",
  };
  const ofMember = (m: Member) => [
    m.name,
    roles[m.role],
    m.votes && `has ${m.votes} so far`,
    !m.notes?.includes(m.tally?.text ?? "") && m.tally?.text,
    m.isSaving && "is saving",
    m.term && `term ${m.term}`,
    m.pair?.text,
    ...(m.notes ?? []),
    describeDisk(m),
    m.snapshotIndex && `result of #1 to #${m.snapshotIndex}`,
    ...(m.log ?? []).map(
      (e) =>
        `#${e.index} ${e.label}${e.term ? ` of term ${e.term}` : ""}${e.tentative ? " (unconfirmed)" : ""}`,
    ),
    ...blocked.filter((link) => link.from === m.id).map((link) => `can’t reach S${link.to}`),
  ];
  const ofClients = clients.map((c) => [
    c.name,
    ...(c.requests ?? []).map((r) => `${r.text}: ${r.response}`),
  ]);
  return [
    ...members.map(ofMember),
    ...ofClients,
    ...sides.map((side) => [`One side has S${side.members.join(" S")}`, labelsOfSide(side)[0]]),
  ]
    .map((parts) => `${parts.filter(Boolean).join(", ")}.`)
    .join(" ");
}

/** Returns the arrows of a move, for screen readers. */
export function describeMessages(messages: readonly Message[]): string {
  const sentences = messages.map(
    (m) => `${m.from} to ${m.to}: ${[m.label, ...(m.details ?? []), m.fate].filter(Boolean).join(", ")}.`,
  );
  return [...new Set(sentences)].join(" ");
}
