// The figure of a lesson, in which the learner makes moves.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Client, Message } from "../../engine/play";
import { Logs } from "../../shared/figure/logs";
import { Scene, type SceneProps } from "../../shared/figure/scene";
import { Icon, type Target } from "../../shared/figure/targets";
import { useMediaQuery } from "../../shared/size";
import { presenter } from "../../shared/theme";
import type { Lesson } from "./lesson";
import { type Move, parseMove } from "./moves";
import { withMove } from "./place";
import { endOf, messagesOf } from "./playback";

export function Board({ lesson }: { lesson: Lesson }) {
  const { picture, place, run } = lesson;
  const [opened, setOpened] = useState({ place, name: "" });
  const open = (name: string) => setOpened({ place, name });
  const menuName = opened.place === place ? opened.name : "";

  const choices = choicesOf(lesson);
  const make = (move: Move) => lesson.go(withMove(place, move.id));
  const pointed = pointedAt(lesson, choices);
  const targets = [...choices].map(([name, moves]): Target => {
    const [first] = moves as [Move];
    const isClient = first.client === name;
    const hasMenu = !isClient || moves.length > 1;
    const onTap = () => {
      lesson.skip();
      if (lesson.isPending) return;
      if (hasMenu) open(name === menuName ? "" : name);
      else make(first);
    };
    const message = hangingMessages(lesson).findLast((m) => name === `${m.from} ${m.to}`);
    const action = hasMenu ? first.short : withMember(first);
    let label = isClient ? `${name}: ${action}` : name;
    if (message)
      label = `${message.label} ${message.details?.join(", ") ?? ""} from ${message.from} to ${message.to}`;
    const icon = moves.some((move) => move.icon === "crash") ? "crash" : first.icon;
    const isPointed = pointed.includes(name) && !menuName;
    return { name, label, icon, action, hasMenu, isOpen: name === menuName, isPointed, onTap };
  });

  const notice = lesson.isOwnTurn && hangingMessages(lesson).length > 0 ? "Time stands still" : undefined;

  // Aligned logs replace those of the figure.
  const isNarrow = useMediaQuery("(max-width: 1000px)");
  const isAligned = run.topics.includes("indexes");
  return (
    <>
      <Scene
        {...picture}
        messages={keptMessages(lesson)}
        {...cardsOf(lesson)}
        {...(isAligned && { cluster: { ...picture.cluster, indexes: [] }, rows: 1 })}
        {...(run.level && { targets, notice })}
        zoom={presenter.value && !isNarrow ? 1.15 : 1}
      />
      {isAligned && <AlignedLogs {...picture} />}
      {choices.has(menuName) && (
        <Menu
          key={menuName}
          name={menuName}
          moves={choices.get(menuName) as Move[]}
          hinted={hintedMove(lesson)?.id}
          onPick={make}
          onClose={() => open("")}
        />
      )}
    </>
  );
}

/** Returns the name of a request, such as "Read at S2". */
const withMember = (move: Move) => move.request?.label ?? move.text;

/** Returns the messages that hang in the air while time stands still. */
function hangingMessages({ view, isPlaying }: Lesson): Message[] {
  const isPaused = !isPlaying && view.offers?.includes("wait");
  return isPaused ? messagesOf(view.turn.beats).filter((m) => m.fate === "in flight") : [];
}

/** Returns the moves that a tap on each thing leads to, by its name as a Target. */
function choicesOf(lesson: Lesson): Map<string, Move[]> {
  const { view, run, isOwnTurn } = lesson;
  const offers = (isOwnTurn ? (view.offers ?? []) : []).map((id) => parseMove(id, run.level));
  const { members, clients = [] } = endOf(view.turn.beats);
  const choices = new Map<string, Move[]>();
  const add = (name: string, moves: Move[]) => moves.length > 0 && choices.set(name, moves);

  for (const { name } of clients)
    add(
      name,
      offers.filter((m) => m.client === name),
    );
  for (const { name } of members) {
    // A member that has no moves of its own offers the requests that can go there.
    const all = offers.filter((m) => m.member === name);
    if (
      !add(
        name,
        all.filter((m) => !m.client),
      )
    )
      add(name, all);
  }
  for (const { from, to } of hangingMessages(lesson))
    add(`${from} ${to}`, offers.filter((m) => m.id === "wait" || m.id === `cut ${from}`).toReversed());
  return choices;
}

export function hintedMove({ hint, run }: Lesson): Move | undefined {
  const id = typeof hint === "object" && hint.undo === 0 ? hint.moves?.[0] : undefined;
  return id ? parseMove(id, run.level) : undefined;
}

/** Whether the learner has yet to make any move on a member, in one of the lessons that teach the taps. */
const isNewToMembers = ({ run, place }: Lesson) =>
  run.pointsAtMembers && place.moves.every((id) => parseMove(id).client);

/** Returns the names of the things that a hint or a tip points at. */
function pointedAt(lesson: Lesson, choices: Map<string, Move[]>): string[] {
  const { view, place, run, isPlaying } = lesson;
  const hinted = hintedMove(lesson);
  if (isPlaying) return [];
  if (hinted) return [hinted.client || hinted.member];
  if (view.witness) return [view.witness];
  if (run.pointsAtClient && place.moves.length === 0) return [run.pointsAtClient];

  // It points at all members, to give nothing away.
  const members = [...choices].filter(([name, [move]]) => move?.member === name && !move.client);
  return isNewToMembers(lesson) && !view.deadEnd ? members.map(([name]) => name) : [];
}

