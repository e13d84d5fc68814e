import { useComputed } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Frame, Line, Step } from "../engine/types";
import { classes } from "../shared/figure/logs";
import { type Player, useFrame, waitsAtStop } from "../shared/player";
import { useSize } from "../shared/size";
import { formatTime } from "../shared/time";
import { offerCommand } from "./command-line";
import { Item, MenuButton, type MenuItem } from "./menu";
import { questionItem } from "./question-menu";
import { setRule } from "./rules";
/** The moves, the commands with their output, and the reason for everything that has followed. */
export function Story({ player }: { player: Player }) {
  const story = useFrame(player, "story");
  const setup = useFrame(player, "setup");
  const box = useRef<HTMLElement>(null);
  const { height } = useSize(box, { width: 0, height: 0 });
  const current = story.findLast((step) => !step.isFuture);
  const hasHint = useLacksCheckQuorum(player);
  const timing = useFrame(player, "timing");
  const hasSlowDisk = timing.members.some((m) => m.sync > timing.sync);
  const lacksBlockingSync = hasSlowDisk && setup.isOwn && !setup.options.includes("etcd") && !current?.answer;

  useLayoutEffect(() => {
    const list = box.current;
    if (!list) return;
    foldOlderSteps(list);
    const step = list.querySelector<HTMLElement>("[aria-current]");
    list.scrollTop = step ? step.offsetTop + step.offsetHeight - list.clientHeight + 4 : 0;
  }, [story, height, hasHint]);

  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls.
    <section class="story" aria-label="Story" tabIndex={0} ref={box}>
      {setup.description && <p class="soft">{setup.description}</p>}
      {setup.isLive && (
        <p class="soft">
          You’re watching a live cluster, started by “castaway cluster”. It keeps running while you rewind.
        </p>
      )}
      {story.length === 0 && setup.rules.every((rule) => rule.isOn) && !setup.bug && (
        <Welcome player={player} />
      )}
      <ol>
        {story.map((step) => (
          <StoryStep key={step.number} player={player} step={step} isCurrent={step === current}>
            {step === current && hasHint && (
              <SettingsHint player={player}>
                Unlike etcd, the lab starts without CheckQuorum, so an isolated leader doesn’t step down.
              </SettingsHint>
            )}
            {step === current && step.duration && lacksBlockingSync && (
              <SettingsHint player={player}>
                Unlike in etcd, a member here keeps working while its disk syncs.
              </SettingsHint>
            )}
            {step.answer && !setup.options.includes("pre-vote") && (
              <SettingsHint player={player}>
                This cluster runs without PreVote, as in the Raft paper.
              </SettingsHint>
            )}
          </StoryStep>
        ))}
      </ol>
    </section>
  );
}

/**
 * Folds the oldest steps to their titles, until the story fits up to the current step. The step before that stays
 * open, and so do those that the visitor has opened.
 */
function foldOlderSteps(story: HTMLElement): void {
  const steps = [...story.querySelectorAll<HTMLElement>(".step:not(.future)")];
  for (const step of steps) step.removeAttribute("data-folded");
  const current = steps.at(-1);
  if (!current) return;

  // All heights are read before the first change, so that the browser lays the story out only once.
  const excess = current.offsetTop + current.offsetHeight - story.clientHeight;
  const folded: HTMLElement[] = [];
  let saved = 0;
  for (const step of steps.slice(0, -2)) {
    const [, , firstDetail] = step.children;
    if (saved >= excess || !firstDetail || step.matches(".opened, :has(.answer)")) continue;
    saved += step.getBoundingClientRect().bottom - firstDetail.getBoundingClientRect().top;
    folded.push(step);
  }
  for (const step of folded) step.setAttribute("data-folded", "");
}

function Welcome({ player }: { player: Player }) {
  const rule: MenuItem = {
    label: "Turn off a Raft rule",
    hint: "See why it’s needed.",
    icon: "ask",
    run: () => setRule(player, "Newest log", false),
  };
  const first = [
    questionItem(player, "failover", "crash"),
    questionItem(player, "split-brain", "cut"),
    questionItem(player, "lost-lock", "lock"),
  ];
  return (
    <div class="welcome">
      <p>
        A real Raft cluster runs in this tab.{" "}
        <span class="desk">
          Ann and Bob keep their lunch plan in it. Break whatever you like: you can undo it.
        </span>
        <span class="phone">Tap a member to break it, or swipe through the ring to split it.</span>
      </p>
      {[...first, rule].map((item) => (
        <Item key={item.label} item={item} onPick={() => item.run?.()} />
      ))}
    </div>
  );
}