/** Returns the arrows to keep. Those of a read, or those that hang in the air, would be lost among the earlier ones. */
function keptMessages(lesson: Lesson): readonly Message[] {
  const { picture, place, run, isAtDecision } = lesson;
  const { messages = [] } = picture;
  if (place.phase === "named") return [];

  const hangs = lesson.isOwnTurn && hangingMessages(lesson).length > 0;
  if (hangs) return messages.filter((m) => m.fate || picture.cluster.clients?.some((c) => c.name === m.to));

  const { icon, client } = parseMove(place.moves.at(-1) ?? "");
  if (icon !== "read" || isAtDecision || run.topics.includes("reads")) return messages;
  return messages.filter((m) => m.from === client || m.to === client);
}

/** Returns the clients' captions, and enough rows for the requests that matter. */
function cardsOf({
  run,
  place,
  view,
  result,
  picture,
  isOwnTurn,
}: Lesson): Pick<SceneProps, "captions" | "rows"> {
  const isSolved = place.phase === "named" || (result === "held" && (!run.level || run.improves));
  const captions: SceneProps["captions"] = {};
  for (const { name, wish, ending } of run.cards) {
    const { requests = [] } = picture.cluster.clients?.find((c) => c.name === name) ?? {};
    const last = requests.at(-1);
    const isHarmed = requests.some((r) => r.tone === "harm");
    const isWronged = isHarmed || (run.level ? view.win?.unserved === name : last?.tone !== "yes");

    if (result === "broken" && isWronged) captions[name] = { text: ending, tone: "harm" };
    else if (result === "broken" && !run.level) captions[name] = { text: ending, tone: "request" };
    else if (isSolved && last?.tone === "yes") captions[name] = { text: ending, tone: "yes" };
    // A card with a button has no room for the response.
    else if (isOwnTurn && last && view.offers?.some((id) => parseMove(id).client === name))
      captions[name] = { text: last.tone === "yes" ? `was told ${last.response}` : last.response };
    else captions[name] = { text: wish };
  }

  // A recording has room for all its requests from the start, so that its figure does not shift.
  const end = run.level ? view : (run.views.at(-1)?.view ?? view);
  const count = ({ requests = [] }: Client) => requests.filter((r) => !run.level || r.tone === "harm").length;
  return { captions, rows: Math.max(1, ...(endOf(end.turn.beats).clients ?? []).map(count)) };
}

function AlignedLogs({ cluster }: SceneProps) {
  const rows = cluster.members.map((m) => ({
    commit: 0,
    ...m,
    lastApplied: m.applied ?? 0,
    log: (m.log ?? []).map((e) => ({ term: 0, ...e })),
  }));
  return <Logs rows={rows} minIndexes={2} progress />;
}

interface MenuProps {
  /** The Target that it belongs to. */
  name: string;
  moves: Move[];
  hinted: string | undefined;
  onPick: (move: Move) => void;
  onClose: () => void;
}

/** The moves at one thing, beside that thing. */
function Menu({ name, moves, hinted, onPick, onClose }: MenuProps) {
  const box = useRef<HTMLDivElement>(null);
  const anchor = () => document.querySelector<SVGElement>(`[data-target="${name}"]`);

  useLayoutEffect(() => {
    const menu = box.current;
    const thing = anchor()?.getBoundingClientRect();
    if (!menu || !thing) return;

    // It opens towards the middle of the figure, and stays within the window.
    const stage = (menu.parentElement as Element).getBoundingClientRect();
    const isLeft = thing.left + thing.right > stage.left + stage.right + 2;
    let left = isLeft ? thing.left - menu.offsetWidth - 4 : thing.right + 4;
    let top = (thing.top + thing.bottom - menu.offsetHeight) / 2;
    // Beside a card, it would hide the members among which the learner is choosing.
    if (moves[0]?.client === name)
      [left, top] = [isLeft ? thing.right - menu.offsetWidth : thing.left, thing.bottom];
    const within = (at: number, max: number) => `${Math.max(4, Math.min(at, max - 4))}px`;
    menu.style.left = within(left, innerWidth - menu.offsetWidth);
    menu.style.top = within(top, innerHeight - menu.offsetHeight);
    (menu.querySelector<HTMLElement>(".hinted") ?? menu.querySelector("button"))?.focus();

    const closeIfOutside = ({ target }: Event) => {
      if (!(target as Element).closest?.(".move-menu, [data-target]")) onClose();
    };
    addEventListener("pointerdown", closeIfOutside);
    addEventListener("resize", onClose);
    return () => {
      removeEventListener("pointerdown", closeIfOutside);
      removeEventListener("resize", onClose);
    };
  }, []);

  const onKeyDown = (event: KeyboardEvent) => {
    const items = [...(box.current?.querySelectorAll("button") ?? [])];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      items.at((items.indexOf(event.target as HTMLButtonElement) + step) % items.length)?.focus();
    } else if (event.key === "Escape" || event.key === "Tab") {
      anchor()?.focus();
      onClose();
    }
  };

  const labelOf = (move: Move) => {
    if (move.client === name) return withMember(move);
    return move.member === name && !move.client ? move.short : move.text;
  };
  return (
    <div class="move-menu" role="menu" aria-label={name} ref={box} onKeyDown={onKeyDown}>
      {moves.map((move) => (
        <button
          key={move.id}
          type="button"
          role="menuitem"
          class={move.id === hinted ? "hinted" : ""}
          onClick={() => {
            anchor()?.focus({ preventScroll: true });
            onPick(move);
          }}
        >
          <Icon name={move.icon} />
          {labelOf(move)}
        </button>
      ))}
    </div>
  );
}