/** Reports whether the figure shows a leader on a side of a partition that has no quorum. */
function hasCutOffLeader({ cluster: { members, sides = [] } }: Frame): boolean {
  const cutOff = sides.filter((side) => side.hasQuorum === false).flatMap((side) => side.members);
  return members.some((m) => m.role === "leader" && cutOff.includes(m.id));
}

/** Reports whether CheckQuorum would now make a leader of the lab's own cluster step down. */
function useLacksCheckQuorum(player: Player): boolean {
  const { options, isOwn } = useFrame(player, "setup");
  const isCutOff = useComputed(() => hasCutOffLeader(player.frame.value as Frame)).value;
  return isCutOff && isOwn && !options.includes("check-quorum");
}

/** Says how the cluster differs from etcd, and offers to replay the moves without that difference. */
function SettingsHint({ player, children }: { player: Player; children: ComponentChildren }) {
  return (
    <p class="soft">
      {children}{" "}
      <button type="button" class="text" onClick={() => setRule(player, "etcd", true)}>
        Use etcd’s settings
      </button>
    </p>
  );
}

type StepProps = { player: Player; step: Step; isCurrent: boolean; children: ComponentChildren };

function StoryStep({ player, step, isCurrent, children }: StepProps) {
  const { number, time, title, isFuture, caption, lines, duration, isSlow, delay, answer } = step;
  const notes = step.notes?.filter((note) => isCurrent || !note.isRoutine) ?? [];
  const [isOpened, setOpened] = useState(false);
  return (
    <li
      class={classes("step", isFuture && "future", isOpened && "opened")}
      aria-current={isCurrent || undefined}
    >
      <i>
        {number}
        {!isOpened && (
          <button type="button" aria-label={`Expand step ${number}`} onClick={() => setOpened(true)} />
        )}
      </i>
      <button type="button" title={`Go to ${formatTime(time)}`} onClick={() => player.goTo(time, "finish")}>
        {title || "Note"} {duration && <small class={isSlow ? "slow" : undefined}>{duration}</small>}
      </button>
      {caption && <p class="caption">{caption}</p>}
      {lines && <Output lines={lines} />}
      {(notes.length > 0 || delay) && (
        <p>
          {notes.map((note, i) => (
            <span key={i} class={note.tone && `f-tone ${note.tone}`}>
              {note.text}{" "}
            </span>
          ))}
          {delay && <span class="slow">{delay}</span>}
        </p>
      )}
      {answer && <p class="caption answer">{answer}</p>}
      {children}
    </li>
  );
}

/** A line of output that is longer than this gets a button that shows it whole. */
const maxLineLength = 44;

function Output({ lines }: { lines: Line[] }) {
  const text = lines.map(({ kind, text, count, suggestion }, i) => (
    <span key={i} class={kind}>
      {text}
      {count > 1 && ` (${count} times)`}{" "}
      {suggestion && (
        <button type="button" class="text" onClick={() => offerCommand(suggestion)}>
          {suggestion}
        </button>
      )}
    </span>
  ));
  const isShort = lines.length === 2 && lines[1]?.kind === "stdout";
  const isTable = lines.some((l) => /^[+|┌│]/.test(l.text));
  const content = (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls.
    <pre class={isTable ? undefined : "wrapped"} tabIndex={0}>
      {text}
    </pre>
  );
  const whole = () => ({ title: "Output", items: [], content });
  return (
    <>
      <pre class={isShort ? "one-line" : undefined}>{text}</pre>
      {lines.some((l) => l.kind === "stdout" && l.text.length > maxLineLength) && (
        <p>
          <MenuButton page={whole}>Show full width</MenuButton>
        </p>
      )}
    </>
  );
}

/** Tells a screen reader about each move once, when it has ended, and about each stop on the way. */
export function Announcer({ player }: { player: Player }) {
  const last = useRef("");
  const text = useComputed(() => {
    const { beat, story, headline } = player.frame.value as Frame;
    const step = story.findLast((s) => !s.isFuture);
    // At a stop, the headline is all that is new.
    if (beat.kind === "move" && player.pausedBy.value === "visitor")
      last.current = waitsAtStop(player) || headline.text;
    else if (beat.kind !== "move" && step)
      last.current = [
        `${step.title}.`,
        step.caption,
        ...(step.notes ?? []).map((n) => n.text),
        step.delay,
        step.answer,
        waitsAtStop(player) || headline.text,
      ].join(" ");
    return last.current;
  });
  return (
    <div class="visually-hidden" aria-live="polite">
      {text}
    </div>
  );
}
